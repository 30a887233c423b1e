#include "service/client/near_port.h"

#include "service/common/protocol.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::near_port_test {
namespace {

// The server answers each request with its id.
class NearPortTest : public testing::Test, ClientPortEvents {
 protected:
  NearPortTest() {
    port_->Open(server_, *this);
    const auto on_response = [this](std::string_view response) {
      heard_ += response.substr(0, 9);
      return Status::Ok();
    };
    connection_.emplace(client_, port_,
                        detail::NearConnection::Events{[] {}, on_response,
                                                       [this](const Status& why) { end_ = why; }});
    Settle();
  }

  static void RunPosted(net::Runtime& runtime) {
    runtime.Post([&runtime] { runtime.Stop(); });
    runtime.Run();
  }
  void Send(const std::vector<SessionRequest>& batch) {
    for (const SessionRequest& request : batch) connection_->Send(request.id, request.body);
    client_.Flush();
  }
  void Settle() {
    RunPosted(server_);
    RunPosted(client_);
  }

  Status OnRequest(ConnectionId from, std::string_view request, bool /*is_admin*/) override {
    port_->Send(from, ShortText(Decode<SessionRequest>(request)->id));
    return Status::Ok();
  }
  void OnClient(ConnectionId connection) override { id_ = connection; }
  void OnClientGone(ConnectionId /*connection*/) override { id_ = {}; }

  net::Runtime server_;
  net::Runtime client_;
  std::shared_ptr<detail::NearPort> port_ = std::make_shared<detail::NearPort>();
  std::optional<detail::NearConnection> connection_;
  ConnectionId id_;
  std::string heard_;
  Status end_;
};

TEST_F(NearPortTest, KeepsTheOrder) {
  Send({{RequestId{1}}, {RequestId{2}}});
  Send({{RequestId{3}}});
  Settle();
  EXPECT_EQ(heard_, "123");
}

TEST_F(NearPortTest, ATurnServesAsMuchAsOneReadOfASocket) {
  const Question half{std::string(net::RuntimeOptions{}.read_bytes_max / 2, 'x')};
  Send({{RequestId{1}, half}, {RequestId{2}, half}, {RequestId{3}, half}});
  Send({{RequestId{4}}});
  Settle();
  EXPECT_EQ(heard_, "12");
  Send({{RequestId{5}}});
  Settle();
  EXPECT_EQ(heard_, "12345");
  Send({{RequestId{6}}});
  Settle();
  EXPECT_EQ(heard_, "123456");
}

TEST_F(NearPortTest, AClientThatHasLeftHearsNothingMore) {
  Send({{RequestId{1}}});
  RunPosted(server_);
  connection_.reset();
  Settle();
  EXPECT_EQ(heard_, "");
  EXPECT_EQ(id_, ConnectionId{});
}

TEST_F(NearPortTest, AServerThatEndsLeavesItsAddressToTheNetwork) {
  port_->SetAddress("a:1");
  EXPECT_TRUE(port_->IsOpenAt("a:1"));
  EXPECT_FALSE(port_->IsOpenAt("a:2"));
  port_->Close();
  RunPosted(client_);
  EXPECT_EQ(end_.code(), ErrorCode::kUnavailable);
  EXPECT_FALSE(port_->IsOpenAt("a:1"));
}

TEST_F(NearPortTest, BoundsWhatAClientHasNotRead) {
  const std::string half(ClientConnectionOptions().write_bytes_max / 2, 'x');
  port_->Send(id_, half);
  RunPosted(server_);
  EXPECT_FALSE(port_->HasRoom(id_));
  RunPosted(client_);
  EXPECT_TRUE(port_->HasRoom(id_));
  for (int i = 0; i < 3; ++i) port_->Send(id_, half);
  Settle();
  EXPECT_EQ(end_.code(), ErrorCode::kOverloaded);
}

using OwnCallsTest = ServiceCluster;

TEST_F(OwnCallsTest, TakeNoSocket) {
  const auto sockets = [] {
    return std::ranges::count_if(std::filesystem::directory_iterator("/proc/self/fd"),
                                 [](const auto& fd) {
                                   std::error_code is_closed;
                                   return fd.is_socket(is_closed);
                                 });
  };
  Found("a");
  const auto before = sockets();
  EXPECT_EQ(*services_['a']->Call("add").get(), "1");
  EXPECT_EQ(sockets(), before);
}

}  // namespace
}  // namespace paxos::service::near_port_test
