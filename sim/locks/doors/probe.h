// A client of a door that tries one rule, and judges its own answers against the specification run
// over G. Unlike a DoorClient, it keeps its connections to one server for a while, so it can follow
// a stream, or send on two connections at once.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/locks/doors/client.h"

namespace paxos::sim {

class DoorProbe : public ClientHost, public LockSpectator {
 public:
  // The references must outlive the probe.
  struct Setting {
    DoorWires& wires;
    DoorJudge& judge;
    const DoorClientOptions& options;
    ClientId id{};
  };

  // From here on it only waits for what a working server owes it.
  void WindDown() { is_winding_down_ = true; }
  [[nodiscard]] bool IsDone() const { return links_.empty(); }
  // How many answers and messages it has judged.
  [[nodiscard]] std::uint64_t judged() const { return judged_; }

 protected:
  DoorProbe(const Setting& setting, DoorPort port, std::size_t connections = 1);

  // Connections are numbered from 0.
  void Send(std::string bytes, std::size_t connection = 0);
  // Act is called again after a pause.
  void Think();
  void ThinkFor(Duration pause) { wakeup_ = Now() + pause; }
  // All probes that call this act at nearly the same moment.
  void ThinkUntilNextRace();
  // Replaces the drawn time at which it leaves its server.
  void StayFor(Duration time) { leaves_ = Now() + time; }
  // It closes its connections, and soon opens new ones.
  void Leave();
  void CountJudged() { ++judged_; }

  [[nodiscard]] const DoorWires::Call& WireOf(std::size_t connection) const;
  [[nodiscard]] DoorJudge& judge() const { return setting_.judge; }
  [[nodiscard]] const LockSpec& spec() const { return judge().locks().spec().locks(); }
  [[nodiscard]] const DoorClientOptions& options() const { return setting_.options; }
  [[nodiscard]] Random& random() { return random_; }
  // No fault has happened since it dialed.
  [[nodiscard]] bool IsCalm() const { return judge().IsCalmSince(dialed_); }
  // [U1] The log has reached the level below which the doors are shut.
  [[nodiscard]] bool HasFloor() const;
  // A word that no client has used yet.
  std::string NewName(const std::string& prefix);
  // The last command that was acknowledged before the latest Send.
  [[nodiscard]] CommandIndex asked() const { return asked_; }

 private:
  struct Link {
    LinkId id{};
    std::optional<SocketId> socket{};
    std::string unread{};
  };

  // ---- what a probe does. Act is first called when all its connections are up.
  virtual void Act() = 0;
  // Returns the length of the first message, which it has taken. 0: that is not complete.
  virtual std::size_t Hear(std::string_view bytes, std::size_t connection) = 0;
  virtual void OnLeft() {}
  // When the oldest change was chosen that its server has yet to tell.
  [[nodiscard]] virtual std::optional<Time> OwedSince() const { return std::nullopt; }

  void OnStart(std::uint64_t seed) final;
  void OnDeath() final { Leave(); }
  void OnTime(Instant now) final;
  void OnWakeUp(Instant /*now*/) final {}
  void OnLinkUp(Instant now, LinkId link) final;
  void OnLinkDown(Instant /*now*/, LinkId /*link*/) final { Leave(); }
  void OnMessage(const Line& from, const std::string& bytes) final;
  bool CarryOutWishes() final { return false; }
  [[nodiscard]] Instant next_wakeup() const final { return std::min(wakeup_, leaves_); }

  void Connect(Instant now);
  NodeId PickServer();
  void CheckPromptness() const;

  const Setting setting_;
  const DoorPort port_;
  const std::size_t connections_;
  Random random_{0};
  std::vector<Link> links_;
  LinkId last_link_{};
  NodeId server_{};
  Time dialed_{};
  CommandIndex asked_{};
  Instant wakeup_ = kNever;
  Instant leaves_ = kNever;
  std::uint64_t judged_ = 0;
  std::uint64_t names_ = 0;
  bool is_winding_down_ = false;
};

// ---- http_probes.cc
std::unique_ptr<DoorProbe> MakeWatchProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeObserveProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeTokenProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeKeyDisputeProbe(const DoorProbe::Setting& setting);
// ---- redis_probes.cc
std::unique_ptr<DoorProbe> MakeChannelProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeOrderProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakePermitProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeCounterProbe(const DoorProbe::Setting& setting);
// ---- succession_probes.cc
std::unique_ptr<DoorProbe> MakeDisputeProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeTakeoverProbe(const DoorProbe::Setting& setting);
// ---- waiter_probes.cc
std::unique_ptr<DoorProbe> MakeLostTryProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeQueryProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeOuterLockProbe(const DoorProbe::Setting& setting);
// ---- race_probes.cc
std::unique_ptr<DoorProbe> MakePremiseProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeFenceProbe(const DoorProbe::Setting& setting);
std::unique_ptr<DoorProbe> MakeSwapProbe(const DoorProbe::Setting& setting);

struct ProbeKind {
  const char* key;  // of the figure that counts what such probes have judged
  const char* text;
  std::unique_ptr<DoorProbe> (*make)(const DoorProbe::Setting&);
  std::uint64_t clients = 1;  // in a run that has any
};
inline constexpr std::array kProbeKinds{
    ProbeKind{"watched", "watched changes", MakeWatchProbe, 2},
    ProbeKind{"observed", "observed leaders", MakeObserveProbe},
    ProbeKind{"checked", "tokens of recipes", MakeTokenProbe},
    ProbeKind{"published", "published releases", MakeChannelProbe},
    ProbeKind{"paired", "ordered pairs", MakeOrderProbe},
    ProbeKind{"permits", "calls for permits", MakePermitProbe, 3},
    ProbeKind{"counted", "calls to counters", MakeCounterProbe},
    ProbeKind{"disputes", "releases that no crash precedes", MakeDisputeProbe},
    ProbeKind{"deletes", "deletes after refusals", MakeKeyDisputeProbe, 2},
    ProbeKind{"woken", "ends of watched holds", MakeLostTryProbe},
    ProbeKind{"queried", "answers to queries", MakeQueryProbe},
    ProbeKind{"outer", "grants of outer locks", MakeOuterLockProbe},
    ProbeKind{"premises", "premises of scripts", MakePremiseProbe, 2},
    ProbeKind{"numbered", "numbers from scripts", MakeFenceProbe, 2},
    ProbeKind{"swapped", "swaps of values", MakeSwapProbe, 2},
    ProbeKind{"fenced", "tokens after takeovers", MakeTakeoverProbe, 2}};

}  // namespace paxos::sim
