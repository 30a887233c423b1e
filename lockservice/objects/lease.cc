#include "lockservice/objects/lease.h"

#include <array>

namespace lockservice {
namespace {

using paxos::Status;

Status Mistake(const char* why) { return {paxos::ErrorCode::kInvalidArgument, why}; }

Status ValidateTtl(std::chrono::milliseconds ttl) {
  if (ttl.count() >= 0 && ttl <= kLeaseTtlMax) return Status::Ok();
  return Mistake("a TTL is at most 366 days, and not negative");
}

Status ValidateHeld(const std::vector<std::string>& names, const Proof& proof) {
  if (names.empty() || names.size() > kClaimsMax) return Mistake("a request has 1 to 64 names");
  for (const std::string& name : names) {
    if (Status valid = ValidateName(name); !valid.ok()) return valid;
  }
  return proof.note ? ValidateSize("the note", *proof.note, kNoteBytesMax) : Status::Ok();
}

struct ValidateAction {
  template <class Other>
  Status operator()(const Other&) const = delete;

  Status operator()(const OpenLease& open) const {
    if (Status valid = ValidateTtl(open.ttl); !valid.ok()) return valid;
    return ValidateSize("the label", open.label, kLabelBytesMax);
  }
  Status operator()(const KeepHeld& keep) const {
    if (keep.ttl == kEndless) return Mistake("a new TTL is above 0");
    if (Status valid = ValidateTtl(keep.ttl.value_or(kEndless)); !valid.ok()) return valid;
    return ValidateHeld(keep.names, keep.proof);
  }
  Status operator()(const RetimeHeld& retime) const {
    if (retime.ttl == kEndless && !retime.adds) return ValidateHeld(retime.names, retime.proof);
    return (*this)(static_cast<const KeepHeld&>(retime));
  }
  Status operator()(const FreeHeld& free) const { return ValidateHeld(free.names, free.proof); }
  Status operator()(const RewriteHeld& rewrite) const {
    if (rewrite.token == Token{}) return Mistake("a rewrite needs the token of its hold");
    if (!IsKnown(rewrite.sequel)) return Mistake("there is no such sequel of a rewrite");
    return ValidateHeld({rewrite.name}, {.note = rewrite.note});
  }
  Status operator()(const EditKeys& edit) const { return Validate(edit); }
  template <detail::OneOf<RenewLease, CloseLease, TakeInLease, ContestLease, ResumeLease> ById>
  Status operator()(const ById& /*action*/) const {
    return Status::Ok();
  }
};

}  // namespace

const char* Name(Door door) {
  constexpr std::array kNames{"native", "redis", "http", "etcd", "consul", "zookeeper"};
  return IsKnown(door) ? kNames.at(static_cast<std::size_t>(door)) : "?";
}

const char* Name(Sequel sequel) {
  constexpr std::array kNames{"value-stays", "value-ends-with-lease", "hold-is-released"};
  return IsKnown(sequel) ? kNames.at(static_cast<std::size_t>(sequel)) : "?";
}

bool NeedsKeysLevel(const LeaseCall& call) {
  return call.tenant.door == Door::kZooKeeper || std::holds_alternative<EditKeys>(call.action) ||
         std::holds_alternative<ResumeLease>(call.action);
}

const Take* TakeOf(const LeaseCall& call) {
  if (const auto* in = std::get_if<TakeInLease>(&call.action)) return &in->take;
  const auto* open = std::get_if<OpenLease>(&call.action);
  return open != nullptr && open->take ? &*open->take : nullptr;
}

Status Validate(const LeaseCall& call) {
  if (!IsKnown(call.tenant.door)) return Mistake("there is no such door");
  if (Status valid = ValidateSize("the user's name", call.tenant.user, kUserBytesMax); !valid.ok())
    return valid;
  if (const Take* take = TakeOf(call)) {
    if (!take->terms.durable_owner.empty()) return Mistake("a lease holds no durable locks");
    if (Status valid = Validate(*take); !valid.ok()) return valid;
  }
  return std::visit(ValidateAction{}, call.action);
}

}  // namespace lockservice
