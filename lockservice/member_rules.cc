#include "lockservice/member_rules.h"

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>
#include <variant>

#include "lockservice/cluster_file/cluster_file.h"
#include "net/peers/reach.h"
#include "paxos/members/read_replicas.h"

namespace lockservice {
namespace {

using paxos::Status;
using paxos::net::Address;

Status BadField(const std::string& field, const std::string& why) {
  return {paxos::ErrorCode::kInvalidArgument, field + ": " + why};
}

bool MayStandInAnAddress(unsigned char c) {
  return std::isalnum(c) != 0 ||
         std::string_view("-_.:%[]").find(static_cast<char>(c)) != std::string_view::npos;
}

// Members' addresses are compared as texts, so each has one spelling.
paxos::Result<Address> MemberAddress(const std::string& field, const std::string& text) {
  if (text.size() > paxos::kMemberAddressBytesMax)
    return BadField(field,
                    "has more than " + std::to_string(paxos::kMemberAddressBytesMax) + " bytes");
  if (!std::ranges::all_of(text, MayStandInAnAddress))
    return BadField(field, "has a character that no address has");
  paxos::Result<Address> address = paxos::net::ParseAddress(text);
  if (!address.has_value()) return address.error().Annotate(field);
  if (address->port == 0) return BadField(field, "needs a port");
  if (ShortText(*address) != text) return BadField(field, "write it as " + ShortText(*address));
  return address;
}

Status ValidateAsInClusterFile(const ClusterNode& node) {
  constexpr std::string_view kPath = "nodes[0].";
  Status valid = Validate(ClusterFile{.cluster = paxos::ClusterId(1), .nodes = {node}});
  if (!valid.message().starts_with(kPath)) return valid;
  return {valid.code(), valid.message().substr(kPath.size())};
}

struct ChangeRules {
  Status operator()(const paxos::AddMember& add) const {
    const paxos::MemberInfo& member = add.member;
    if (paxos::detail::IsPromotion(member)) return Status::Ok();  // ValidateBeside looks it up
    const paxos::Result<Address> peer = MemberAddress("peer", member.peer_address);
    if (!peer.has_value()) return peer.error();
    const paxos::Result<Address> client = MemberAddress("client", member.client_address);
    if (!client.has_value()) return client.error();
    if (*peer == *client) return BadField("client", "must differ from the peer address");
    if (member.replaces == member.node && member.node != paxos::NodeId{})
      return BadField("id", "is that of the member to be replaced: a replacement needs a new disk");
    return ValidateAsInClusterFile({member.name, member.node, *peer, *client});
  }
  Status operator()(const paxos::RemoveMember& /*remove*/) const { return Status::Ok(); }
  Status operator()(const paxos::UpdateMember& update) const {
    const Status peer = IfGiven("peer", update.peer_address);
    return peer.ok() ? IfGiven("client", update.client_address) : peer;
  }

  static Status IfGiven(const std::string& field, const std::optional<std::string>& text) {
    if (!text) return Status::Ok();
    const paxos::Result<Address> address = MemberAddress(field, *text);
    return address.has_value() ? Status::Ok() : address.error();
  }
};

}  // namespace

Status ValidateChange(const paxos::MemberChange& change) {
  return std::visit(ChangeRules{}, change);
}

Status ValidateBeside(const paxos::MemberChange& change, const paxos::Configuration& members) {
  if (const auto* add = std::get_if<paxos::AddMember>(&change)) {
    if (paxos::detail::IsPromotion(add->member) && members.Find(add->member.node) == nullptr)
      return BadField("name", "a new member needs a name and two addresses");
    return paxos::net::detail::CheckChangeReaches(change, members.members);
  }
  const auto* update = std::get_if<paxos::UpdateMember>(&change);
  const paxos::MemberInfo* listed = update != nullptr ? members.Find(update->node) : nullptr;
  if (listed == nullptr || (!update->peer_address && !update->client_address)) return Status::Ok();
  if (update->peer_address.value_or(listed->peer_address) ==
      update->client_address.value_or(listed->client_address))
    return {paxos::ErrorCode::kInvalidArgument,
            "the peer address and the client address must differ"};
  return paxos::net::detail::CheckChangeReaches(change, members.members);
}

}  // namespace lockservice
