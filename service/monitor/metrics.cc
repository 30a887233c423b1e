#include "service/monitor/metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <utility>

#include "net/streams/client_budget.h"
#include "net/streams/listening_socket.h"
#include "net/wire/encodings.h"
#include "paxos/node.h"
#include "storage/leveldb_storage.h"

namespace paxos::service::detail {
namespace {

void AddMemberMetrics(MetricsText& out, const NodeFacts& facts) {
  const MembersStatus& all = facts.members;
  using enum MemberRole;
  const auto count = [&all](MemberRole role) {
    return std::ranges::count_if(all.members,
                                 [role](const auto& one) { return one.member.role == role; });
  };
  out.Gauge("members", all.members.size(), "Members of the cluster, in any role.");
  out.Gauge("voters", count(kVoter), "Members that vote.");
  out.Gauge("learners", count(kLearner), "Members that are catching up, and do not vote yet.");
  out.Gauge("read_replicas", count(kReadReplica), "Members that serve reads, and do not vote.");
  out.Gauge("configuration_version", all.version, "Grows with each step of a change of members.");
  out.Gauge("members_changing", IsChanging(all) ? 1 : 0,
            "1 while a change of members is under way.");
  out.Family("member_role", "gauge", "1 for the role of this server, if it is a member.");
  for (const MemberRole role : {kVoter, kLearner, kLeaving, kReadReplica})
    out.Sample("{" + Label("role", ShortText(role)) + "}", facts.member_role == role ? 1 : 0);
}

// A member may have the name of the one that it replaces.
std::string LabelsOf(const MemberInfo& member) {
  return "{" + Label("member", member.name) + "," +
         Label("member_id", std::to_string(member.node.value())) + "}";
}

void AddLeaderMetrics(MetricsText& out, const MembersStatus& all) {
  out.Family("member_keeps_up", "gauge", "1 if a member answers the leader and is close behind.");
  for (const MemberStatus& one : all.members) {
    const int keeps_up = FollowingOf(all, one).value_or(Following{}).keeps_up ? 1 : 0;
    out.Sample(LabelsOf(one.member), keeps_up);
  }
  out.Family("member_lag_slots", "gauge", "Slots of the leader's log that a member lacks.");
  for (const MemberStatus& one : all.members) {
    if (const auto lag = FollowingOf(all, one).value_or(Following{}).lag)
      out.Sample(LabelsOf(one.member), *lag);
  }
  out.Gauge("spare_voters", SpareVoters(all),
            "Voters that keep up, beyond the majority that is needed.");
}

void AddVerdictMetrics(MetricsText& out, const ServerVerdict& verdict) {
  out.Gauge("ready", verdict.is_ready ? 1 : 0, "1 if this server can serve.");
  out.Family("verdict", "gauge", "1 for the state that this server is in.");
  for (std::uint8_t number = 0; IsKnown(ServerState{number}); ++number) {
    const ServerState state{number};
    out.Sample("{" + Label("state", ShortText(state)) + "}", state == verdict.state ? 1 : 0);
  }
  const bool warns = verdict.state == ServerState::kServing && !verdict.reason.empty();
  out.Gauge("verdict_warns", warns ? 1 : 0,
            "1 if this server serves, but its verdict has a reason.");
}

void AddComparison(MetricsText& out, const StateComparison& comparison) {
  const auto add = [&](std::string_view name, Likeness likeness, std::string_view help) {
    out.Family(name, "gauge", help);
    for (const ComparedMember& one : comparison.members)
      out.Sample(LabelsOf({.node = one.node, .name = one.name}), one.likeness == likeness ? 1 : 0);
  };
  add("member_forked", Likeness::kForked, "1 if a member has another log than this server.");
  add("member_state_differs", Likeness::kDiffers,
      "1 if a member's state differed from most others at the last comparison.");
}

std::optional<std::uint64_t> CountOpenFiles() {
  std::error_code error;
  std::uint64_t count = 0;
  std::filesystem::directory_iterator at("/proc/self/fd", error);
  for (; !error && at != std::filesystem::directory_iterator(); at.increment(error)) ++count;
  if (error) return std::nullopt;
  return count - 1;  // the listing itself had one
}

}  // namespace

std::string Label(std::string_view name, std::string_view value) {
  std::string label = std::string(name) + "=\"";
  for (const char c : net::detail::WithUtf8Only(value)) {
    if (c == '\\' || c == '"' || c == '\n') label += '\\';
    label += c == '\n' ? 'n' : c;
  }
  return label + '"';
}

bool IsChanging(const MembersStatus& all) {
  return !all.is_in_force || std::ranges::any_of(all.members, [](const MemberStatus& one) {
    return one.member.role == MemberRole::kLearner || one.member.role == MemberRole::kLeaving;
  });
}

std::optional<Following> FollowingOf(const MembersStatus& all, const MemberStatus& one) {
  if (all.leader != all.node) return std::nullopt;
  if (one.member.node == all.node) return Following{true, 0};
  if (!one.health) return Following{};
  return Following{one.health->is_ready,
                   all.chosen.value() - std::min(all.chosen, one.health->chosen).value()};
}

int SpareVoters(const MembersStatus& all) {
  int voters = 0;
  int keeping_up = 0;
  for (const MemberStatus& one : all.members) {
    if (one.member.role != MemberRole::kVoter) continue;
    ++voters;
    if (FollowingOf(all, one).value_or(Following{}).keeps_up) ++keeping_up;
  }
  return keeping_up - (voters / 2 + 1);
}

void AddNodeFacts(MetricsText& out, const NodeFacts& facts) {
  const NodeStatus& status = facts.status;
  out.Family("server_info", "gauge", "Always 1. The labels name this server and its cluster.");
  out.Sample("{" + Label("cluster_id", std::to_string(facts.cluster.value())) + "," +
                 Label("server", status.health.name) + "}",
             1);
  AddVerdictMetrics(out, status.verdict);
  out.Gauge("is_leader", facts.is_leader() ? 1 : 0, "1 if this server leads.");
  out.Gauge("has_leader", status.leader ? 1 : 0, "1 if this server knows a leader.");
  for (const paxos::detail::Figure& figure : paxos::detail::FiguresOf(status)) out.Add(figure);
  AddComparison(out, status.comparison);
  AddMemberMetrics(out, facts);
  if (facts.members.leader == facts.members.node) AddLeaderMetrics(out, facts.members);
}

void AddNodeMeasures(MetricsText& out, const NodeMeasures& measures) {
  out.Family("sync_seconds", "histogram", "Time that a write to the log takes, with its sync.");
  out.Histogram("", kStepBucketSeconds, measures.syncs.counts, measures.syncs.seconds);
  out.Family("commit_seconds", "histogram",
             "Time from this server's proposal of a slot until it is chosen and applied.");
  out.Histogram("", kStepBucketSeconds, measures.commits.counts, measures.commits.seconds);
  out.Counter("refused_connections_total", net::detail::SocketsTurnedAway(),
              "Connections that were turned away because a port of this server was full.");
  const net::detail::ClientsUse clients = net::detail::ClientMemory::Measure();
  out.Gauge("client_memory_bytes", clients.bytes,
            "Size of the large buffers of all clients of the process.");
  out.Gauge("client_memory_limit_bytes", clients.bytes_max, "Size from which clients are closed.");
  out.Counter("closed_clients_total", clients.closed,
              "Connections that were closed since the memory for clients was used up.");
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(measures.directory, error);
  if (error) return;
  out.Gauge("disk_free_bytes", space.available, "Free space for the data directory.");
  out.Gauge("disk_size_bytes", space.capacity, "Size of the data directory's file system.");
}

void ServerMetrics::AddMeasuresTo(MetricsText& out) const {
  AddNodeMeasures(out, measures);
  out.Counter("leader_changes_total", measures.leader_changes,
              "New leaders that this server has seen.");
  if (!requests) return;
  out.Gauge("sessions", sessions, "Open sessions.");
  out.Counter("calls_total", requests->calls, "Calls that have come to this server.");
  out.Counter("reads_total", requests->reads, "Questions that have come to this server.");
  out.Counter("failures_total", requests->failures,
              "Requests that were told to try again, as at a bound.");
  out.Family("call_seconds", "histogram",
             "Time from a call's arrival to its answer. Under load, only some calls are timed.");
  out.Histogram("", kStepBucketSeconds, requests->call_times.counts, requests->call_times.seconds);
}

std::string ServerMetrics::Text() const {
  MetricsText out("quorate_");
  AddNodeFacts(out, facts);
  AddMeasuresTo(out);
  return out.text();
}

// Under the names that Prometheus' client libraries give them.
void AddProcessMetrics(MetricsText& out) {
  const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  std::uint64_t pages = 0;
  std::uint64_t resident_pages = 0;
  if (std::ifstream statm("/proc/self/statm"); statm >> pages >> resident_pages)
    out.Gauge("resident_memory_bytes", resident_pages * page_bytes, "Resident memory.");
  if (const auto open = CountOpenFiles()) out.Gauge("open_fds", *open, "Open file descriptors.");
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0)
    out.Gauge("max_fds", files.rlim_cur, "The limit on open file descriptors.");
  out.Counter("cpu_seconds_total", static_cast<double>(std::clock()) / CLOCKS_PER_SEC,
              "User and system processor time.");
}

struct NodeMeters::Syncs {
  std::mutex mutex;
  StepTimes times;
};

NodeMeters::NodeMeters(net::Runtime& runtime, const Node& node, storage::LevelDbStorage& disk,
                       std::string directory)
    : runtime_(runtime),
      node_(node),
      directory_(std::move(directory)),
      syncs_(std::make_shared<Syncs>()) {
  disk.TimeSyncs([syncs = syncs_](Duration time) {
    const std::lock_guard lock(syncs->mutex);
    syncs->times.Add(time);
  });
  runtime_.AddTurnHandler(*this);
}

NodeMeters::~NodeMeters() { runtime_.RemoveTurnHandler(*this); }

// From the turn that proposes a slot to the end of the turn that applies it.
Instant NodeMeters::OnTurn(Instant turn_began) {
  const Replica& replica = node_.replica();
  const std::optional<NodeId> leader =
      replica.IsLeading() ? replica.options().self : replica.leader_hint();
  if (leader && std::exchange(leader_, leader) != leader) ++leader_changes_;
  const Leading* const leading = replica.proposer().leading();
  if (leading == nullptr) return kNever;
  if (std::exchange(ballot_, leading->ballot) != leading->ballot) {
    proposed_.clear();
    next_slot_ = leading->first_slot;
  }
  for (; next_slot_ < leading->next_slot; ++next_slot_)
    proposed_.push_back({next_slot_, turn_began});
  while (!proposed_.empty() && proposed_.front().slot <= node_.applied()) {
    commits_.Add(net::Now() - proposed_.front().at);
    proposed_.pop_front();
  }
  return kNever;
}

NodeMeasures NodeMeters::Read() const {
  const std::lock_guard lock(syncs_->mutex);
  return {.syncs = syncs_->times,
          .commits = commits_,
          .directory = directory_,
          .leader_changes = leader_changes_};
}

}  // namespace paxos::service::detail
