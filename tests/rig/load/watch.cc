#include "tests/rig/load/watch.h"

#include <algorithm>
#include <set>
#include <utility>

namespace rig {

using paxos::Duration;
using paxos::Instant;
using paxos::net::Now;

// Stays with its one server, where a lockservice::Client would look for another.
class ClusterWatch::Asker final : public ConnectionUser {
 public:
  Asker(ClusterWatch& watch, UserNumber node, std::string endpoint)
      : watch_(watch), node_(node), endpoint_(std::move(endpoint)), timer_(watch.runtime_) {
    Connect();
  }
  ~Asker() override { watch_.connections_.Leave(node_); }
  Asker(const Asker&) = delete;
  Asker& operator=(const Asker&) = delete;

  void OnConnected() override { Ask(); }
  void OnDisconnected() override {
    Sighting& seen = watch_.sightings_[node_];
    seen.is_away = seen.at != Instant{};
    timer_.SetAfter(kBetweenQuestions, [this] { Connect(); });
  }
  void OnResponse(const lockservice::Response& response) override {
    if (const auto* listed = std::get_if<lockservice::MembersResult>(&response.body))
      return watch_.OnMembers(listed->members);
    if (const auto* status = std::get_if<lockservice::StatusResult>(&response.body))
      watch_.sightings_[node_] = Sighting{Now(), *status};
    timer_.SetAfter(kBetweenQuestions, [this] { Ask(); });
  }

 private:
  static constexpr Duration kBetweenQuestions = std::chrono::milliseconds{10};

  void Connect() { watch_.connections_.Join(node_, *this, endpoint_); }
  void Ask() {
    watch_.connections_.Send(node_, {lockservice::RequestId{1}, lockservice::StatusRequest{}});
    if (watch_.asks_for_members_)
      watch_.connections_.Send(node_, {lockservice::RequestId{2}, lockservice::MembersRequest{}});
  }

  ClusterWatch& watch_;
  const UserNumber node_;
  const std::string endpoint_;
  paxos::net::Timer timer_;
};

ClusterWatch::ClusterWatch(paxos::net::Runtime& runtime, const std::vector<std::string>& endpoints)
    : runtime_(runtime), connections_(runtime, 1) {
  for (const std::string& endpoint : endpoints) Add(endpoint);
}

ClusterWatch::~ClusterWatch() = default;

void ClusterWatch::Add(const std::string& endpoint) {
  sightings_.emplace_back();
  askers_.push_back(
      std::make_unique<Asker>(*this, static_cast<UserNumber>(askers_.size()), endpoint));
}

void ClusterWatch::Drop(std::size_t node) {
  askers_[node].reset();
  sightings_[node] = {};
}

void ClusterWatch::OnMembers(const paxos::MembersStatus& members) {
  if (members.chosen < members_.chosen) return;
  const bool has_changed = members.version != members_.version;
  members_ = members;
  if (!has_changed) return;
  std::vector<std::string> addresses;
  for (const paxos::MemberStatus& each : members.members)
    addresses.push_back(each.member.client_address);
  for (const OnServers& listener : listeners_) listener(addresses);
}

std::optional<std::size_t> ClusterWatch::WaitForLeader(Duration at_most) {
  const Instant since = Now();
  runtime_.RunUntil([&] { return LeaderSeenSince(since).has_value(); }, at_most);
  return LeaderSeenSince(since);
}

std::optional<std::size_t> ClusterWatch::LeaderSeenSince(Instant since) const {
  std::optional<std::size_t> leader;
  for (std::size_t node = 0; node < sightings_.size(); ++node) {
    const Sighting& seen = sightings_[node];
    if (seen.at < since || seen.status.role != "leader") continue;
    const bool is_newer = !leader || seen.status.promised > sightings_[*leader].status.promised;
    if (is_newer) leader = node;  // one that was deposed may not know it yet
  }
  return leader;
}

std::function<bool()> ClusterWatch::CatchingUp(std::size_t node) const {
  paxos::CommandIndex goal{};
  for (const Sighting& seen : sightings_) goal = std::max(goal, seen.status.applied);
  return [this, node, goal, since = Now()] {
    const Sighting& seen = sightings_[node];
    return askers_[node] == nullptr || (seen.at >= since && seen.status.applied >= goal);
  };
}

bool ClusterWatch::WaitUntilCaughtUp(std::size_t node, Duration at_most) {
  return runtime_.RunUntil(CatchingUp(node), at_most);
}

bool ClusterWatch::WaitUntilEqual(Duration at_most) {
  const Instant since = Now();
  const auto are_equal = [&] {
    std::set<paxos::CommandIndex> applied;
    for (std::size_t node = 0; node < sightings_.size(); ++node) {
      if (askers_[node] == nullptr) continue;
      if (sightings_[node].at < since) return false;
      applied.insert(sightings_[node].status.applied);
    }
    return applied.size() == 1;
  };
  return runtime_.RunUntil(are_equal, at_most);
}

}  // namespace rig
