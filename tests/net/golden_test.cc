// Pins the wire format: each kind of frame between peers, byte for byte (golden.h).
#include "tests/net/golden.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "net/clients/port_protocol.h"
#include "net/wire/frame_batch.h"
#include "net/wire/hello.h"
#include "paxos/core/message.h"
#include "paxos/session/backups.h"
#include "paxos/session/protocol.h"
#include "paxos/session/tie.h"
#include "test_paths.h"

namespace paxos::net::golden_test {
namespace {

constexpr NodeId kFrom{0xa1};
constexpr NodeId kTo{0xb2};
constexpr Ballot kBallot{300, kFrom};
constexpr Ballot kHigher{301, kTo};
constexpr ReadTag kRead{0x1234, ReadId(4)};

Hello PeerHello() {
  return {.role = Role::kPeer,
          .protocol = kProtocolVersion,
          .cluster = ClusterId(0x1122334455667788),
          .node = kFrom,
          .genesis = GenesisDigest(7),
          .start_nonce = 0x99aabbccddeeff00,
          .durable = PersistSeq(1000)};
}

SharedEntry SampleEntry() {
  return SharedEntry(Entry{.first_ballot = Ballot{299, kTo},
                           .log_time = LogTime(std::chrono::milliseconds(1500)),
                           .commands = {"one", "", "three"}});
}

template <class M>
void ExpectMessagePinned(const M& message) {
  const Envelope envelope{
      .from = kFrom, .to = kTo, .durable = PersistSeq(77), .message = Message(message)};
  golden::ExpectPinned("net", M::kName, FrameType::kPeerMessage, envelope);
}

TEST(GoldenTest, Hello) {
  golden::ExpectPinned("net", "Hello.peer", FrameType::kHello, PeerHello());
  golden::ExpectPinned("net", "Hello.client", FrameType::kHello, Hello{.start_nonce = 5});
}

// One per code that a refusal may carry: they are numbers of ErrorCode, which must not move.
TEST(GoldenTest, HelloRefused) {
  for (const ErrorCode code :
       {ErrorCode::kDamaged, ErrorCode::kNotFound, ErrorCode::kForeign, ErrorCode::kOverloaded,
        ErrorCode::kNotPermitted, ErrorCode::kConflict}) {
    std::string name = Name(code);
    for (char& c : name) c = c == ' ' ? '_' : c;
    golden::ExpectPinned("net", "HelloRefused." + name, FrameType::kHelloRefused,
                         HelloRefused{.code = code, .text = "why", .by = PeerHello()});
  }
}

TEST(GoldenTest, Elections) {
  ExpectMessagePinned(PreVote{kBallot});
  ExpectMessagePinned(PreVoteReply{kBallot, kHigher, PreVoteAnswer::kGranted});
}

TEST(GoldenTest, PhaseOne) {
  ExpectMessagePinned(Prepare{kBallot});
  ExpectMessagePinned(Promise{.ballot = kBallot,
                              .chosen_prefix = Slot(20),
                              .forgotten = Slot(10),
                              .accepted = {{Slot(21), Ballot{298, kFrom}, SampleEntry()},
                                           {Slot(23), Ballot{299, kTo}, SharedEntry()}}});
}

TEST(GoldenTest, PhaseTwo) {
  ExpectMessagePinned(Accept{kBallot, Slot(24), Slot(22), SampleEntry()});
  ExpectMessagePinned(Accepted{kBallot, Slot(24)});
  ExpectMessagePinned(Preempted{kBallot, kHigher});
}

TEST(GoldenTest, Leading) {
  ExpectMessagePinned(Heartbeat{.ballot = kBallot,
                                .round = 9,
                                .chosen_prefix = Slot(22),
                                .durable = {{kFrom, PersistSeq(77)}, {kTo, PersistSeq(78)}}});
  ExpectMessagePinned(HeartbeatAck{kBallot, 9, Slot(21)});
}

TEST(GoldenTest, Learning) {
  ExpectMessagePinned(FetchChosen{Slot(5), Slot(9)});
  ExpectMessagePinned(ChosenRange{.entries = {{Slot(5), SampleEntry()}, {Slot(6), SharedEntry()}}});
}

TEST(GoldenTest, Reading) {
  ExpectMessagePinned(AskReadIndex{kRead});
  ExpectMessagePinned(ReadIndex{kRead, Slot(22)});
}

TEST(GoldenTest, Snapshots) {
  const SnapshotInfo snapshot{
      .mark = Slot(300),
      .position = {kBallot, LogTime(std::chrono::seconds{5}), CommandIndex(400), {2, 1}},
      .replies = 0xfeed,
      .bytes = 1000,
      .checksum = 0xc0ffee};
  ExpectMessagePinned(SnapshotOffer{snapshot});
  ExpectMessagePinned(FetchSnapshot{snapshot, 512});
  ExpectMessagePinned(SnapshotPart{snapshot, 512, "state"});
  ExpectMessagePinned(ReplyCheck{CommandIndex(4096), 0xfeed});
}

TEST(GoldenTest, MessagesThatCompare) {
  LogPosition position;
  position.Pass({{3, kFrom}, LogTime{Duration{5}}, {RaiseCommand({kComparingLevel, 2})}});
  position.Pass({{3, kFrom}, LogTime{Duration{7}}, {"one", "two"}});
  const paxos::detail::ComparedState state{Slot{1}, paxos::detail::ComparedState::Step::kSaved, 9,
                                           7};
  golden::ExpectPinned(
      "net", "ReplyCheck.log", FrameType::kPeerMessage,
      Envelope{kFrom, kTo, PersistSeq(77), ReplyCheck{.log = {Slot{2}, position, true, state}}});
  golden::ExpectPinned("net", "Comparison.Request", FrameType::kComparisonRequest,
                       paxos::detail::ComparisonRequest{Slot{2}});
  const paxos::detail::ComparisonAnswer answer{
      Slot{2}, "a:1", "why", true, {Slot{3}, {{kTo, "b", Likeness::kDiffers, 9, 7}}}};
  golden::ExpectPinned("net", "Comparison.Answer", FrameType::kBackupPart,
                       paxos::detail::BackupPart{.bytes = Encode(answer)});
}

TEST(TiesGoldenTest, TheRequestAndTheNoticeKeepTheirBytes) {
  using paxos::detail::kTieRequest;
  const paxos::detail::Ties ties{{SessionId(5), Nonce{1, 2}, InstanceId(77)}, {SessionId(9)}};
  golden::ExpectPinned("net", "Ties.Request", FrameType::kClientRequest,
                       SessionRequest{kTieRequest, Question{Encode(ties)}});
  golden::ExpectPinned(
      "net", "Ties.Notice", FrameType::kClientResponse,
      SessionResponse{kTieRequest, CommandResult{paxos::detail::InstanceNotice(InstanceId(77))}});
}

TEST(GoldenTest, NewsOfTheLeaderAndRelays) {
  golden::ExpectPinned(
      "net", "LeaderNews", FrameType::kLeaderNews,
      paxos::detail::LeaderNews{InstanceId(77), kBallot, NodeId(2), "10.0.0.2:7201"});
  golden::ExpectPinned("net", "RelayRequest", FrameType::kRelay,
                       detail::RelayRequest{"10.0.0.2:7201", "10.0.0.9:40312"});
}

TEST(GoldenTest, MessagesAboutMembers) {
  ExpectMessagePinned(TakeOver{kBallot, Slot(300)});
  ExpectMessagePinned(Dismissed{});
  ExpectMessagePinned(MemberList{7, {NodeId(161), NodeId(178)}});
}

TEST(GoldenTest, MessagesAboutReadLeases) {
  ExpectMessagePinned(ReadLeaseAck{{kBallot, 9, Slot(21)}, std::chrono::milliseconds{250}});
  ExpectMessagePinned(ReadLeaseEnd{kBallot});
}

// A message that is added without a file here would fail this.
TEST(GoldenTest, CoversEveryMessage) {
  std::set<std::string> missing;
  const auto check = [&]<class... M>(const std::variant<M...>*) {
    for (const std::string name : {M::kName...}) {
      const std::string path =
          std::string(QUORATE_SOURCE_DIR) + "/tests/net/golden/" + name + ".hex";
      if (golden::FileText(path).empty()) missing.insert(name);
    }
  };
  check(static_cast<const Message*>(nullptr));
  EXPECT_EQ(missing, std::set<std::string>{});
}

TEST(GoldenTest, ABatchOfRequests) {
  const std::vector<SessionRequest> requests{{RequestId{8}, SessionCall{SessionId{5}, 3, 2, "add"}},
                                             {RequestId{9}, KeepAlive{SessionId{5}}}};
  std::string items;
  std::string frame;
  for (const SessionRequest& each : requests) paxos::detail::AppendToBatch(each, &items);
  net::detail::AppendBatchFrames(FrameType::kClientRequest, 0, items, &frame);
  golden::ExpectBytesPinned("net", "Batch", ToText(requests), frame);
}

}  // namespace
}  // namespace paxos::net::golden_test
