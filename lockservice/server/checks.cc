#include "lockservice/server/checks.h"

#include <string>
#include <utility>
#include <variant>

#include "lockservice/member_rules.h"
#include "lockservice/objects/one_of.h"
#include "lockservice/server/inventory.h"
#include "paxos/check.h"
#include "paxos/codec/archive.h"

namespace lockservice {
namespace {

using Verdict = std::optional<Refused>;

Verdict VerdictOf(const paxos::Status& valid) {
  return valid.ok() ? std::nullopt : Verdict(Refused{valid.message()});
}

Verdict CheckName(const std::string& name) {
  if (name.empty()) return Refused{"the lock name is empty"};
  return VerdictOf(ValidateSize("the lock name", name, kNameBytesMax));
}

Verdict CheckPrefix(const char* what, const std::string& prefix) {
  if (prefix.size() <= kNameBytesMax) return std::nullopt;
  return Refused{std::string(what) + " is longer than any lock name, which has at most " +
                 std::to_string(kNameBytesMax) + " bytes"};
}

Verdict CheckSeq(std::uint64_t seq) {
  return seq == 0 ? Verdict(Refused{"sequence numbers begin at 1"}) : std::nullopt;
}

// [S19] A broken lock passes on when its lease's TTL is over. Without a TTL it would pass on at
// once, while its holder still trusts it. Only the call that opens a lease shows that TTL.
Verdict CheckMaxHold(const Operation& operation) {
  const auto* call = detail::Find<LeaseCall>(operation);
  const Take* take = call != nullptr ? TakeOf(*call) : nullptr;
  if (take == nullptr || take->terms.max_hold.count() == 0) return std::nullopt;
  const auto* open = std::get_if<OpenLease>(&call->action);
  if (open != nullptr && open->ttl != kEndless) return std::nullopt;
  return Refused{"a max-hold needs a session, or a lease that is opened with it and has a TTL"};
}

// One opinion for each thing that can be asked.
struct Judge {
  Verdict operator()(const Acquire& acquire) const {
    const Verdict verdict = VerdictOf(ValidateSize("the note", acquire.note, kNoteBytesMax));
    return verdict ? verdict : CheckName(acquire.name);
  }
  Verdict operator()(const Release& release) const { return CheckName(release.name); }

  Verdict operator()(const Check& check) const { return CheckName(check.name); }
  Verdict operator()(const GetLock& get) const { return CheckName(get.name); }
  template <detail::OneOf<ListLocks, ListModes, ListValues, detail::ListKeySizes> List>
  Verdict operator()(const List& list) const {
    const Verdict verdict = CheckPrefix("the prefix", list.prefix);
    return verdict ? verdict : CheckPrefix("the name to list from", list.after);
  }
  Verdict operator()(const GetQueue& get) const { return CheckName(get.name); }
  Verdict operator()(const GetSession& /*get*/) const { return std::nullopt; }
  Verdict operator()(const GetTotals& /*get*/) const { return std::nullopt; }
  Verdict operator()(const DescribeLock& describe) const { return CheckName(describe.name); }
  Verdict operator()(const DescribeLease& describe) const {
    return CheckPrefix("the name", describe.name);
  }
  Verdict operator()(const GetValue& get) const { return VerdictOf(ValidateName(get.name)); }
  Verdict operator()(const ReadEvents& read) const {
    return read.is_prefix ? CheckPrefix("the prefix", read.name)
                          : VerdictOf(ValidateName(read.name));
  }
  Verdict operator()(const detail::OpaqueQuery& opaque) const {
    const auto query = paxos::Decode<detail::InventoryQuery>(opaque.bytes);
    if (!query) return detail::NotUpgraded();
    const auto* keys = std::get_if<detail::ListKeySizes>(&*query);
    return keys != nullptr ? (*this)(*keys) : std::nullopt;
  }

  Verdict operator()(const OpenRequest& open) const {
    if (open.ttl.count() > 0) return std::nullopt;
    return Refused{"a session needs a TTL above 0"};
  }
  Verdict operator()(const CallRequest& call) const {
    if (Verdict verdict = CheckSeq(call.seq)) return verdict;
    if (const auto* acquire = std::get_if<Acquire>(&call.operation)) return (*this)(*acquire);
    if (const auto* release = std::get_if<Release>(&call.operation)) return (*this)(*release);
    if (Verdict verdict = CheckMaxHold(call.operation)) return verdict;
    return VerdictOf(ValidateOperation(call.operation));
  }
  Verdict operator()(const CancelRequest& cancel) const { return CheckSeq(cancel.seq); }
  template <detail::OneOf<ReadRequest, StaleReadRequest, LocalReadRequest> Read>
  Verdict operator()(const Read& read) const {
    return std::visit(*this, read.query);
  }
  template <detail::OneOf<KeepAliveRequest, CloseRequest, StatusRequest, LoginRequest,
                          IntroduceRequest, MembersRequest, HandOverRequest>
                WellFormed>
  Verdict operator()(const WellFormed& /*request*/) const {
    return std::nullopt;
  }
  Verdict operator()(const ChangeMembersRequest& request) const {
    return VerdictOf(ValidateChange(request.change));
  }
};

}  // namespace

std::optional<Refused> RefuseMalformed(const RequestBody& body) {
  return std::visit(Judge{}, body);
}

}  // namespace lockservice
