// The metrics that every server has, in Prometheus' text format.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/runtime.h"
#include "paxos/members/change.h"
#include "paxos/node_status.h"
#include "paxos/status/status_fields.h"

namespace paxos {
class Node;
namespace storage {
class LevelDbStorage;
}
}  // namespace paxos

namespace paxos::service::detail {

// name="value"
std::string Label(std::string_view name, std::string_view value);

class MetricsText {
 public:
  explicit MetricsText(std::string_view prefix) : prefix_(prefix) {}

  void Family(std::string_view name, std::string_view type, std::string_view help) {
    name_ = prefix_ + std::string(name);
    text_.append("# HELP ").append(name_).append(" ").append(help);
    text_.append("\n# TYPE ").append(name_).append(" ").append(type).append("\n");
  }
  // Of the last family. `rest` follows its name.
  template <class Number>
  void Sample(std::string_view rest, Number value) {
    text_.append(name_).append(rest).append(" ").append(Digits(value)).append("\n");
  }
  template <class Number>
  void Gauge(std::string_view name, Number value, std::string_view help) {
    Family(name, "gauge", help);
    Sample("", value);
  }
  template <class Number>
  void Counter(std::string_view name, Number value, std::string_view help) {
    Family(name, "counter", help);
    Sample("", value);
  }
  void Add(const paxos::detail::Figure& figure) {
    Family(figure.name, figure.type, figure.help);
    Sample("", figure.digits);
  }
  // Of the last family. `label` may be empty, and `counts` has one more bucket, without a bound.
  void Histogram(const std::string& label, std::span<const double> bounds,
                 std::span<const std::uint64_t> counts, double sum) {
    const std::string bucket = "_bucket{" + (label.empty() ? "" : label + ",");
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < counts.size(); ++i) {
      count += counts[i];
      Sample(bucket + Label("le", i < bounds.size() ? Digits(bounds[i]) : "+Inf") + "}", count);
    }
    const std::string labels = label.empty() ? "" : "{" + label + "}";
    Sample("_sum" + labels, sum);
    Sample("_count" + labels, count);
  }

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  static std::string Digits(const std::string& digits) { return digits; }
  template <class Number>
  static std::string Digits(Number number) {
    std::array<char, 32> digits{};
    return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr};
  }

  std::string prefix_;
  std::string name_;
  std::string text_;
};

// A server is joining or leaving, or the newest configuration is not in force yet.
bool IsChanging(const MembersStatus& all);
// How a member follows the leader.
struct Following {
  bool keeps_up = false;
  std::optional<std::uint64_t> lag{};  // in slots; none: it has never answered this leader
};
// None: this server does not lead, and so it cannot tell.
std::optional<Following> FollowingOf(const MembersStatus& all, const MemberStatus& one);
// For a leader: the voters that keep up, beyond a majority.
int SpareVoters(const MembersStatus& all);

// A server's status, and its place in its cluster.
struct NodeFacts {
  NodeStatus status{};
  ClusterId cluster{};
  std::optional<MemberRole> member_role{};
  MembersStatus members{};

  [[nodiscard]] bool is_leader() const { return status.role == NodeRole::kLeader; }
};

inline constexpr std::array kStepBucketSeconds{0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025,
                                               0.05,    0.1,    0.25,  0.5,    1.0,   2.5,  10.0};

// How long a step of the server took. Each time counts in one bucket only.
struct StepTimes {
  std::array<std::uint64_t, kStepBucketSeconds.size() + 1> counts{};
  double seconds = 0;

  void Add(Duration time, std::uint64_t weight = 1) {
    const double more = std::chrono::duration<double>(time).count();
    const auto* bucket =
        std::lower_bound(kStepBucketSeconds.begin(), kStepBucketSeconds.end(), more);
    counts.at(static_cast<std::size_t>(bucket - kStepBucketSeconds.begin())) += weight;
    seconds += more * static_cast<double>(weight);
  }
  void Add(const StepTimes& more) {
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += more.counts[i];
    seconds += more.seconds;
  }
};

// Since the server started.
struct NodeMeasures {
  StepTimes syncs{};
  StepTimes commits{};
  std::string directory{};
  std::uint64_t leader_changes = 0;
};

// Since the server started.
struct RequestCounts {
  std::uint64_t calls = 0;
  std::uint64_t reads = 0;
  std::uint64_t failures = 0;
  StepTimes call_times{};
};

void AddNodeFacts(MetricsText& out, const NodeFacts& facts);
// These two also ask the system, and leave out what it does not say.
void AddNodeMeasures(MetricsText& out, const NodeMeasures& measures);
void AddProcessMetrics(MetricsText& out);

struct ServerMetrics {
  NodeFacts facts{};
  NodeMeasures measures{};
  // ---- of a Service
  std::optional<RequestCounts> requests{};
  std::size_t sessions = 0;
  bool is_lead_chosen = false;  // by an operator
  InstanceId instance{};
  std::map<NodeId, bool> moved{};  // as in ReplicaInfo

  // All but the facts.
  void AddMeasuresTo(MetricsText& out) const;
  [[nodiscard]] std::string Text() const;
};

class NodeMeters final : private net::TurnHandler {
 public:
  // After the node's loop was made, and before the disk's first write. All must outlive it.
  NodeMeters(net::Runtime& runtime, const Node& node, storage::LevelDbStorage& disk,
             std::string directory);
  ~NodeMeters() override;

  [[nodiscard]] NodeMeasures Read() const;

 private:
  struct Syncs;
  struct Proposed {
    Slot slot{};
    Instant at{};
  };

  Instant OnTurn(Instant turn_began) override;

  net::Runtime& runtime_;
  const Node& node_;
  const std::string directory_;
  const std::shared_ptr<Syncs> syncs_;  // the disk goes on writing when this object is gone
  StepTimes commits_;
  std::deque<Proposed> proposed_;  // and not chosen yet
  Ballot ballot_{};                // in which they were proposed
  Slot next_slot_{};
  std::optional<NodeId> leader_;  // the last that was known
  std::uint64_t leader_changes_ = 0;
};

}  // namespace paxos::service::detail
