// The probes of the HTTP port: etcd's two streams, the check of a token, and disputed keys.
#include <fmt/format.h>

#include <map>

#include "sim/locks/doors/calling_probe.h"

namespace paxos::sim {
namespace {

// It makes one call, whose answer has one message in each chunk.
class StreamProbe : public DoorProbe {
 public:
  explicit StreamProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kHttp) {}

 protected:
  [[nodiscard]] bool is_streaming() const { return is_streaming_; }

 private:
  virtual void OnResult(const HttpAnswer& message) = 0;
  void OnLeft() final { is_streaming_ = false; }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) final {
    if (!is_streaming_) return HearHead(bytes);
    const std::size_t line = bytes.find("\r\n");
    if (line == std::string_view::npos) return 0;
    const std::size_t size = std::stoul(std::string(bytes.substr(0, line)), nullptr, 16);
    if (bytes.size() < line + size + 4) return 0;
    const HttpAnswer message{200, std::string(bytes.substr(line + 2, size))};
    message.Says(R"("result")") ? OnResult(message) : Leave();
    return line + size + 4;
  }

  std::size_t HearHead(std::string_view bytes) {
    const std::size_t end = bytes.find("\r\n\r\n");
    if (end == std::string_view::npos) return 0;
    is_streaming_ = bytes.starts_with("HTTP/1.1 200");
    if (!is_streaming_) Leave();
    return end + 4;
  }

  bool is_streaming_ = false;
};

// [INV-33] A watch tells each change once and in order, also if it is resumed at a server that has
// not reached its revision. A new watch begins after all that was acknowledged.
class WatchProbe final : public StreamProbe {
 public:
  using StreamProbe::StreamProbe;

 private:
  using Revision = lockservice::Revision;
  struct Change {
    Revision revision{};
    CommandIndex index{};
    Time chosen{};
    std::string text{};
  };

  void OnCommand(CommandIndex index, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) override {
    const auto& events = spec().keys().latest();
    auto event = std::ranges::upper_bound(events, copied_, {}, &KeySpec::KeyEvent::revision);
    for (; event != events.end(); ++event) {
      copied_ = event->revision;
      const KeySpec::Key& key = event->after ? *event->after : *event->before;
      if (key.space != lockservice::KeySpace::kFlat || !key.name.starts_with(prefix_)) continue;
      changes_.push_back({copied_, index, cluster().now(),
                          fmt::format("{} {} {}", copied_.value(), key.name,
                                      event->after ? key.bytes : "DELETE")});
    }
  }

  // It resumes, begins anew, or goes on from a revision that the leader could have told it.
  void Act() override {
    if (random().Chance(1, 6)) seen_.reset();
    if (random().Chance(1, 3) && spec().keys().HasRevisions()) seen_ = spec().last_token();
    std::string end = prefix_;
    ++end.back();
    Send(HttpRequestOf(
        "POST /v3/watch",
        fmt::format(R"({{"create_request":{{"key":{},"range_end":{},"start_revision":{}}}}})",
                    Quoted(prefix_), Quoted(end), seen_ ? seen_->value() + 1 : 0)));
  }

  void OnResult(const HttpAnswer& message) override {
    const Revision through = message.TokenAt("/result/header/revision");
    if (!message.Field("/result/canceled").empty()) {
      PAXOS_CHECK("INV-33", seen_ && *seen_ < spec().keys().forgotten(), message.body);
      seen_.reset();
      return Leave();
    }
    if (message.Field("/result/created").empty()) return OnEvents(message, through);
    if (seen_) return;
    seen_ = through;
    PAXOS_CHECK("INV-33", FirstOwed() == changes_.end() || FirstOwed()->index > asked(), through);
  }

  void OnEvents(const HttpAnswer& message, Revision through) {
    PAXOS_CHECK("INV-33", seen_ && *seen_ <= through && through <= spec().last_token(), through);
    std::size_t place = 0;
    for (auto owed = FirstOwed(); owed != changes_.end() && owed->revision <= through; ++owed) {
      const std::string told = TextOfEvent(message, place++);
      PAXOS_CHECK("INV-33", told == owed->text, told, owed->text);
      CountJudged();
    }
    const std::string surplus = TextOfEvent(message, place);
    PAXOS_CHECK("INV-33", surplus.empty(), surplus);
    seen_ = through;
  }

  // Empty: the message has no such event.
  static std::string TextOfEvent(const HttpAnswer& message, std::size_t place) {
    const std::string event = fmt::format("/result/events/{}", place);
    const std::string revision = message.Field(event + "/kv/mod_revision");
    if (revision.empty()) return "";
    return fmt::format("{} {} {}{}", revision, message.BytesAt(event + "/kv/key"),
                       message.BytesAt(event + "/kv/value"), message.Field(event + "/type"));
  }

  [[nodiscard]] std::vector<Change>::const_iterator FirstOwed() const {
    return seen_ ? std::ranges::upper_bound(changes_, *seen_, {}, &Change::revision)
                 : changes_.end();
  }
  [[nodiscard]] std::optional<Time> OwedSince() const override {
    if (!is_streaming() || FirstOwed() == changes_.end()) return std::nullopt;
    return FirstOwed()->chosen;
  }

  const std::string prefix_ = id().value() % 2 == 0 ? "/" : DoorLockName(0);
  std::vector<Change> changes_;
  Revision copied_{};
  std::optional<Revision> seen_;
};

// [INV-33] An election's observer hears only of keys that have held the lock, in their order.
class ObserveProbe final : public StreamProbe {
 public:
  using StreamProbe::StreamProbe;

 private:
  void OnCommand(CommandIndex index, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) override {
    elections_.clear();
    for (const auto& [place, key] : spec().keys().all()) {
      if (key.space != lockservice::KeySpace::kFlat || !key.HasClaim() || key.tie->lock == key.name)
        continue;
      elections_.push_back(key.tie->lock);
      const std::optional<lockservice::Holder> oldest = spec().OldestOn(key.tie->lock);
      if (oldest && key.token == oldest->token) led_until_[key.created] = index;
    }
  }

  void Act() override {
    if (elections_.empty()) return Think();
    told_ = {};
    Send(
        HttpRequestOf("POST /v3/election/observe",
                      R"({"name":)" + Quoted(elections_[random().Below(elections_.size())]) + "}"));
  }

  void OnResult(const HttpAnswer& message) override {
    const std::string key = message.BytesAt("/result/kv/key");
    const auto leader = led_until_.find(message.TokenAt("/result/kv/create_revision"));
    PAXOS_CHECK("INV-33", leader != led_until_.end(), key);
    PAXOS_CHECK("INV-33", leader->second >= std::max(told_, asked()), key);
    told_ = leader->second;
    CountJudged();
  }

  std::vector<std::string> elections_;  // the name of each contender that there is
  std::map<lockservice::Revision, CommandIndex> led_until_;  // by the creation of the key
  CommandIndex told_{};
};

// [INV-34] The token of a known recipe is invalid while an older contender exists, and then valid
// until its hold is broken or ends. All recipes of the simulated clients are exclusive.
class TokenProbe final : public DoorProbe {
 public:
  explicit TokenProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kHttp) {}

 private:
  void OnCommand(CommandIndex index, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) override {
    if (!spec().KnowsContenders()) last_old_token_ = spec().last_token();  // U1
    for (const LockSpec::Hold* hold : Contenders()) {
      if (spec().OldestOn(hold->claim.name)->token == hold->holder.token)
        first_since_.try_emplace(hold->holder.token, index);
    }
  }

  [[nodiscard]] std::vector<const LockSpec::Hold*> Contenders() const {
    std::vector<const LockSpec::Hold*> holds;
    for (const LockSpec::Hold& hold : spec().holds()) {
      if (!IsOfRecipe(hold.mode) || !hold.IsGranted() || hold.holder.token <= last_old_token_)
        continue;
      const lockservice::Door door = spec().leases().at(hold.holder.session).tenant.door;
      if (door == lockservice::Door::kEtcd || options().names_nodes_as_curator)
        holds.push_back(&hold);
    }
    return holds;
  }

  void Act() override {
    const std::vector<const LockSpec::Hold*> holds = Contenders();
    if (holds.empty()) return Think();
    const LockSpec::Hold& hold = *holds[random().Below(holds.size())];
    name_ = hold.claim.name;
    token_ = hold.holder.token;
    Send(HttpRequestOf("GET /api/v1/check?name=" + name_ + "&token=" + ShortText(token_)));
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    const std::optional<HttpAnswer> answer = ParseHttpAnswer(bytes);
    if (!answer) return 0;
    Think();
    if (answer->status >= 500 || answer->status == 429) return bytes.size();
    const auto first = first_since_.find(token_);
    const LockSpec::Hold* hold = spec().Find(name_, token_);
    const bool may_be_valid = first != first_since_.end();
    const bool must_be_valid = may_be_valid && first->second <= asked() && hold != nullptr &&
                               !spec().IsRevoked(hold->holder.session);
    PAXOS_CHECK("INV-34", answer->status == 200 ? may_be_valid : !must_be_valid, name_, token_,
                answer->status);
    CountJudged();
    return bytes.size();
  }

  lockservice::Token last_old_token_{};
  std::map<lockservice::Token, CommandIndex> first_since_;
  std::string name_;
  lockservice::Token token_{};
};

// [INV-36] At the doors of etcd and Consul, one crash costs one refusal. The holders of a name of
// the probe's own free it by a plain delete. The first of them crashes, and so do some others.
class KeyDisputeProbe final : public CallingProbe {
 public:
  using CallingProbe::CallingProbe;

 private:
  void Begin() override {
    name_ = NewName("disputed");
    is_at_etcd_ = random().Chance(1, 3);
    has_floor_ = HasFloor();  // U1
    holders_ = 0;
    StayFor(seconds{12});
    TakeWhenFree();
  }

  void TakeWhenFree() {
    if (!spec().HoldsOn(name_).empty()) return After(milliseconds{200}, [this] { TakeWhenFree(); });
    follows_refusal_ = std::exchange(is_refused_, false);
    Call(is_at_etcd_ ? EtcdGrantOf(seconds{1}) : DrawSession(), [this](const HttpAnswer& opened) {
      lease_ = opened.Needed("/ID");
      Call(is_at_etcd_ ? EtcdTryOf(name_, lease_) : AcquireRequest(),
           [this](const HttpAnswer& tried) {
             if (!tried.Says("true")) return Leave();
             ++holders_ == 1 || random().Chance(1, 4) ? TakeWhenFree() : Delete();
           });
    });
  }

  std::string DrawSession() {
    const int delay = random().Chance(1, 2) ? 0 : 100;
    return HttpRequestOf("PUT /v1/session/create",
                         fmt::format(R"({{"LockDelay":"{}ms","Behavior":"{}","TTL":"1s"}})", delay,
                                     random().Chance(1, 2) ? "release" : "delete"));
  }

  // Under faults, the door may fail to record its refusal before the lock expires.
  void Delete() {
    Call(is_at_etcd_ ? HttpRequestOf("POST /v3/kv/deleterange", R"({"key":)" + Quoted(name_) + "}")
                     : HttpRequestOf("DELETE /v1/kv/" + name_),
         [this](const HttpAnswer& answer) {
           is_refused_ = answer.status == 501;
           if (has_floor_ && IsCalm()) {
             PAXOS_CHECK("INV-36", !is_refused_ || follows_crash_, name_, is_at_etcd_);
             if (follows_refusal_) CountJudged();
           }
           if (is_refused_ && !is_at_etcd_ && IsCalm() && HasFloor() && random().Chance(1, 2))
             return AcquireAgain();
           if (!is_refused_ || random().Chance(1, 2)) return EndLease();
           Call(LeaseRequestOf("keepalive", "renew"),
                [this](const auto& /*renewed*/) { EndLease(); });
         },
         {.other_status = 501});
  }

  void AcquireAgain() {
    Call(AcquireRequest(), [this](const HttpAnswer& tried) {
      follows_crash_ = false;
      tried.Says("true") ? Delete() : Leave();
    });
  }

  [[nodiscard]] std::string AcquireRequest() const {
    return HttpRequestOf("PUT /v1/kv/" + name_ + "?acquire=" + lease_, lease_);
  }

  void EndLease() {
    if (random().Chance(1, 2)) return TakeWhenFree();
    Call(LeaseRequestOf("revoke", "destroy"), [this](const auto& /*ended*/) { TakeWhenFree(); });
  }

  std::string LeaseRequestOf(const std::string& at_etcd, const std::string& at_consul) const {
    return is_at_etcd_ ? HttpRequestOf("POST /v3/lease/" + at_etcd, R"({"ID":)" + lease_ + "}")
                       : HttpRequestOf("PUT /v1/session/" + at_consul + "/" + lease_);
  }

  void OnChange(const lockservice::Event& event) override {
    if (event.name == name_ && EndsHold(event.change))
      follows_crash_ = event.change != lockservice::Change::kReleased && !is_refused_;
  }

  std::string name_;
  std::string lease_;
  std::uint64_t holders_ = 0;
  bool is_at_etcd_ = false;
  bool has_floor_ = false;
  // ---- of the present holder
  bool is_refused_ = false;
  bool follows_refusal_ = false;
  bool follows_crash_ = false;
};

}  // namespace

std::unique_ptr<DoorProbe> MakeWatchProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<WatchProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeObserveProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<ObserveProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeTokenProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<TokenProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeKeyDisputeProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<KeyDisputeProbe>(setting);
}

}  // namespace paxos::sim
