#include "lockservice/lockd/upkeep.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/members/listing.h"

namespace lockservice {

using paxos::Instant;
using paxos::MemberInfo;

namespace {

// Many elections long.
constexpr std::chrono::seconds kHintAfter{5};
constexpr std::chrono::minutes kHintEvery{10};

}  // namespace

Upkeep::Upkeep(paxos::net::Runtime& runtime, const paxos::Node& node, const RunPlan& plan)
    : runtime_(runtime), node_(node), plan_(plan), noted_(WithNotedAddresses(plan.directory, {})) {
  runtime_.AddTurnHandler(*this);
}

Upkeep::~Upkeep() { runtime_.RemoveTurnHandler(*this); }

Instant Upkeep::OnTurn(Instant now) {
  if (node_.failed() || node_.replica().is_removed()) return paxos::kNever;
  const paxos::Replica& replica = node_.replica();
  const std::uint64_t version = replica.configurations().newest().version;
  if (std::exchange(members_version_, version) != version) {
    const paxos::Configuration members = replica.KnownMembers();
    if (const MemberInfo* self = members.Find(plan_.self.id)) FollowMove(*self);
  }
  return TellIfLeftAlone(now);
}

// The ports are planned before the log is read, so the next start needs a note. It needs one also
// if this start was given the addresses by --moved.
void Upkeep::FollowMove(const MemberInfo& self) {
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

// Only a member can tell a server of its removal, and those that it knows may all be gone. One that
// is still to be added has a line of its own.
Instant Upkeep::TellIfLeftAlone(Instant now) {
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
