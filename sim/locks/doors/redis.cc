// What the lock libraries of Redis send.
#include "sim/locks/doors/redis.h"

#include <algorithm>
#include <vector>

#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/symfony.h"
#include "paxos/check.h"
#include "sim/locks/doors/dialect.h"

namespace paxos::sim {
namespace {

using enum DoorAnswer::Kind;
using Words = std::vector<std::string>;

constexpr const char* kReleaseScript =
    R"(if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end)";
constexpr const char* kExtendScript =
    R"(if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end)";

// Those of libraries, by their digests (lockservice/doors/redis/scripts/released_scripts.cc).
constexpr const char* kRedisPyExtend = "a4e8783852e6b949f9ef3a97212805108459a890";
constexpr const char* kRedlockAcquire = "96da70f7716f27d278a5218544df37fd8b0a5e4c";
constexpr const char* kRedlockExtend = "aed6f382e410db8ba7926d4e5e9aab410bf2a78a";
constexpr const char* kRedlockRelease = "e4612211c9f8f51c257e26e056b0a654b3187242";
constexpr const char* kUniversalBatch = "514d8d1b08387624661da2a9098d3949b633eb3a";
constexpr const char* kRedsyncTouchOrSet = "b6b55c439e02c6f52ffb8be7ec8c0d0ac816ea79";

// Some requests have a command behind them, whose answer must come second.
constexpr std::uint64_t kWays = 16;
bool IsPiped(const DoorAttempt& attempt) { return attempt.way >= 12; }
bool AsksInSeconds(const DoorAttempt& attempt) { return attempt.way % 4 == 0; }
constexpr std::string_view kPipedAnswer = "*0\r\n";

Words ForTwoKeys(DoorStep step, DoorAttempt& attempt, const std::string& ttl) {
  const auto call = [&attempt](const char* script, const Words& arguments) {
    Words words{"EVALSHA", script, "2", attempt.names[0], attempt.names[1], attempt.note};
    words.insert(words.end(), arguments.begin(), arguments.end());
    return words;
  };
  if (step == DoorStep::kRelease) return call(kRedlockRelease, {});
  if (step != DoorStep::kTry) return call(kRedlockExtend, {ttl});
  if (attempt.way % 2 == 0) return call(kRedlockAcquire, {ttl});
  attempt.ends_lease = true;  // the release of two grants can name only their value
  return call(kUniversalBatch, {attempt.note, ttl});
}

Words CommandFor(DoorStep step, DoorAttempt& attempt) {
  const std::string& key = attempt.name();
  const std::string& value = attempt.note;
  const std::string ttl = std::to_string(attempt.ttl.count());
  const std::uint64_t way = attempt.way % (attempt.blindness == Blindness::kNone ? 2 : 4);
  if (step == DoorStep::kLook) return {way == 0 ? "EXISTS" : "GET", key};
  if (step == DoorStep::kMeddle) return {"DELEX", key, "IFEQ", "nobody's"};
  if (step == DoorStep::kAskToken) return {"FENCE", key, value};
  if (step == DoorStep::kAskTime) return {AsksInSeconds(attempt) ? "TTL" : "PTTL", key};
  if (step == DoorStep::kAdd) return {"EVALSHA", kRedisPyExtend, "1", key, value, ttl, "0"};
  attempt.has_steps = attempt.names.size() > 1 || attempt.way % 4 == 0;
  if (attempt.names.size() > 1) return ForTwoKeys(step, attempt, ttl);
  if (step == DoorStep::kTry) {
    if (attempt.has_steps) return {"EVALSHA", kRedsyncTouchOrSet, "1", key, value, ttl};
    return {"SET", key, value, "NX", "PX", ttl};
  }
  attempt.is_blind = way > 1;
  if (step == DoorStep::kRetime) {
    if (way == 0) return {"SET", key, value, "IFEQ", value, "PX", ttl};
    return way == 1 ? Words{"EVAL", kExtendScript, "1", key, value, ttl}
                    : Words{"PEXPIRE", key, ttl};
  }
  if (way == 0) return {"DELEX", key, "IFEQ", value};
  return way == 1 ? Words{"EVAL", kReleaseScript, "1", key, value} : Words{"DEL", key};
}

std::string SayToRedis(DoorStep step, DoorAttempt& attempt, Random& random) {
  attempt.way = random.Below(kWays);
  return RespOf(CommandFor(step, attempt)) +
         (IsPiped(attempt) ? RespOf({"SENTINEL", "REPLICAS", "mymaster"}) : "");
}

DoorAnswer UnderstandError(const DoorAttempt& attempt, std::string_view bytes) {
  if (SaysNothingWasDone(bytes)) return {kNothingDone};
  const auto says = [bytes](const char* text) {
    return bytes.find(text) != std::string_view::npos;
  };
  if (attempt.is_blind && says("--redis-del")) return {kRefused};
  PAXOS_CHECK("DOOR", says("the outcome is unknown") || says("it ends by itself"), bytes);
  return {kUnknown};
}

DoorAnswer UnderstandLook(std::string_view bytes) {
  DoorSight sight{.is_held = bytes != "$-1\r\n" && bytes != ":0\r\n"};
  if (sight.is_held && bytes.starts_with('$')) {
    const std::string_view value = bytes.substr(bytes.find('\n') + 1);
    sight.note = value.substr(0, value.size() - 2);
  }
  return {.kind = kYes, .sight = sight};
}

// Redlock allows for its own clock. A grant may come late by a tenth of its TTL, or 100 ms.
DoorAnswer UnderstandTake(const DoorAttempt& attempt, std::string_view bytes) {
  if (bytes == "$-1\r\n" || bytes == ":0\r\n" || bytes.starts_with("*3\r\n:0\r\n")) return {kBusy};
  PAXOS_CHECK("DOOR", bytes == "+OK\r\n" || bytes == ":1\r\n" || bytes.ends_with(":2\r\n"), bytes);
  constexpr ClockDrift kDrift;
  const Duration left = attempt.ttl - std::max(attempt.ttl / 10, milliseconds{100});
  DoorAnswer answer{kYes, kDrift.Shorten(attempt.ttl)};
  // With that script, the take may have been a renewal.
  if (bytes != ":1\r\n") answer.trust_from_answer = kDrift.Shorten(kDrift.Shorten(left));
  return answer;
}

DoorAnswer UnderstandRedis(DoorStep step, const DoorAttempt& attempt, std::string_view bytes) {
  if (bytes.starts_with('-')) return UnderstandError(attempt, bytes);
  if (step == DoorStep::kLook) return UnderstandLook(bytes);
  if (step == DoorStep::kTry) return UnderstandTake(attempt, bytes);
  const Duration validity = ClockDrift{}.Shorten(attempt.ttl);
  if (bytes == "$-1\r\n") return {kLost};
  if (bytes == "+OK\r\n") return {kYes, validity};
  PAXOS_CHECK("DOOR", bytes.starts_with(':'), bytes);
  const std::int64_t number = std::stoll(std::string(bytes.substr(1)));
  if (step == DoorStep::kMeddle) {
    PAXOS_CHECK("DOOR", number == 0, bytes);
    return {kYes};
  }
  if (step == DoorStep::kAskToken) {
    const lockservice::Token token{static_cast<std::uint64_t>(number)};
    return {.kind = kYes,
            .sight = DoorSight{.is_held = true, .token = token, .note = attempt.note}};
  }
  if (step == DoorStep::kAskTime) {
    const Duration unit = AsksInSeconds(attempt) ? seconds{1} : milliseconds{1};
    if (number == -1) return {kYes};  // the name is in a lock-delay, or another's
    if (number < 0) return {kLost};
    return attempt.names.size() > 1 ? DoorAnswer{kYes} : DoorAnswer{kYes, number * unit};
  }
  if (number == 0) return {kLost};
  if (step == DoorStep::kAdd && attempt.names.size() > 1) return {kYes};
  if (step != DoorStep::kRelease) return {kYes, validity};
  return {.kind = kYes, .was_held = !attempt.is_blind && number == std::ssize(attempt.names)};
}

// The door writes each answer at once.
std::optional<DoorAnswer> HearFromRedis(DoorStep step, const DoorAttempt& attempt,
                                        std::string_view bytes) {
  PAXOS_CHECK("DOOR", bytes.ends_with("\r\n") && !bytes.starts_with(kPipedAnswer), bytes);
  if (IsPiped(attempt)) {
    if (!bytes.ends_with(kPipedAnswer)) return std::nullopt;
    bytes.remove_suffix(kPipedAnswer.size());
  }
  return UnderstandRedis(step, attempt, bytes);
}

// ---- transactions ---------------------------------------------------------------------------

bool IsInMulti(const DoorAttempt& attempt) { return attempt.way >= 6 || attempt.names.size() > 1; }
bool IsWatching(const DoorAttempt& attempt) { return attempt.way >= 12 && !attempt.is_blind; }

// The simulated time of day stays 0, so a date is a TTL.
std::string SayWithMulti(DoorStep step, DoorAttempt& attempt, Random& random) {
  attempt.way = random.Below(kWays);
  Words words = CommandFor(step, attempt);
  const std::string& key = attempt.name();
  const std::string ttl = std::to_string(attempt.ttl.count());
  if (step == DoorStep::kLook && attempt.is_held) attempt.has_looked_as_holder = true;
  if (IsInMulti(attempt)) {
    return (IsWatching(attempt) ? RespOf({"WATCH", key}) : "") + RespOf({"MULTI"}) + RespOf(words) +
           RespOf({"EXEC"});
  }
  if (step == DoorStep::kTry) words = {"SET", key, attempt.note, "NX", "GET", "PXAT", ttl};
  if (step == DoorStep::kLook) words = {"MGET", key};
  if (step == DoorStep::kRetime && attempt.is_blind) words = {"PEXPIREAT", key, ttl};
  // As in Redis, a plain SET would replace another's value that its connection has read.
  if (step == DoorStep::kRetime && !attempt.is_blind && !attempt.has_looked_as_holder)
    words = {"PSETEX", key, ttl, attempt.note};
  if (step == DoorStep::kRelease && attempt.is_blind) words = {"GETDEL", key};
  return RespOf(words);
}

std::optional<DoorAnswer> HearWithMulti(DoorStep step, const DoorAttempt& attempt,
                                        std::string_view bytes) {
  if (IsInMulti(attempt)) {
    constexpr std::string_view kQueued = "+OK\r\n+QUEUED\r\n";
    const std::size_t at = bytes.find(kQueued);
    if (at == std::string_view::npos || bytes.ends_with(kQueued)) return std::nullopt;
    bytes.remove_prefix(at + kQueued.size());
    if (bytes == "*-1\r\n") {
      PAXOS_CHECK("DOOR", IsWatching(attempt), bytes);
      return DoorAnswer{kRefused};
    }
  }
  if (bytes.starts_with("*1\r\n")) bytes.remove_prefix(4);
  if (!IsInMulti(attempt) && step != DoorStep::kLook) {
    if (bytes.find("is no cache") != std::string_view::npos) return DoorAnswer{kLost};
    if (bytes.starts_with('$') && step == DoorStep::kTry)
      bytes = bytes == "$-1\r\n" ? "+OK\r\n" : "$-1\r\n";
    if (bytes.starts_with('$') && step == DoorStep::kRelease)
      bytes = bytes == "$-1\r\n" ? ":0\r\n" : ":1\r\n";
  }
  return UnderstandRedis(step, attempt, bytes);
}

// ---- named holders --------------------------------------------------------------------------

enum class Library : std::uint8_t { kLock, kFencedLock, kWriteLock, kSymfony };

Library LibraryOf(const DoorAttempt& attempt) {
  return static_cast<Library>(attempt.note.empty() ? 0 : attempt.note.back() % 4);
}

std::string SayAsHolder(DoorStep step, DoorAttempt& attempt, Random& random) {
  namespace redisson = lockservice::doors::redis::redisson;
  namespace symfony = lockservice::doors::redis::symfony;
  attempt.way = random.Below(kWays);
  const std::string& key = attempt.name();
  const std::string ttl = std::to_string(attempt.ttl.count());
  const Library library = LibraryOf(attempt);
  const bool writes = library == Library::kWriteLock;
  const std::string thread = attempt.note + (writes ? ":write" : "");
  if (step == DoorStep::kLook || step == DoorStep::kAskTime)
    return RespOf(CommandFor(step, attempt));
  if (step == DoorStep::kMeddle) return ScriptCallOf(redisson::Renew, {key}, {ttl, "nobody"});
  attempt.has_steps = true;
  if (library == Library::kSymfony) {
    if (step == DoorStep::kRelease) return ScriptCallOf(symfony::Delete, {key}, {thread});
    return ScriptCallOf(step == DoorStep::kTry ? symfony::Save : symfony::PutOffExpiration, {key},
                        {"0", thread, ttl});
  }
  if (step == DoorStep::kRetime) return ScriptCallOf(redisson::Renew, {key}, {ttl, thread});
  if (step == DoorStep::kRelease) {
    return ScriptCallOf(writes ? redisson::WriteUnlock : redisson::Unlock,
                        {key, "channel", "redisson_unlock_latch:" + std::to_string(random.Next())},
                        {"0", ttl, thread});
  }
  if (library == Library::kFencedLock)
    return ScriptCallOf(redisson::FencedLock, {key}, {ttl, thread});
  return ScriptCallOf(writes ? redisson::WriteLock : redisson::Lock, {key}, {ttl, thread});
}

// A take that was sent again has entered twice, and one release then leaves the lock held. A
// release that is sent again gets the first one's answer, so it shows nothing of the present.
std::optional<DoorAnswer> HearAsHolder(DoorStep step, const DoorAttempt& attempt,
                                       std::string_view bytes) {
  if (bytes.starts_with('-') || (step != DoorStep::kTry && step != DoorStep::kRelease))
    return UnderstandRedis(step, attempt, bytes);
  if (step == DoorStep::kRelease)
    return DoorAnswer{bytes == "$-1\r\n" ? kLost : bytes == ":0\r\n" ? kUnknown : kYes};
  constexpr std::string_view kWithToken = "*2\r\n:-1\r\n:";
  const bool has_token = bytes.starts_with(kWithToken);
  const bool is_taken =
      has_token || bytes == (LibraryOf(attempt) == Library::kSymfony ? ":1\r\n" : "$-1\r\n");
  DoorAnswer answer = UnderstandTake(attempt, is_taken ? "+OK\r\n" : "$-1\r\n");
  if (has_token)
    answer.token = lockservice::Token{std::stoull(std::string(bytes.substr(kWithToken.size())))};
  return answer;
}

// ---- Redisson's fair lock -------------------------------------------------------------------

// A waiter asks again with the same script, until it has the lock or leaves the queue.
std::string SayAsFairLock(DoorStep step, DoorAttempt& attempt, Random& random) {
  namespace redisson = lockservice::doors::redis::redisson;
  const std::string& key = attempt.name();
  const std::string ttl = std::to_string(attempt.ttl.count());
  attempt.ends_lease = attempt.has_steps = true;
  if (step == DoorStep::kTry || step == DoorStep::kAskToken)
    return ScriptCallOf(redisson::FairLock, {key}, {ttl, attempt.note});
  if (step == DoorStep::kRetime) return ScriptCallOf(redisson::Renew, {key}, {ttl, attempt.note});
  if (step != DoorStep::kRelease) return SayAsHolder(step, attempt, random);
  attempt.only_leaves_queue = !attempt.is_held;
  if (attempt.is_held)
    return ScriptCallOf(redisson::Unlock, {key, "channel"}, {"0", ttl, attempt.note});
  return ScriptCallOf(redisson::LeaveQueue, {"redisson_lock_queue:{" + key + "}"}, {attempt.note});
}

std::optional<DoorAnswer> HearAsFairLock(DoorStep step, const DoorAttempt& attempt,
                                         std::string_view bytes) {
  if (bytes.starts_with('-') || (step != DoorStep::kTry && step != DoorStep::kAskToken))
    return HearAsHolder(step, attempt, bytes);
  return bytes == "$-1\r\n" ? UnderstandTake(attempt, "+OK\r\n") : DoorAnswer{kQueued};
}

// ---- scripts that the door does not know, and runs in Lua -----------------------------------

constexpr const char* kLuaLookAndSet = R"(
for _, key in ipairs(KEYS) do if redis.call('exists', key) == 1 then return false end end
for _, key in ipairs(KEYS) do redis.call('set', key, ARGV[1], 'px', ARGV[2]) end
return redis.status_reply('OK'))";
constexpr const char* kLuaSetAndExpire = R"(
local taken = redis.call('setnx', KEYS[1], ARGV[1]) > 0
if taken then redis.call('pexpire', KEYS[1], tonumber(ARGV[2])) end
return taken and {ok = 'OK'})";
constexpr const char* kLuaExtend = R"(
for _, key in ipairs(KEYS) do if redis.call('get', key) ~= ARGV[1] then return 0 end end
for _, key in ipairs(KEYS) do redis.call('pexpire', key, ARGV[2]) end
return #KEYS)";
constexpr const char* kLuaRelease = R"(
local freed = 0
for _, key in ipairs(KEYS) do
  if redis.call('get', key) == ARGV[1] then freed = freed + redis.call('del', key) end
end
return freed)";
constexpr const char* kLuaLook = "local values = {redis.call('get', KEYS[1])} return values[1]";

const char* LuaFor(DoorStep step, const DoorAttempt& attempt) {
  if (step == DoorStep::kTry)
    return attempt.names.size() > 1 || attempt.way % 2 == 0 ? kLuaLookAndSet : kLuaSetAndExpire;
  if (step == DoorStep::kLook) return kLuaLook;
  return step == DoorStep::kRetime ? kLuaExtend : kLuaRelease;
}

std::string SayInLua(DoorStep step, DoorAttempt& attempt, Random& random) {
  attempt.way = random.Below(kWays);
  if (step == DoorStep::kAskTime || step == DoorStep::kAskToken)
    return RespOf(CommandFor(step, attempt));
  Words words{"EVAL", LuaFor(step, attempt), std::to_string(attempt.names.size())};
  words.insert(words.end(), attempt.names.begin(), attempt.names.end());
  words.push_back(step == DoorStep::kMeddle ? "nobody's" : attempt.note);
  words.push_back(std::to_string(attempt.ttl.count()));
  return RespOf(words);
}

std::optional<DoorAnswer> HearFromLua(DoorStep step, const DoorAttempt& attempt,
                                      std::string_view bytes) {
  if (step == DoorStep::kRetime && bytes.find("a lock that is broken") != std::string_view::npos)
    return DoorAnswer{kLost};
  return UnderstandRedis(step, attempt, bytes);
}

}  // namespace

std::string RespOf(const Words& words) {
  std::string bytes = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words)
    bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return bytes;
}

std::string ScriptCallOf(lockservice::doors::redis::Procedure procedure, const Words& keys,
                         const Words& argv) {
  Words words{"EVALSHA", "", std::to_string(keys.size())};
  for (const auto scripts : {lockservice::doors::redis::ReleasedScripts(),
                             lockservice::doors::redis::RedissonScripts()}) {
    for (const auto& each : scripts) {
      if (each.script.procedure == procedure) words[1] = each.sha1;
    }
  }
  words.insert(words.end(), keys.begin(), keys.end());
  words.insert(words.end(), argv.begin(), argv.end());
  return RespOf(words);
}

Dialect MultiDialect() {
  Dialect dialect = RedisDialect();
  dialect.name = "multi";
  dialect.say = SayWithMulti;
  dialect.hear = HearWithMulti;
  return dialect;
}

Dialect HoldersDialect() {
  using enum DoorStep;
  return {.name = "holders",
          .port = DoorPort::kRedis,
          .steps = {kRetime, kRetime, kRetime, kAskTime, kLook, kMeddle},
          .say = SayAsHolder,
          .hear = HearAsHolder};
}

Dialect FairDialect() {
  Dialect dialect = HoldersDialect();
  dialect.name = "fair";
  dialect.say = SayAsFairLock;
  dialect.hear = HearAsFairLock;
  dialect.sends_again = false;  // a late copy would queue its thread anew, as in Redis
  return dialect;
}

Dialect LuaDialect() {
  Dialect dialect = RedisDialect();
  dialect.name = "lua";
  std::erase(dialect.steps, DoorStep::kAdd);
  dialect.say = SayInLua;
  dialect.hear = HearFromLua;
  return dialect;
}

Dialect RedisDialect() {
  using enum DoorStep;
  return {.name = "redis",
          .port = DoorPort::kRedis,
          .steps = {kRetime, kRetime, kRetime, kAdd, kAskTime, kAskTime, kAskToken, kLook, kMeddle},
          .takes_two_names = true,
          .say = SayToRedis,
          .hear = HearFromRedis};
}

}  // namespace paxos::sim
