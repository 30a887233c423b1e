// Rule N1 from within. A node cannot tell that its disk was rolled back, or that the end of its log
// is gone: its peers can, and say so as soon as they are connected. Until then it must not vote,
// for what it promised or accepted may be among what it has forgotten. So a node that starts takes
// no part before it has met all its peers, or has waited for as long as one in reach may need. Who
// is out of reach for so long might as well have forgotten everything itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "paxos/base/named.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Introductions {
 public:
  explicit Introductions(const ReplicaOptions& options)
      : Introductions(options, options.membership, 0) {}
  // `members` are those of the configuration `version`.
  Introductions(const ReplicaOptions& options, const Membership& members, std::uint64_t version)
      : at_most_(options.introductions_max) {
    if (at_most_ == Duration{}) return;
    met_.insert(options.self);
    Expect(version, members.voters());
  }

  // The wait begins when the node first hears anything: the replay before may take long, and no
  // peer can connect meanwhile.
  void OnTime(Instant now) {
    if (!HasMetAll() && !over_at_) over_at_ = now + at_most_;
  }
  void OnMet(NodeId peer) {
    if (at_most_ == Duration{}) return;
    met_.insert(peer);
    unmet_.erase(peer);
  }
  // A peer knows this configuration. If it is newer, the node cannot tell whom it has to meet until
  // OnMembers says so.
  void OnVersion(std::uint64_t version) {
    if (!HasMetAll()) heard_of_ = std::max(heard_of_, version);
  }
  void OnMembers(std::uint64_t version, const std::vector<NodeId>& members) {
    if (!HasMetAll() && version > version_) Expect(version, members);
  }
  // The own log knows it. A node that heals finds that out while it runs, and then waits anew [H1].
  void OnReplayed(std::uint64_t version, const std::vector<NodeId>& members) {
    if (at_most_ == Duration{} || version < version_) return;
    over_at_.reset();
    Expect(version, members);
  }
  [[nodiscard]] bool AreOver(Instant now) const {
    return HasMetAll() || (over_at_ && now >= *over_at_);
  }

  friend bool operator==(const Introductions&, const Introductions&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Introductions& i, unsigned /*version*/) {
    ar& Named("met", i.met_) & Named("unmet", i.unmet_) & Named("version", i.version_) &
        Named("heard_of", i.heard_of_) & Named("over_at", i.over_at_);
  }

 private:
  void Expect(std::uint64_t version, const std::vector<NodeId>& members) {
    version_ = version;
    unmet_.clear();
    for (const NodeId member : members)
      if (!met_.contains(member)) unmet_.insert(member);
  }
  [[nodiscard]] bool HasMetAll() const { return unmet_.empty() && heard_of_ <= version_; }

  Duration at_most_;
  std::set<NodeId> met_;
  std::set<NodeId> unmet_;  // of the members of `version_`
  std::uint64_t version_ = 0;
  std::uint64_t heard_of_ = 0;
  std::optional<Instant> over_at_{};
};

}  // namespace paxos
