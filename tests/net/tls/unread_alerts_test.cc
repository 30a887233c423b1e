// TLS 1.2 answers a request to renegotiate with an alert, which no Send has counted. The client
// here is OpenSSL's own, since ours never asks for that.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include "tests/net/stream_ends.h"
#include "tests/net/tls/says.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::unread_alerts_test {
namespace {

class UnreadAlertsTest : public testing::Test {
 protected:
  void SetUp() override {
    ::fcntl(fd_, F_SETFL, O_NONBLOCK);
    SSL_set_max_proto_version(client_.get(), TLS1_2_VERSION);
    SSL_set_fd(client_.get(), fd_);
    ASSERT_TRUE(Run([&] { return SSL_connect(client_.get()) == 1; }));
    SSL_set0_rbio(client_.get(), BIO_new(BIO_s_mem()));  // it reads no more
  }
  void TearDown() override { ::close(fd_); }

  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }
  void AskToRenegotiate() {
    ASSERT_EQ(SSL_renegotiate(client_.get()), 1);
    SSL_do_handshake(client_.get());
  }

  Secrets secrets_;
  Runtime runtime_;
  StreamServer server_{
      runtime_, {.tls = secrets_.For(CertifiedNode(1)), .stream = {.write_bytes_max = 1000}}};
  const int fd_ = ConnectTo(server_.port->address().port);
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()),
                                                                   SSL_CTX_free};
  const std::unique_ptr<SSL, decltype(&SSL_free)> client_{SSL_new(context_.get()), SSL_free};
};

TEST_F(UnreadAlertsTest, AnAlertThatCanLeaveClosesNothing) {
  AskToRenegotiate();
  char first = 0;
  ASSERT_TRUE(Run([&] { return ::read(fd_, &first, 1) == 1; }));
  EXPECT_EQ(first, SSL3_RT_ALERT);
  EXPECT_TRUE(server_.stream->is_open());
}

TEST_F(UnreadAlertsTest, AnAlertBehindAFullQueueClosesTheStream) {
  const std::string more_than_sockets_take(std::size_t{16} << 20, 'x');
  server_.stream->Send(more_than_sockets_take);
  ASSERT_TRUE(Run([&] { return server_.stream->queued_bytes() != more_than_sockets_take.size(); }));
  AskToRenegotiate();
  ASSERT_TRUE(Run([&] { return server_.closed.has_value(); }));
  EXPECT_TRUE(StatusSays(server_.closed.value_or(Status::Ok()), ErrorCode::kOverloaded,
                         "does not read what TLS answers"));
}

}  // namespace
}  // namespace paxos::net::unread_alerts_test
