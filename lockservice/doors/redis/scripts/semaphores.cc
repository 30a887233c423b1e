#include "lockservice/doors/redis/scripts/semaphores.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "lockservice/doors/encodings.h"
#include "lockservice/doors/redis/scripts/holding.h"

namespace lockservice::doors::redis::semaphores {
namespace {

using std::chrono::milliseconds;

// Redisson's date of a permit that never expires.
constexpr std::int64_t kNoEnd = 922'337'203'685'477;

paxos::Result<std::int32_t> NumberOf(std::string_view word, std::int32_t least = INT32_MIN) {
  const std::optional<std::int64_t> number = IntegerOf(word);
  if (number && *number >= least && *number <= INT32_MAX) return static_cast<std::int32_t>(*number);
  return Wrong("value is not an integer or out of range");
}

paxos::Result<milliseconds> TtlBetween(std::string_view now, std::string_view end) {
  const std::optional<std::int64_t> from = IntegerOf(now);
  const std::optional<std::int64_t> to = IntegerOf(end);
  if (to == kNoEnd) return kEndless;
  if (!from || *from < 0) return Wrong("value is not an integer or out of range");
  return ParseEnd(end, kMillisecond, milliseconds{*from});
}

void AnswerYesOrNo(Client& client, bool yes) { client.Out().Integer(yes ? 1 : 0); }

// ---- counters

void RefuseWrite(Client& client, const OperationReply& reply) {
  const auto* denied = std::get_if<Denied>(&reply);
  client.Refuse(Wrong("the semaphore's counter cannot be written: " +
                      (denied != nullptr ? ShortText(denied->why) : "it is not valid")));
}

// `then` hears whether the counter had the version, if one is named.
void WriteCounter(Client& client, ValueWrite write, std::optional<Version> version,
                  const Then<bool>& then) {
  if (!IsName(NameOf(write)))
    return client.Refuse(Wrong("a semaphore's name is too long: it needs room for \"#permits\""));
  Transact transact;
  if (version) transact.checks.emplace_back(VersionIs{NameOf(write), *version});
  transact.writes.push_back(std::move(write));
  client.steps.Write(std::move(transact), [&client, then](const OperationReply& reply) {
    if (std::holds_alternative<Committed>(reply)) return then(true);
    const auto* denied = std::get_if<Denied>(&reply);
    if (denied != nullptr && denied->why == Denial::kVersionDiffers) return then(false);
    RefuseWrite(client, reply);
  });
}

// Writes what `change` makes of the counter, if there is one. `then` gets the number before.
void Exchange(Client& client, const std::string& counter,
              const std::function<std::int64_t(std::int64_t)>& change,
              const Then<std::optional<std::int64_t>>& then, int tries = 100) {
  client.steps.ReadOrFail(GetValue{counter}, [=, &client](const ReadResult& read) {
    const auto& value = std::get<ValueView>(read.reply);
    const std::optional<std::int64_t> before = NumberInValue(value.bytes);
    if (!before || *before < INT32_MIN || *before > INT32_MAX) return then(std::nullopt);
    if (tries == 0)
      return client.Refuse({paxos::ErrorCode::kOverloaded, "the counter changes too fast"});
    WriteCounter(client, AddToValue{counter, change(*before) - *before}, value.version,
                 [=, &client](const bool& is_written) {
                   is_written ? then(before) : Exchange(client, counter, change, then, tries - 1);
                 });
  });
}

// The name of the semaphore and ARGV[1]; none if the command is refused.
struct Counting {
  std::string name{};
  std::int32_t number = 0;
};
std::optional<Counting> CountingOf(Client& client, const ScriptCall& call,
                                   std::int32_t least = INT32_MIN) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const paxos::Result<std::int32_t> number = NumberOf(call.Argument(1), least);
  if (!name || !client.Has(number)) return std::nullopt;
  return Counting{*name, *number};
}

// ---- permits

void Acquire(Client& client, const ScriptCall& call, std::string_view now, Words ids,
             std::string_view yes) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const paxos::Result<milliseconds> ttl = TtlBetween(now, call.Argument(2));
  if (!name || !client.Has(ttl)) return;
  if (IntegerOf(call.Argument(1)) != std::ssize(ids))
    return client.Refuse(Wrong("each permit needs an id of its own"));
  EnterHold enter{{*name, Mode::kPermits, 1}, {}, {}, *ttl, Reentry::kReplaces};
  for (const std::string_view id : ids) enter.notes.push_back(EncodeHex(id));
  const std::int64_t next_try = std::min(IntegerOf(now).value_or(0), kNoEnd) + kAskAgainMax.count();
  Enter(client, enter, [&client, yes, next_try](const Entered& entered) {
    client.Out().Bulk(entered.token ? std::string(yes) : ':' + std::to_string(next_try));
  });
}

// Answers how many were held. An id is used once, so a call that is delayed hits no later grant.
void ReleaseAndCount(Client& client, std::string_view key, const std::vector<std::string>& notes) {
  const std::optional<std::string> name = client.NameOf(key);
  if (!name) return;
  std::vector<LeaseAction> leaves;
  leaves.reserve(notes.size());
  for (const std::string& note : notes)
    leaves.emplace_back(LeaveHold{*name, {}, note, Mode::kPermits});
  client.steps.ActAll(std::move(leaves), [&client](const std::vector<OperationReply>& replies) {
    client.Out().Integer(std::ranges::count_if(replies, IsDone));
  });
}

std::vector<std::string> IdsFromFourthOn(const ScriptCall& call) {
  std::vector<std::string> ids;
  for (std::size_t at = 4; at <= call.argv.size(); ++at)
    ids.push_back(EncodeHex(call.Argument(at)));
  return ids;
}

// Answers with the limit and the permits that are held, each times its factor.
void Count(Client& client, const ScriptCall& call, int of_limit, int of_held) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  client.steps.CatchUpWith(*name, [=, &client](const ReadResult& /*read*/) {
    const std::optional<Occupied> lock = PeekAtLock(client, *name);
    const std::optional<std::int64_t> limit = lock ? PeekAtCounter(client, *name) : std::nullopt;
    if (!limit) return;
    client.Out().Integer(of_limit * std::clamp<std::int64_t>(*limit, INT32_MIN, INT32_MAX) +
                         of_held * std::int64_t{lock->occupancy.places});
  });
}

// ARGV: the limit, then `permits` if there are several, the identifier, and the TTL.
void AddAsMember(Client& client, const ScriptCall& call, std::string_view permits, std::size_t at) {
  const std::optional<Counting> limit = CountingOf(client, call, 1);
  const paxos::Result<std::int32_t> wanted = NumberOf(permits, 1);
  const paxos::Result<milliseconds> ttl = ParseTtl(call.Argument(at + 1), kMillisecond);
  if (!limit || !client.Has(wanted) || !client.Has(ttl)) return;
  if (*wanted > limit->number) return AnswerYesOrNo(client, false);
  const Claim claim{limit->name, Mode::kPermits, static_cast<std::uint32_t>(*wanted),
                    static_cast<std::uint32_t>(limit->number)};
  Enter(client, {claim, {}, {std::string(call.Argument(at))}, *ttl, Reentry::kReplaces},
        [&client](const Entered& entered) { AnswerYesOrNo(client, entered.token.has_value()); });
}

// Answers the number if it was one.
void RemoveAsMember(Client& client, const Counting& permits, std::string_view identifier) {
  Leave(client, {permits.name, {}, std::string(identifier), Mode::kPermits},
        [&client, number = permits.number](const std::optional<bool>& was_held) {
          client.Out().Integer(was_held.has_value() ? number : 0);
        });
}

void RefreshAsMember(Client& client, const ScriptCall& call, std::size_t at) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const paxos::Result<milliseconds> ttl = ParseTtl(call.Argument(at + 1), kMillisecond);
  if (!name || !client.Has(ttl)) return;
  Retime(client, *name, std::string(call.Argument(at)), *ttl,
         [&client](const bool& yes) { AnswerYesOrNo(client, yes); });
}

// An identifier's permits are one hold, which cannot grow or shrink.
void IfAllPermits(Client& client, const Counting& permits, std::string_view identifier,
                  const std::function<void()>& then) {
  client.steps.ReadOrFail(DescribeLock{permits.name}, [=, &client](const ReadResult& read) {
    for (const HoldView& hold : std::get<LockDetail>(read.reply).holds) {
      if (hold.mode == Mode::kPermits && hold.holder.note == identifier &&
          std::ssize(hold.places) != permits.number)
        return client.Refuse(Wrong("this identifier holds " + std::to_string(hold.places.size()) +
                                   " permits, which are refreshed and released only together"));
    }
    then();
  });
}

// ---- plain commands

// A read is spared if this server is as far as the outcome, as the leader is.
void ReadCounter(Client& client, const std::string& name, paxos::CommandIndex after,
                 const Then<ValueView>& then) {
  const GetValue get{CounterOf(name)};
  if (!IsName(get.name) || !client.May(Right::kRead, get.name)) return then({});
  if (client.gateway().feed().applied < after) {
    return client.steps.ReadOrFail(
        get, [then](const ReadResult& read) { then(std::get<ValueView>(read.reply)); });
  }
  if (const std::optional<ValueView> value = client.steps.Peek<ValueView>(get)) then(*value);
}

void AddCountersFrom(std::size_t place, Client& client, const LockRequest& request,
                     const std::shared_ptr<LockOutcome>& outcome, const Then<LockOutcome>& then) {
  if (place == request.names.size()) return then(*outcome);
  const auto go_on = [=, &client, &request] {
    AddCountersFrom(place + 1, client, request, outcome, then);
  };
  const std::string& name = request.names[place];
  if (request.verb == Verb::kLook && !outcome->views[place].is_free) return go_on();
  ReadCounter(client, name, outcome->index, [=, &client, &request](const ValueView& counter) {
    if (counter.version == Version{}) return go_on();
    if (request.verb == Verb::kLook) {
      LeaseView& view = outcome->views[place];
      const auto lease = client.gateway().Peek(*client.caller, DescribeLease{"", counter.session});
      if (lease.has_value()) view.lease = std::get<LeaseView>(lease->reply).lease;
      view.is_free = false;
      view.holder = Holder{.note = counter.bytes};
      return go_on();
    }
    WriteCounter(client, DeleteValue{counter.name}, std::nullopt,
                 [=, &client](const bool& /*yes*/) {
                   ++outcome->freed;
                   FreeByForce(client, name, Mode::kPermits,
                               [go_on](const bool& /*were_held*/) { go_on(); });
                 });
  });
}

}  // namespace

// ---- RSemaphore -----------------------------------------------------------------------------

void Draw(Client& client, const ScriptCall& call) {
  const std::optional<Counting> asked = CountingOf(client, call, 0);
  if (!asked) return;
  client.steps.Act(DrawPermits{asked->name, static_cast<std::uint32_t>(asked->number)},
                   [&client](const OperationReply& reply) {
                     const auto* denied = std::get_if<Denied>(&reply);
                     if (IsDone(reply) || (denied != nullptr && denied->why == Denial::kBusy))
                       return AnswerYesOrNo(client, IsDone(reply));
                     RefuseWrite(client, reply);
                   });
}

void Add(Client& client, const ScriptCall& call) {
  if (const std::optional<Counting> asked = CountingOf(client, call)) {
    WriteCounter(client, AddToValue{CounterOf(asked->name), asked->number}, std::nullopt,
                 [&client](const bool& /*yes*/) { client.Out().Nil(); });
  }
}

void AddIfThere(Client& client, const ScriptCall& call) {
  const std::optional<Counting> asked = CountingOf(client, call);
  if (!asked) return;
  Exchange(
      client, CounterOf(asked->name),
      [asked](std::int64_t before) { return before + asked->number; },
      [&client](const std::optional<std::int64_t>& before) {
        AnswerYesOrNo(client, before.has_value());
      });
}

void Drain(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  Exchange(
      client, CounterOf(*name), [](std::int64_t /*before*/) { return 0; },
      [&client](const std::optional<std::int64_t>& before) {
        client.Out().Integer(before.value_or(0));
      });
}

void Set(Client& client, const ScriptCall& call) {
  if (const std::optional<Counting> asked = CountingOf(client, call)) {
    WriteCounter(client, PutValue{CounterOf(asked->name), std::to_string(asked->number)},
                 std::nullopt, [&client](const bool& /*yes*/) { client.Out().Nil(); });
  }
}

void SetIfAbsent(Client& client, const ScriptCall& call) {
  if (const std::optional<Counting> asked = CountingOf(client, call)) {
    WriteCounter(client, PutValue{CounterOf(asked->name), std::to_string(asked->number)}, Version{},
                 [&client](const bool& yes) { AnswerYesOrNo(client, yes); });
  }
}

// The counter ends with a lease. If another client was first, that lease is closed again.
void SetIfAbsentForATime(Client& client, const ScriptCall& call) {
  const std::optional<Counting> asked = CountingOf(client, call);
  const paxos::Result<milliseconds> ttl = ParseTtl(call.Argument(3), kMillisecond);
  if (!asked || !client.Has(ttl)) return;
  const std::string counter = CounterOf(asked->name);
  const paxos::Status may = client.gateway().Permit(*client.caller, Right::kTake, counter);
  if (!may.ok()) return client.Refuse(may);
  client.steps.Act(OpenLease{*ttl}, [=, &client](const OperationReply& opened) {
    if (!IsDone(opened)) return RefuseWrite(client, opened);
    const LeaseId lease = std::get<Leased>(opened).lease;
    const PutKey put{.name = counter, .bytes = std::to_string(asked->number), .lease = lease};
    client.steps.Act(
        EditKeys{.steps = {CompareKeys{{counter}}, put}},
        [=, &client](const OperationReply& reply) {
          const auto* edited = std::get_if<Edited>(&reply);
          if (edited != nullptr && edited->fault == EditFault::kNone)
            return AnswerYesOrNo(client, true);
          const bool was_there = edited != nullptr && edited->fault == EditFault::kUnmet;
          client.steps.Act(CloseLease{lease}, [=, &client](const OperationReply& /*closed*/) {
            was_there ? AnswerYesOrNo(client, false) : RefuseWrite(client, reply);
          });
        });
  });
}

// ---- RPermitExpirableSemaphore --------------------------------------------------------------

// ARGV: 1, the end, the id, the time. The answer is the id, or ":" and when to ask again.
void AcquireOne(Client& client, const ScriptCall& call) {
  if (call.argv.size() < 4) return client.Refuse(Wrong("this script needs 4 arguments"));
  Acquire(client, call, call.Argument(4), call.argv.subspan(2, 1), call.Argument(3));
}

// ARGV: how many, the end, the time, two that are not needed, the ids.
void AcquireMany(Client& client, const ScriptCall& call) {
  if (call.argv.size() < 6) return client.Refuse(Wrong("this script needs 6 arguments"));
  Acquire(client, call, call.Argument(3), call.argv.subspan(5), "OK");
}

void ReleaseOne(Client& client, const ScriptCall& call) {
  ReleaseAndCount(client, call.Key(1), {EncodeHex(call.Argument(1))});
}

void ReleaseSome(Client& client, const ScriptCall& call) {
  ReleaseAndCount(client, call.Key(1), IdsFromFourthOn(call));
}

void ReleaseAllOrNone(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  if (call.argv.size() <= 4) return ReleaseSome(client, call);
  client.steps.CatchUpWith(*name, [&client, name, call](const ReadResult& /*read*/) {
    const auto is_held = [&](const std::string& id) {
      const auto holders = client.gateway().PeekHolders(*client.caller, *name, id);
      return !holders.empty() && holders.front().note == id;
    };
    if (std::ranges::all_of(IdsFromFourthOn(call), is_held)) return ReleaseSome(client, call);
    client.Out().Integer(0);
  });
}

// ARGV: the id, the end, the time.
void UpdateLeaseTime(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const paxos::Result<milliseconds> ttl = TtlBetween(call.Argument(3), call.Argument(2));
  if (!name || !client.Has(ttl)) return;
  Retime(client, *name, EncodeHex(call.Argument(1)), *ttl,
         [&client](const bool& yes) { AnswerYesOrNo(client, yes); });
}

// -1: it never expires. 0: there is no such permit.
void LeaseTime(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  FindHolder(client, *name, EncodeHex(call.Argument(1)),
             [&client](const std::optional<NamedHolder>& holder, const ReadResult& read) {
               if (!holder) return client.Out().Integer(0);
               auto view = client.steps.Peek<LeaseView>(DescribeLease{"", holder->lease});
               if (!view) return;
               view->is_free = false;
               client.Out().Integer(MillisecondsLeft(*view, read.log_time));
             });
}

void CountAvailable(Client& client, const ScriptCall& call) { Count(client, call, 1, -1); }
void CountAcquired(Client& client, const ScriptCall& call) { Count(client, call, 0, 1); }
void CountAll(Client& client, const ScriptCall& call) { Count(client, call, 1, 0); }

// ---- redis-semaphore ------------------------------------------------------------------------

void AddMember(Client& client, const ScriptCall& call) { AddAsMember(client, call, "1", 2); }
void AddMembers(Client& client, const ScriptCall& call) {
  AddAsMember(client, call, call.Argument(2), 3);
}
void RefreshMember(Client& client, const ScriptCall& call) { RefreshAsMember(client, call, 2); }
void RefreshMembers(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const paxos::Result<std::int32_t> permits = NumberOf(call.Argument(2), 1);
  if (!name || !client.Has(permits)) return;
  IfAllPermits(client, {*name, *permits}, call.Argument(3),
               [&client, call] { RefreshAsMember(client, call, 3); });
}
void RemoveMember(Client& client, Words words) {
  if (const std::optional<std::string> name = client.NameOf(words[1]))
    RemoveAsMember(client, {*name, 1}, words[2]);
}

// ARGV: the permits and the identifier.
void RemoveMembers(Client& client, const ScriptCall& call) {
  const std::optional<Counting> asked = CountingOf(client, call, 0);
  if (!asked) return;
  IfAllPermits(client, *asked, call.Argument(2), [&client, permits = *asked, call] {
    RemoveAsMember(client, permits, call.Argument(2));
  });
}

// ---- plain commands -------------------------------------------------------------------------

bool MayMeanACounter(const LockRequest& request, const LockOutcome& outcome) {
  if (!outcome.failure.ok()) return false;
  if (request.wording == Wording::kFreedCount)
    return request.evidence == Evidence::kConnection && outcome.freed == 0;
  const bool is_plain_look =
      request.wording >= Wording::kValue && request.wording <= Wording::kType;
  return is_plain_look && std::ranges::any_of(outcome.views, &LeaseView::is_free);
}

void AddCounters(Client& client, const LockRequest& request, LockOutcome outcome,
                 const Then<LockOutcome>& then) {
  AddCountersFrom(0, client, request, std::make_shared<LockOutcome>(std::move(outcome)), then);
}

}  // namespace lockservice::doors::redis::semaphores
