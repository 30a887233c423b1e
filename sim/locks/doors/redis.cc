// What the lock libraries of Redis send.
#include <initializer_list>

#include "paxos/check.h"
#include "sim/locks/doors/dialect.h"

namespace paxos::sim {
namespace {

constexpr const char* kReleaseScript =
    R"(if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end)";
constexpr const char* kExtendScript =
    R"(if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end)";

std::string RespOf(std::initializer_list<std::string> words) {
  std::string bytes = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words)
    bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return bytes;
}

std::string SayToRedis(DoorStep step, DoorAttempt& attempt, Random& random) {
  const std::string& key = attempt.name;
  const std::string& value = attempt.note;
  const std::string ttl = std::to_string(attempt.ttl.count());
  const std::uint64_t way = random.Below(attempt.may_be_blind ? 4 : 2);
  if (step == DoorStep::kTry) return RespOf({"SET", key, value, "NX", "PX", ttl});
  if (step == DoorStep::kAskTime) {
    attempt.asks_in_seconds = way == 0;
    return RespOf({attempt.asks_in_seconds ? "TTL" : "PTTL", key});
  }
  if (step == DoorStep::kAskToken) return RespOf({"FENCE", key, value});
  if (step == DoorStep::kRetime) {
    if (way == 0) return RespOf({"SET", key, value, "IFEQ", value, "PX", ttl});
    return way == 1 ? RespOf({"EVAL", kExtendScript, "1", key, value, ttl})
                    : RespOf({"PEXPIRE", key, ttl});
  }
  if (way == 0) return RespOf({"DELEX", key, "IFEQ", value});
  return way == 1 ? RespOf({"EVAL", kReleaseScript, "1", key, value}) : RespOf({"DEL", key});
}

std::optional<DoorAnswer> HearFromRedis(DoorStep step, const DoorAttempt& attempt,
                                        std::string_view bytes) {
  using enum DoorAnswer::Kind;
  const Duration validity =
      ClockDrift{}.Shorten(attempt.ttl);  // as Redlock allows for its own clock
  if (!bytes.ends_with("\r\n")) return std::nullopt;
  if (bytes.starts_with("-LOADING") || bytes.starts_with("-TRYAGAIN"))
    return DoorAnswer{kNothingDone};
  const bool is_refused =
      attempt.may_be_blind && bytes.find("--redis-del") != std::string_view::npos;
  if (is_refused || bytes.find("the outcome is unknown") != std::string_view::npos ||
      bytes.find("it ends by itself") != std::string_view::npos)
    return DoorAnswer{kUnknown};
  if (bytes == "$-1\r\n") return DoorAnswer{step == DoorStep::kTry ? kBusy : kLost};
  if (bytes == "+OK\r\n") return DoorAnswer{kYes, validity};
  PAXOS_CHECK("DOOR", bytes.starts_with(':') && step != DoorStep::kTry, bytes);
  const std::int64_t number = std::stoll(std::string(bytes.substr(1)));
  if (step == DoorStep::kAskToken)
    return DoorAnswer{.kind = kYes,
                      .token = lockservice::Token{static_cast<std::uint64_t>(number)}};
  if (step == DoorStep::kAskTime) {
    PAXOS_CHECK("DOOR", number != -1, bytes);  // every lock here has a TTL
    const Duration unit = attempt.asks_in_seconds ? seconds{1} : milliseconds{1};
    return number < 0 ? DoorAnswer{kLost} : DoorAnswer{kYes, number * unit};
  }
  if (number == 0) return DoorAnswer{kLost};
  return step == DoorStep::kRetime ? DoorAnswer{kYes, validity}
                                   : DoorAnswer{.kind = kYes, .was_held = !attempt.may_be_blind};
}

}  // namespace

Dialect RedisDialect() {
  return {.name = "redis",
          .port = DoorPort::kRedis,
          .steps = {DoorStep::kRetime, DoorStep::kAskTime, DoorStep::kAskToken},
          .say = SayToRedis,
          .hear = HearFromRedis};
}

}  // namespace paxos::sim
