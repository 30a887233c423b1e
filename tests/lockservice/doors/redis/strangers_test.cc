// Clients without any right at the real port of the Redis door.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include "lockservice/doors/door.h"
#include "net/streams/socket_stream.h"
#include "tests/lockservice/access/users.h"
#include "tests/lockservice/doors/table_gateway.h"

namespace lockservice::doors::redis::strangers_test {

using std::chrono::milliseconds;

int ConnectTo(std::uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in to{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
  return fd;
}

struct Visitor final : paxos::net::StreamHandler {
  Visitor(paxos::net::Runtime& runtime, const OpenDoor& door)
      : socket(paxos::net::SocketStream::Open(runtime, ConnectTo(door.address().port), {})) {
    socket->SetHandler(*this);
  }
  ~Visitor() override { socket->Abandon(); }
  Visitor(const Visitor&) = delete;
  Visitor& operator=(const Visitor&) = delete;

  void OnBytes(std::string_view bytes) override { heard += bytes; }
  void OnClosed(const paxos::Status& /*why*/) override { is_closed = true; }

  const std::shared_ptr<paxos::net::SocketStream> socket;
  std::string heard{};
  bool is_closed = false;
};

class RedisStrangersTest : public testing::Test {
 protected:
  RedisStrangersTest() {
    Rules rules = TestUsers::UsualRules();
    rules.anonymous = {};
    gateway_.access->SetRules(rules);
  }

  bool Run(const std::function<bool()>& done) {
    return runtime_.RunUntil(done, std::chrono::seconds{20});
  }
  std::string Ask(Visitor& visitor, const std::string& command) {
    if (std::string* queue = visitor.socket->BeginSend()) *queue += command + "\r\n";
    EXPECT_TRUE(Run([&] { return visitor.heard.ends_with('\n') || visitor.is_closed; }));
    return std::exchange(visitor.heard, {});
  }

  paxos::net::Runtime runtime_;
  RuntimePlatform platform_{runtime_};
  TableGateway gateway_;
  const DoorContext context_{platform_, gateway_, gateway_, [](const std::string& /*line*/) {}};
  // Three clients crowd it.
  const std::unique_ptr<OpenDoor> door_ =
      *OpenRedisDoor(context_, {.port = {.address = {"127.0.0.1", 0}, .connections_max = 4},
                                .login_time_max = milliseconds{10}});
};

TEST_F(RedisStrangersTest, ACrowdedPortClosesThemAndKeepsWhoHasLoggedIn) {
  Visitor user(runtime_, *door_);
  ASSERT_EQ(Ask(user, "AUTH taker"), "+OK\r\n");
  Visitor talker(runtime_, *door_);
  ASSERT_TRUE(Ask(talker, "AUTH wrong").starts_with("-WRONGPASS"));
  const Visitor silent(runtime_, *door_);
  EXPECT_TRUE(Run([&] { return talker.is_closed && silent.is_closed; }));
  EXPECT_EQ(Ask(user, "PING"), "+PONG\r\n");
}

TEST_F(RedisStrangersTest, APortWithRoomLetsThemTakeTheirTime) {
  Visitor slow(runtime_, *door_);
  const Visitor silent(runtime_, *door_);
  EXPECT_FALSE(runtime_.RunUntil([&] { return silent.is_closed; }, milliseconds{50}));
  EXPECT_EQ(Ask(slow, "AUTH taker"), "+OK\r\n");
}

}  // namespace lockservice::doors::redis::strangers_test
