// What clients send to the three doors of the HTTP port: our own API, etcd's and Consul's.
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "lockservice/text/encodings.h"
#include "paxos/check.h"
#include "sim/locks/doors/dialect.h"

namespace paxos::sim {
namespace {

using enum DoorAnswer::Kind;

std::string HttpRequestOf(const std::string& line, const std::string& body = "") {
  return line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

struct HttpAnswer {
  int status = 0;
  std::string body{};

  // Of the body as JSON, by a pointer such as "/header/revision"; empty if it has no such field.
  [[nodiscard]] std::string Field(std::string_view pointer) const {
    boost::system::error_code error;
    const boost::json::value all = boost::json::parse(body, error);
    const boost::json::value* field = all.find_pointer(pointer, error);
    if (field == nullptr || field->is_null()) return "";
    if (field->is_bool()) return field->as_bool() ? "true" : "";
    if (field->is_string()) return std::string(field->as_string());
    return field->is_double() ? std::to_string(field->as_double())
                              : std::to_string(field->to_number<std::int64_t>());
  }
  [[nodiscard]] std::string Needed(std::string_view pointer) const {
    std::string field = Field(pointer);
    PAXOS_CHECK("DOOR", !field.empty(), pointer, body);
    return field;
  }
  [[nodiscard]] lockservice::Token TokenAt(std::string_view pointer) const {
    return lockservice::Token{std::stoull(Needed(pointer))};
  }
  // "1.5" and "15s" are both seconds.
  [[nodiscard]] Duration SecondsAt(std::string_view pointer) const {
    const std::string text = Needed(pointer);
    const std::size_t point = text.find('.');
    const std::string fraction = point == std::string::npos ? "" : text.substr(point + 1);
    return seconds{std::stoll(text)} +
           std::chrono::microseconds{std::stoll((fraction + "000000").substr(0, 6))};
  }
  // Of a status that says nothing about the lock.
  [[nodiscard]] DoorAnswer Failure() const {
    PAXOS_CHECK("DOOR", status >= 500 || status == 429, status, body);
    return {body.find("nothing was done") != std::string::npos ? kNothingDone : kUnknown};
  }
};

std::optional<HttpAnswer> ParseHttpAnswer(std::string_view bytes) {
  constexpr std::string_view kLength = "\r\nContent-Length: ";
  const std::size_t end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const std::size_t length = bytes.find(kLength);
  PAXOS_CHECK("DOOR", bytes.starts_with("HTTP/1.1 ") && length < end, bytes);
  const std::size_t wanted = std::stoul(std::string(bytes.substr(length + kLength.size(), 9)));
  const std::string_view body = bytes.substr(end + 4);
  if (body.size() < wanted) return std::nullopt;
  PAXOS_CHECK("DOOR", body.size() == wanted, bytes);
  return HttpAnswer{std::stoi(std::string(bytes.substr(9, 3))), std::string(body)};
}

template <DoorAnswer (*kUnderstand)(DoorStep, const DoorAttempt&, const HttpAnswer&)>
std::optional<DoorAnswer> HearOverHttp(DoorStep step, const DoorAttempt& attempt,
                                       std::string_view bytes) {
  const std::optional<HttpAnswer> answer = ParseHttpAnswer(bytes);
  return answer ? std::optional(kUnderstand(step, attempt, *answer)) : std::nullopt;
}

std::string WholeSecondsOf(const DoorAttempt& attempt) {
  return std::to_string(attempt.ttl / seconds{1});
}

// ---- our own --------------------------------------------------------------------------------

std::string SayToApi(DoorStep step, DoorAttempt& attempt, Random& random) {
  const std::string name = "name=" + attempt.name;
  const std::string ttl = "&ttl=" + std::to_string(attempt.ttl.count()) + "ms";
  const std::string held = name + "&token=" + ShortText(attempt.token);
  const std::string take = name + ttl + "&note=" + attempt.note;
  if (step == DoorStep::kTry) return HttpRequestOf("POST /api/v1/acquire", take);
  if (step == DoorStep::kWait)
    return HttpRequestOf("POST /api/v1/acquire",
                         take + "&wait=" + std::to_string(random.Between(1, 4000)) + "ms");
  if (step == DoorStep::kRelease) return HttpRequestOf("POST /api/v1/release", held);
  return HttpRequestOf("POST /api/v1/renew", step == DoorStep::kRetime ? held + ttl : held);
}

DoorAnswer UnderstandApi(DoorStep step, const DoorAttempt& /*attempt*/, const HttpAnswer& answer) {
  if (answer.status == 409) return {kBusy};
  if (answer.status == 410) return {kLost};
  if (answer.status == 503) return {kNothingDone};
  if (answer.status != 200) return answer.Failure();
  if (step == DoorStep::kRelease) return {.kind = kYes, .was_held = true};
  return {kYes, answer.SecondsAt("/trust_seconds_from_send"), answer.TokenAt("/token")};
}

// ---- etcd's ---------------------------------------------------------------------------------

std::string SayToEtcd(DoorStep step, DoorAttempt& attempt, Random& random) {
  const std::string name = "\"" + lockservice::EncodeBase64(attempt.name) + "\"";
  const std::string key = R"("key":)" + name;
  const std::string value = R"("value":")" + lockservice::EncodeBase64(attempt.note) + "\"";
  const std::string lease = R"("lease":")" + attempt.lease + "\"";
  const std::string id = R"({"ID":")" + attempt.lease + "\"}";
  if (step == DoorStep::kOpen)
    return HttpRequestOf("POST /v3/lease/grant", R"({"TTL":)" + WholeSecondsOf(attempt) + "}");
  if (step == DoorStep::kRenew) return HttpRequestOf("POST /v3/lease/keepalive", id);
  if (step == DoorStep::kAskTime) return HttpRequestOf("POST /v3/lease/timetolive", id);
  if (step == DoorStep::kWait) {
    attempt.note.clear();
    return HttpRequestOf("POST /v3/lock/lock", R"({"name":)" + name + "," + lease + "}");
  }
  if (step == DoorStep::kTry) {
    return HttpRequestOf(
        "POST /v3/kv/txn",
        R"({"compare":[{)" + key +
            R"(,"result":"EQUAL","target":"CREATE","create_revision":0}],"success":[{"request_put":{)" +
            key + "," + value + "," + lease + "}}]}");
  }
  attempt.ends_lease = attempt.ends_lease || attempt.note.empty() || random.Chance(1, 3);
  if (attempt.ends_lease) return HttpRequestOf("POST /v3/lease/revoke", id);
  return HttpRequestOf("POST /v3/kv/txn",
                       R"({"compare":[{)" + key + R"(,"result":"EQUAL","target":"VALUE",)" + value +
                           R"(}],"success":[{"request_delete_range":{)" + key + "}}]}");
}

// JSON leaves out fields that are false or 0.
DoorAnswer UnderstandEtcd(DoorStep step, const DoorAttempt& /*attempt*/, const HttpAnswer& answer) {
  if (answer.status == 404) return {kLost};
  if (answer.status != 200) return answer.Failure();
  if (step == DoorStep::kOpen)
    return {.kind = kYes, .trust = answer.SecondsAt("/TTL"), .lease = answer.Needed("/ID")};
  if (step == DoorStep::kRenew)
    return answer.Field("/result/TTL").empty() ? DoorAnswer{kLost}
                                               : DoorAnswer{kYes, answer.SecondsAt("/result/TTL")};
  if (step == DoorStep::kAskTime) {
    if (answer.Field("/TTL") == "-1") return {kLost};
    return {kYes, answer.Field("/TTL").empty() ? Duration{} : answer.SecondsAt("/TTL")};
  }
  // A revoke and a comparison that fails look alike, and either means that the lock is gone.
  if (step == DoorStep::kRelease) return {kYes};
  if (step == DoorStep::kTry && answer.Field("/succeeded").empty()) return {kBusy};
  return {.kind = kYes, .token = answer.TokenAt("/header/revision")};
}

// ---- Consul's -------------------------------------------------------------------------------

std::string SayToConsul(DoorStep step, DoorAttempt& attempt, Random& random) {
  const std::string key = "/v1/kv/" + attempt.name;
  if (step == DoorStep::kOpen) {
    const std::string behavior = random.Chance(1, 2) ? "release" : "delete";
    return HttpRequestOf("PUT /v1/session/create", R"({"LockDelay":"0s","Behavior":")" + behavior +
                                                       R"(","TTL":")" + WholeSecondsOf(attempt) +
                                                       "s\"}");
  }
  if (step == DoorStep::kTry)
    return HttpRequestOf("PUT " + key + "?acquire=" + attempt.lease, attempt.note);
  if (step == DoorStep::kRenew) return HttpRequestOf("PUT /v1/session/renew/" + attempt.lease);
  if (step == DoorStep::kAskToken) return HttpRequestOf("GET " + key);
  attempt.ends_lease = attempt.ends_lease || random.Chance(1, 3);
  if (attempt.ends_lease) return HttpRequestOf("PUT /v1/session/destroy/" + attempt.lease);
  return HttpRequestOf("PUT " + key + "?release=" + attempt.lease, attempt.note);
}

DoorAnswer UnderstandConsul(DoorStep step, const DoorAttempt& attempt, const HttpAnswer& answer) {
  if (answer.status == 404 || answer.body.find("invalid session") != std::string::npos)
    return {kLost};
  if (answer.status != 200) return answer.Failure();
  if (step == DoorStep::kOpen)
    return {.kind = kYes, .trust = attempt.ttl, .lease = answer.Needed("/ID")};
  if (step == DoorStep::kRenew) return {kYes, answer.SecondsAt("/0/TTL")};
  if (step == DoorStep::kAskToken) {
    if (answer.Field("/0/Session") != attempt.lease) return {kLost};
    return {.kind = kYes, .token = answer.TokenAt("/0/LockIndex")};
  }
  if (answer.body.starts_with("true")) return {kYes};
  return {step == DoorStep::kTry ? kBusy : kLost};
}

}  // namespace

Dialect HttpDialect() {
  return {.name = "http",
          .port = DoorPort::kHttp,
          .steps = {DoorStep::kWait, DoorStep::kRenew, DoorStep::kRetime},
          .say = SayToApi,
          .hear = HearOverHttp<UnderstandApi>};
}

Dialect EtcdDialect() {
  return {.name = "etcd",
          .port = DoorPort::kHttp,
          .steps = {DoorStep::kOpen, DoorStep::kWait, DoorStep::kRenew, DoorStep::kAskTime},
          .has_whole_seconds = true,
          .counts_from_answer = true,
          .say = SayToEtcd,
          .hear = HearOverHttp<UnderstandEtcd>};
}

Dialect ConsulDialect() {
  return {.name = "consul",
          .port = DoorPort::kHttp,
          .steps = {DoorStep::kOpen, DoorStep::kRenew, DoorStep::kAskToken},
          .has_whole_seconds = true,
          .counts_from_answer = true,
          .say = SayToConsul,
          .hear = HearOverHttp<UnderstandConsul>};
}

}  // namespace paxos::sim
