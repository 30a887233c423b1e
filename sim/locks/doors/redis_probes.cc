// The probes of Redis' door: a channel, holders with two connections, and two semaphores.
#include <deque>

#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/semaphores.h"
#include "paxos/check.h"
#include "sim/locks/doors/probe.h"
#include "sim/locks/doors/redis.h"

namespace paxos::sim {
namespace {

constexpr std::string_view kRespNil = "$-1\r\n";
constexpr std::string_view kRespZero = ":0\r\n";
constexpr std::string_view kRespOne = ":1\r\n";

// [INV-33] A message follows each release. In a quiet world each release has its own, since a
// message wakes only one of Redisson's waiters. The message that wakes them all stands for any
// number.
class ChannelProbe final : public DoorProbe {
 public:
  explicit ChannelProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis) {}

 private:
  void Act() override {
    name_ = DoorLockName(random().Below(options().names));
    Send(RespOf({"SUBSCRIBE", Channel()}));
  }

  // The door begins with a look at the lock. A release before that is told only if the lock is
  // free.
  void OnChange(const lockservice::Event& event) override {
    if (!confirmed_ || event.name != name_ || !EndsHold(event.change)) return;
    if (cluster().now() > *confirmed_ + judge().prompt()) owed_.push_back(cluster().now());
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    if (!confirmed_) {
      PAXOS_CHECK("DOOR", bytes.starts_with("*3\r\n$9\r\nsubscribe"), bytes);
      confirmed_ = cluster().now();
      return bytes.find(kRespOne) + kRespOne.size();
    }
    const std::string message = RespOf({"message", Channel(), "0"});
    const bool wakes_all = bytes.starts_with(RespOf({"message", Channel(), "1"}));
    PAXOS_CHECK("INV-33", wakes_all || bytes.starts_with(message), bytes);
    if (owed_.empty()) return message.size();
    !wakes_all&& judge().IsCalmSince(*confirmed_) ? owed_.pop_front() : owed_.clear();
    CountJudged();
    return message.size();
  }

  void OnLeft() override {
    confirmed_.reset();
    owed_.clear();
  }
  [[nodiscard]] std::optional<Time> OwedSince() const override {
    return owed_.empty() ? std::nullopt : std::optional(owed_.front());
  }
  [[nodiscard]] std::string Channel() const { return "redisson_lock__channel:{" + name_ + "}"; }

  std::string name_;
  std::optional<Time> confirmed_;
  std::deque<Time> owed_;
};

// [INV-35] One holder's commands run in the order in which their server has read them. It sends a
// lock with a look, and then a renewal with an unlock, on a name that nobody else uses.
class OrderProbe final : public DoorProbe {
 public:
  explicit OrderProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis, 2) {}

 private:
  void Act() override {
    namespace redisson = lockservice::doors::redis::redisson;
    const std::string thread = "pooled-client:1";
    const std::string ttl = "3000";
    answers_ = {};
    if (is_holding_) {
      Send(ScriptCallOf(redisson::Renew, {name_}, {ttl, thread}), 0);
      return Send(ScriptCallOf(redisson::Unlock, {name_, "channel"}, {"0", ttl, thread}), 1);
    }
    name_ = NewName("pooled");
    Send(ScriptCallOf(redisson::Lock, {name_}, {ttl, thread}), 0);
    Send(RespOf({"HEXISTS", name_, thread}), 1);
  }

  std::size_t Hear(std::string_view bytes, std::size_t connection) override {
    answers_.at(connection) = bytes;
    if (answers_[0].empty() || answers_[1].empty()) return bytes.size();
    if (!answers_[0].starts_with('-') && !answers_[1].starts_with('-')) CheckOrder();
    is_holding_ = !is_holding_ && answers_[0] == kRespNil;
    Think();
    return bytes.size();
  }

  void CheckOrder() {
    const bool is_in_order = WireOf(0).last_read < WireOf(1).last_read;
    const bool is_reversed = WireOf(1).last_read < WireOf(0).last_read;
    if (is_holding_ && answers_[1] == kRespOne) {
      PAXOS_CHECK("INV-35", answers_[0] == kRespOne ? !is_reversed : !is_in_order, name_,
                  answers_[0]);
    } else if (!is_holding_ && spec().OldestOn(name_)) {
      PAXOS_CHECK("INV-35", answers_[1] == kRespOne ? !is_reversed : !is_in_order, name_,
                  answers_[1]);
    }
    CountJudged();
  }

  void OnLeft() override { is_holding_ = false; }

  std::string name_;
  bool is_holding_ = false;
  std::array<std::string, 2> answers_;
};

// [INV-29] [INV-30] The permits of redis-semaphore, each of which has a holder and a TTL.
class PermitProbe final : public DoorProbe {
 public:
  explicit PermitProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis) {}

 private:
  static constexpr std::size_t kLimit = 2;
  static constexpr const char* kName = "semaphore";

  void Act() override {
    namespace semaphores = lockservice::doors::redis::semaphores;
    step_ = random().Chance(1, 2) ? DoorStep::kRenew : DoorStep::kRelease;
    if (!std::exchange(is_holding_, false)) {
      step_ = DoorStep::kTry;
      note_ = NewName("member");
      ttl_ = milliseconds{random().Between(200, 2000)};
      held_until_.reset();
    }
    sent_ = cluster().now();
    if (step_ != DoorStep::kRenew) trusted_until_ = {};
    if (step_ == DoorStep::kRelease) return Send(RespOf({"ZREM", kName, note_}));
    Send(ScriptCallOf(step_ == DoorStep::kTry ? semaphores::AddMember : semaphores::RefreshMember,
                      {kName}, {std::to_string(kLimit), note_, std::to_string(ttl_.count()), "0"}));
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    Think();
    if (bytes.starts_with('-')) return bytes.size();
    const bool is_yes = bytes == kRespOne;
    is_holding_ = is_yes && step_ != DoorStep::kRelease;
    PAXOS_CHECK("INV-30", is_yes ? held_until_ >= asked() : bytes == kRespZero, note_, bytes);
    PAXOS_CHECK("INV-30", is_holding_ || !HasPermit(), note_, bytes);
    // A grant may have ended before its client could be told.
    if (step_ == DoorStep::kTry && !held_until_)
      PAXOS_CHECK("INV-30", full_until_ >= asked(), note_);
    if (is_holding_) trusted_until_ = sent_ + ClockDrift{}.Shorten(ttl_);
    CheckTrust();
    CountJudged();
    return bytes.size();
  }

  void OnCommand(CommandIndex index, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) override {
    const std::size_t holds = spec().HoldsOn(kName).size();
    PAXOS_CHECK("INV-12", holds <= kLimit, holds);
    if (holds == kLimit) full_until_ = index;
    if (HasPermit()) held_until_ = index;
    CheckTrust();
  }

  void CheckTrust() const {
    const Duration left = trusted_until_ - cluster().now();
    PAXOS_CHECK("INV-29", !judge().IsSureFor(left) || HasPermit(), note_, left);
  }

  [[nodiscard]] bool HasPermit() const {
    return std::ranges::any_of(spec().HoldsOn(kName), [this](const LockSpec::Hold* hold) {
      return hold->holder.note == note_;
    });
  }

  DoorStep step_ = DoorStep::kTry;
  std::string note_;
  milliseconds ttl_{};
  bool is_holding_ = false;
  Time sent_{};
  Time trusted_until_{};
  // The last commands after which it had its permit, and after which no permit was free.
  std::optional<CommandIndex> held_until_;
  std::optional<CommandIndex> full_until_;
};

// [INV-11] Redisson's RSemaphore is a counter, so a command that runs twice changes it for good.
// Each probe has its own, and knows its value but for the calls whose outcome is unknown.
class CounterProbe final : public DoorProbe {
 public:
  explicit CounterProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis) {}

 private:
  void Act() override {
    namespace semaphores = lockservice::doors::redis::semaphores;
    // After an unknown outcome it soon takes a new counter, whose value it knows exactly.
    if (least_ != most_ && random().Chance(1, 3)) {
      ++counters_;
      least_ = most_ = 0;
    }
    const auto permits = static_cast<std::int64_t>(random().Between(1, 3));
    change_ = random().Chance(2, 5) ? permits : -permits;
    (change_ > 0 ? most_ : least_) += change_;
    Send(ScriptCallOf(change_ > 0 ? semaphores::Add : semaphores::Draw, {Name()},
                      {std::to_string(permits)}));
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    PAXOS_CHECK("INV-30", bytes != kRespZero || least_ < 0, Name(), least_);
    if (bytes == kRespZero || SaysNothingWasDone(bytes)) {
      (change_ > 0 ? most_ : least_) -= change_;
    } else if (!bytes.starts_with('-')) {
      (change_ > 0 ? least_ : most_) += change_;
      CountJudged();
    }
    const KeySpec::Key* key = spec().keys().Find(lockservice::KeySpace::kFlat, Name() + "#permits");
    const std::int64_t value = key != nullptr ? std::stoll(key->bytes) : 0;
    PAXOS_CHECK("INV-11", value >= 0 && least_ <= value && value <= most_, Name(), least_, value,
                most_);
    Think();
    return bytes.size();
  }

  [[nodiscard]] std::string Name() const {
    return "/counter-" + ShortText(id()) + "-" + std::to_string(counters_);
  }

  std::uint64_t counters_ = 0;
  std::int64_t least_ = 0;
  std::int64_t most_ = 0;
  std::int64_t change_ = 0;  // that the last call asks for
};

}  // namespace

std::unique_ptr<DoorProbe> MakeChannelProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<ChannelProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeOrderProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<OrderProbe>(setting);
}
std::unique_ptr<DoorProbe> MakePermitProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<PermitProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeCounterProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<CounterProbe>(setting);
}

}  // namespace paxos::sim
