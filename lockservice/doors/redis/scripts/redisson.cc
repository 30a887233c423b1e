#include "lockservice/doors/redis/scripts/redisson.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <utility>

#include "lockservice/doors/leasing/new_ttl.h"
#include "lockservice/doors/redis/locks/outcome.h"
#include "lockservice/doors/redis/scripts/holding.h"

namespace lockservice::doors::redis::redisson {
namespace {

constexpr OwnerId kOfPlainLock{0};
constexpr OwnerId kOfReadWriteLock{1};
constexpr std::string_view kWriter = ":write";  // ends the thread of a write lock
constexpr std::string_view kTokenPrefix = "redisson_lock_token:";

struct Kind {
  Mode mode = Mode::kExclusive;
  OwnerId owner = kOfPlainLock;
};
constexpr Kind kReading{Mode::kShared, kOfReadWriteLock};
constexpr Kind kWriting{Mode::kExclusive, kOfReadWriteLock};

std::string NoteOf(std::string_view thread) {
  if (thread.ends_with(kWriter)) thread.remove_suffix(kWriter.size());
  return std::string(thread);
}

// The hold that a field of Redisson's hash stands for; null if the holder has none.
const NamedHolder::Entered* HoldFor(const NamedHolder& holder, std::string_view thread) {
  const bool is_writer = thread.ends_with(kWriter);
  if (holder.note != NoteOf(thread) || (is_writer && holder.owner != kOfReadWriteLock))
    return nullptr;
  const Mode mode = is_writer || holder.owner == kOfPlainLock ? Mode::kExclusive : Mode::kShared;
  const auto hold = std::ranges::find(holder.holds, mode, &NamedHolder::Entered::mode);
  return hold == holder.holds.end() ? nullptr : &*hold;
}

// A renewal never shortens a lease: another entry may count on a longer TTL.
void AddKeep(const std::string& name, const NamedHolder& holder, std::chrono::milliseconds ttl,
             std::vector<LeaseAction>& keeps) {
  const Proof proof{.token = holder.holds.front().token, .lease = holder.lease};
  keeps.emplace_back(KeepHeld{{name}, proof, ttl, false, leasing::kNeverShortens});
}

// ---- locking

// Never -1, since the waiter would then stop polling.
std::int64_t MillisecondsToWait(Client& client, const std::string& name) {
  const auto peeked = client.gateway().Peek(*client.caller, DescribeLease{name});
  if (!peeked.has_value()) return kAskAgainMax.count();
  const std::int64_t left = MillisecondsLeft(std::get<LeaseView>(peeked->reply), peeked->log_time);
  return left == kHasNoTtl ? kAskAgainMax.count()
                           : std::clamp<std::int64_t>(left, 10, kAskAgainMax.count());
}

struct Locking {
  Kind kind{};
  Reentry reentry = Reentry::kCounts;
  bool queues = false;
  bool shows_token = false;
};

void LockAs(Locking how, Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const auto ttl = ParseTtl(call.Argument(1), kMillisecond);
  if (!name || !client.Has(ttl)) return;
  const EnterHold enter{{*name, how.kind.mode},
                        how.kind.owner,
                        {NoteOf(call.Argument(2))},
                        *ttl,
                        how.reentry,
                        how.queues};
  Enter(client, enter, [&client, how, name, error = call.argv.back()](const Entered& entered) {
    if (entered.holds_otherwise && how.reentry == Reentry::kRefused)
      return client.Out().Error(error);
    const std::int64_t wait = entered.token ? -1 : MillisecondsToWait(client, *name);
    RespWriter out = client.Out();
    if (!how.shows_token) return entered.token ? out.Nil() : out.Integer(wait);
    out.Array(2);
    out.Integer(wait);
    out.Integer(entered.token ? static_cast<std::int64_t>(entered.token->value()) : -1);
  });
}

// ---- unlocking

// With the user, so that nobody can answer for another's request.
std::uint64_t RequestOf(const Client& client, const ScriptCall& call) {
  // Before 3.24, the last key of a read lock with braces is its own name, which may be any.
  if (call.keys.back() == call.keys.front() || !call.keys.back().starts_with(kAnswerPrefix))
    return 0;
  const std::string digest = Sha1Of(client.caller->user + '\n' + std::string(call.keys.back()));
  std::uint64_t request = 0;
  std::from_chars(digest.data(), digest.data() + std::min<std::size_t>(digest.size(), 16), request,
                  16);
  return request;
}

enum class IfFree : std::uint8_t { kNil, kOne };

// LeaveHold renews by the TTL of the last entry. The unlock names a longer one if it comes from
// another RLock object.
void RenewOuterEntries(Client& client, const LeaveHold& leave, std::chrono::milliseconds ttl) {
  FindHolder(client, leave.name, leave.note,
             [&client, name = leave.name, ttl](const std::optional<NamedHolder>& holder,
                                               const ReadResult& read) {
               const std::optional<LeaseFacts>& lease = std::get<LeaseView>(read.reply).lease;
               std::vector<LeaseAction> keeps;
               if (holder && lease && lease->ttl < ttl) AddKeep(name, *holder, ttl, keeps);
               client.steps.ActAll(std::move(keeps),
                                   [&client](const auto& /*replies*/) { client.Out().Integer(0); });
             });
}

// ARGV has the thread at `thread_at`, and before that the TTL, except for a read lock.
void UnlockAs(Kind kind, std::size_t thread_at, IfFree if_free, Client& client,
              const ScriptCall& call) {
  if (call.keys.empty()) return client.Refuse(Wrong("this script needs a key"));
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  const LeaveHold leave{*name, kind.owner, NoteOf(call.Argument(thread_at)), kind.mode,
                        RequestOf(client, call)};
  const std::string_view ttl_word = call.Argument(thread_at - 1);
  Leave(client, leave, [=, &client](const std::optional<bool>& has_more) {
    if (has_more.value_or(false) && kind.mode == Mode::kExclusive) {
      const auto ttl = ParseTtl(ttl_word, kMillisecond);
      if (ttl.has_value()) return RenewOuterEntries(client, leave, *ttl);
    }
    if (has_more) return client.Out().Integer(*has_more ? 0 : 1);
    if (if_free == IfFree::kNil) return client.Out().Nil();
    client.steps.ReadOrFail(DescribeLease{*name}, [&client](const ReadResult& read) {
      std::get<LeaseView>(read.reply).holder ? client.Out().Nil() : client.Out().Integer(1);
    });
  });
}

// ---- renewing

struct Renewal {
  std::string_view key{};
  Words threads{};
  bool is_for_all_readers = false;  // of the thread's client
};

// The leases of the threads that were named, each with its place among the keeps.
using Named = std::map<LeaseId, std::size_t>;

Named PlanRenewal(Client& client, const std::string& name, const Renewal& renewal,
                  std::chrono::milliseconds ttl, std::vector<LeaseAction>& keeps) {
  Named named;
  // A lock that its user may no longer take must not cost the others their renewal.
  if (!client.May(Right::kTake, name)) return named;
  for (const std::string_view thread : renewal.threads) {
    std::string prefix = NoteOf(thread);
    if (renewal.is_for_all_readers) prefix.resize(prefix.rfind(':') + 1);
    const auto holders = client.gateway().PeekHolders(*client.caller, name, prefix);
    const auto is_named = [thread](const NamedHolder& each) {
      return HoldFor(each, thread) != nullptr;
    };
    if (std::ranges::none_of(holders, is_named)) continue;
    for (const NamedHolder& holder : holders) {
      if (is_named(holder)) named.emplace(holder.lease, keeps.size());
      if (is_named(holder) ||
          (renewal.is_for_all_readers && HoldFor(holder, holder.note) != nullptr))
        AddKeep(name, holder, ttl, keeps);
    }
  }
  return named;
}

bool HoldsAnew(Client& client, const std::string& name, const Renewal& renewal,
               const Named& before) {
  std::vector<LeaseAction> unsent;
  return std::ranges::any_of(PlanRenewal(client, name, renewal, {}, unsent),
                             [&before](const auto& each) { return !before.contains(each.first); });
}

enum class Answer : std::uint8_t { kOne, kList };

void WriteRenewed(RespWriter out, const std::vector<bool>& renewed, Answer answer) {
  if (answer == Answer::kList) out.Array(renewed.size());
  for (const bool each : renewed) out.Integer(each ? 1 : 0);
}

// After a 0, Redisson renews that thread's lock no more. While the keeps were under way, the thread
// may have unlocked and locked again. So a 0 is given only by what holds after them.

void RenewInOrder(Client& client, const ScriptCall& call, const std::vector<Renewal>& renewals,
                  Answer answer) {
  const auto ttl = ParseTtl(call.Argument(1), kMillisecond);
  if (!client.Has(ttl)) return;
  if (renewals.empty()) return client.Refuse(Wrong("this script needs a lock and a thread"));
  std::vector<std::string> names;
  for (const Renewal& renewal : renewals) {
    std::optional<std::string> name = client.NameOf(renewal.key);
    if (!name) return;
    names.push_back(*std::move(name));
  }
  const auto first = std::ranges::find_if(
      names, [&client](const std::string& name) { return client.May(Right::kTake, name); });
  const std::string readable = first != names.end() ? *first : names.front();
  client.steps.CatchUpWith(readable, [=, &client](const ReadResult& /*read*/) {
    std::vector<LeaseAction> keeps;
    std::vector<Named> named(names.size());
    for (std::size_t i = 0; i < names.size(); ++i)
      named[i] = PlanRenewal(client, names[i], renewals[i], *ttl, keeps);
    client.steps.ActAll(std::move(keeps), [=, &client](const std::vector<OperationReply>& replies) {
      std::vector<bool> renewed(names.size());
      const auto is_done = [&replies](const auto& each) { return IsDone(replies[each.second]); };
      for (std::size_t i = 0; i < names.size(); ++i)
        renewed[i] = std::ranges::any_of(named[i], is_done);
      if (replies.empty() || std::ranges::all_of(renewed, std::identity{}))
        return WriteRenewed(client.Out(), renewed, answer);
      client.steps.CatchUpWith(readable, [=, &client](const ReadResult& /*read*/) {
        std::vector<bool> holds = renewed;
        for (std::size_t i = 0; i < names.size(); ++i)
          holds[i] = renewed[i] || HoldsAnew(client, names[i], renewals[i], named[i]);
        WriteRenewed(client.Out(), holds, answer);
      });
    });
  });
}

void RenewAll(Client& client, const ScriptCall& call, const std::vector<Renewal>& renewals,
              Answer answer) {
  for (const Renewal& renewal : renewals) {
    for (const std::string_view thread : renewal.threads)
      EnterAsThread(client, renewal.key, thread);
  }
  client.InOrder([=, &client] { RenewInOrder(client, call, renewals, answer); });
}

// Of the keys, every `step`th is a lock.
std::vector<Renewal> OneThreadEach(const ScriptCall& call, std::size_t step) {
  std::vector<Renewal> renewals;
  for (std::size_t i = 0; i * step < call.keys.size() && i + 1 < call.argv.size(); ++i)
    renewals.push_back({call.keys[i * step], call.argv.subspan(i + 1, 1), step == 2});
  return renewals;
}

// ---- looking

void AnswerMode(Client& client, const std::string& name, bool asks_existence) {
  const std::optional<Occupied> lock = PeekAtLock(client, name);
  if (!lock) return;
  if (asks_existence) return client.Out().Integer(lock->occupancy.holds > 0 ? 1 : 0);
  if (lock->occupancy.holds == 0) return client.Out().Nil();
  client.Out().Bulk(lock->occupancy.mode == Mode::kShared ? "read" : "write");
}

// Of the first of `names` that the client's user holds.
void AnswerToken(Client& client, std::vector<std::string> names) {
  if (names.empty()) return client.Out().Nil();
  const DescribeLease first{names.front()};
  names.erase(names.begin());
  client.steps.ReadOrFail(first, [&client, names](const ReadResult& read) {
    const auto& view = std::get<LeaseView>(read.reply);
    if (!IsOfTenant(view, *client.caller)) return AnswerToken(client, names);
    if (view.is_rewritten) return client.Out().Nil();  // only FENCE draws the next token
    client.Out().Bulk(std::to_string(view.holder->token.value()));
  });
}

// Redisson's side keys always have a brace. A lock that has such a name comes first.
bool IsSideKey(const Client& client, std::string_view key, std::string_view prefix) {
  if (!key.starts_with(prefix) || key.find('{') == std::string_view::npos) return false;
  const paxos::Result<std::string> name = NameOfKey(key, client.database);
  if (!name.has_value() || !client.May(Right::kRead, *name)) return true;
  return client.grants.Find(*name) == nullptr && !SeemsTaken(client, *name);
}

}  // namespace

void Lock(Client& client, const ScriptCall& call) { LockAs({}, client, call); }
void ReadLock(Client& client, const ScriptCall& call) { LockAs({kReading}, client, call); }
void WriteLock(Client& client, const ScriptCall& call) { LockAs({kWriting}, client, call); }
void FairLock(Client& client, const ScriptCall& call) { LockAs({.queues = true}, client, call); }
void LockOnce(Client& client, const ScriptCall& call) {
  LockAs({.reentry = Reentry::kRefused}, client, call);
}
void FairLockOnce(Client& client, const ScriptCall& call) {
  LockAs({.reentry = Reentry::kRefused, .queues = true}, client, call);
}
void FencedLock(Client& client, const ScriptCall& call) {
  LockAs({.shows_token = true}, client, call);
}

void Unlock(Client& client, const ScriptCall& call) { UnlockAs({}, 3, IfFree::kNil, client, call); }
void UnlockOrFree(Client& client, const ScriptCall& call) {
  UnlockAs({}, 3, IfFree::kOne, client, call);
}
void SpinUnlock(Client& client, const ScriptCall& call) {
  UnlockAs({}, 2, IfFree::kNil, client, call);
}
void ReadUnlock(Client& client, const ScriptCall& call) {
  UnlockAs(kReading, 2, IfFree::kNil, client, call);
}
void ReadUnlockOrFree(Client& client, const ScriptCall& call) {
  UnlockAs(kReading, 2, IfFree::kOne, client, call);
}
void WriteUnlock(Client& client, const ScriptCall& call) {
  UnlockAs(kWriting, 3, IfFree::kNil, client, call);
}
void WriteUnlockOrFree(Client& client, const ScriptCall& call) {
  UnlockAs(kWriting, 3, IfFree::kOne, client, call);
}

void LeaveQueue(Client& client, const ScriptCall& call) {
  std::vector<LeaseAction> leaves;
  for (std::string& name : LocksBehind(client, call.Key(1), "redisson_lock_queue:")) {
    if (client.May(Right::kTake, name))
      leaves.emplace_back(
          LeaveHold{.name = std::move(name), .note = NoteOf(call.Argument(1)), .gives_up = true});
  }
  client.steps.ActAll(std::move(leaves),
                      [&client](const auto& /*replies*/) { client.Out().Nil(); });
}

void ForceUnlockAny(Client& client, const ScriptCall& call) { ForceUnlock(client, call, {}); }
void ForceReadUnlock(Client& client, const ScriptCall& call) {
  ForceUnlock(client, call, Mode::kShared);
}
void ForceWriteUnlock(Client& client, const ScriptCall& call) {
  ForceUnlock(client, call, Mode::kExclusive);
}

void IsReadLocked(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  client.steps.ReadOrFail(DescribeLock{*name}, [&client](const ReadResult& read) {
    const auto reads = [](const HoldView& hold) {
      return hold.mode == Mode::kShared && IsGranted(hold.state);
    };
    client.Out().Integer(std::ranges::any_of(std::get<LockDetail>(read.reply).holds, reads) ? 1
                                                                                            : 0);
  });
}

void Renew(Client& client, const ScriptCall& call) {
  RenewAll(
      client, call,
      OneThreadEach({call.keys.first(std::min<std::size_t>(call.keys.size(), 1)), call.argv}, 1),
      Answer::kOne);
}
void RenewMany(Client& client, const ScriptCall& call) {
  RenewAll(client, call, OneThreadEach(call, 1), Answer::kList);
}
void RenewReaders(Client& client, const ScriptCall& call) {
  RenewAll(
      client, call,
      OneThreadEach({call.keys.first(std::min<std::size_t>(call.keys.size(), 1)), call.argv}, 2),
      Answer::kOne);
}
void RenewReadersOfMany(Client& client, const ScriptCall& call) {
  RenewAll(client, call, OneThreadEach(call, 2), Answer::kList);
}

void RenewNamedReaders(Client& client, const ScriptCall& call) {
  std::vector<Renewal> renewals;
  std::size_t at = 1;
  for (std::size_t key = 0; key < call.keys.size(); key += 2) {
    const std::int64_t count = IntegerOf(call.Argument(++at)).value_or(-1);
    if (count < 0 || std::cmp_greater(count, call.argv.size() - at))
      return client.Refuse(Wrong("this script needs a count and so many threads for each lock"));
    renewals.push_back({call.keys[key], call.argv.subspan(at, static_cast<std::size_t>(count))});
    at += static_cast<std::size_t>(count);
  }
  RenewAll(client, call, renewals, Answer::kList);
}

void Expire(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const auto ttl = ParseTtl(call.Argument(1), kMillisecond);
  if (!name || !client.Has(ttl)) return;
  if (!call.Argument(2).empty()) return client.Refuse(Wrong("expire has no conditions here"));
  client.steps.CatchUpWith(*name, [=, &client](const ReadResult& /*read*/) {
    if (IsName(CounterOf(*name))) {
      const auto counter = client.steps.Peek<ValueView>(GetValue{CounterOf(*name)});
      if (!counter) return;
      if (counter->version != Version{})
        return client.Refuse(Wrong("a semaphore gets a time to live only from trySetPermits"));
    }
    std::vector<LeaseAction> keeps;
    for (const NamedHolder& holder : client.gateway().PeekHolders(*client.caller, *name, "")) {
      if (!holder.holds.empty()) AddKeep(*name, holder, *ttl, keeps);
    }
    client.steps.ActAll(std::move(keeps), [&client](const std::vector<OperationReply>& replies) {
      client.Out().Integer(std::ranges::any_of(replies, IsDone) ? 1 : 0);
    });
  });
}

void EnterAsThread(Client& client, std::string_view key, std::string_view thread) {
  client.place.Enter(HolderOrder::HolderOf(key, NoteOf(thread)), HolderOrder::Kind::kOther);
}

bool IsRenewal(Procedure procedure) {
  return procedure == Renew || procedure == RenewMany || procedure == RenewReaders ||
         procedure == RenewReadersOfMany || procedure == RenewNamedReaders;
}

void LookAtField(Client& client, Words words) {
  const std::optional<std::string> name = client.NameOf(words[1]);
  if (!name) return;
  client.steps.CatchUpWith(*name, [&client, name, words](const ReadResult& /*read*/) {
    const bool asks_existence = IsWord(words[0], "hexists");
    if (words[2] == "mode") return AnswerMode(client, *name, asks_existence);
    std::uint32_t count = 0;
    for (const NamedHolder& holder :
         client.gateway().PeekHolders(*client.caller, *name, NoteOf(words[2]))) {
      const NamedHolder::Entered* hold = HoldFor(holder, words[2]);
      if (hold != nullptr) count = hold->count;
    }
    if (asks_existence) return client.Out().Integer(count > 0 ? 1 : 0);
    count > 0 ? client.Out().Bulk(std::to_string(count)) : client.Out().Nil();
  });
}

// The table forgets the answer of an unlock by itself.
bool ServeSideKey(Client& client, Words words) {
  if (words.size() != 2) return false;
  if (IsWord(words[0], "del") && IsSideKey(client, words[1], kAnswerPrefix)) {
    client.Out().Integer(1);
    return true;
  }
  if (!IsWord(words[0], "get") || !IsSideKey(client, words[1], kTokenPrefix)) return false;
  if (client.IsAdmitted()) AnswerToken(client, LocksBehind(client, words[1], kTokenPrefix));
  return true;
}

Words WithoutSideKey(const Client& client, Words words) {
  const bool has_one = words.size() == 3 && words[2].ends_with("}:timeout") &&
                       IsWord(words[0], "del") &&
                       words[2] == '{' + std::string(words[1]) + "}:timeout";
  if (!has_one) return words;
  const paxos::Result<std::string> name = NameOfKey(words[2], client.database);
  return name.has_value() && client.May(Right::kTake, *name) ? words : words.first(2);
}

std::vector<std::string> LocksBehind(const Client& client, std::string_view key,
                                     std::string_view prefix) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view each) {
    paxos::Result<std::string> name = NameOfKey(each, client.database);
    if (name.has_value() && client.May(Right::kRead, *name)) names.push_back(*std::move(name));
  };
  if (!key.starts_with(prefix)) return names;
  key.remove_prefix(prefix.size());
  if (key.starts_with('{') && key.ends_with('}') && key.find('{', 1) == std::string_view::npos)
    add(key.substr(1, key.size() - 2));
  add(key);
  return names;
}

}  // namespace lockservice::doors::redis::redisson
