// The calls that change locks. Each grant has a lease of its own, so its name and token are all
// that a client has to remember.
#include <algorithm>
#include <utility>

#include "lockservice/doors/encodings.h"
#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/views.h"
#include "lockservice/objects/leases/script_commit.h"

namespace lockservice::doors::http {
namespace {

constexpr std::chrono::seconds kDefaultTtl{30};
constexpr std::chrono::milliseconds kLeastTtl{100};
constexpr std::chrono::hours kLongestWait{24};
// The label of a lease whose grant has a max-hold.
constexpr std::string_view kMaxHoldLabel = "max-hold";

std::optional<std::chrono::milliseconds> GivenTtl(Parameters& given) {
  std::optional<std::chrono::milliseconds> ttl = given.Duration("ttl");
  if (!ttl) ttl = given.Duration("ttl_seconds");  // of a grant that is posted back
  if (ttl && (*ttl < kLeastTtl || *ttl > kLeaseTtlMax)) given.Refuse("ttl: is from 100ms to 366d");
  return ttl;
}

// All but the name.
Claim GivenClaim(Parameters& given) {
  constexpr std::array<std::string_view, 2> kModeChoices{"exclusive", "shared"};
  const std::optional<std::size_t> mode = given.Choice("mode", kModeChoices);
  const std::optional<std::uint64_t> permits = given.Number("permits", 1, kPermitsMax);
  const std::optional<std::uint64_t> limit = given.Number("limit", 1, kPlacesMax);
  Claim claim{.mode = mode == 1 ? Mode::kShared : Mode::kExclusive, .tree = given.Flag("tree")};
  if (permits && !limit) given.Refuse("permits: needs limit, the number of all places");
  if (!limit) return claim;
  if (mode) given.Refuse("mode: a lock with a limit has permits in place of a mode");
  claim.mode = Mode::kPermits;
  claim.permits = static_cast<std::uint32_t>(permits.value_or(1));
  claim.limit = static_cast<std::uint32_t>(*limit);
  return claim;
}

Terms GivenTerms(Parameters& given) {
  constexpr std::chrono::milliseconds kNoTerm{};
  return {.lock_delay = given.Duration("lock_delay").value_or(kNoTerm),
          .min_hold = given.Duration("min_hold").value_or(kNoTerm),
          .max_hold = given.Duration("max_hold").value_or(kNoTerm)};
}

// The grant ends no sooner than `lasts` after the request was sent. Our clock may run 1 % fast
// while we measure that, and the client's 1 % slow while it counts. The time that the response
// takes plays no part, and could not be bounded.
JsonObject GrantFields(const std::vector<std::string>& names, Token token,
                       std::chrono::milliseconds ttl, paxos::Duration lasts) {
  std::vector<std::string> texts;
  std::vector<std::string> hexes;
  for (const std::string& name : names) {
    texts.push_back(JsonString(name));
    hexes.push_back(JsonString(EncodeHex(name)));
  }
  JsonObject json;
  json.Bytes("name", names.front()).List("names", texts);
  if (!std::all_of(names.begin(), names.end(), IsUtf8)) json.List("names_hex", hexes);
  json.Number("token", token.value()).Seconds("ttl_seconds", ttl);
  constexpr paxos::ClockDrift kDrift{};
  return json.Seconds("trust_seconds_from_send", kDrift.Shorten(kDrift.Shorten(lasts)));
}

HttpResponse GrantResponse(const std::vector<std::string>& names, std::chrono::milliseconds ttl,
                           const Taken& taken, const Terms& terms, paxos::Duration waited) {
  const paxos::Duration began = std::max(waited - LatenessMax(ttl), paxos::Duration{});
  paxos::Duration lasts = began + ttl;
  if (terms.max_hold.count() > 0) lasts = std::min<paxos::Duration>(lasts, waited + terms.max_hold);
  JsonObject json = GrantFields(names, taken.token, ttl, lasts);
  json.Seconds("waited_seconds", waited);
  if (const auto found = taken.places.find(names.front()); found != taken.places.end()) {
    std::vector<std::string> places;
    for (const std::uint32_t place : found->second) places.push_back(std::to_string(place));
    json.List("places", places);
  }
  return {200, json.Line()};
}

std::pair<std::string_view, std::string> ExplainDenial(const Denied& denied) {
  if (denied.why == Denial::kBusy) {
    return {"busy",
            "others hold the lock or wait for it, or a lock-delay or min-hold runs; wait=30s "
            "queues for so long"};
  }
  if (denied.why == Denial::kLimitDiffers)
    return {"limit_differs", "its holders have the limit " + std::to_string(denied.limit)};
  if (denied.why == Denial::kDeadlock) return {"deadlock", "the wait would close a cycle"};
  return {"conflict", Name(denied.why)};
}

HttpResponse DenialResponse(const Exchange& exchange, const Denied& denied) {
  const auto [code, message] = ExplainDenial(denied);
  JsonObject json;
  json.Text("error", code).Text("message", message);
  json.Bytes("name", denied.name).Number("waiting", denied.waiting);
  if (denied.limit > 0) json.Number("limit", denied.limit);
  AddHolderInTheWay(json, exchange, denied);
  return {409, json.Line()};
}

HttpResponse LostResponse() {
  return ErrorResponse(
      410, "lost",
      "this token does not hold this lock for you: it has expired, was released or "
      "broken, or was granted to another user or at another door");
}

// False for most leases, and then their renewals need no read.
bool MayHaveMaxHold(const Exchange& exchange, LeaseId lease) {
  const paxos::Result<StaleResult> own = exchange.Peek(DescribeLease{.lease = lease});
  if (!own.has_value()) return false;
  const std::optional<LeaseFacts>& facts = std::get<LeaseView>(own->reply).lease;
  return !facts || facts->label == kMaxHoldLabel;
}

// `read` has a LockDetail.
paxos::Duration TimeToMaxHold(const ReadResult& read, Token token) {
  for (const HoldView& hold : std::get<LockDetail>(read.reply).holds) {
    if (hold.holder.token == token && hold.terms.max_hold.count() > 0)
      return TimeBetween(read.log_time, hold.holder.since + hold.terms.max_hold);
  }
  return paxos::Duration::max();
}

// [S19] A max-hold only stops renewals. So the whole TTL is safe to trust if the read fails.
void AnswerRenewal(Exchange& exchange, const KeepHeld& keep, const Leased& leased) {
  const auto answer = [&exchange, keep, ttl = leased.ttl](paxos::Duration most) {
    const paxos::Duration lasts = std::min<paxos::Duration>(ttl, most);
    exchange.Reply({200, GrantFields(keep.names, keep.proof.token, ttl, lasts).Line()});
  };
  if (!MayHaveMaxHold(exchange, leased.lease)) return answer(paxos::Duration::max());
  exchange.Read(DescribeLock{keep.names.front()},
                [answer, token = keep.proof.token](const paxos::Result<ReadResult>& read) {
                  answer(read.has_value() ? TimeToMaxHold(*read, token) : paxos::Duration::max());
                });
}

}  // namespace

void ServeAcquire(Exchange& exchange, Parameters& given) {
  const std::vector<std::string> names = given.LockNames();
  const std::chrono::milliseconds ttl = GivenTtl(given).value_or(kDefaultTtl);
  const auto wait = given.Duration("wait").value_or(std::chrono::milliseconds{});
  if (wait > kLongestWait) given.Refuse("wait: is at most 24h");
  Take take{.queueing = wait.count() > 0 ? Queueing::kWait : Queueing::kTry,
            .note = given.Bytes("note").value_or(""),
            .terms = GivenTerms(given)};
  const Claim claim = GivenClaim(given);
  for (const std::string& name : names) take.claims.emplace_back(claim).name = name;
  if (RefuseMistake(exchange, given)) return;

  const Gateway& gateway = exchange.context().gateway;
  const auto answer = [&exchange, &gateway, names, terms = take.terms, came = exchange.now(),
                       excess = gateway.clock_excess()](const OperationReply& reply) {
    if (const auto* denied = std::get_if<Denied>(&reply)) return DenialResponse(exchange, *denied);
    const auto* leased = std::get_if<Leased>(&reply);
    if (leased == nullptr || !leased->taken)
      return ErrorResponse(503, "unavailable", "the wait has ended without the lock; try again");
    const paxos::Instant granted = std::min(exchange.now(), gateway.judged_at());
    const paxos::Duration doubt = gateway.clock_excess() - excess;
    return GrantResponse(names, leased->ttl, *leased->taken, terms,
                         std::max(granted - came - doubt, {}));
  };
  std::string label(take.terms.max_hold.count() > 0 ? kMaxHoldLabel : "");
  CallThen(exchange, LeaseCall{.action = OpenLease{ttl, std::move(label), std::move(take)}},
           wait.count() > 0 ? std::optional<paxos::Duration>(wait) : std::nullopt, answer);
}

void ServeRenew(Exchange& exchange, Parameters& given) {
  const KeepHeld keep{given.GrantNames(), {given.GrantToken()}, GivenTtl(given)};
  if (RefuseMistake(exchange, given)) return;
  const auto on_reply = [&exchange, keep](const paxos::Result<OperationReply>& reply) {
    if (!reply.has_value()) return Fail(exchange, reply.error());
    const auto* leased = std::get_if<Leased>(&*reply);
    if (leased == nullptr) return exchange.Reply(LostResponse());
    AnswerRenewal(exchange, keep, *leased);
  };
  exchange.Call(LeaseCall{.action = keep}, std::nullopt, on_reply);
}

void ServeRelease(Exchange& exchange, Parameters& given) {
  const FreeHeld held{given.GrantNames(), {given.GrantToken()}};
  if (RefuseMistake(exchange, given)) return;
  CallThen(exchange, LeaseCall{.action = held}, std::nullopt, [held](const OperationReply& reply) {
    const auto* leased = std::get_if<Leased>(&reply);
    if (leased == nullptr || leased->count == 0) return LostResponse();
    JsonObject json;
    json.Bytes("name", held.names.front()).Number("token", held.proof.token.value());
    return HttpResponse{200, json.Flag("released", true).Line()};
  });
}

void ServeBreak(Exchange& exchange, Parameters& given) {
  const Break breaking{.name = given.LockName(),
                       .reason = given.Bytes("reason").value_or(""),
                       .token = Token{given.Number("token", 1, UINT64_MAX).value_or(0)},
                       .at_once = given.Flag("at_once")};
  if (breaking.reason.empty()) given.Refuse("reason: is required; the history will show it");
  if (RefuseMistake(exchange, given)) return;
  CallThen(exchange, breaking, std::nullopt, [name = breaking.name](const OperationReply& reply) {
    const auto* denied = std::get_if<Denied>(&reply);
    if (denied != nullptr && denied->why == Denial::kBusy) {
      return ErrorResponse(409, "busy",
                           "a holder has no TTL, and would go on trusting the lock; give at_once "
                           "if that holder is dead");
    }
    if (denied != nullptr)
      return ErrorResponse(409, "write_locked", lockservice::detail::kCounterIsNotBroken);
    const auto* released = std::get_if<Released>(&reply);
    if (released == nullptr)
      return ErrorResponse(404, "not_held", "nobody holds this lock, or not with this token");
    JsonObject json;
    json.Bytes("name", name).Flag("broken", true).Number("holds_left", released->count);
    return HttpResponse{200, json.Line()};
  });
}

}  // namespace lockservice::doors::http
