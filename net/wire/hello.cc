#include "net/wire/hello.h"

#include <algorithm>
#include <utility>

namespace paxos::net {
namespace {

std::string Text(std::uint64_t number) { return std::to_string(number); }

std::string NodeText(NodeId node) { return "node " + Text(node.value()); }

Status Foreign(std::string text) { return {ErrorCode::kForeign, std::move(text)}; }

Levels FromGroup(std::uint32_t group) { return {(group >> 16) + 1, (group & 0xffff) + 1}; }

Hello& HelloIn(Hello& hello) { return hello; }
Hello& HelloIn(HelloRefused& refused) { return refused.by; }

// A program below kInstanceLevel tells no instance. That is a bare Node with a low level, or a
// release whose hello must be read in order to refuse it with a reason.
template <class Said>
Result<Said> ReadWithVersion(const Frame& frame) {
  const Levels levels = FromGroup(frame.group);
  Result<Said> said = Decode<Said>(frame.payload);
  if (!said && levels.core >= kInstanceLevel) {
    if (auto longest = Decode<std::pair<Said, std::pair<std::uint64_t, paxos::detail::Instance>>>(
            frame.payload)) {
      HelloIn(longest->first).version = longest->second.first;
      HelloIn(longest->first).instance = longest->second.second;
      said = std::move(longest->first);
    }
  }
  if (!said && levels.core >= kMembersLevel) {
    auto longer = Decode<std::pair<Said, std::uint64_t>>(frame.payload);
    if (!longer) return said;
    HelloIn(longer->first).version = longer->second;
    said = std::move(longer->first);
  }
  if (said) HelloIn(*said).levels = levels;
  return said;
}

std::string LaterFieldsFor(const Hello& hello, const Levels& reader) {
  const std::uint32_t understood = Lower(hello.levels, reader).core;
  if (!hello.version || understood < kMembersLevel) return {};
  if (!hello.instance || understood < kInstanceLevel) return Encode(*hello.version);
  return Encode(*hello.version) + Encode(*hello.instance);
}

bool HasInstanceId(const Hello& hello) { return hello.instance && hello.instance->HasId(); }

Status CheckRole(const Hello& hello, const HelloExpectations& expected) {
  if (hello.role == Role::kPeer && hello.node == NodeId{}) {
    return {ErrorCode::kDamaged, "a peer without a node id"};
  }
  if (!expected.role.has_value() || hello.role == *expected.role) return Status::Ok();
  return {ErrorCode::kNotPermitted,
          "this port is for a " + ShortText(*expected.role) + ", not a " + ShortText(hello.role)};
}

Status CheckCluster(const Hello& hello, const HelloExpectations& expected) {
  const bool takes_any = hello.role == Role::kClient && hello.cluster == ClusterId{};
  if (!expected.cluster.has_value() || takes_any || hello.cluster == *expected.cluster) {
    return Status::Ok();
  }
  return Foreign("cluster " + Text(hello.cluster.value()) + ", this is cluster " +
                 Text(expected.cluster->value()));
}

// [N1] The disk must be the one that its id names: a member's, with all it ever said it had, and
// used by one process at a time.
Status CheckMember(const Hello& hello, const KnownNode& known) {
  if (hello.durable < known.durable) {
    return {ErrorCode::kDamaged, NodeText(hello.node) + "'s disk holds writes up to " +
                                     Text(hello.durable.value()) + ", but was seen to hold up to " +
                                     Text(known.durable.value()) +
                                     ": it was rolled back or replaced, or its storage reported "
                                     "writes as durable before it had synced them [N1]"};
  }
  if (known.superseded.contains(hello.start_nonce)) {
    return {ErrorCode::kConflict,
            "another process runs as " + NodeText(hello.node) + ", on a copy of its disk [N1]"};
  }
  return Status::Ok();
}

// Both sides log it. Without a floor, a low level may also be the choice of a new program.
std::string WhyTooOld(const Hello& hello, const Levels& needed, const Levels& floor) {
  const std::string node = NodeText(hello.node);
  if (floor.core >= kCoreFloor && hello.levels.core < kCoreFloor) {
    return node +
           " runs a release older than 0.6, which the new version refuses. Upgrade the cluster to "
           "0.6 first, or stop all servers and start them with the new version. If a majority runs "
           "the new version already, start " +
           node + " with it too";
  }
  return node + " runs a version that is too old: it understands level " + ShortText(hello.levels) +
         ", and the cluster needs " + ShortText(needed) + "; upgrade it";
}

Status CheckNode(const Hello& hello, const HelloExpectations& expected) {
  if (hello.role != Role::kPeer) return Status::Ok();
  if (HasInstanceId(hello) && expected.instance.HasId()) {
    if (Status same = detail::CheckInstance(hello, expected.instance); !same.ok()) return same;
  }
  if (hello.node == expected.self) {
    return {ErrorCode::kNotFound, NodeText(hello.node) + " is this node itself"};
  }
  if (!expected.members.has_value()) return Status::Ok();
  const bool is_known = hello.genesis != GenesisDigest{} && expected.genesis != GenesisDigest{};
  if (is_known && hello.genesis != expected.genesis) {
    // [N3] A node with an id has agreed with its members, so it is not the one that should end.
    return {expected.instance.HasId() ? ErrorCode::kNotPermitted : ErrorCode::kForeign,
            NodeText(hello.node) +
                " goes by other members or another alpha than this node: start both with the "
                "same founders and alpha [M1]"};
  }
  const auto known = expected.members->find(hello.node);
  const bool is_listed = known != expected.members->end();
  const bool may_be_guest = expected.admits_guests && hello.genesis == expected.genesis;
  if (!is_listed && !may_be_guest) return Foreign(NodeText(hello.node) + " is no member");
  if (expected.node.has_value() && hello.node != *expected.node) {
    return {ErrorCode::kNotFound,
            NodeText(hello.node) + " answers where " + NodeText(*expected.node) + " was expected"};
  }
  const Levels needed = Higher(expected.levels, {.core = is_listed ? 1 : kMembersLevel});
  if (!hello.levels.Cover(needed)) {
    // Not foreign: nodes end when most peers are, and this one will be upgraded.
    return Status(ErrorCode::kNotPermitted, WhyTooOld(hello, needed, expected.floor))
        .WithReason(ErrorReason::kOldServers);
  }
  return is_listed ? CheckMember(hello, known->second) : Status::Ok();
}

}  // namespace

std::uint32_t ToGroup(const Levels& levels) {
  constexpr std::uint32_t kMost = 0xffff;
  return std::min(levels.core - 1, kMost) << 16 | std::min(levels.machine - 1, kMost);
}

Result<Hello> ReadHello(const Frame& frame) { return ReadWithVersion<Hello>(frame); }

Result<HelloRefused> ReadRefusal(const Frame& frame) {
  return ReadWithVersion<HelloRefused>(frame);
}

std::string PayloadOf(const Hello& hello, const Levels& reader) {
  return Encode(hello) + LaterFieldsFor(hello, reader);
}

std::string PayloadOf(const HelloRefused& refused, const Levels& reader) {
  return Encode(refused) + LaterFieldsFor(refused.by, reader);
}

bool IsKnown(Role role) { return role == Role::kPeer || role == Role::kClient; }

std::string ShortText(Role role) { return role == Role::kPeer ? "peer" : "client"; }

// Few enough to remember all: a node restarts rarely, and an old nonce that is forgotten only
// loses a diagnosis.
constexpr std::size_t kSupersededMax = 64;

void KnownNode::Note(const Hello& hello) {
  Note(hello.durable);
  if (start_nonce == hello.start_nonce) return;
  if (start_nonce != 0 && superseded.size() < kSupersededMax) superseded.insert(start_nonce);
  start_nonce = hello.start_nonce;
}

void KnownNode::Note(PersistSeq seen) { durable = std::max(durable, seen); }

Status CheckHello(const Hello& hello, const HelloExpectations& expectations) {
  if (hello.protocol != kProtocolVersion) {
    return Foreign("protocol version " + Text(hello.protocol) + ", this is version " +
                   Text(kProtocolVersion));
  }
  for (const auto check : {CheckCluster, CheckRole, CheckNode}) {
    if (Status status = check(hello, expectations); !status.ok()) return status;
  }
  return Status::Ok();
}

Status JudgeRefusal(const HelloRefused& refused, PersistSeq durable) {
  const std::string by =
      "refused by " + ShortText(refused.by.role) + " " + ShortText(refused.by.node) + ": ";
  if (refused.code == ErrorCode::kDamaged && refused.remembered <= durable)
    return {ErrorCode::kUnavailable, by + "our hello was older than what it had heard of us"};
  const bool is_empty = refused.code == ErrorCode::kDamaged && durable == PersistSeq{};
  return Status(refused.code, by + refused.text)
      .WithReason(is_empty ? ErrorReason::kEmptyDisk : ErrorReason::kUnspecified);
}

Status detail::CheckInstance(const Hello& hello, const paxos::detail::Instance& ours) {
  if (!hello.instance || !AreStrangers(*hello.instance, ours)) return Status::Ok();
  return {ErrorCode::kNotPermitted,
          "the two servers belong to different clusters with the same name: check the addresses "
          "of the members [N3]"};
}

Status detail::JudgeRefusalOf(const Hello& ours, const HelloRefused& refused) {
  Status why = JudgeRefusal(refused, ours.durable);
  // Only a host gives a client this code (net/wire/shared_port.h).
  if (ours.role == Role::kClient && refused.code == ErrorCode::kUnavailable)
    return why.WithReason(ErrorReason::kNoSuchGroup);
  const bool is_grave = why.code() == ErrorCode::kDamaged || why.code() == ErrorCode::kConflict ||
                        why.code() == ErrorCode::kForeign;
  if (!is_grave || !ours.instance) return why;
  const auto theirs = refused.by.instance.value_or(paxos::detail::Instance{});
  const bool may_be_stranger =
      ours.instance->HasId()
          ? !theirs.HasId() || AreStrangers(*ours.instance, theirs)
          : ours.is_founding && theirs.HasId() && theirs.addresses != ours.instance->addresses;
  if (!may_be_stranger) return why;
  return {
      ErrorCode::kNotPermitted,
      "ignored, since it may come from another cluster with the same name [N3]: " + why.message()};
}

}  // namespace paxos::net
