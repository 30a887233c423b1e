#include "lockservice/doors/consul/session.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <set>
#include <utility>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/doors/http/message.h"
#include "paxos/codec/archive.h"

namespace lockservice::doors::consul {
namespace {

namespace json = boost::json;
using paxos::Status;

constexpr std::size_t kJsonBytesMax = 16 * 1024;
constexpr std::size_t kTextBytesMax = 256;  // so that all texts fit a label
constexpr std::chrono::seconds kSessionTtlMin{1};
constexpr std::chrono::hours kSessionTtlMax{24};
constexpr double kNanosecondsMax = 100 * 366 * 86'400e9;

// The longer names come first.
constexpr std::array<std::pair<std::string_view, double>, 7> kUnits{{{"ns", 1},
                                                                     {"us", 1e3},
                                                                     {"\xc2\xb5s", 1e3},
                                                                     {"ms", 1e6},
                                                                     {"s", 1e9},
                                                                     {"m", 60e9},
                                                                     {"h", 3600e9}}};

// Takes "30" or "30.5" off the front of `text`.
std::optional<double> PopDecimal(std::string_view& text) {
  std::optional<double> number;
  double scale = 0;  // of the next digit behind the point
  for (; !text.empty(); text.remove_prefix(1)) {
    const int digit = text.front() - '0';
    if (text.front() == '.' && scale == 0) {
      scale = 0.1;
    } else if (digit < 0 || digit > 9) {
      break;
    } else {
      number = scale == 0 ? number.value_or(0) * 10 + digit : number.value_or(0) + digit * scale;
      scale = scale == 0 ? 0 : std::max(scale / 10, 1e-30);
    }
  }
  return number;
}

Status Undecodable(const std::string& why) {
  return {paxos::ErrorCode::kInvalidArgument, "Request decode failed: " + why};
}

Status Impossible(std::string why) { return {paxos::ErrorCode::kConflict, std::move(why)}; }

std::string KeyOf(const json::key_value_pair& field) {
  return http::LowerCase({field.key().data(), field.key().size()});
}

paxos::Result<json::object> ParseObject(std::string_view body) {
  if (body.size() > kJsonBytesMax) return Undecodable("the body has more than 16 KiB");
  paxos::Result<json::value> value = lockservice::detail::ParseStrictJson(body);
  if (!value.has_value()) return Undecodable(value.error().message());
  if (value->is_null()) return json::object();  // as Go writes a nil pointer
  if (!value->is_object()) return Undecodable("the body must be a JSON object");
  std::set<std::string> keys;
  for (const json::key_value_pair& field : value->get_object()) {
    if (!keys.insert(KeyOf(field)).second)
      return Undecodable("the key \"" + KeyOf(field) + "\" stands twice, in upper and lower case");
  }
  return std::move(value->get_object());
}

Status ReadText(const std::string& key, const json::value& value, std::string& text) {
  if (!value.is_string() || value.get_string().size() > kTextBytesMax)
    return Undecodable(key + " must be a string of at most 256 bytes");
  if (!value.get_string().empty())
    text.assign(value.get_string().data(), value.get_string().size());
  return Status::Ok();
}

// Consul takes a number below 1000 for seconds, and any other for nanoseconds.
Status ReadLockDelay(const json::value& value, Session& session) {
  std::optional<paxos::Duration> delay;
  if (value.is_string())
    delay = ParseGoDuration({value.get_string().data(), value.get_string().size()});
  std::int64_t number = value.is_int64() ? value.get_int64() : -1;
  if (value.is_double() && value.get_double() >= 0 && value.get_double() <= kNanosecondsMax)
    number = static_cast<std::int64_t>(value.get_double());
  if (number >= 0) delay = number < 1000 ? std::chrono::seconds{number} : paxos::Duration{number};
  if (!delay) return Undecodable("lockdelay must be a duration such as \"15s\"");
  session.lock_delay_ns = static_cast<std::uint64_t>(delay->count());
  return Status::Ok();
}

// A client that names a check counts on its session ending when the check fails.
Status RefuseChecks(const std::string& key, const json::value& value) {
  if (!value.is_array()) return Undecodable(key + " must be a list");
  for (const json::value& check : value.get_array()) {
    if (!check.is_string() || check.get_string() != "serfHealth")
      return Impossible("Missing check registration: Quorate has no health checks; use a TTL");
  }
  return Status::Ok();
}

// `consul lock` calls its session "Consul lock for 'COMMAND' at 'PREFIX'". A command line may hold
// secrets, and whoever may read the lock sees the session's name.
Status ReadName(const json::value& value, std::string& name) {
  constexpr std::string_view kBegins = "Consul lock for '";
  const std::string_view given = value.is_string() ? std::string_view(value.get_string()) : "";
  const std::size_t at = given.rfind("' at '");
  if (!given.starts_with(kBegins) || at == std::string_view::npos)
    return ReadText("name", value, name);
  name = std::string("Consul lock").append(given.substr(at + 1)).substr(0, kTextBytesMax);
  return Status::Ok();
}

Status ReadField(const std::string& key, const json::value& value, Session& session) {
  if (value.is_null()) return Status::Ok();
  if (key == "name") return ReadName(value, session.name);
  if (key == "node") return ReadText(key, value, session.node);
  if (key == "ttl") return ReadText(key, value, session.ttl);
  if (key == "behavior") return ReadText(key, value, session.behavior);
  if (key == "lockdelay") return ReadLockDelay(value, session);
  if (key == "checks" || key == "nodechecks" || key == "servicechecks")
    return RefuseChecks(key, value);
  return Status::Ok();
}

paxos::Result<NewSession> WithTtl(Session session) {
  if (session.behavior != "release" && session.behavior != "delete")
    return Impossible("Invalid Behavior setting '" + session.behavior + "'");
  const auto ttl = session.ttl.empty() ? paxos::Duration{} : ParseGoDuration(session.ttl);
  if (!ttl) return Impossible("Session TTL '" + session.ttl + "' invalid: write it as \"15s\"");
  if (*ttl != kEndless && (*ttl < kSessionTtlMin || *ttl > kSessionTtlMax)) {
    return Impossible(
        fmt::format("Invalid Session TTL '{}', must be between [1s=24h0m0s]", ttl->count()));
  }
  return NewSession{std::move(session), std::chrono::ceil<std::chrono::milliseconds>(*ttl)};
}

}  // namespace

std::optional<SessionUuid> SessionUuid::Parse(std::string_view text) {
  if (text.size() != 36) return std::nullopt;
  const std::string lower = http::LowerCase(text);
  std::string digits = lower;
  std::erase(digits, '-');
  if (digits.size() != 32) return std::nullopt;
  std::uint64_t nonce = 0;
  std::uint64_t lease = 0;
  std::from_chars(digits.data(), digits.data() + 16, nonce, 16);
  std::from_chars(digits.data() + 16, digits.data() + 32, lease, 16);
  const SessionUuid uuid{nonce, LeaseId{lease}};
  return uuid.Text() == lower ? std::optional(uuid) : std::nullopt;
}

std::string SessionUuid::Text() const {
  std::string text = fmt::format("{:016x}{:016x}", nonce, lease.value());
  for (const std::size_t at : {20U, 16U, 12U, 8U}) text.insert(at, 1, '-');
  return text;
}

std::chrono::milliseconds Session::LockDelay() const {
  const auto most = static_cast<std::uint64_t>(paxos::Duration(kLockDelayMax).count());
  const paxos::Duration delay{static_cast<std::int64_t>(std::min(lock_delay_ns, most))};
  return std::chrono::ceil<std::chrono::milliseconds>(delay);
}

std::optional<Session> SessionOf(const LeaseFacts& lease) {
  if (lease.tenant.door != Door::kConsul) return std::nullopt;
  paxos::Result<Session> session = paxos::Decode<Session>(lease.label);
  return session.has_value() ? std::optional(*std::move(session)) : std::nullopt;
}

paxos::Result<NewSession> ParseNewSession(std::string_view body) {
  if (body.empty()) return NewSession{};
  const paxos::Result<json::object> object = ParseObject(body);
  if (!object.has_value()) return object.error();
  Session session;
  for (const json::key_value_pair& field : *object) {
    if (Status read = ReadField(KeyOf(field), field.value(), session); !read.ok()) return read;
  }
  return WithTtl(std::move(session));
}

paxos::Result<bool> IsBareNode(std::string_view body) {
  const paxos::Result<json::object> object = ParseObject(body);
  if (!object.has_value()) return object.error();
  return std::none_of(object->begin(), object->end(), [](const json::key_value_pair& field) {
    const std::string key = KeyOf(field);
    return !field.value().is_null() && (key == "service" || key == "check" || key == "checks");
  });
}

std::optional<paxos::Duration> ParseGoDuration(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return paxos::Duration{};
  double nanoseconds = 0;
  do {
    const std::optional<double> number = PopDecimal(text);
    const auto* unit = std::find_if(kUnits.begin(), kUnits.end(), [text](const auto& each) {
      return text.starts_with(each.first);
    });
    if (!number || unit == kUnits.end()) return std::nullopt;
    text.remove_prefix(unit->first.size());
    nanoseconds += *number * unit->second;
  } while (!text.empty());
  if (nanoseconds > kNanosecondsMax) return std::nullopt;
  return paxos::Duration{std::llround(nanoseconds)};
}

}  // namespace lockservice::doors::consul
