// The probes that come in pairs and send at the same moment, mostly to different servers. Each
// write depends on something that its door has read, and that the rival is about to change.
#include <fmt/format.h>

#include <map>

#include "sim/locks/doors/calling_probe.h"
#include "sim/locks/doors/redis.h"

namespace paxos::sim {
namespace {

// [INV-38] A script takes its own lock if the rival's lock is free, or has a certain value. That
// premise still holds at the grant, although the script does not write the rival's lock.
class PremiseProbe final : public DoorProbe {
 public:
  explicit PremiseProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis) {}

 private:
  static constexpr const char* kIfFree = R"(
if redis.call('exists', KEYS[2]) == 1 then return false end
return redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', 2000))";
  static constexpr const char* kIfEqual = R"(
if (redis.call('get', KEYS[2]) or '') ~= ARGV[2] then return false end
return redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', 2000))";

  void Act() override {
    if (random().Chance(1, 4)) return ThinkUntilNextRace();  // or the two would only alternate
    if (!ValueOf(own_).empty()) return Send(RespOf({"DELEX", own_, "IFEQ", ValueOf(own_)}));
    const std::string note = NewName("racer");
    const std::string& premise = premises_[note] = ValueOf(rivals_);
    const char* script = premise.empty() && random().Chance(1, 2) ? kIfFree : kIfEqual;
    Send(RespOf({"EVAL", script, "2", own_, rivals_, note, premise}));
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    ThinkUntilNextRace();
    return bytes.size();
  }

  void OnGranted(const std::string& name, const lockservice::Holder& holder) override {
    if (name != own_) return;
    const std::string& premise = premises_.at(holder.note);
    PAXOS_CHECK("INV-38", ValueOf(rivals_) == premise, holder.note, premise, ValueOf(rivals_));
    CountJudged();
  }

  [[nodiscard]] std::string ValueOf(const std::string& name) const {
    return spec().OldestOn(name).value_or(lockservice::Holder{}).note;
  }

  const std::string own_ = "premise-" + std::to_string(id().value() % 2);
  const std::string rivals_ = "premise-" + std::to_string(1 - id().value() % 2);
  std::map<std::string, std::string> premises_;  // by the value that the script sets
};

// [INV-38] A script takes a lock and draws a fencing number in one commit, so the nth grant gets
// the number n. Two locks share the counter, so some scripts race for the counter alone.
class FenceProbe final : public DoorProbe {
 public:
  explicit FenceProbe(const Setting& setting) : DoorProbe(setting, DoorPort::kRedis) {}

 private:
  static constexpr const char* kScript = R"(
if not redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', 500) then return false end
return redis.call('incr', KEYS[2]))";

  void Act() override {
    note_ = NewName("fenced");
    number_ = 0;
    has_floor_ = HasFloor();  // U1
    const char* name = random().Chance(1, 2) ? "fenced-a" : "fenced-b";
    Send(RespOf({"EVAL", kScript, "2", name, "/fence", note_}));
  }

  void OnGranted(const std::string& name, const lockservice::Holder& holder) override {
    if (!name.starts_with("fenced-")) return;
    ++grants_;
    if (holder.note == note_) number_ = grants_;
  }

  std::size_t Hear(std::string_view bytes, std::size_t /*connection*/) override {
    PAXOS_CHECK("INV-22", !bytes.starts_with('-') || !has_floor_ || !IsCalm(), bytes);
    if (!bytes.starts_with('-') && bytes != "$-1\r\n") {
      PAXOS_CHECK("INV-38", number_ > 0 && bytes == fmt::format(":{}\r\n", number_), number_,
                  bytes);
      CountJudged();
    }
    ThinkUntilNextRace();
    return bytes.size();
  }

  std::string note_;
  std::uint64_t grants_ = 0;
  std::uint64_t number_ = 0;  // of the grant with `note_`; 0: there is none
  bool has_floor_ = false;
};

// [INV-38] A compare-and-swap of etcd or Consul replaces only the value that it has compared, and
// its answer says whether it did. Each value ends with the revision that it is meant to replace.
class SwapProbe final : public CallingProbe {
 public:
  using CallingProbe::CallingProbe;

 private:
  static constexpr const char* kKey = "/swapped";

  void Begin() override {
    if (!spec().keys().HasRevisions()) return Think();  // U1
    const KeySpec::Key* found = spec().keys().Find(lockservice::KeySpace::kFlat, kKey);
    const KeySpec::Key key = found != nullptr ? *found : KeySpec::Key{};
    value_ = NewName("swap") + SuffixFor(key);
    is_written_ = false;
    Call(random().Chance(1, 2) ? SwapAtEtcd(key) : SwapAtConsul(key),
         [this](const HttpAnswer& answer) {
           PAXOS_CHECK("INV-38", answer.Says("true") == is_written_, value_, answer.body);
           CountJudged();
           ThinkUntilNextRace();
         });
  }

  [[nodiscard]] std::string SwapAtEtcd(const KeySpec::Key& key) const {
    return HttpRequestOf(
        "POST /v3/kv/txn",
        fmt::format(R"({{"compare":[{{"key":{0},"target":"MOD","mod_revision":{1}}}],)"
                    R"("success":[{{"request_put":{{"key":{0},"value":{2}}}}}]}})",
                    Quoted(kKey), key.modified.value(), Quoted(value_)));
  }
  [[nodiscard]] std::string SwapAtConsul(const KeySpec::Key& key) const {
    return HttpRequestOf(fmt::format("PUT /v1/kv/{}?cas={}", kKey, key.version.value()), value_);
  }
  static std::string SuffixFor(const KeySpec::Key& key) { return "@" + ShortText(key.modified); }

  void OnCommand(CommandIndex /*index*/, const GlobalLog::Numbered& /*command*/,
                 const SessionSpec::Outcome& /*outcome*/) override {
    for (const KeySpec::KeyEvent& event : spec().keys().latest()) {
      if (!event.after || event.after->name != kKey) continue;
      const std::string suffix = SuffixFor(event.before.value_or(KeySpec::Key{}));
      PAXOS_CHECK("INV-38", event.after->bytes.ends_with(suffix), event.after->bytes, suffix);
      is_written_ = is_written_ || event.after->bytes == value_;
    }
  }

  std::string value_;
  bool is_written_ = false;
};

}  // namespace

std::unique_ptr<DoorProbe> MakePremiseProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<PremiseProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeFenceProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<FenceProbe>(setting);
}
std::unique_ptr<DoorProbe> MakeSwapProbe(const DoorProbe::Setting& setting) {
  return std::make_unique<SwapProbe>(setting);
}

}  // namespace paxos::sim
