// What clients send to the three doors of the HTTP port: our own API, etcd's and Consul's.
#include "sim/locks/doors/http.h"

#include <fmt/format.h>

namespace paxos::sim {
namespace {

using enum DoorAnswer::Kind;

template <DoorAnswer (*kUnderstand)(DoorStep, const DoorAttempt&, const HttpAnswer&)>
std::optional<DoorAnswer> HearOverHttp(DoorStep step, const DoorAttempt& attempt,
                                       std::string_view bytes) {
  const std::optional<HttpAnswer> answer = ParseHttpAnswer(bytes);
  if (!answer) return std::nullopt;
  return step == DoorStep::kMeddle ? DoorAnswer{kYes} : kUnderstand(step, attempt, *answer);
}

std::string WholeSecondsOf(const DoorAttempt& attempt) {
  return std::to_string(attempt.ttl / seconds{1});
}

// A break leaves the hold until its lease ends. Clients of all three doors can send it.
std::string BreakOf(const DoorAttempt& attempt) {
  return HttpRequestOf("POST /api/v1/break", "name=" + attempt.name() + "&reason=test");
}

// ---- our own --------------------------------------------------------------------------------

std::string SayToApi(DoorStep step, DoorAttempt& attempt, Random& random) {
  const std::string name = "name=" + attempt.name();
  const std::string names =
      attempt.names.size() == 1 ? name : "names=" + attempt.names[0] + "&names=" + attempt.names[1];
  const std::string ttl = "&ttl=" + std::to_string(attempt.ttl.count()) + "ms";
  const std::string token = "&token=" + ShortText(attempt.token);
  const std::string take = names + ttl + "&note=" + attempt.note;
  if (step == DoorStep::kTry) return HttpRequestOf("POST /api/v1/acquire", take);
  if (step == DoorStep::kWait) {
    attempt.wait = milliseconds{random.Between(1, attempt.ttl > seconds{20} ? 40'000 : 4000)};
    return HttpRequestOf("POST /api/v1/acquire",
                         take + "&wait=" + std::to_string(attempt.wait.count()) + "ms");
  }
  if (step == DoorStep::kMeddle) return BreakOf(attempt);
  if (step == DoorStep::kLook) {
    if (attempt.token != lockservice::Token{})
      return HttpRequestOf("GET /api/v1/check?" + name + token);
    attempt.way = random.Chance(1, 2) ? 0 : random.Between(1, 2000);  // the age that will do
    return HttpRequestOf(
        "GET /api/v1/lock?" + name + "&" +
        (attempt.way == 0 ? "consistency=linearizable" : fmt::format("max_age={}ms", attempt.way)));
  }
  if (step == DoorStep::kRelease) return HttpRequestOf("POST /api/v1/release", names + token);
  return HttpRequestOf("POST /api/v1/renew",
                       names + token + (step == DoorStep::kRetime ? ttl : ""));
}

DoorSight SightAtApi(const DoorAttempt& attempt, const HttpAnswer& answer) {
  if (attempt.token != lockservice::Token{}) return {.is_held = true, .token = attempt.token};
  const std::string state = answer.Field("/holders/0/state");
  if (state != "held" && state != "broken") return {.is_held = answer.Field("/free").empty()};
  return {.is_held = true,
          .token = answer.TokenAt("/holders/0/token"),
          .note = answer.Field("/holders/0/note")};
}

DoorAnswer UnderstandApi(DoorStep step, const DoorAttempt& attempt, const HttpAnswer& answer) {
  if (answer.status == 409) return {kBusy};
  if (answer.status == 410) return {kLost};
  if (answer.status == 503) return {kNothingDone};
  if (answer.status != 200) return answer.Failure();
  if (step == DoorStep::kLook) {
    DoorAnswer seen{.kind = kYes, .sight = SightAtApi(attempt, answer)};
    if (answer.Needed("/read/consistency") == "linearizable") return seen;
    seen.index = CommandIndex{std::stoull(answer.Needed("/read/index"))};
    seen.age_max = milliseconds{attempt.way};
    return seen;
  }
  if (step == DoorStep::kRelease) return {.kind = kYes, .was_held = attempt.names.size() == 1};
  const bool takes = step == DoorStep::kTry || step == DoorStep::kWait;
  PAXOS_CHECK("DOOR", !takes || answer.SecondsAt("/ttl_seconds") == attempt.ttl, answer.body);
  return {.kind = kYes,
          .trust = answer.SecondsAt("/trust_seconds_from_send"),
          .token = answer.TokenAt("/token")};
}

// ---- etcd's ---------------------------------------------------------------------------------

// What lock/lock answers with.
std::string OwnerKeyOf(const DoorAttempt& attempt) {
  return fmt::format("{}/{:016x}", attempt.name(), std::stoull(attempt.lease));
}

std::string TxnOf(const std::string& key, const std::string& compare, const std::string& success) {
  return HttpRequestOf("POST /v3/kv/txn", R"({"compare":[{)" + key + R"(,"result":"EQUAL",)" +
                                              compare + R"(}],"success":[{)" + success +
                                              R"(}],"failure":[{"request_range":{)" + key + "}}]}");
}

std::string DeleteIf(const std::string& key, const std::string& compare) {
  return TxnOf(key, compare, R"("request_delete_range":{)" + key + "}");
}

// Those that say whether there was something to release come first.
enum class EtcdRelease : std::uint8_t { kByValue, kByLease, kByRevision, kRevoke, kUnlock };

std::string ReleaseAtEtcd(DoorAttempt& attempt, const std::string& key, Random& random) {
  using enum EtcdRelease;
  auto way = attempt.ends_lease ? kRevoke : static_cast<EtcdRelease>(random.Below(4));
  if (way < kRevoke && attempt.note.empty()) way = kUnlock;
  if (way == kByRevision && attempt.token == lockservice::Token{}) way = kByValue;
  attempt.way = static_cast<std::uint64_t>(way);
  attempt.ends_lease = way == kRevoke;
  if (way == kRevoke)
    return HttpRequestOf("POST /v3/lease/revoke", R"({"ID":")" + attempt.lease + "\"}");
  if (way == kUnlock)
    return HttpRequestOf("POST /v3/lock/unlock", R"({"key":)" + Quoted(OwnerKeyOf(attempt)) + "}");
  if (way == kByValue) return DeleteIf(key, R"("target":"VALUE","value":)" + Quoted(attempt.note));
  if (way == kByLease) return DeleteIf(key, R"("target":"LEASE","lease":")" + attempt.lease + "\"");
  return DeleteIf(key, R"("target":"CREATE","create_revision":)" + ShortText(attempt.token));
}

std::string SayToEtcd(DoorStep step, DoorAttempt& attempt, Random& random) {
  const bool is_more = step == DoorStep::kTryMore;
  const std::string key = R"("key":)" + Quoted(is_more ? attempt.next_name : attempt.name());
  attempt.ends_lease = attempt.ends_lease || is_more;
  const std::string lease = R"("lease":")" + (attempt.lease.empty() ? "0" : attempt.lease) + "\"";
  const std::string id = R"({"ID":")" + attempt.lease + "\"}";
  if (step == DoorStep::kOpen)
    return HttpRequestOf("POST /v3/lease/grant", R"({"TTL":)" + WholeSecondsOf(attempt) + "}");
  if (step == DoorStep::kRenew) return HttpRequestOf("POST /v3/lease/keepalive", id);
  if (step == DoorStep::kAskTime) return HttpRequestOf("POST /v3/lease/timetolive", id);
  if (step == DoorStep::kLook) return HttpRequestOf("POST /v3/kv/range", "{" + key + "}");
  if (step == DoorStep::kRelease) return ReleaseAtEtcd(attempt, key, random);
  if (step == DoorStep::kMeddle) {
    if (random.Chance(1, 2)) return BreakOf(attempt);
    attempt.is_blind = attempt.may_delete_by_name && random.Chance(1, 2);
    return attempt.is_blind ? HttpRequestOf("POST /v3/kv/deleterange", "{" + key + "}")
                            : DeleteIf(key, R"("target":"VALUE","value":)" + Quoted("nobody's"));
  }
  if (step == DoorStep::kWait) {
    attempt.note.clear();
    attempt.ends_lease = attempt.ends_lease || attempt.lease.empty();
    return HttpRequestOf("POST /v3/lock/lock",
                         R"({"name":)" + Quoted(attempt.name()) + "," + lease + "}");
  }
  return TxnOf(
      key, R"("target":"CREATE","create_revision":0)",
      R"("request_put":{)" + key + R"(,"value":)" + Quoted(attempt.note) + "," + lease + "}");
}

DoorAnswer Lasting(Duration ttl) { return {kYes, ttl, ttl}; }

// To the clients of etcd and Consul, a broken lock is over.
DoorSight StillHeld(const DoorAttempt& attempt) { return {true, true, attempt.token}; }

DoorSight SightAtEtcd(const HttpAnswer& answer, const std::string& range = "") {
  if (answer.Field(range + "/count").empty()) return {.misses_recipes = true};
  return {true, !answer.Field(range + "/kvs/0/lease").empty(),
          answer.TokenAt(range + "/kvs/0/create_revision"),
          lockservice::DecodeBase64(answer.Field(range + "/kvs/0/value"))};
}

DoorAnswer GrantAtEtcd(const DoorAttempt& attempt, const HttpAnswer& answer) {
  DoorAnswer grant{kYes};
  if (attempt.lease.empty()) {
    const std::string key = lockservice::DecodeBase64(answer.Needed("/key")).value_or("");
    grant = Lasting(attempt.ttl);
    grant.lease = std::to_string(std::stoull(key.substr(key.rfind('/') + 1), nullptr, 16));
  }
  grant.token = answer.TokenAt("/header/revision");
  return grant;
}

// JSON leaves out fields that are false or 0.
DoorAnswer UnderstandEtcd(DoorStep step, const DoorAttempt& attempt, const HttpAnswer& answer) {
  if (answer.Says("lease not found")) return {kLost};
  const bool tries = step == DoorStep::kTry || step == DoorStep::kTryMore;
  if (tries && answer.Says("an election holds that name")) return {kBusy};
  if (answer.status != 200) return answer.Failure();
  if (step == DoorStep::kOpen) {
    DoorAnswer opened = Lasting(answer.SecondsAt("/TTL"));
    opened.lease = answer.Needed("/ID");
    return opened;
  }
  if (step == DoorStep::kRenew)
    return answer.Field("/result/TTL").empty() ? DoorAnswer{kLost}
                                               : Lasting(answer.SecondsAt("/result/TTL"));
  if (step == DoorStep::kAskTime) {
    if (answer.Field("/TTL") == "-1") return {kLost};
    return {.kind = kYes,
            .trust = answer.Field("/TTL").empty() ? Duration{} : answer.SecondsAt("/TTL"),
            .sight = StillHeld(attempt)};
  }
  if (step == DoorStep::kLook) return {.kind = kYes, .sight = SightAtEtcd(answer)};
  const bool has_succeeded = !answer.Field("/succeeded").empty();
  if (step == DoorStep::kTryMore) return {has_succeeded ? kYes : kBusy};
  if (step == DoorStep::kRelease) {
    if (static_cast<EtcdRelease>(attempt.way) >= EtcdRelease::kRevoke) return {kYes};
    if (has_succeeded) return {.kind = kYes, .was_held = true, .sight = StillHeld(attempt)};
    const DoorSight sight = SightAtEtcd(answer, "/responses/0/response_range");
    PAXOS_CHECK("DOOR", !sight.is_held || sight.token != attempt.token, answer.body);
    return {.kind = kLost, .sight = sight};
  }
  return step == DoorStep::kTry && !has_succeeded ? DoorAnswer{kBusy}
                                                  : GrantAtEtcd(attempt, answer);
}

// A break is a call of our own API.
std::string SayOverGrpc(DoorStep step, DoorAttempt& attempt, Random& random) {
  std::string request;
  while (!request.starts_with("POST /v3/")) request = SayToEtcd(step, attempt, random);
  return request;
}

// Each contender has a key below the name, and works when that is the oldest. A late delete would
// meet the next key of the same lease, as in etcd, so no lease is used again.
std::string SayAsMutex(DoorStep step, DoorAttempt& attempt, Random& random) {
  using enum DoorStep;
  attempt.ends_lease = true;
  if (step != kTry && step != kAskToken && step != kRelease)
    return SayOverGrpc(step, attempt, random);
  const std::string key = R"("key":)" + Quoted(OwnerKeyOf(attempt));
  if (step == kRelease) return HttpRequestOf("POST /v3/kv/deleterange", "{" + key + "}");
  const std::string oldest = fmt::format(
      R"({{"request_range":{{"key":{},"range_end":{},"sort_target":"CREATE","limit":1}}}})",
      Quoted(attempt.name() + "/"), Quoted(attempt.name() + "0"));
  const std::string put = fmt::format(R"({{"request_put":{{{},"value":{},"lease":"{}"}}}})", key,
                                      Quoted(attempt.note), attempt.lease);
  return HttpRequestOf(
      "POST /v3/kv/txn",
      fmt::format(R"({{"compare":[{{{},"target":"CREATE"}}],"success":[{}],"failure":[{},{}]}})",
                  key, step == kTry ? put + "," + oldest : "", oldest, oldest));
}

DoorAnswer UnderstandAsMutex(DoorStep step, const DoorAttempt& attempt, const HttpAnswer& answer) {
  if (answer.status == 200 && step == DoorStep::kRelease) return {kYes};
  if (answer.status != 200 || (step != DoorStep::kTry && step != DoorStep::kAskToken))
    return UnderstandEtcd(step, attempt, answer);
  const bool was_absent = !answer.Field("/succeeded").empty();
  if (was_absent && step == DoorStep::kAskToken) return {kLost};
  const std::string oldest = answer.Needed("/responses/1/response_range/kvs/0/key");
  if (lockservice::DecodeBase64(oldest) != OwnerKeyOf(attempt)) return {kQueued};
  if (was_absent) return {.kind = kYes, .token = answer.TokenAt("/header/revision")};
  return {.kind = kYes, .sight = DoorSight{.is_held = true, .note = attempt.note}};
}

// A leader proclaims the value that it has.
std::string SayAsCandidate(DoorStep step, DoorAttempt& attempt, Random& random) {
  using enum DoorStep;
  attempt.campaigns = true;
  const std::string name = R"("name":)" + Quoted(attempt.name());
  const std::string value = R"("value":)" + Quoted(attempt.note);
  if (step == kLook) return HttpRequestOf("POST /v3/election/leader", "{" + name + "}");
  if (step == kWait) {
    return HttpRequestOf("POST /v3/election/campaign",
                         fmt::format(R"({{{},{},"lease":"{}"}})", name, value, attempt.lease));
  }
  if (step != kTryAgain && step != kRelease) return SayToEtcd(step, attempt, random);
  const std::string leader =
      fmt::format(R"("leader":{{{},"key":{},"rev":{},"lease":"{}"}})", name,
                  Quoted(OwnerKeyOf(attempt)), attempt.token.value(), attempt.lease);
  if (step == kRelease) return HttpRequestOf("POST /v3/election/resign", "{" + leader + "}");
  return HttpRequestOf("POST /v3/election/proclaim", "{" + leader + "," + value + "}");
}

// The key of a Lock has no value, and the key of a Mutex may be older than its token.
DoorSight SightOfLeader(const HttpAnswer& answer) {
  const std::string value = answer.BytesAt("/kv/value");
  if (value.empty()) return {.is_held = true, .token = answer.TokenAt("/kv/create_revision")};
  return {.is_held = true, .note = value};
}

DoorAnswer UnderstandAsCandidate(DoorStep step, const DoorAttempt& attempt,
                                 const HttpAnswer& answer) {
  if (answer.Says("election: not leader")) return {kLost};
  if (answer.Says("election: no leader")) return {attempt.is_held ? kLost : kYes};
  if (answer.status != 200) return UnderstandEtcd(step, attempt, answer);
  if (step == DoorStep::kWait) return {.kind = kYes, .token = answer.TokenAt("/leader/rev")};
  if (step == DoorStep::kLook) return {.kind = kYes, .sight = SightOfLeader(answer)};
  if (step == DoorStep::kTryAgain) return {.kind = kYes, .sight = StillHeld(attempt)};
  return step == DoorStep::kRelease ? DoorAnswer{kYes} : UnderstandEtcd(step, attempt, answer);
}

// ---- Consul's -------------------------------------------------------------------------------

std::string OpenAtConsul(DoorAttempt& attempt, Random& random) {
  if (random.Chance(1, 3)) attempt.lock_delay = milliseconds{random.Between(100, 2000)};
  return HttpRequestOf(
      "PUT /v1/session/create",
      fmt::format(R"({{"LockDelay":"{}ms","Behavior":"{}","TTL":"{}s"}})",
                  attempt.lock_delay.count(), random.Chance(1, 2) ? "release" : "delete",
                  WholeSecondsOf(attempt)));
}

std::string SayToConsul(DoorStep step, DoorAttempt& attempt, Random& random) {
  const std::string key = "/v1/kv/" + attempt.name();
  const std::string acquire = "PUT " + key + "?acquire=" + attempt.lease;
  if (step == DoorStep::kOpen) return OpenAtConsul(attempt, random);
  if (step == DoorStep::kTry) return HttpRequestOf(acquire, attempt.note);
  if (step == DoorStep::kAskTime) return HttpRequestOf("GET /v1/session/info/" + attempt.lease);
  if (step == DoorStep::kTryMore) {
    attempt.ends_lease = true;
    return HttpRequestOf("PUT /v1/kv/" + attempt.next_name + "?acquire=" + attempt.lease,
                         attempt.note);
  }
  if (step == DoorStep::kTryAgain) {
    attempt.ends_lease = true;
    return HttpRequestOf(acquire, attempt.note + (random.Chance(1, 2) ? "+" : ""));
  }
  if (step == DoorStep::kRenew) return HttpRequestOf("PUT /v1/session/renew/" + attempt.lease);
  if (step == DoorStep::kMeddle) {
    if (random.Chance(1, 2)) return BreakOf(attempt);
    attempt.is_blind = attempt.may_delete_by_name;
    return HttpRequestOf("DELETE " + key + (attempt.is_blind ? "" : "?cas=1"));
  }
  if (step == DoorStep::kLook && attempt.looked_at != CommandIndex{}) {
    attempt.wait = milliseconds{random.Between(1, 4000)};
    return HttpRequestOf(fmt::format("GET {}?index={}&wait={}ms", key, attempt.looked_at.value(),
                                     attempt.wait.count()));
  }
  if (step != DoorStep::kRelease) return HttpRequestOf("GET " + key);
  attempt.ends_lease = attempt.ends_lease || random.Chance(1, 3);
  if (attempt.ends_lease) return HttpRequestOf("PUT /v1/session/destroy/" + attempt.lease);
  attempt.waives_delay = true;
  return HttpRequestOf("PUT " + key + "?release=" + attempt.lease, attempt.note);
}

// The holders of other doors have sessions that begin with zeros.
DoorSight SightAtConsul(const HttpAnswer& answer) {
  const std::string session = answer.Field("/0/Session");
  if (session.empty()) return {};
  return {true, !session.starts_with("00000000-0000-0000"), answer.TokenAt("/0/LockIndex"),
          lockservice::DecodeBase64(answer.Field("/0/Value"))};
}

DoorAnswer UnderstandConsul(DoorStep step, const DoorAttempt& attempt, const HttpAnswer& answer) {
  if (step == DoorStep::kLook && (answer.status == 200 || answer.status == 404))
    return {.kind = kYes, .sight = SightAtConsul(answer), .index = answer.index};
  if (answer.status == 404 || answer.Says("invalid session")) return {kLost};
  if (answer.status != 200) return answer.Failure();
  if (step == DoorStep::kOpen) {
    DoorAnswer opened = Lasting(attempt.ttl);
    opened.lease = answer.Needed("/ID");
    return opened;
  }
  if (step == DoorStep::kRenew) return Lasting(answer.SecondsAt("/0/TTL"));
  if (step == DoorStep::kAskToken) {
    if (answer.Field("/0/Session") != attempt.lease) return {kLost};
    return {.kind = kYes, .token = answer.TokenAt("/0/LockIndex"), .sight = SightAtConsul(answer)};
  }
  if (step == DoorStep::kAskTime)
    return answer.body == "[]" ? DoorAnswer{kLost}
                               : DoorAnswer{.kind = kYes, .sight = StillHeld(attempt)};
  const bool tries = step == DoorStep::kTry || step == DoorStep::kTryMore;
  if (!answer.body.starts_with("true")) return {tries ? kBusy : kLost};
  if (tries || (step == DoorStep::kRelease && attempt.ends_lease)) return {kYes};
  return {.kind = kYes, .was_held = step == DoorStep::kRelease, .sight = StillHeld(attempt)};
}

}  // namespace

Dialect HttpDialect() {
  using enum DoorStep;
  return {.name = "http",
          .port = DoorPort::kHttp,
          .steps = {kWait, kWait, kRenew, kRenew, kRetime, kRetime, kRetime, kLook},
          .takes_two_names = true,
          .say = SayToApi,
          .hear = HearOverHttp<UnderstandApi>};
}

Dialect EtcdDialect() {
  using enum DoorStep;
  return {.name = "etcd",
          .port = DoorPort::kHttp,
          .steps = {kOpen, kWait, kRenew, kRenew, kTryMore, kAskTime, kLook},
          .has_whole_seconds = true,
          .ttl_without_lease = seconds{60},
          .say = SayToEtcd,
          .hear = HearOverHttp<UnderstandEtcd>};
}

Dialect GrpcDialect() {
  Dialect dialect = EtcdDialect();
  dialect.name = "grpc";
  dialect.say = SayOverGrpc;
  dialect.make_carrier = MakeGrpcCarrier;
  return dialect;
}

Dialect MutexDialect() {
  using enum DoorStep;
  return {.name = "recipe",
          .port = DoorPort::kHttp,
          .steps = {kOpen, kOpen, kRenew, kRenew, kAskTime, kAskToken, kLook},
          .has_whole_seconds = true,
          .say = SayAsMutex,
          .hear = HearOverHttp<UnderstandAsMutex>,
          .make_carrier = MakeGrpcCarrier};
}

Dialect ElectionDialect() {
  using enum DoorStep;
  return {.name = "election",
          .port = DoorPort::kHttp,
          .steps = {kOpen, kWait, kRenew, kRenew, kTryAgain, kAskTime, kLook},
          .has_whole_seconds = true,
          .say = SayAsCandidate,
          .hear = HearOverHttp<UnderstandAsCandidate>,
          .can_try = false};
}

Dialect ConsulDialect() {
  using enum DoorStep;
  return {.name = "consul",
          .port = DoorPort::kHttp,
          .steps = {kOpen, kOpen, kRenew, kRenew, kTryAgain, kTryMore, kAskTime, kAskToken, kLook},
          .has_whole_seconds = true,
          .say = SayToConsul,
          .hear = HearOverHttp<UnderstandConsul>};
}

}  // namespace paxos::sim
