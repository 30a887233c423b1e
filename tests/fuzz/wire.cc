// What peers and native clients send: frames, and the messages in them.
#include <set>

#include "lockservice/backup.h"
#include "lockservice/protocol.h"
#include "lockservice/server/checks.h"
#include "net/tls/wanted_cluster.h"
#include "net/wire/frame_batch.h"
#include "net/wire/frame_input.h"
#include "net/wire/hello.h"
#include "net/wire/shared_port.h"
#include "paxos/codec/multiplexer.h"
#include "paxos/core/message.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

struct FrameList final : paxos::net::FrameSink {
  bool TakeFrame(const paxos::Frame& frame) override {
    payloads.emplace_back(frame.payload);
    return true;
  }
  std::vector<std::string> payloads;
  bool is_damaged = false;
};

FrameList FramesOf(std::string_view stream, std::size_t piece) {
  FrameList list;
  paxos::net::FrameInput frames{paxos::FrameLimits{}};
  for (Input input(stream); !input.empty() && !list.is_damaged;)
    list.is_damaged = !frames.Feed(input.Take(piece), list).ok();
  return list;
}

// How a stream is cut into reads makes no difference.
void RunFrames(std::string_view stream) {
  const FrameList whole = FramesOf(stream, stream.size());
  const FrameList cut = FramesOf(stream, 1 + stream.size() % 23);
  PAXOS_CHECK("FUZZ", whole.payloads == cut.payloads && whole.is_damaged == cut.is_damaged);
}

Seeds GoldenFrames() {
  Seeds frames = GoldenBytes("tests/net/golden");
  for (std::string& bytes : GoldenBytes("tests/lockservice/golden")) {
    if (bytes.starts_with("QRT1")) frames.push_back(std::move(bytes));
  }
  return frames;
}

// What decodes means the same when it is encoded again.
template <class Message>
std::optional<Message> RoundTrip(std::string_view bytes) {
  paxos::Result<Message> message = paxos::Decode<Message>(bytes);
  if (!message.has_value()) return std::nullopt;
  PAXOS_CHECK("FUZZ", *paxos::Decode<Message>(paxos::Encode(*message)) == *message);
  return *std::move(message);
}

// The first byte is the frame's type. A fuzzer would not get past the checksum.
void RunMessage(std::string_view bytes) {
  using paxos::FrameType;
  Input input(bytes);
  const auto type = static_cast<FrameType>(input.Byte());
  const std::string_view payload = input.Rest();
  switch (type) {
    case FrameType::kHello:
      if (const auto hello = RoundTrip<paxos::net::Hello>(payload))
        static_cast<void>(CheckHello(*hello, {}));
      break;
    case FrameType::kHelloRefused:
      if (const auto refused = RoundTrip<paxos::net::HelloRefused>(payload))
        static_cast<void>(JudgeRefusal(*refused, paxos::PersistSeq{5}));
      break;
    case FrameType::kPeerMessage:
      RoundTrip<paxos::Envelope>(payload);
      break;
    case FrameType::kClientRequest:
      if (const auto request = RoundTrip<lockservice::Request>(payload))
        static_cast<void>(lockservice::RefuseMalformed(request->body));
      break;
    case FrameType::kClientResponse:
      RoundTrip<lockservice::Response>(payload);
      break;
    case FrameType::kComparisonRequest:
      RoundTrip<paxos::detail::ComparisonRequest>(payload);
      RoundTrip<paxos::detail::ComparisonAnswer>(payload);
      break;
    default:
      RoundTrip<lockservice::BackupRequest>(payload);
      RoundTrip<lockservice::BackupPart>(payload);
  }
}

Seeds GoldenMessages() {
  constexpr std::size_t kTypeAt = 5;
  Seeds messages;
  for (const std::string& frame : GoldenFrames())
    messages.push_back(frame[kTypeAt] + frame.substr(paxos::kFrameHeaderBytes));
  return messages;
}

// The input is a batch's payload. It is served whole or not at all, and has one encoding.
void RunBatch(std::string_view payload) {
  FrameList list;
  payload = payload.substr(0, paxos::detail::kBatchBytesMax / 2);
  const bool is_good =
      paxos::net::detail::ReadBatchFrame({paxos::FrameType::kBatch, 0, payload}, {}, list).ok();
  PAXOS_CHECK("FUZZ", is_good != list.payloads.empty());
  if (!is_good) return;
  std::string items;
  std::string frame;
  for (const std::string& each : list.payloads)
    paxos::detail::AppendToBatch([&](std::string* out) { out->append(each); }, &items);
  paxos::net::detail::AppendBatchFrames(static_cast<paxos::FrameType>(payload[0]), 0, items,
                                        &frame);
  PAXOS_CHECK("FUZZ", frame.substr(paxos::kFrameHeaderBytes) == payload);
}

Seeds GoldenBatches() {
  Seeds batches;
  for (const std::string& message : GoldenMessages())
    if (message[0] == static_cast<char>(paxos::FrameType::kBatch))
      batches.push_back(message.substr(1));
  return batches;
}

// Where a connection goes does not depend on what follows its greeting.
void RunGreeting(std::string_view bytes) {
  const auto half = paxos::net::detail::PeekAtGreeting(bytes.substr(0, bytes.size() / 2));
  const auto whole = paxos::net::detail::PeekAtGreeting(bytes);
  if (half && *half) PAXOS_CHECK("FUZZ", whole && *whole == *half);
}

// With the smallest TLS ClientHello that names a cluster.
Seeds Greetings() {
  using std::string_literals::operator""s;
  const auto sized = [](const std::string& part) {
    return "\0"s + static_cast<char>(part.size()) + part;
  };
  const std::string alpn =
      "\0\x10"s + sized(sized(paxos::net::detail::ProtocolsFor(paxos::ClusterId{7})));
  const std::string hello =
      "\3\3" + std::string(33, '\0') + sized("\x13\1") + "\1\0"s + sized(alpn);
  Seeds seeds = GoldenBytes("tests/net/golden");
  seeds.push_back("\x16\3\1" + sized("\1\0"s + sized(hello)));
  PAXOS_CHECK("FUZZ", paxos::net::detail::ClusterInHandshake(seeds.back()) == paxos::ClusterId{7});
  return seeds;
}

// Each step is a frame of the other side, and then an act of each channel's owner.
void RunTrunk(std::string_view bytes) {
  using paxos::detail::Multiplexer;
  constexpr paxos::detail::TrunkLimits kLimits{
      .window_bytes = 64, .turn_bytes = 8, .channels_max = 4};
  Input input(bytes);
  const bool dials = input.Byte() % 2 == 1;
  Multiplexer trunk(dials ? Multiplexer::Side::kDialer : Multiplexer::Side::kListener, kLimits);
  std::set<paxos::detail::ChannelId> open;
  while (!input.empty()) {
    if (const auto id = dials ? trunk.Open(paxos::ClusterId{1}) : std::nullopt) open.insert(*id);
    std::vector<Multiplexer::News> news;
    if (!trunk.OnFrame(input.Take(input.Byte()), &news).ok()) return;
    for (const Multiplexer::News& each : news) open.insert(each.channel);
    std::erase_if(open, [&](paxos::detail::ChannelId id) {
      const std::uint8_t act = input.Byte();
      if (act % 4 == 0) trunk.Write(id, std::string(act, 'x'));
      const std::size_t read = act % 4 == 1 ? trunk.Read(id).bytes.size() : 0;
      PAXOS_CHECK("FUZZ", read <= kLimits.window_bytes);
      if (act % 4 == 2) trunk.Close(id);
      return act % 4 == 2;
    });
    std::string frame;
    if (input.Byte() % 2 == 0) trunk.TakeFrame(&frame);
    PAXOS_CHECK("FUZZ", frame.size() <= kLimits.frame_bytes_max() &&
                            trunk.channels() <= 2 * kLimits.channels_max);
  }
}

Seeds TrunkFrames() {
  return {{0, 6, 1, 7, 0, 0, 1, 'a', 16, 0, 5, 1, 0, 8, 1, 0, 1, 0}, {1, 6, 1, 0, 0, 0, 1, 'a', 2}};
}

}  // namespace

std::vector<Target> WireTargets() {
  return {{"trunk", RunTrunk, TrunkFrames},
          {"frames", RunFrames, GoldenFrames},
          {"messages", RunMessage, GoldenMessages},
          {"batches", RunBatch, GoldenBatches},
          {"greetings", RunGreeting, Greetings}};
}

}  // namespace fuzz
