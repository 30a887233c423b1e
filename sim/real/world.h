// What the director and the processes of a run of real servers know in common. It is in the shared
// heap (os/memory.h), so the functions here that allocate enter Mode::kKernel themselves.
#pragma once

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/judges/marks.h"
#include "sim/judges/violation.h"
#include "sim/machine/rollout.h"
#include "sim/real/disaster.h"
#include "sim/real/marks.h"
#include "sim/real/os/kernel.h"
#include "sim/real/plan.h"

namespace paxos::sim::real {

// A machine, and the process that a service manager keeps running on it.
struct Unit {
  os::Machine* machine = nullptr;
  os::Process* process = nullptr;  // null while none runs
  Time starts_at{};                // not before
  int holds = 0;                   // above 0, a fault keeps it from starting
  int freezes = 0;
  int impairments = 0;  // faults that it is not expected to work under

  [[nodiscard]] const std::string& name() const { return machine->name; }
};

struct Server : Unit {
  // Since when a fault has kept it from voting at all.
  std::optional<Time> out_since{};
  int outages = 0;
  // Its disk has refused a call, so its replicas may end, and must then start again by themselves.
  bool may_end = false;
  bool had_disk_trouble = false;  // since its process started
  int disk_troubles = 0;
  Time disk_troubled_at{};
  // Its log may end in a torn record, so it votes only after it has heard all voters [N2].
  bool may_be_in_doubt = false;
  // Its disk has lost what no peer has. Its replicas may end, and the operator replaces them.
  bool is_damaged = false;
  bool may_find_damage = false;  // at some time, its disk has lost a block or has answered EIO

  bool is_read_replica = false;  // it joins the founders, and joins again with each new disk
  std::bitset<8> lacks{};  // the groups of which this host has no replica, as it has said last

  bool is_stopping = false;   // it was sent SIGTERM
  bool is_ready = false;      // all its replicas are, as it has said last
  int failed_starts = 0;      // since it was damaged
  bool was_replaced = false;  // its disk, since it was damaged
  bool wants_new_disk = false;
  bool is_away = false;      // it is off until its groups are restored elsewhere
  bool is_survivor = false;  // it starts with replicas of the instance before
  enum class Disk : std::uint8_t { kFirst, kInUse, kNew };
  Disk disk = Disk::kFirst;
  int new_disks = 0;

  // ---- of a lone service
  bool has_begun = false;            // to start, at some time
  CommandIndex applied{};            // by its present or last process
  CommandIndex saved{};              // by its last orderly stop, as far as it has said
  bool has_given_up_saving = false;  // that process

  // ---- which version of the machine its next process runs, and its present or last one
  detail::ProgramVersion installed = detail::ProgramVersion::kNew;
  detail::ProgramVersion runs = detail::ProgramVersion::kNew;
  bool has_run_new = false;
  bool was_refused = false;  // for its former version

  // "10.0.0.1:7101" and "10.0.0.1:7201".
  [[nodiscard]] std::string PeerAddress() const;
  [[nodiscard]] std::string ClientAddress() const;
  // "a=10.0.0.1:7101,10.0.0.1:7201"
  [[nodiscard]] std::string Description() const;
};

// Since when a client has tried each kind of request without an answer.
struct Waits {
  std::optional<Time> call{};
  std::optional<Time> question{};
  // The instance that served it last, until an error tells of another or the client is new.
  std::optional<std::size_t> trusted{};

  [[nodiscard]] std::optional<Time> Longest() const {
    return call && question ? std::min(call, question) : call ? call : question;
  }
};

struct ClientUnit : Unit {
  std::vector<Waits> waits_since{};  // for each group
};

struct Group {
  // When the newest call that was acknowledged had been sent.
  Time called_at{};
  bool has_shapes = false;  // its log, or its machine knows none
  // When it came to the level and the shapes of the new version.
  std::optional<Time> upgraded_at{};
  // Since when the operator may have left it with two voters.
  std::optional<Time> shrunk_since{};
  // ---- at its last backup
  CommandIndex saved{};
  std::bitset<8> homes{};  // the servers with its voters
};

struct Counts {
  std::uint64_t crashes = 0;
  std::uint64_t leads = 0;  // that have begun
  std::uint64_t calls = 0;  // that were acknowledged
  std::uint64_t answers = 0;
  std::uint64_t member_changes = 0;
  std::uint64_t handovers = 0;
  Duration frozen{};  // in which nothing has run
};

struct World {
  explicit World(Plan with) : plan(std::move(with)) {}

  [[nodiscard]] static Time now() { return os::kernel().scheduler.now(); }
  // A line of the trace.
  static void Say(std::string_view text);
  // Ends the run, unless another violation has.
  void Fail(std::string_view tag, std::string_view what);
  // In a run with two versions: notes how they differ, if that is not known yet. The run goes on,
  // to see whether the servers refuse the difference or serve it.
  void NoteDifference(std::string_view what);
  // [U3] All voters of a group may have run the new version, so it may be too late to go back.
  [[nodiscard]] bool MayRefuseFormer() const;
  void Hit(RealMark mark) { marks.Hit(static_cast<std::size_t>(mark)); }
  // "in group 1, " to begin a message, or nothing if there is only one.
  [[nodiscard]] std::string InGroup(std::size_t group) const;
  // The addresses for clients of all servers, with commas.
  [[nodiscard]] std::string Endpoints() const;
  // That each group is founded with.
  [[nodiscard]] std::size_t voters() const { return has_sole_voter ? 1 : 3; }
  [[nodiscard]] std::size_t members() const { return voters() + (has_read_replica ? 1 : 0); }
  // Whether one history of one machine is all that there will ever be.
  [[nodiscard]] bool is_plain() const { return !has_disasters && !has_two_versions && !is_fleet; }
  // The number of the newest instance, whose founders may be starting.
  [[nodiscard]] std::size_t instance() const { return disasters.size(); }
  // What has led to it. Null for the first.
  [[nodiscard]] const Disaster* origin() const {
    return disasters.empty() ? nullptr : &disasters.back();
  }

  const Plan plan;
  const bool has_small_ports = plan.chance.Of(Subject::kSwarm, 104).Chance(1, 8);  // for clients
  std::deque<Server> servers;
  std::deque<ClientUnit> clients;
  std::vector<Group> groups;
  Server* last_leader = nullptr;  // that has begun to lead some group
  int hidings = 0;  // faults that keep the clients from some servers, but not from all
  const Server* only_reached = nullptr;  // if such a fault leaves them no other
  bool has_two_versions = false;
  bool is_level_held = false;
  std::size_t voters_min = 3;   // that a group has had
  std::string difference;       // between the versions
  bool has_sole_voter = false;  // set it before the deployment is made
  bool has_disasters = false;   // set it before the deployment is made
  bool is_fleet = false;        // likewise
  bool has_lone_services = false;
  bool has_read_replica = false;   // its last server
  std::deque<Disaster> disasters;  // that the cluster has outlived
  int fleet_losses = 0;            // the workload `fleet` restores groups within one instance
  bool is_founded = false;
  bool is_in_disaster = false;  // from the loss of whole groups until all is ready again
  bool is_rush = false;         // all clients are busy
  bool have_faults_ended = false;
  bool is_closing = false;  // clients are to end
  Time disturbed_at{};      // when a fault last began or ended
  std::optional<Violation> violation;
  MarkSet marks;
  Counts counts;
};

}  // namespace paxos::sim::real
