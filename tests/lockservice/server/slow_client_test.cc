// A client that asks for more than it reads: it costs the server a bounded queue, and is not cut
// off as long as it reads on. And a client that is too old.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "lockservice/client/session_io.h"
#include "lockservice/protocol.h"
#include "net/wire/frame_input.h"
#include "net/wire/hello.h"
#include "tests/lockservice/server/own_server.h"

namespace lockservice::server_slow_client_test {
namespace {

using paxos::Frame;
using paxos::FrameType;

// A client without a loop, which reads when it is told to.
class PlainClient final : public paxos::net::FrameSink {
 public:
  explicit PlainClient(const std::string& endpoint) : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(paxos::net::ParseAddress(endpoint)->port);
    EXPECT_EQ(::connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    Send(FrameType::kHello, paxos::net::Hello{});
  }
  ~PlainClient() override { ::close(fd_); }
  PlainClient(const PlainClient&) = delete;
  PlainClient& operator=(const PlainClient&) = delete;

  template <class Payload>
  void Send(FrameType type, const Payload& payload, std::uint32_t group = 0) {
    std::string bytes;
    paxos::AppendFrame(type, group, payload, &bytes);
    EXPECT_EQ(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  // False at the end of the connection.
  bool ReadABit() {
    std::string bytes(64 * 1024, '\0');
    const ssize_t got = ::recv(fd_, bytes.data(), bytes.size(), 0);
    if (got <= 0) return false;
    return input_.Feed({bytes.data(), static_cast<std::size_t>(got)}, *this).ok();
  }

  bool TakeFrame(const Frame& frame) override {
    if (frame.type != FrameType::kClientResponse) return true;
    responses.push_back(*paxos::Decode<Response>(frame.payload, VersionFor(frame.group)));
    return true;
  }

  std::vector<Response> responses;

 private:
  int fd_;
  paxos::net::FrameInput input_{paxos::FrameLimits()};
};

TEST(SlowClientTest, IsToldToComeBackAndGetsAnAnswerToEachQuestion) {
  OwnServer server;
  ASSERT_TRUE(server.is_open());
  SessionOptions options;
  options.client.endpoints = {server.endpoint()};
  const auto session = Session::Open(options);
  ASSERT_TRUE(session.has_value());
  const std::string note(60 * 1024, 'x');
  const auto lock = (*session)->Acquire("door", {.note = note});
  ASSERT_TRUE(lock.has_value());

  constexpr std::size_t kQuestions = 2000;  // 120 MB of answers
  PlainClient client(server.endpoint());
  for (std::size_t i = 1; i <= kQuestions; ++i) {
    client.Send(FrameType::kClientRequest, Request{RequestId(i), ReadRequest{GetLock{"door"}}},
                kClientLevel);
    if (i % 10 == 0) server.Ask([](const Server& s) { return s.applied(); });  // turn by turn
  }
  while (client.responses.size() < kQuestions) ASSERT_TRUE(client.ReadABit());

  std::size_t answered = 0;
  for (const Response& response : client.responses)
    answered += std::holds_alternative<ReadResult>(response.body) ? 1 : 0;
  EXPECT_GT(answered, 0U);
  EXPECT_LT(answered, kQuestions / 2) << "what was not read was not kept";
}

TEST(OldClientTest, U1_EachRequestIsRefusedWithASentence) {
  OwnServer server;
  ASSERT_TRUE(server.is_open());
  for (const std::uint32_t level : {0U, kClientFloor - 1}) {
    PlainClient client(server.endpoint());
    client.Send(FrameType::kClientRequest, Request{{}, LoginRequest{}}, level);  // has no answer
    client.Send(FrameType::kClientRequest, Request{RequestId(1), StatusRequest{}}, level);
    client.Send(FrameType::kClientRequest, Request{RequestId(2), KeepAliveRequest{}}, level);
    while (client.responses.size() < 2) ASSERT_TRUE(client.ReadABit());
    const auto why = [&](std::size_t at) {
      return std::get<Refused>(client.responses[at].body).why;
    };
    EXPECT_TRUE(why(0).starts_with("not permitted: this client is older than release 0.6"));
    EXPECT_TRUE(why(1).starts_with(kSessionForbidden));
  }
}

}  // namespace
}  // namespace lockservice::server_slow_client_test
