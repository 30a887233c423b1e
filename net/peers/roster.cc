#include "net/peers/roster.h"

#include "paxos/replica/replica.h"

namespace paxos::net {
namespace {

RosterEntry EntryOf(const MemberInfo& member, const std::map<NodeId, Address>& given) {
  const auto found = given.find(member.node);
  if (found != given.end() && !member.has_moved) return {.address = found->second};
  if (member.peer_address.empty()) return {};
  const Result<Address> parsed = ParseAddress(member.peer_address);
  return parsed ? RosterEntry{.address = *parsed} : RosterEntry{.bad_address = parsed.error()};
}

// Members first, since the first entry of a node counts.
std::vector<MemberInfo> WhoIsKnown(const Replica& replica, const std::map<NodeId, Address>& given) {
  std::vector<MemberInfo> known = replica.KnownMembers().members;
  const std::vector<MemberInfo>& at_start = replica.options().known_members;
  known.insert(known.end(), at_start.begin(), at_start.end());
  for (const auto& [id, address] : given) known.push_back({.node = id});
  return known;
}

}  // namespace

Roster RosterOf(const Replica& replica, const std::map<NodeId, Address>& given) {
  const Configurations& configurations = replica.configurations();
  const NodeId self = replica.options().self;
  Roster roster{.version = configurations.newest().version};
  const SavedMembers saved = configurations.Save();
  roster.removed.insert(saved.removed.begin(), saved.removed.end());
  for (const MemberInfo& member : WhoIsKnown(replica, given)) {
    if (configurations.WasRemoved(member.node)) continue;
    RosterEntry entry = EntryOf(member, given);
    entry.votes = configurations.newest().IsVoter(member.node);
    entry.name = member.name;
    roster.peers.try_emplace(member.node, entry);
  }
  // Whoever has this node's address is the member that it replaces, and does not listen there.
  const std::optional<Address> own = roster.peers[self].address;
  roster.peers.erase(self);
  for (auto& [id, entry] : roster.peers)
    if (entry.address == own) entry.address.reset();
  return roster;
}

}  // namespace paxos::net
