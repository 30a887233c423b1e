// The calls that look at one lock.
#include <algorithm>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/reading.h"
#include "lockservice/doors/http/api/views.h"
#include "lockservice/objects/keys/recipes.h"
#include "lockservice/objects/leader.h"

namespace lockservice::doors::http {
namespace {

HttpResponse StandingResponse(const Check& check, const ReadResult& read) {
  const TokenStanding standing = std::get<TokenStanding>(read.reply);
  const bool is_valid = standing == TokenStanding::kValid;
  JsonObject json;
  if (is_valid) {
    json.Bytes("name", check.name).Number("token", check.token.value());
  } else {
    json.Text("error", "lost").Text("message", "this token does not hold this lock");
    json.Text("standing", standing == TokenStanding::kNotHeld ? "not_held" : Name(standing));
  }
  json.Flag("valid", is_valid).Json("read", LinearizableJson(read.index));
  return {is_valid ? 200 : 410, json.Line()};
}

// What `lock` and `queue` make their answers of.
struct LookedAt {
  const Exchange& exchange;
  const Reading& reading;
  const std::string& name;
  const LockDetail& detail;
  std::size_t limit;
};

std::vector<std::string> WaitersOf(const LookedAt& lock) {
  std::vector<std::string> waiters;
  for (const WaitView& wait : lock.detail.waiters) {
    if (waiters.size() == lock.limit) break;
    waiters.push_back(WaiterJson(lock.exchange, wait, lock.reading.now()));
  }
  return waiters;
}

std::vector<std::string> HoldersOf(const LookedAt& lock) {
  std::vector<std::string> holders;
  for (const HoldView& hold : lock.detail.holds) {
    if (holders.size() == lock.limit) break;
    holders.push_back(HoldJson(lock.exchange, lock.name, hold, lock.reading.now()));
  }
  return holders;
}

void AddQueue(const LookedAt& lock, JsonObject& json) {
  json.Number("waiting", lock.detail.waiting).List("waiters", WaitersOf(lock));
}

// Whether some of the holders may only be waiting for their turn (S34).
bool HasUnknownTurns(const LookedAt& lock) {
  if (lock.detail.holds.empty() || !IsOfRecipe(lock.detail.holds.front().mode)) return false;
  const KeyFeed feed = lock.exchange.context().gateway.feed();
  return lockservice::detail::HasUnknownRecipe(feed.store, lock.name);
}

bool IsReaderInRecipe(const Exchange& exchange, const std::string& name, Token token) {
  const auto& recipes = exchange.context().gateway.feed().store.RecipesAt(name);
  return std::ranges::any_of(recipes, [token](const auto& each) {
    const auto& [recipe, nodes] = each;
    return !recipe.empty() && nodes.readers.contains(token) && !nodes.writers.contains(token);
  });
}

void AddLock(const LookedAt& lock, JsonObject& json) {
  const LockDetail& detail = lock.detail;
  json.Flag("free", detail.holding == 0 && detail.waiting == 0);
  if (detail.limit > 0) json.Number("limit", detail.limit);
  json.Number("holding", detail.holding).List("holders", HoldersOf(lock));
  if (HasUnknownTurns(lock)) json.Flag("unknown_recipe", true);
  AddQueue(lock, json);
  std::vector<std::string> cycle;
  for (const CycleLink& link : detail.cycle)
    cycle.push_back(
        JsonObject().Number("session", link.session.value()).Bytes("name", link.name).Close());
  json.List("deadlock", cycle);
}

void DescribeWith(Exchange& exchange, Parameters& given,
                  void (*add)(const LookedAt&, JsonObject&)) {
  const std::string name = given.LockName();
  const std::size_t limit = given.Limit();
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  auto& reading = exchange.Keep<Reading>(exchange, Check{name});
  reading.Begin(freshness, [&exchange, &reading, name, limit, add] {
    const std::optional<LockDetail> detail = reading.Look<LockDetail>(DescribeLock{name});
    if (!detail) return;
    JsonObject json;
    add({exchange, reading, name, *detail, limit}, json.Bytes("name", name));
    exchange.Reply({200, json.Json("read", reading.Json()).Line()});
  });
}

}  // namespace

void ServeCheck(Exchange& exchange, Parameters& given) {
  const Check check{given.LockName(), given.GrantToken()};
  if (RefuseMistake(exchange, given)) return;
  exchange.Read(check, [&exchange, check](const paxos::Result<ReadResult>& read) {
    if (!read.has_value()) return Fail(exchange, read.error());
    exchange.Reply(StandingResponse(check, *read));
  });
}

void ServeLock(Exchange& exchange, Parameters& given) { DescribeWith(exchange, given, AddLock); }
void ServeQueue(Exchange& exchange, Parameters& given) { DescribeWith(exchange, given, AddQueue); }

void ServeElection(Exchange& exchange, Parameters& given) {
  const std::string name = given.LockName();
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  auto& reading = exchange.Keep<Reading>(exchange, Check{name});
  reading.Begin(freshness, [&exchange, &reading, name] {
    const std::optional<LockDetail> lock = reading.Look<LockDetail>(DescribeLock{name});
    if (!lock) return;
    JsonObject json;
    json.Bytes("name", name);
    const Holder* leader = lockservice::detail::LeaderOf(*lock);
    if (leader != nullptr && !IsReaderInRecipe(exchange, name, leader->token)) {
      json.Json("leader",
                OldestHolderJson(exchange, name, *leader, reading.now(), kBusyNoteBytesMax));
    }
    exchange.Reply(
        {200, json.Number("waiting", lock->waiting).Json("read", reading.Json()).Line()});
  });
}

}  // namespace lockservice::doors::http
