#include "net/wire/shared_port.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/loop/socket.h"
#include "tests/net/loopback.h"
#include "tests/rig/free_ports.h"

namespace paxos::net::shared_port_test {
namespace {

std::string HelloOfPeer(std::uint64_t cluster) {
  std::string bytes;
  AppendFrame(FrameType::kHello, 0, Hello{.role = Role::kPeer, .cluster = ClusterId{cluster}},
              &bytes);
  return bytes;
}

std::string ReadSome(int fd) {
  std::string bytes(1024, '\0');
  const ssize_t got = ::recv(fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
  return bytes.substr(0, got < 0 ? 0 : static_cast<std::size_t>(got));
}

// Cluster 1 is there.
class SharedPortTest : public testing::Test {
 protected:
  SharedPortTest() {
    EXPECT_EQ(port_.Open(), Status::Ok());
    EXPECT_EQ(port_.Add(ClusterId{1}, runtime_, one_), Status::Ok());
    dialer_ = ConnectTo(number_);
  }
  ~SharedPortTest() override { ::close(dialer_); }

  bool IsDisconnected() {
    return runtime_.RunUntil([this] { return detail::HasEnded(dialer_); }, kLong);
  }

  Runtime runtime_;
  const std::uint16_t number_ = static_cast<std::uint16_t>(rig::FreePorts(1).front());
  std::string warned_;
  std::string passed_;
  detail::SharedPort port_{
      runtime_,
      {{"127.0.0.1", number_}, 65, 0, [this](const std::string& line) { warned_ += line; }}};
  std::shared_ptr<ListeningSocket> one_ = std::make_shared<ListeningSocket>(
      runtime_, ListeningOptions{.connections_max = 9,
                                 .connections_per_address_max = 9,
                                 .on_socket = [this](const AcceptedSocket& socket) {
                                   passed_ = ReadSome(socket.fd);
                                   ::close(socket.fd);
                                 }});
  int dialer_ = -1;
};

TEST_F(SharedPortTest, PassesOnAHelloThatComesInPiecesUnread) {
  SendBytes(dialer_, HelloOfPeer(1).substr(0, 9));
  int turns = 0;
  ASSERT_TRUE(runtime_.RunUntil([&] { return ++turns > 2; }, kLong));
  SendBytes(dialer_, HelloOfPeer(1).substr(9));
  ASSERT_TRUE(IsDisconnected());
  EXPECT_EQ(passed_, HelloOfPeer(1));
}

TEST_F(SharedPortTest, RefusesNoPeerOfAClusterThatIsNotThere) {
  SendBytes(dialer_, HelloOfPeer(2));
  ASSERT_TRUE(IsDisconnected());
  EXPECT_EQ(ReadSome(dialer_) + passed_, "");
}

TEST_F(SharedPortTest, ClosesWhatAListenerHasNotTakenBeforeItsEnd) {
  one_.reset();
  SendBytes(dialer_, HelloOfPeer(1));
  EXPECT_TRUE(IsDisconnected());
}

TEST_F(SharedPortTest, ALoopThatHangsDoesNotFillThePort) {
  Runtime hung;
  ASSERT_EQ(port_.Add(ClusterId{2}, hung, {}), Status::Ok());
  for (int i = 0; i < 70; ++i) {
    const int redial = ConnectTo(number_);
    SendBytes(redial, HelloOfPeer(2));
    ::close(redial);
  }
  ASSERT_TRUE(runtime_.RunUntil([this] { return !warned_.empty(); }, kLong));
  SendBytes(dialer_, HelloOfPeer(1));
  ASSERT_TRUE(IsDisconnected());
  EXPECT_EQ(passed_, HelloOfPeer(1));
}

TEST_F(SharedPortTest, WarnsOfAnotherProtocol) {
  SendBytes(dialer_, "GET / HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(IsDisconnected());
  EXPECT_TRUE(warned_.ends_with("127.0.0.1 speaks another protocol")) << warned_;
}

TEST_F(SharedPortTest, HasOneListenerForACluster) {
  EXPECT_EQ(port_.Add(ClusterId{1}, runtime_, one_).code(), ErrorCode::kConflict);
  port_.Remove(ClusterId{1});
  EXPECT_EQ(port_.Add(ClusterId{1}, runtime_, one_), Status::Ok());
}

}  // namespace
}  // namespace paxos::net::shared_port_test
