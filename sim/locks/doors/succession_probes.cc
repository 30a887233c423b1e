// The probes of what follows when a Redis lock changes hands: tokens, and refused releases.
#include <map>
#include <set>

#include "paxos/check.h"
#include "sim/locks/doors/probe.h"
#include "sim/locks/doors/redis.h"

namespace paxos::sim {
namespace {

using lockservice::Token;

// [INV-45] Two clients take one lock from each other with scripts, and rewrite it as holders, also
// with SET. The token that FENCE gives for a value is above all that the lock had with earlier
// values, and a value whose write got OK was stored. A holder that rewrites its value keeps its
// token until FENCE is asked.
class TakeoverProbe final : public DoorProbe {
 public:
  explicit TakeoverProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis) {}

 private:
  static constexpr const char* kName = "taken-over";
  static constexpr const char* kJob = "job-7d20c5e9-1b46-4f83|";  // begins every value
  // Each gets the new value, and what it compares.
  static constexpr const char* kSwap = R"(
if redis.call('get', KEYS[1]) ~= ARGV[2] then return false end
return redis.call('set', KEYS[1], ARGV[1], 'px', 1500))";
  static constexpr const char* kReclaim = R"(
if (redis.call('get', KEYS[1]) or ''):sub(1, #ARGV[2]) ~= ARGV[2] then return false end
return redis.call('set', KEYS[1], ARGV[1], 'keepttl'))";
  static constexpr const char* kSteal = R"(
local name = 'taken' .. '-over'
if redis.call('exists', name) == 0 then return false end
return redis.call('set', name, ARGV[1], 'px', 1500))";
  static constexpr const char* kFence = "return redis.call('fence', KEYS[1], ARGV[1])";

  struct Tokens {
    Token before{};  // the last one that the lock had with another value
    std::set<Token> with_it{};
    bool has_floor = false;
    CommandIndex written{};
  };

  void Act() override {
    const std::string present = spec().OldestOn(kName).value_or(lockservice::Holder{}).note;
    is_asking_ = present == value_ && !value_.empty() && random().Chance(2, 3);
    if (is_asking_) {
      return Send(random().Chance(1, 2) ? RespOf({"FENCE", kName, value_})
                                        : RespOf({"EVAL", kFence, "1", kName, value_}));
    }
    is_rewriting_ = present == value_ && !value_.empty();
    value_ = kJob + NewName("holder");
    if (present.empty()) return Send(RespOf({"SET", kName, value_, "NX", "PX", "1500"}));
    if (is_rewriting_ && ++rewrites_ % 2 == 0) {
      return Send(rewrites_ % 4 == 0 ? RespOf({"SET", kName, value_, "XX", "KEEPTTL"})
                                     : RespOf({"SET", kName, value_, "XX", "PX", "1500"}));
    }
    const std::uint64_t way = is_rewriting_ ? 0 : random().Below(3);
    if (way == 2) return Send(RespOf({"EVAL", kSteal, "0", value_}));
    Send(RespOf(
        {"EVAL", way == 0 ? kSwap : kReclaim, "1", kName, value_, way == 0 ? present : kJob}));
  }

  void OnCommand(CommandIndex /*index*/, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) override {
    const std::optional<lockservice::Holder> holder = spec().OldestOn(kName);
    if (!holder) return;
    const Tokens fresh{newest_, {}, HasFloor(), spec().index()};  // U1
    const auto [tokens, is_new] = tokens_.try_emplace(holder->note, fresh);
    if (is_new && is_rewriting_ && holder->note == value_)
      PAXOS_CHECK("INV-45", holder->token == newest_, value_, holder->token, newest_);
    tokens->second.with_it.insert(newest_ = holder->token);
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    if (is_asking_ && bytes.starts_with(':')) {
      const Token told{std::stoull(std::string(bytes.substr(1)))};
      const Tokens& tokens = tokens_.at(value_);
      PAXOS_CHECK("INV-30", tokens.with_it.contains(told), value_, told);
      PAXOS_CHECK("INV-45", told > tokens.before || !tokens.has_floor, value_, told);
      CountJudged();
    }
    PAXOS_CHECK("INV-30", bytes != "+OK\r\n" || tokens_.contains(value_), value_);
    // A read may miss a write that nobody has acknowledged yet.
    const bool says_lost =
        is_asking_ && bytes == "$-1\r\n" && tokens_.at(value_).written <= asked();
    PAXOS_CHECK("INV-30", !says_lost || !IsHeldWithValue(), value_);
    const bool has_failed = bytes.starts_with('-') && bytes.find("--redis-del") == bytes.npos;
    PAXOS_CHECK("INV-22", !has_failed || !IsCalm() || !HasFloor(), bytes);
    random().Chance(1, 2) ? ThinkUntilNextRace() : Think();
    return bytes.size();
  }

  [[nodiscard]] bool IsHeldWithValue() const {
    return spec().OldestOn(kName).value_or(lockservice::Holder{}).note == value_;
  }

  std::string value_;  // that it has written last
  bool is_asking_ = false;
  bool is_rewriting_ = false;
  std::uint64_t rewrites_ = 0;
  Token newest_{};
  std::map<std::string, Tokens> tokens_;  // by value
};

// [INV-36] Each refused release is owed to a holder that has died. The probe takes a name of its
// own on one connection, and frees it on another without its value, or shortens its TTL. It always
// has the same value, so a take may find its earlier lock, and renew that. The connections swap
// their roles after a plain DEL, and after each release once both have shown that they are a
// pool's. The rule holds only in a quiet world.
class DisputeProbe final : public DoorProbe {
 public:
  explicit DisputeProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis, 2) {}

 private:
  static constexpr const char* kTakeOrRenew = R"(
if (redis.call('get', KEYS[1]) or ARGV[1]) ~= ARGV[1] then return false end
return redis.call('set', KEYS[1], ARGV[1], 'px', 900))";

  void Act() override {
    asked_at_ = cluster().now();
    has_floor_ = HasFloor();  // U1
    is_releasing_ = false;
    Send(has_floor_ && random().Chance(1, 2) ? RespOf({"EVAL", kTakeOrRenew, "1", name_, "pooled"})
                                             : RespOf({"SET", name_, "pooled", "NX", "PX", "900"}),
         taker_);
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    if (is_releasing_) return HearOfRelease(bytes);
    const bool is_taken = bytes == "+OK\r\n";
    if (is_taken && random().Chance(3, 4)) {
      SendRelease();
    } else {
      may_have_died_ = may_have_died_ || bytes != "$-1\r\n";
      Think();
    }
    return bytes.size();
  }

  void SendRelease() {
    is_releasing_ = true;
    is_shortening_ = has_floor_ && random().Chance(1, 4);
    if (is_shortening_) return Send(RespOf({"PEXPIRE", name_, "40"}), taker_);
    const std::string plain = RespOf({"DEL", name_});
    const std::array ways{plain, RespOf({"MULTI"}) + plain + RespOf({"EXEC"}),
                          RespOf({"GETDEL", name_}),
                          RespOf({"EVAL", "return redis.call('del', KEYS[1]) + 0", "1", name_})};
    const std::string& way = ways.at(random().Below(ways.size()));
    is_plain_ = way == plain;
    Send(way, 1 - taker_);
  }

  std::size_t HearOfRelease(std::string_view bytes) {
    if (bytes.starts_with('+')) return bytes.find('\n') + 1;
    const bool is_refused = bytes.find("may be late") != std::string_view::npos;
    // Under faults, a lock may expire before its release comes, or before a refusal is recorded.
    const bool is_calm = judge().IsCalmSince(asked_at_) && has_floor_;
    PAXOS_CHECK("INV-36", !is_refused || may_have_died_ || !is_calm, name_);
    if (is_calm && !may_have_died_) CountJudged();
    const bool has_failed = !is_refused && bytes.find("-ERR") != std::string_view::npos;
    // A take can still renew a disputed lock that was only shortened.
    may_have_died_ = !is_calm || has_failed || (is_shortening_ && may_have_died_);
    if (swaps_ >= 2 || (!is_shortening_ && is_plain_ && bytes == ":1\r\n")) taker_ = ++swaps_ % 2;
    Think();
    return bytes.size();
  }

  void OnLeft() override {
    may_have_died_ = false;
    taker_ = swaps_ = 0;
    name_ = NewName("disputed");
  }

  std::string name_ = NewName("disputed");
  Time asked_at_{};
  bool has_floor_ = false;
  bool is_releasing_ = false;
  bool is_shortening_ = false;
  bool is_plain_ = false;
  std::size_t taker_ = 0;
  std::size_t swaps_ = 0;
  bool may_have_died_ = false;  // a holder, since the last release or refusal
};

}  // namespace

std::unique_ptr<DoorProbe> MakeTakeoverProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<TakeoverProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeDisputeProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<DisputeProbe>(setting);
}

}  // namespace paxos::sim
