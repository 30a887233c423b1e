#include "lockservice/doors/redis/scripts/holding.h"

#include <algorithm>
#include <utility>

namespace lockservice::doors::redis {
namespace {

// By this server's state. False must be sure, and none is a failure.
std::optional<bool> MaySucceed(Client& client, const EnterHold& enter) {
  const Claim& claim = enter.claim;
  const std::optional<Occupied> lock = PeekAtLock(client, claim.name);
  if (!lock) return std::nullopt;
  const std::string& note = enter.notes.front();
  const auto holders = client.gateway().PeekHolders(*client.caller, claim.name, note);
  if (enter.queues || (!holders.empty() && holders.front().note == note)) return true;
  if (lock->waiting > 0) return false;
  if (lock->occupancy.holds > 0 && !AreCompatible(lock->occupancy.mode, claim.mode)) return false;
  if (claim.mode != Mode::kPermits) return lock->is_free || claim.mode != Mode::kExclusive;
  const auto limit = claim.limit != 0 ? claim.limit : PeekAtCounter(client, claim.name);
  if (!limit) return std::nullopt;
  return std::cmp_less_equal(lock->occupancy.places + enter.notes.size() * claim.permits, *limit);
}

void CallToEnter(Client& client, const EnterHold& enter, const Then<Entered>& then) {
  client.steps.Act(enter, [&client, then](const OperationReply& reply) {
    if (const auto* leased = std::get_if<Leased>(&reply)) {
      client.grants.Note(leased->lease);
      return then({leased->taken->token});
    }
    const auto* denied = std::get_if<Denied>(&reply);
    if (denied == nullptr) return client.Refuse(Wrong(ShortText(std::get<LockError>(reply))));
    if (denied->why != Denial::kLimitDiffers)
      return then({.holds_otherwise = denied->why == Denial::kHeldOtherwise});
    client.Refuse(Wrong("another door or user holds this semaphore with a limit of " +
                        std::to_string(denied->limit)));
  });
}

// By this server's state.
std::optional<LeaseId> LeaseOf(Client& client, const LeaveHold& leave) {
  for (const NamedHolder& holder :
       client.gateway().PeekHolders(*client.caller, leave.name, leave.note)) {
    if (holder.note == leave.note && holder.owner == leave.owner &&
        client.grants.MayReach(holder.lease))
      return holder.lease;
  }
  return std::nullopt;
}

std::optional<bool> HasMore(const OperationReply& reply) {
  return IsDone(reply) ? std::optional(std::get<Leased>(reply).count > 0) : std::nullopt;
}

// Without a holder it still calls, since the table may know the request.
void LeaveAfterARead(Client& client, LeaveHold leave, const Then<std::optional<bool>>& then) {
  client.steps.CatchUpWith(leave.name, [&client, leave, then](const ReadResult& /*read*/) mutable {
    const LeaseId tried =
        std::exchange(leave.lease, LeaseOf(client, leave).value_or(LeaseId{UINT64_MAX}));
    if (leave.lease == tried) return then(std::nullopt);
    client.steps.Act(leave, [then](const OperationReply& reply) { then(HasMore(reply)); });
  });
}

}  // namespace

std::optional<Occupied> PeekAtLock(Client& client, const std::string& name) {
  const auto page = client.steps.Peek<LockModes>(ListModes{name, "", 1, true});
  if (!page) return std::nullopt;
  if (page->locks.empty() || page->locks.front().name != name) return Occupied{};
  return Occupied{page->occupancies.front(), page->locks.front().waiting, false};
}

std::optional<std::int64_t> PeekAtCounter(Client& client, const std::string& name) {
  const auto counter = client.steps.Peek<ValueView>(GetValue{CounterOf(name)});
  if (!counter) return std::nullopt;
  return NumberInValue(counter->bytes).value_or(0);
}

bool SeemsTaken(const Client& client, const std::string& name) {
  const auto peeked = client.gateway().Peek(*client.caller, DescribeLease{name});
  return peeked.has_value() && !std::get<LeaseView>(peeked->reply).is_free;
}

void Enter(Client& client, const EnterHold& enter, const Then<Entered>& then) {
  paxos::Status fit = Validate(enter);
  if (fit.ok()) fit = client.gateway().Permit(*client.caller, Right::kTake, enter.claim.name);
  if (!fit.ok()) return client.Refuse(fit);
  const std::optional<bool> guess = MaySucceed(client, enter);
  if (!guess) return;
  if (*guess) return CallToEnter(client, enter, then);
  client.steps.CatchUpWith(enter.claim.name, [&client, enter, then](const ReadResult& /*read*/) {
    const std::optional<bool> may_succeed = MaySucceed(client, enter);
    if (!may_succeed) return;
    if (*may_succeed) return CallToEnter(client, enter, then);
    client.gateway().CountBusy(Door::kRedis);
    then({});
  });
}

void Leave(Client& client, LeaveHold leave, const Then<std::optional<bool>>& then) {
  const std::optional<LeaseId> guess = LeaseOf(client, leave);
  if (!guess) return LeaveAfterARead(client, std::move(leave), then);
  leave.lease = *guess;
  client.steps.Act(leave, [&client, leave, then](const OperationReply& reply) {
    IsDone(reply) ? then(HasMore(reply)) : LeaveAfterARead(client, leave, then);
  });
}

void FindHolder(Client& client, const std::string& name, const std::string& note,
                const Then<std::optional<NamedHolder>, ReadResult>& then) {
  client.steps.CatchUpWith(name, [&client, name, note, then](const ReadResult& read) {
    for (const NamedHolder& holder : client.gateway().PeekHolders(*client.caller, name, note)) {
      if (holder.note == note && !holder.holds.empty() && client.grants.MayReach(holder.lease))
        return then(holder, read);
    }
    then(std::nullopt, read);
  });
}

void Retime(Client& client, const std::string& name, const std::string& note,
            std::chrono::milliseconds ttl, const Then<bool>& then) {
  FindHolder(client, name, note,
             [=, &client](const std::optional<NamedHolder>& holder, const ReadResult& read) {
               if (!holder) return then(false);
               const Proof proof{.token = holder->holds.front().token, .lease = holder->lease};

               client.steps.Act(RetimeHeld{{{name}, proof, ttl}, AsOf(client, read)},
                                [then](const OperationReply& reply) { then(IsDone(reply)); });
             });
}

bool MayUseForce(Client& client) {
  if (client.commons.options.del_rule != DelRule::kOwn) return true;
  client.Refuse(Wrong("this may free another client's lock (--redis-del own). Use lockctl break"));
  return false;
}

// A token would also free the other keys of a grant, which only a hold in X can have.
void FreeByForce(Client& client, const std::string& name, std::optional<Mode> mode,
                 const Then<bool>& then) {
  client.steps.ReadOrFail(DescribeLock{name}, [=, &client](const ReadResult& read) {
    std::vector<HoldView> holds = std::get<LockDetail>(read.reply).holds;
    std::ranges::stable_sort(holds, std::greater{}, &HoldView::mode);
    if (holds.empty() || holds.front().mode != mode.value_or(holds.front().mode))
      return then(false);
    std::vector<LeaseAction> frees;
    for (const HoldView& hold : holds) {
      const Token token = hold.mode == Mode::kExclusive ? Token{} : hold.holder.token;
      if (IsGranted(hold.state) && client.grants.MayReach(hold.holder.session))
        frees.emplace_back(FreeHeld{{name}, {.token = token, .lease = hold.holder.session}});
    }
    const auto on_freed = [then](const std::vector<OperationReply>& replies) {
      then(std::ranges::any_of(replies, [](const OperationReply& reply) {
        return IsDone(reply) && std::get<Leased>(reply).count > 0;
      }));
    };
    client.steps.ActAll(std::move(frees), on_freed, client.caller->tenant());
  });
}

void ForceUnlock(Client& client, const ScriptCall& call, std::optional<Mode> mode) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name || !MayUseForce(client)) return;
  const paxos::Status may = client.gateway().Permit(*client.caller, Right::kTake, *name);
  if (!may.ok()) return client.Refuse(may);
  FreeByForce(client, *name, mode,
              [&client](const bool& yes) { client.Out().Integer(yes ? 1 : 0); });
}

}  // namespace lockservice::doors::redis
