#include "lockservice/lockd/members/member_report.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/members/listing.h"

namespace lockservice {

using paxos::Configuration;
using paxos::Instant;
using paxos::MemberInfo;
using paxos::MemberRole;

namespace {

constexpr std::chrono::seconds kProgressEvery{1};
// Many elections long.
constexpr std::chrono::seconds kHintAfter{5};
constexpr std::chrono::minutes kHintEvery{10};

// Empty if nothing has changed.
std::string NewsOf(const MemberInfo* before, const MemberInfo& member) {
  const std::string place =
      "peers reach it at " + member.peer_address + ", clients at " + member.client_address;
  if (before == nullptr) return "has joined as a " + ShortText(member.role) + ": " + place;
  if (before->role != member.role)
    return member.role == MemberRole::kVoter ? "is a voter" : "is " + ShortText(member.role);
  if (before->priority != member.priority) return "has priority " + std::to_string(member.priority);
  const bool has_moved = before->peer_address != member.peer_address ||
                         before->client_address != member.client_address;
  return has_moved && member.has_moved ? "has moved: " + place : "";
}

}  // namespace

MemberReport::MemberReport(paxos::net::Runtime& runtime, paxos::Node& node,
                           const paxos::net::TcpTransport& transport, const RunPlan& plan)
    : runtime_(runtime),
      node_(node),
      transport_(transport),
      plan_(plan),
      witness_(plan.directory, [](const std::string& line) { spdlog::warn("{}", line); }),
      noted_(WithNotedAddresses(plan.directory, {})),
      has_voted_(!plan.has_joined) {
  runtime_.AddTurnHandler(*this);
}

MemberReport::~MemberReport() { runtime_.RemoveTurnHandler(*this); }

Instant MemberReport::OnTurn(Instant now) {
  if (node_.failed() || node_.replica().is_removed()) return paxos::kNever;
  if (!told_ || told_->version != node_.replica().configurations().newest().version) {
    Configuration members = node_.replica().KnownMembers();
    TellChanges(members);
    if (const MemberInfo* self = members.Find(plan_.self.id)) FollowMove(*self);
    told_ = std::move(members);
  }
  witness_.Follow(node_, transport_.witnessed_serials(), now);
  return std::min(TellIfLeftAlone(now), has_voted_ ? paxos::kNever : TellProgress(now));
}

void MemberReport::TellChanges(const Configuration& members) {
  if (!told_) return;
  for (const MemberInfo& member : members.members) {
    const std::string news = NewsOf(told_->Find(member.node), member);
    if (!news.empty()) spdlog::info("{} {}", TitleOf(member), news);
  }
  for (const MemberInfo& member : told_->members) {
    if (members.Find(member.node) == nullptr) spdlog::info("{} is removed", TitleOf(member));
  }
}

// The ports are planned before the log is read, so the next start needs a note. It needs one also
// if this start was given the addresses by --moved.
void MemberReport::FollowMove(const MemberInfo& self) {
  const ClusterNode moved = NodeOf(self);
  if (!self.has_moved || moved.peer.port == 0 || moved.client.port == 0) return;
  if (moved.peer == noted_.peer && moved.client == noted_.client) return;
  if (const paxos::Status noted = NoteAddresses(plan_.directory, moved); !noted.ok())
    return spdlog::warn("the new addresses of this server are not noted: {}", noted.ToString());
  noted_ = moved;
  if (moved.peer == plan_.listen_peer && moved.client == plan_.listen_client) return;
  spdlog::warn(
      "this server has moved to {} and {}. It listens there from its next start on, unless "
      "--listen-peer and --listen-client say otherwise",
      self.peer_address, self.client_address);
}

Instant MemberReport::TellProgress(Instant now) {
  const paxos::Replica& replica = node_.replica();
  const paxos::Slot slot = replica.learner().prefix();
  if (replica.configurations().current().IsVoter(plan_.self.id)) {
    spdlog::info("this server votes; its log is at slot {}", slot.value());
    has_voted_ = true;
    return paxos::kNever;
  }
  if (now < next_progress_) return next_progress_;
  next_progress_ = now + kProgressEvery;
  const std::string line = slot != paxos::Slot{}   ? "catching up: at slot " + ShortText(slot)
                           : replica.leader_hint() ? "catching up: fetching the state"
                                                   : "waiting for the leader to send the log";
  if (std::exchange(progress_, line) != line) spdlog::info("{}", line);
  return next_progress_;
}

// Only a member can tell a server of its removal, and those that it knows may all be gone. One that
// is still to be added has a line of its own.
Instant MemberReport::TellIfLeftAlone(Instant now) {
  const paxos::Replica& replica = node_.replica();
  const bool is_listed = replica.configurations().everyone().Lists(plan_.self.id);
  if (replica.IsLeading() || replica.leader_hint() || !is_listed) {
    next_hint_.reset();
    return paxos::kNever;
  }
  if (!next_hint_) next_hint_ = now + kHintAfter;
  if (now < *next_hint_) return *next_hint_;
  spdlog::warn(
      "this server finds no leader. If the cluster serves without it, the members may have moved, "
      "or removed this server while it was away. To find out, ask with the addresses that clients "
      "use today: lockd doctor {} --endpoints HOST:PORT",
      ShellWord(plan_.directory));
  next_hint_ = now + kHintEvery;
  return *next_hint_;
}

}  // namespace lockservice
