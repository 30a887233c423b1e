// Shows one session or lease with its locks, its waits and its keys. Each lock is a slice of its
// own, since it may have many holders.
#include <algorithm>
#include <utility>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/reading.h"
#include "lockservice/doors/http/api/views.h"

namespace lockservice::doors::http {
namespace {

class SessionPage {
 public:
  SessionPage(Exchange& exchange, paxos::SessionId session, std::string after, std::size_t limit)
      : exchange_(exchange),
        session_(session),
        after_(std::move(after)),
        limit_(limit),
        reading_(exchange, DescribeLease{.lease = session}) {}

  void Begin(Freshness freshness) {
    reading_.Begin(freshness, [this] { exchange_.Yield(Work::kLong, [this] { ReadSession(); }); });
  }

 private:
  void ReadSession() {
    std::optional<SessionView> view = reading_.Look<SessionView>(GetSession{session_});
    if (!view) return;
    view_ = *std::move(view);
    std::erase_if(view_.holds, [this](const LockView& lock) { return lock.name <= after_; });
    ReadNextLock();
  }

  // The holds of one name stay on one page, since the next page begins behind a name.
  void ReadNextLock() {
    const std::size_t next = locks_.size();
    if (next == view_.holds.size()) return Finish();
    const LockView& lock = view_.holds[next];
    const bool is_full = next >= limit_ || bytes_ > kPageBytesMax;
    if (is_full && lock.name != view_.holds[next - 1].name) return Finish();
    const std::optional<LockDetail> detail = reading_.Look<LockDetail>(DescribeLock{lock.name});
    if (!detail) return;
    bytes_ += locks_.emplace_back(JsonOf(lock, *detail)).size();
    exchange_.Yield(Work::kLong, [this] { ReadNextLock(); });
  }

  [[nodiscard]] std::string JsonOf(const LockView& lock, const LockDetail& detail) const {
    const Holder holder = lock.holder.value_or(Holder{});
    const auto hold = std::ranges::find_if(detail.holds, [&holder](const HoldView& each) {
      return each.holder.token == holder.token;
    });
    const bool is_listed = hold != detail.holds.end();
    JsonObject json;
    json.Bytes("name", lock.name).Number("waiting", lock.waiting);
    if (is_listed) {
      json.Text("mode", WordFor(hold->mode)).Text("state", Name(hold->state));
      AddTerms(json, hold->terms);
    }
    const HoldState state = is_listed ? hold->state : HoldState::kHeld;
    return json
        .Json("holder",
              HolderJson(exchange_, lock.name, holder, view_.origin, state, reading_.now()))
        .Close();
  }

  [[nodiscard]] std::vector<std::string> Waits() const {
    std::vector<std::string> waits;
    for (const AwaitedLock& wait : view_.waits) {
      if (waits.size() == limit_) break;
      JsonObject json;
      json.Bytes("name", wait.name).Text("mode", WordFor(wait.mode));
      waits.push_back(json.Seconds("age_seconds", TimeBetween(wait.since, reading_.now())).Close());
    }
    return waits;
  }

  // The gateway leaves out those that the caller may not read, so it is asked for all names.
  void AddKeys(JsonObject& json) const {
    std::vector<std::string> keys;
    std::size_t count = 0;
    std::size_t bytes = 0;
    for (const KeySpace space : {KeySpace::kFlat, KeySpace::kTree}) {
      const paxos::Result<KeyPage> page = exchange_.context().gateway.PeekKeys(
          exchange_.caller(),
          {.space = space, .list = {.detail = KeyDetail::kWithoutBytes}, .lease = session_});
      if (!page.has_value()) continue;
      count += page->keys.size();
      for (const KeyRecord& key : page->keys) {
        if (keys.size() == limit_ || bytes > kPageBytesMax) break;
        JsonObject fields;
        fields.Bytes("name", key.name).Text("space", space == KeySpace::kFlat ? "flat" : "tree");
        const KeyRecord* whole = exchange_.context().gateway.feed().store.Find(space, key.name);
        AddCutBytes(fields, "value", whole->bytes, kListedBytesMax);
        bytes += keys.emplace_back(fields.Close()).size();
      }
    }
    if (count > 0) json.List("keys", keys).Number("key_count", count);
  }

  void Finish() {
    const bool has_next = locks_.size() < view_.holds.size();
    JsonObject json;
    json.Number("session", session_.value()).Flag("alive", view_.alive);
    if (view_.alive) AddSessionFields(json, exchange_, session_, reading_.now());
    AddOrigin(json, view_.origin);
    json.List("waits", Waits());
    if (view_.more_waits || view_.waits.size() > limit_) json.Flag("more_waits", true);
    AddKeys(json);
    json.List("locks", locks_).Flag("more", has_next || view_.more);
    if (has_next) json.Bytes("next", view_.holds[locks_.size() - 1].name);
    exchange_.Reply({200, json.Json("read", reading_.Json()).Line()});
  }

  Exchange& exchange_;
  paxos::SessionId session_;
  std::string after_;
  std::size_t limit_;
  Reading reading_;
  SessionView view_;
  std::vector<std::string> locks_;  // the first of view_.holds, as JSON
  std::size_t bytes_ = 0;
};

}  // namespace

void ServeSession(Exchange& exchange, Parameters& given) {
  const std::optional<std::uint64_t> id = given.Number("id", 1, UINT64_MAX);
  if (!id) given.Refuse("id: is required; it is the session that a holder or a waiter shows");
  std::string after = given.Bytes("after").value_or("");
  const std::size_t limit = given.Limit();
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  exchange.Keep<SessionPage>(exchange, paxos::SessionId{id.value_or(0)}, std::move(after), limit)
      .Begin(freshness);
}

}  // namespace lockservice::doors::http
