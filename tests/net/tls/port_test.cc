// Who gets through a port that has TLS.
#include <gtest/gtest.h>

#include "tests/net/stream_ends.h"
#include "tests/net/tls/says.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::tls_port_test {
namespace {

constexpr ErrorCode kRefused = ErrorCode::kNotPermitted;
constexpr StreamOptions kImpatient{.handshake_time_max = std::chrono::milliseconds{20}};

class TlsPortTest : public testing::Test {
 protected:
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  void Open(StreamPortOptions options = {}) {
    options.tls = tls_;
    server_ = std::make_unique<StreamServer>(runtime_, options);
    server_->Echo();
  }

  // Ok if a new client gets its echo.
  Status Ping(const std::shared_ptr<Tls>& tls) {
    const StreamClient client(runtime_, *server_, tls);
    client.Send("ping");
    EXPECT_TRUE(Run([&] { return client.bytes == "ping" || client.closed; }));
    return client.closed.value_or(Status::Ok());
  }

  Status ServersEnd() {
    EXPECT_TRUE(Run([&] { return server_->closed.has_value(); }));
    return server_->closed.value_or(Status::Ok());
  }

  Secrets secrets_;
  const std::string directory_ = secrets_.Write(secrets_.Issue(CertifiedNode(1)));
  const std::shared_ptr<Tls> tls_ = Secrets::Load(directory_);
  Runtime runtime_;
  std::unique_ptr<StreamServer> server_;
};

TEST_F(TlsPortTest, ServesClientsWithACertificateWithoutOneAndPlain) {
  Open();
  EXPECT_EQ(Ping(secrets_.For(CertifiedUser("billing"))), Status::Ok());
  EXPECT_EQ(server_->stream->certified(), CertifiedUser("billing"));
  EXPECT_EQ(Ping(secrets_.ForNobody()), Status::Ok());
  EXPECT_TRUE(server_->stream->is_encrypted());
  EXPECT_EQ(server_->stream->certified(), std::nullopt);
  EXPECT_EQ(Ping(nullptr), Status::Ok());
  EXPECT_FALSE(server_->stream->is_encrypted());
}

TEST_F(TlsPortTest, NeedsTheCertificateOfAServer) {
  const auto port = StreamPort::Open(
      runtime_, {.address = {"127.0.0.1", 0}, .tls = secrets_.For(CertifiedUser("a"))}, nullptr);
  EXPECT_TRUE(StatusSays(port.error(), ErrorCode::kInvalidArgument, "has those of user a"));
}

TEST_F(TlsPortTest, APlainClientThatIsNotAdmittedIsToldAndNotHeard) {
  Open({.when_plain = "use TLS", .admits_plain_from_loopback = false});
  const StreamClient client(runtime_, *server_, nullptr);
  client.Send("ping");
  ASSERT_TRUE(Run([&] { return client.closed.has_value(); }));
  EXPECT_EQ(client.bytes, "use TLS");
  EXPECT_EQ(server_->bytes, "");
  EXPECT_EQ(ServersEnd().code(), kRefused);
}

TEST_F(TlsPortTest, WhatTheServerSaysFirstWaitsForTheHandshake) {
  Open();
  const StreamClient client(runtime_, *server_, nullptr);
  ASSERT_TRUE(Run([&] { return server_->stream != nullptr; }));
  server_->stream->Send("welcome");
  runtime_.RunUntil([] { return false; }, Duration{0});
  client.socket->BeginTls(*secrets_.ForNobody());
  EXPECT_TRUE(Run([&] { return client.bytes == "welcome"; }));
}

TEST_F(TlsPortTest, GarbageInTheHandshakeCostsOneStream) {
  Open();
  const StreamClient client(runtime_, *server_, nullptr);
  client.Send("\x16\x03\x01" + std::string(50'000, '\x07'));
  EXPECT_EQ(ServersEnd().code(), kRefused);
  EXPECT_EQ(server_->bytes, "");
  EXPECT_EQ(Ping(secrets_.ForNobody()), Status::Ok());
}

TEST_F(TlsPortTest, AHandshakeThatStopsIsClosed) {
  Open({.stream = kImpatient});
  const StreamClient client(runtime_, *server_, nullptr);
  client.Send("\x16\x03");
  EXPECT_TRUE(StatusSays(ServersEnd(), ErrorCode::kTimeout, "no TLS handshake"));
}

TEST_F(TlsPortTest, SilenceIsClosedWhereTlsIsRequired) {
  Open({.stream = kImpatient, .admits_plain_from_loopback = false});
  const StreamClient client(runtime_, *server_, nullptr);
  EXPECT_TRUE(StatusSays(ServersEnd(), ErrorCode::kTimeout, "no TLS handshake"));
}

TEST_F(TlsPortTest, BothSidesLearnThatTheServersAuthorityIsUnknown) {
  Open();
  EXPECT_TRUE(StatusSays(Ping(Secrets().ForNobody()), kRefused, "signed by an unknown authority"));
  EXPECT_TRUE(StatusSays(ServersEnd(), kRefused, "does not know the authority of our"));
}

TEST_F(TlsPortTest, AnAuthorityIsReplacedWithoutARestart) {
  Open();
  Secrets next;
  const std::string both = secrets_.authority.certificate + next.authority.certificate;
  const std::string new_user = next.Write(next.Issue(CertifiedUser("new")));
  const std::string old_user = secrets_.Write(secrets_.Issue(CertifiedUser("old")));
  for (const std::string& user : {new_user, old_user}) Secrets::Put(user + "/ca.crt", both);
  EXPECT_TRUE(StatusSays(Ping(Secrets::Load(new_user)), kRefused, "does not know the authority"));

  Secrets::Put(directory_ + "/ca.crt", both);
  ASSERT_EQ(tls_->Reload(), Status::Ok());
  EXPECT_EQ(Ping(Secrets::Load(new_user)), Status::Ok());
  EXPECT_EQ(Ping(Secrets::Load(old_user)), Status::Ok());

  const CertificateAndKey own = next.Issue(CertifiedNode(1));
  Secrets::Put(directory_ + "/tls.crt", own.certificate);
  Secrets::Put(directory_ + "/tls.key", own.key);
  Secrets::Put(directory_ + "/ca.crt", next.authority.certificate);
  ASSERT_EQ(tls_->Reload(), Status::Ok());
  EXPECT_EQ(Ping(next.ForNobody()), Status::Ok());
  EXPECT_EQ(Ping(Secrets::Load(old_user)).code(), kRefused);
}

class DroppedAuthorityTest : public TlsPortTest {
 protected:
  void SetUp() override {
    Open();
    client_.emplace(runtime_, *server_, secrets_.For(CertifiedUser("thief")));
    client_->Send("a");
    ASSERT_TRUE(Run([&] { return client_->bytes == "a"; }));
    const CertificateAndKey own = next_.Issue(CertifiedNode(1));
    Secrets::Put(directory_ + "/tls.crt", own.certificate);
    Secrets::Put(directory_ + "/tls.key", own.key);
    Trust(secrets_.authority.certificate + next_.authority.certificate);
    client_->Send("b");
    ASSERT_TRUE(Run([&] { return client_->bytes == "ab"; }));
    Trust(next_.authority.certificate);
  }
  void Trust(const std::string& authorities) {
    Secrets::Put(directory_ + "/ca.crt", authorities);
    ASSERT_EQ(tls_->Reload(), Status::Ok());
  }

  Secrets next_;
  std::optional<StreamClient> client_;
};

TEST_F(DroppedAuthorityTest, ItsOpenStreamIsHeardNoMore) {
  client_->Send("c");
  EXPECT_TRUE(StatusSays(ServersEnd(), kRefused, "no longer in ca.crt"));
  EXPECT_EQ(server_->bytes.find('c'), std::string::npos);
}

TEST_F(DroppedAuthorityTest, ItsOpenStreamIsToldNothingMore) {
  server_->stream->Send("an event");
  EXPECT_TRUE(Run([&] { return client_->closed.has_value(); }));
  EXPECT_EQ(client_->bytes, "ab");
}

TEST_F(TlsPortTest, OpenStreamsGoOnAfterAReloadAndNewOnesAfterAFailedOne) {
  Open();
  const StreamClient client(runtime_, *server_, secrets_.ForNobody());
  client.Send("a");
  ASSERT_TRUE(Run([&] { return client.bytes == "a"; }));
  ASSERT_EQ(tls_->Reload(), Status::Ok());
  client.Send("b");
  EXPECT_TRUE(Run([&] { return client.bytes == "ab"; }));
  Secrets::Put(directory_ + "/tls.key", "");
  EXPECT_FALSE(tls_->Reload().ok());
  EXPECT_EQ(Ping(secrets_.ForNobody()), Status::Ok());
}

}  // namespace
}  // namespace paxos::net::tls_port_test
