// The probes that wait at the doors of etcd and Consul. They never poll, so a door that fails to
// wake them is late in a quiet world, and otherwise keeps the run from settling.
#include <fmt/format.h>

#include <map>

#include "sim/locks/doors/calling_probe.h"

namespace paxos::sim {
namespace {

// It waits for the end of a hold that a read has shown. The holders are the clients of all doors.
class HoldEndProbe : public CallingProbe {
 public:
  using CallingProbe::CallingProbe;

 protected:
  struct Grant {
    std::optional<Time> ended{};
    CommandIndex ended_at{};
    bool had_key = false;  // a stored key with the lock's name
  };

  // Null: the token is of no grant of that lock, or of one from before the level (U1).
  [[nodiscard]] const Grant* FindGrant(const std::string& name, lockservice::Token token) const {
    const auto found = grants_.find({name, token});
    return found == grants_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] bool IsForgotten(CommandIndex index) const {
    return index <= spec().events().forgotten().index;
  }
  // Null ends the wait.
  void Await(const Grant* grant) {
    awaited_ = grant;
    since_ = cluster().now();
  }
  [[nodiscard]] const Grant* awaited() const { return awaited_; }

 private:
  void OnGranted(const std::string& name, const lockservice::Holder& holder) final {
    if (HasFloor()) lasting_.emplace_back(name, holder.token);
  }

  void OnCommand(CommandIndex index, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) final {
    std::erase_if(lasting_, [this, index](const NameAndToken& hold) {
      Grant& grant = grants_[hold];
      const KeySpec::Key* key = spec().keys().Find(lockservice::KeySpace::kFlat, hold.first);
      grant.had_key = grant.had_key || (key != nullptr && key->token == hold.second);
      if (spec().Find(hold.first, hold.second) == nullptr) grant.ended = cluster().now();
      grant.ended_at = index;
      return grant.ended.has_value();
    });
  }

  void OnLeft() final {
    CallingProbe::OnLeft();
    Await(nullptr);
  }
  [[nodiscard]] std::optional<Time> OwedSince() const final {
    if (awaited_ == nullptr || !awaited_->ended) return std::nullopt;
    // Only the events tell a new waiter of an end that has changed no key.
    if (!awaited_->had_key && IsForgotten(awaited_->ended_at)) return std::nullopt;
    return std::max(since_, *awaited_->ended);
  }

  using NameAndToken = std::pair<std::string, lockservice::Token>;
  std::map<NameAndToken, Grant> grants_;
  std::vector<NameAndToken> lasting_;
  const Grant* awaited_ = nullptr;
  Time since_{};
};

// [INV-33] An etcd client that has lost a try, and watches the key from the next revision, is told
// that the holder has gone. It watches at once, after a pause, or at another server.
class LostTryProbe final : public HoldEndProbe {
 public:
  using HoldEndProbe::HoldEndProbe;

 private:
  void Begin() override {
    if (shown_ != nullptr) return Watch();
    name_ = DoorLockName(random().Below(options().names));
    if (!HasFloor() || !spec().OldestOn(name_)) return Think();
    Call(EtcdGrantOf(seconds{1}), [this](const HttpAnswer& opened) {
      if (!spec().OldestOn(name_)) return Think();
      Call(EtcdTryOf(name_, opened.Needed("/ID")), [this](const auto& tried) { OnTried(tried); });
    });
  }

  void OnTried(const HttpAnswer& answer) {
    const std::string field = "/responses/0/response_range/kvs/0/mod_revision";
    if (answer.Field(field).empty()) return Think();
    revision_ = answer.TokenAt(field);
    shown_ = FindGrant(name_, revision_);
    if (shown_ == nullptr || random().Chance(1, 3)) return Think();
    random().Chance(1, 3) ? Leave() : Watch();
  }

  void Watch() {
    Await(std::exchange(shown_, nullptr));
    StayFor(seconds{8});
    Send(HttpRequestOf("POST /v3/watch",
                       fmt::format(R"({{"create_request":{{"key":{},"start_revision":{}}}}})",
                                   Quoted(name_), revision_.value() + 1)));
  }

  // A client whose watch fails tries again. A stored key that outlives its lock ends with a put.
  // A watch that begins with the next holder's put is told only of that, since it may be that
  // holder's.
  std::size_t Hear(std::string_view bytes, std::size_t connection) override {
    if (awaited() == nullptr) return HoldEndProbe::Hear(bytes, connection);
    const HttpAnswer stream{.body = std::string(bytes)};
    const bool is_woken =
        stream.Says(awaited()->had_key ? R"("events")" : R"("DELETE")") ||
        stream.Says(fmt::format(R"("mod_revision":"{}")", revision_.value() + 1).c_str());
    const bool has_failed = !bytes.starts_with("HTTP/1.1 200") || stream.Says(R"("canceled")") ||
                            bytes.ends_with("\r\n0\r\n\r\n");
    if (is_woken) CountJudged();
    if (is_woken || has_failed) Leave();
    return 0;
  }

  std::string name_;
  lockservice::Revision revision_{};
  const Grant* shown_ = nullptr;  // and not watched yet
};

// [INV-33] Consul's blocking query returns when the holder that its client has seen is gone.
// [INV-37] A key's index never falls, and rises when that holder goes, whichever server is asked.
// The exception is a stored key whose last write is older than the events that the server keeps: a
// read that names no index may then get the key's ModifyIndex.
class QueryProbe final : public HoldEndProbe {
 public:
  using HoldEndProbe::HoldEndProbe;

 private:
  void Begin() override {
    if (!HasFloor()) return Think();  // U1
    std::string line = "GET /v1/kv/" + name_;
    names_index_ = index_ != CommandIndex{} && random().Chance(2, 3);
    if (names_index_) {
      line += fmt::format("?index={}&wait={}", index_.value(), shown_ != nullptr ? "10m" : "1s");
      Await(shown_);
    }
    Call(HttpRequestOf(line), [this](const auto& answer) { OnRead(answer); },
         {.other_status = 404});
  }

  void OnRead(const HttpAnswer& answer) {
    const bool is_held = !answer.Field("/0/Session").empty();
    const Grant* grant = is_held ? FindGrant(name_, answer.TokenAt("/0/LockIndex")) : nullptr;
    const bool has_gone = shown_ != nullptr && grant != shown_;
    // Clients use a stored key's index for `cas`, so it is the ModifyIndex unless more is known.
    const CommandIndex modified{answer.body.empty() ? 0 : answer.TokenAt("/0/ModifyIndex").value()};
    CommandIndex least = has_gone ? index_.next() : index_;
    if (modified != CommandIndex{} && IsForgotten(modified))
      least = names_index_ ? index_ : modified;
    PAXOS_CHECK("INV-37", answer.index >= least, name_, index_, answer.index);
    // A grant at the level shows that no later read is of a state from before the level.
    if (grant != nullptr || index_ != CommandIndex{}) {
      index_ = answer.index;
      CountJudged();
    }
    shown_ = grant;
    Await(nullptr);
    Think();
  }

  const std::string name_ = DoorLockName(0);
  CommandIndex index_{};
  bool names_index_ = false;
  const Grant* shown_ = nullptr;
};

// [INV-33] etcd's Lock waits for older locks below its name, but not for younger ones. A worker
// takes each such inner lock before it frees the one before, so there always is one.
class OuterLockProbe final : public CallingProbe {
 public:
  explicit OuterLockProbe(const Setting& setting) : CallingProbe(setting, 2) {}

 private:
  static constexpr seconds kRound{5};

  void Begin() override {
    if (!spec().KnowsContenders()) return Think();  // U1
    name_ = NewName("outer");
    StayFor(kRound);
    Call(EtcdGrantOf(kRound), [this](const HttpAnswer& opened) {
      worker_ = opened.Needed("/ID");
      Call(LockOf(NewName(name_ + "/inner"), worker_), [this](const HttpAnswer& locked) {
        inner_ = locked.BytesAt("/key");
        Call(EtcdGrantOf(kRound), [this](const auto& own) { Wait(own.Needed("/ID")); });
      });
    });
  }

  void Wait(const std::string& lease) {
    waits_since_ = cluster().now();
    Call(LockOf(name_, lease),
         [this, oldest = inner_](const HttpAnswer& /*locked*/) {
           const bool has_passed =
               spec().keys().Find(lockservice::KeySpace::kFlat, oldest) != nullptr;
           PAXOS_CHECK("INV-30", !has_passed || !IsCalm(), name_, oldest);
           waits_since_.reset();
           CountJudged();
         },
         {.connection = 1});
    WorkSoon();
  }

  void WorkSoon() {
    After(DurationBetween(random(), {}, milliseconds{400}), [this] {
      if (!waits_since_) return;
      const bool is_younger = cluster().now() > *waits_since_ + judge().prompt();
      Call(LockOf(NewName(name_ + "/inner"), worker_),
           [this, is_younger](const HttpAnswer& locked) {
             const std::string former = std::exchange(inner_, locked.BytesAt("/key"));
             Call(HttpRequestOf("POST /v3/lock/unlock", R"({"key":)" + Quoted(former) + "}"),
                  [this, is_younger](const HttpAnswer& /*unlocked*/) {
                    if (is_younger && !first_since_) first_since_ = cluster().now();
                    WorkSoon();
                  });
           });
    });
  }

  static std::string LockOf(const std::string& name, const std::string& lease) {
    return HttpRequestOf("POST /v3/lock/lock",
                         fmt::format(R"({{"name":{},"lease":"{}"}})", Quoted(name), lease));
  }

  void OnLeft() override {
    CallingProbe::OnLeft();
    waits_since_.reset();
    first_since_.reset();
  }
  // Under faults, nothing bounds when the door hears of the Lock.
  [[nodiscard]] std::optional<Time> OwedSince() const override {
    return waits_since_ && IsCalm() ? first_since_ : std::nullopt;
  }

  std::string name_;
  std::string worker_;  // its lease
  std::string inner_;   // the key of its newest lock
  std::optional<Time> waits_since_;
  std::optional<Time> first_since_;  // all older locks are gone
};

}  // namespace

std::unique_ptr<DoorProbe> MakeLostTryProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<LostTryProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeQueryProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<QueryProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeOuterLockProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<OuterLockProbe>(setting);
}

}  // namespace paxos::sim
