#include "lockservice/doors/http/api/reading.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http {
namespace {

constexpr std::chrono::seconds kBestPatience{1};
constexpr std::chrono::seconds kLinearizablePatience{10};
constexpr std::chrono::milliseconds kCatchUpEvery{2};

}  // namespace

Freshness GivenFreshness(Parameters& given) {
  constexpr std::array<std::string_view, 3> kWords{"linearizable", "best", "stale"};
  const std::optional<std::size_t> word = given.Choice("consistency", kWords);
  const auto consistency = static_cast<Consistency>(word.value_or(0));
  const std::optional<std::chrono::milliseconds> max_age = given.Duration("max_age");
  if (!max_age) return {consistency};
  if (word && consistency != Consistency::kStale)
    given.Refuse("max_age: is for stale reads, so leave consistency out");
  return {Consistency::kStale, *max_age};
}

std::string LinearizableJson(paxos::CommandIndex index) {
  return JsonObject().Text("consistency", "linearizable").Number("index", index.value()).Close();
}

std::string StaleJson(paxos::CommandIndex index, std::optional<paxos::Duration> age) {
  JsonObject json;
  json.Text("consistency", "stale").Number("index", index.value());
  if (age) json.Seconds("age_seconds", std::chrono::ceil<std::chrono::milliseconds>(*age));
  return json.Close();
}

void Reading::Begin(Freshness freshness, std::function<void()> then) {
  freshness_ = freshness;
  then_ = std::move(then);
  const std::optional<StaleResult> state = PeekOrFail(probe_);
  if (!state) return;
  if (TakesAsItIs(*state)) return Start(*state);
  // Only the leader answers this query, and only the leader knows the time of an idle log.
  confirmation_ = exchange_.context().gateway.Read(exchange_.caller(), DescribeLease{},
                                                   [this](const auto& read) { OnConfirmed(read); });
  exchange_.After(
      freshness.consistency == Consistency::kBest ? kBestPatience : kLinearizablePatience, [this] {
        GiveUp({paxos::ErrorCode::kUnavailable,
                "this server could not catch up with a leader in time"});
      });
}

bool Reading::TakesAsItIs(const StaleResult& state) const {
  if (!freshness_.max_age) return freshness_.consistency == Consistency::kStale;
  return state.age && *state.age < *freshness_.max_age;
}

void Reading::OnConfirmed(const paxos::Result<ReadResult>& read) {
  if (!read.has_value()) return GiveUp(read.error());
  log_time_ = std::max(log_time_, read->log_time);
  CatchUpWith(read->index);
}

void Reading::CatchUpWith(paxos::CommandIndex index) {
  const std::optional<StaleResult> state = then_ ? PeekOrFail(probe_) : std::nullopt;
  if (!state) return;
  if (state->index < index)
    return exchange_.After(kCatchUpEvery, [this, index] { CatchUpWith(index); });
  is_linearizable_ = true;
  Start(*state);
}

void Reading::GiveUp(const paxos::Status& why) {
  if (!then_) return;
  confirmation_ = {};
  if (freshness_.max_age) {
    return Fail(exchange_,
                {why.code(), why.message() + "; this server's state may be older than max_age, and "
                                             "consistency=stale without it needs no quorum"});
  }
  if (freshness_.consistency == Consistency::kLinearizable)
    return Fail(exchange_, {why.code(), why.message() + "; consistency=stale needs no quorum"});
  if (const std::optional<StaleResult> state = PeekOrFail(probe_)) Start(*state);
}

void Reading::Start(const StaleResult& state) {
  index_ = state.index;
  age_ = state.age;
  std::exchange(then_, nullptr)();
}

std::optional<StaleResult> Reading::PeekOrFail(const Query& query) {
  paxos::Result<StaleResult> read = exchange_.Peek(query);
  if (!read.has_value()) {
    Fail(exchange_, read.error());
    return std::nullopt;
  }
  log_time_ = std::max(log_time_, read->log_time);
  return *std::move(read);
}

std::string Reading::Json() const {
  return is_linearizable_ ? LinearizableJson(index_) : StaleJson(index_, age_);
}

}  // namespace lockservice::doors::http
