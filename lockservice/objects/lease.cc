#include "lockservice/objects/lease.h"

#include <algorithm>
#include <array>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/one_of.h"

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

Status ValidateTakeOfLease(const Take& take) {
  if (!take.terms.durable_owner.empty()) return Mistake("a lease holds no durable locks");
  return Validate(take);
}

struct ValidateAction {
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
    const KeepHeld& keep = retime.keep;
    if (keep.ttl == kEndless && !keep.adds) return ValidateHeld(keep.names, keep.proof);
    return (*this)(keep);
  }
  Status operator()(const FreeHeld& free) const { return ValidateHeld(free.names, free.proof); }
  Status operator()(const RewriteHeld& rewrite) const {
    if (rewrite.token == Token{}) return Mistake("a rewrite needs the token of its hold");
    if (!IsKnown(rewrite.sequel)) return Mistake("there is no such sequel of a rewrite");
    return ValidateHeld({rewrite.name}, {.note = rewrite.note});
  }
  template <detail::OneOf<EditKeys, LeaveHold, DrawPermits> Checked>
  Status operator()(const Checked& action) const {
    return Validate(action);
  }
  Status operator()(const EnterHold& enter) const {
    const Status valid = ValidateTtl(enter.ttl);
    return valid.ok() ? Validate(enter) : valid;
  }
  Status operator()(const ActTogether& together) const {
    for (const LockStanding& lock : together.expected) {
      if (Status valid = ValidateName(lock.name); !valid.ok()) return valid;
    }
    for (const ActTogether::Step& step : together.steps) {
      if (Status valid = std::visit(*this, step); !valid.ok()) return valid;
      const auto* open = std::get_if<OpenLease>(&step);
      if (open == nullptr) continue;
      if (!open->take || open->take->queueing != Queueing::kTry)
        return Mistake("a lease that is opened together with other actions has a try");
      if (Status valid = ValidateTakeOfLease(*open->take); !valid.ok()) return valid;
    }
    return Status::Ok();
  }
  Status operator()(const detail::OpaqueAction& opaque) const {
    const std::optional<detail::ScriptCommit> commit = ScriptCommitIn(opaque);
    if (!commit) return Status::Ok();
    const Status valid = (*this)(commit->together);
    return valid.ok() ? ValidateBesideSteps(*commit) : valid;
  }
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

bool NeedsHoldersLevel(const LeaseCall& call) {
  return call.action.index() > LeaseAction(ResumeLease{}).index();
}

bool TakesSomething(const LeaseCall& call) {
  return TakeOf(call) != nullptr || std::holds_alternative<DrawPermits>(call.action) ||
         (NeedsHoldersLevel(call) && LeasesOpenedBy(call.action) > 0);
}

std::size_t LeasesOpenedBy(const LeaseAction& action) {
  if (const auto* enter = std::get_if<EnterHold>(&action)) return enter->notes.size();
  const std::optional<detail::ScriptCommit> commit = detail::AsScriptCommit(action);
  if (!commit) return std::holds_alternative<OpenLease>(action) ? 1 : 0;
  const auto opens = [](const auto& step) { return std::holds_alternative<OpenLease>(step); };
  return static_cast<std::size_t>(
      std::ranges::count_if(commit->together.steps, opens) +
      std::ranges::count_if(commit->companions, &detail::CompanionWrite::opens_lease));
}

LockStanding StandingOf(std::string name, const LeaseView& view, std::uint64_t waiting) {
  return {.name = std::move(name),
          .token = view.holder ? view.holder->token : Token{},
          .renewed = view.lease ? view.lease->renewed : paxos::CommandIndex{},
          .is_broken = view.is_broken,
          .is_free = view.is_free,
          .is_awaited = waiting > 0};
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
    if (Status valid = ValidateTakeOfLease(*take); !valid.ok()) return valid;
  }
  if (LeasesOpenedBy(call.action) > kClaimsMax)
    return Mistake("one request takes locks for at most 64 holders");
  return std::visit(ValidateAction{}, call.action);
}

}  // namespace lockservice
