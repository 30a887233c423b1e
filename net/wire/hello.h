// The first frame in each direction of every connection: who speaks, for which cluster, in which
// version, and how much its disk remembers. Each side judges the other's before anything else.
//
//   dialer                                 listener
//     | Hello  -------------------------->  |  CheckHello
//     |  <------------------------- Hello   |  accepted: frames flow
//     |  <-------------- or HelloRefused    |  not: why, and who says so; then it closes
//     |                                     |
//     |  CheckHello                         |
//     | Hello again, or HelloRefused ---->  |  accepted by both: the link is up
//
// This is where rule N1 is enforced between processes: a NodeId names a disk, and a disk that comes
// back with less than its peers have seen it remember is not that disk any more.
//
// [N3] A dialer's first hello lacks its instance, so a listener may take a stranger for an old
// disk. But the refusal has the listener's instance, and only the refused node acts on a refusal.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "paxos/codec/frame.h"
#include "paxos/core/genesis.h"
#include "paxos/levels.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos::net {

// The version of what is said after the hello; the frame header has one of its own.
inline constexpr std::uint32_t kProtocolVersion = 1;

enum class Role : std::uint8_t { kPeer = 1, kClient = 2 };
bool IsKnown(Role role);
std::string ShortText(Role role);

struct Hello {
  static constexpr const char* kName = "Hello";
  Role role = Role::kClient;  // a server's answer to a client says kPeer
  std::uint32_t protocol = kProtocolVersion;
  ClusterId cluster{};            // 0: a client that takes any
  NodeId node{};                  // 0: a client
  GenesisDigest genesis{};        // of a peer's members and window; 0: not said
  std::uint64_t start_nonce = 0;  // drawn at the start of the process
  PersistSeq durable{};           // what a peer's disk holds now
  // What a peer's program understands [U1]. It stands in the group of the frame (ToGroup), and not
  // among the fields: earlier releases refuse a longer hello, and look at no hello's group.
  Levels levels{};
  // Of the newest configuration that a peer knows [N1]. It follows the fields, and only for a
  // reader that is known to understand kMembersLevel. So a dialer's first hello never has it.
  std::optional<std::uint64_t> version{};
  // [N3] It follows the version in the same way, from kInstanceLevel on.
  std::optional<paxos::detail::Instance> instance{};
  // Not sent. All founders have told this process that its node has never run before.
  bool is_founding = false;
  friend bool operator==(const Hello&, const Hello&) = default;
};

// 0 for the first levels, as all earlier releases say; 2.1 is 00010000 in hexadecimal.
std::uint32_t ToGroup(const Levels& levels);
// The hello of a frame of that type.
Result<Hello> ReadHello(const Frame& frame);
// The payload of such a frame, for a program that understands `reader`.
std::string PayloadOf(const Hello& hello, const Levels& reader);

// The answer to a hello that cannot be accepted. For the refused node, kForeign: wrong cluster,
// version or node; kDamaged: its disk lost what it had promised (N1); kConflict: another process
// runs as that node; kNotFound: it is not the node that was dialed; kNotPermitted: this port is not
// for its role, or its version is too old (U1); kOverloaded: no room now.
struct HelloRefused {
  static constexpr const char* kName = "HelloRefused";
  ErrorCode code = ErrorCode::kForeign;
  std::string text{};
  Hello by{};               // judged like any hello: a stranger's refusal says nothing about us
  PersistSeq remembered{};  // kDamaged: what the refused node's disk was seen to hold
  friend bool operator==(const HelloRefused&, const HelloRefused&) = default;
};

// The refusal of a frame of that type, whose group has the levels of `by`.
Result<HelloRefused> ReadRefusal(const Frame& frame);
std::string PayloadOf(const HelloRefused& refused, const Levels& reader);

// A hello is a few dozen bytes, a refusal a sentence.
inline constexpr std::uint32_t kHelloBytesMax = 1024;

// What is known of a member before it says hello.
struct KnownNode {
  PersistSeq durable{};           // the most it was ever seen to have
  std::uint64_t start_nonce = 0;  // of the process that was greeted last
  // Of those before it. They must not come back, since a later process has run while they lived.
  std::set<std::uint64_t> superseded{};

  // Takes in a hello that was accepted. The order of arrival is not the order in time, so the hello
  // of another process must answer something that was sent after the last one was noted.
  void Note(const Hello& hello);
  // Takes in a durable seq that the node was heard to have, by itself or through gossip.
  void Note(PersistSeq seen);
};

// What the side that judges a hello goes by.
struct HelloExpectations {
  std::optional<Role> role{};          // nothing: any
  std::optional<ClusterId> cluster{};  // nothing: any (a client that was told none)
  NodeId self{};                       // refused as a remote: we would talk to ourselves
  std::optional<NodeId> node{};        // the one that was dialed
  GenesisDigest genesis{};             // 0: any
  Levels levels{};                     // that a peer must understand [U1]
  Levels floor{};                      // the part of `levels` that holds whatever the log says
  // The peers there are; nothing: any.
  std::optional<std::map<NodeId, KnownNode>> members{};
  // Other nodes of this cluster and genesis are accepted too, from kMembersLevel on [M1].
  bool admits_guests = false;
  // That of the side which judges [N3].
  paxos::detail::Instance instance{};
};

// What a refusal means to the node refused, whose disk holds `durable` by now. Only that node can
// judge kDamaged: a hello says what the disk held when it was sent, and gossip may have overtaken
// it. What anybody remembers was durable before it was said, so a disk that holds less lost it, and
// one that holds as much was merely greeted late (kUnavailable: dial again). [N1]
Status JudgeRefusal(const HelloRefused& refused, PersistSeq durable);

// Whether to talk to whoever says `hello`. Pure. The Status's code is what HelloRefused carries.
// A peer whose version is too old gets the reason kOldServers.
Status CheckHello(const Hello& hello, const HelloExpectations& expectations);

namespace detail {
// [N3] kNotPermitted if `hello` comes from another installation. CheckHello asks this only where
// both sides have an id, since a node without an id is first judged by its disk. Ask it afterwards,
// before making a link.
Status CheckInstance(const Hello& hello, const paxos::detail::Instance& ours);
// As JudgeRefusal, for the node that says `ours` by now. A refusal that would end the node is
// kNotPermitted if it may come from another installation.
Status JudgeRefusalOf(const Hello& ours, const HelloRefused& refused);
}  // namespace detail

PAXOS_SERIALIZE(Hello, role, protocol, cluster, node, genesis, start_nonce, durable);
PAXOS_SERIALIZE(HelloRefused, code, text, by, remembered);

}  // namespace paxos::net
