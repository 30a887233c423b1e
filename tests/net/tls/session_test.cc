// Sessions without sockets, against each other and against OpenSSL as other clients set it up.
#include "net/tls/session.h"

#include <gtest/gtest.h>

#include <thread>

#include "net/tls/x509.h"
#include "tests/net/tls/says.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::tls_session_test {
namespace {

constexpr ErrorCode kRefused = ErrorCode::kNotPermitted;

struct SessionEnd {
  SessionEnd(const Tls& tls, TlsSession::End end) : session(tls, end, &wire) { Take({}); }
  void Take(std::string_view bytes) {
    if (status.ok()) status = session.Decrypt(bytes, &plain);
  }

  std::string wire{};
  TlsSession session;
  std::string plain{};
  Status status{};
};

// It shows whatever it is given, and checks nothing.
class CarelessEnd {
 public:
  CarelessEnd(const SSL_METHOD* method, const CertificateAndKey& own, int version) {
    const OpenSslPtr<SSL_CTX> context(SSL_CTX_new(method));
    SSL_CTX_set_security_level(context.get(), 0);
    SSL_CTX_set_min_proto_version(context.get(), version);
    SSL_CTX_set_max_proto_version(context.get(), version);
    SSL_CTX_use_certificate(context.get(), ParseCertificates(own.certificate)->front().get());
    SSL_CTX_use_PrivateKey(context.get(), ParseKey(own.key)->get());
    ssl_ = SSL_new(context.get());
    SSL_set_bio(ssl_, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  }
  ~CarelessEnd() { SSL_free(ssl_); }
  CarelessEnd(const CarelessEnd&) = delete;
  CarelessEnd& operator=(const CarelessEnd&) = delete;

  // `step` is SSL_connect or SSL_accept.
  void ShakeHandsWith(SessionEnd& other, int (*step)(SSL*)) {
    for (int round = 0; round < 4; ++round) {
      BIO_write(SSL_get_rbio(ssl_), other.wire.data(), static_cast<int>(other.wire.size()));
      other.wire.clear();
      step(ssl_);
      std::string said(BIO_ctrl_pending(SSL_get_wbio(ssl_)), '\0');
      BIO_read(SSL_get_wbio(ssl_), said.data(), static_cast<int>(said.size()));
      other.Take(said);
    }
  }

 private:
  SSL* ssl_ = nullptr;
};

class TlsSessionTest : public testing::Test {
 protected:
  // One byte at a time.
  void Exchange() {
    while (!dialer_.wire.empty() || !listener_.wire.empty()) {
      for (const char byte : std::exchange(dialer_.wire, {})) listener_.Take({&byte, 1});
      for (const char byte : std::exchange(listener_.wire, {})) dialer_.Take({&byte, 1});
    }
  }

  Secrets secrets_;
  SessionEnd listener_{*secrets_.For(CertifiedNode(1)), TlsSession::End::kListener};
  SessionEnd dialer_{*secrets_.For(CertifiedUser("billing")), TlsSession::End::kDialer};
};

TEST_F(TlsSessionTest, WorksOneByteAtATimeAndHidesWhatIsSaid) {
  Exchange();
  EXPECT_EQ(listener_.session.certified(), CertifiedUser("billing"));
  EXPECT_EQ(dialer_.session.certified(), CertifiedNode(1));
  ASSERT_EQ(dialer_.session.Encrypt("the secret"), Status::Ok());
  EXPECT_EQ(dialer_.wire.find("the secret"), std::string::npos);
  Exchange();
  EXPECT_EQ(listener_.plain, "the secret");
}

TEST_F(TlsSessionTest, AChangedByteEndsItAfterWhatCameBefore) {
  Exchange();
  ASSERT_EQ(dialer_.session.Encrypt("good"), Status::Ok());
  ASSERT_EQ(dialer_.session.Encrypt("changed"), Status::Ok());
  dialer_.wire.back() ^= 1;
  listener_.Take(dialer_.wire);
  EXPECT_EQ(listener_.plain, "good");
  EXPECT_EQ(listener_.status.code(), kRefused);
}

TEST_F(TlsSessionTest, AHandshakeThatDoesNotEndIsCutOff) {
  using namespace std::string_literals;
  const std::string record_of_1000 = "\x16\x03\x01\x03\xe8"s;
  listener_.Take(record_of_1000 + "\x01\x02\x00\x00"s + std::string(996, 'x'));  // says 128 KiB
  for (int i = 0; i < 66; ++i) listener_.Take(record_of_1000 + std::string(1000, 'x'));
  EXPECT_TRUE(StatusSays(listener_.status, kRefused, "over 64 KiB"));
}

TEST_F(TlsSessionTest, AcceptsTls12) {
  CarelessEnd(TLS_client_method(), secrets_.Issue(CertifiedUser("old")), TLS1_2_VERSION)
      .ShakeHandsWith(listener_, SSL_connect);
  EXPECT_EQ(listener_.session.certified(), CertifiedUser("old"));
}

TEST_F(TlsSessionTest, RefusesTls11) {
  CarelessEnd(TLS_client_method(), secrets_.Issue(CertifiedUser("old")), TLS1_1_VERSION)
      .ShakeHandsWith(listener_, SSL_connect);
  EXPECT_TRUE(StatusSays(listener_.status, kRefused, "use TLS 1.2 or later"));
}

TEST_F(TlsSessionTest, RefusesAnExpiredCertificateAtEitherEnd) {
  const auto expired = secrets_.Issue(CertifiedNode(2), {.end = std::chrono::hours{-1}});
  CarelessEnd(TLS_client_method(), expired, TLS1_3_VERSION).ShakeHandsWith(listener_, SSL_connect);
  CarelessEnd(TLS_server_method(), expired, TLS1_3_VERSION).ShakeHandsWith(dialer_, SSL_accept);
  EXPECT_TRUE(StatusSays(listener_.status, kRefused, "other side's certificate has expired"));
  EXPECT_TRUE(StatusSays(dialer_.status, kRefused, "other side's certificate has expired"));
}

TEST_F(TlsSessionTest, EndsWhenAUsersCertificateExpiresButNotWhenAServersDoes) {
  const auto node = secrets_.For(CertifiedNode(1));
  for (std::chrono::seconds life{1};; life *= 2) {  // until the handshakes are in time
    SessionEnd of_server(*node, TlsSession::End::kListener);
    SessionEnd of_user(*node, TlsSession::End::kListener);
    CarelessEnd(TLS_client_method(), secrets_.Issue(CertifiedNode(2), {.end = life}),
                TLS1_3_VERSION)
        .ShakeHandsWith(of_server, SSL_connect);
    CarelessEnd(TLS_client_method(), secrets_.Issue(CertifiedUser("a"), {.end = life}),
                TLS1_3_VERSION)
        .ShakeHandsWith(of_user, SSL_connect);
    if (!of_server.session.certified() || !of_user.session.certified()) continue;
    while (!of_server.session.IsOutdated() || !of_user.session.IsOutdated())
      std::this_thread::sleep_for(std::chrono::milliseconds{20});
    EXPECT_EQ(of_server.session.Encrypt("more"), Status::Ok());
    EXPECT_TRUE(StatusSays(of_user.session.Encrypt("more"), kRefused, "has expired"));
    return;
  }
}

TEST_F(TlsSessionTest, ADialerRefusesAUserAsItsServer) {
  CarelessEnd(TLS_server_method(), secrets_.Issue(CertifiedUser("billing")), TLS1_3_VERSION)
      .ShakeHandsWith(dialer_, SSL_accept);
  EXPECT_TRUE(StatusSays(dialer_.status, kRefused, "is not made for this use"));
}

TEST_F(TlsSessionTest, ADialerNoticesAPlainAnswer) {
  dialer_.Take("HTTP/1.1 400 Bad Request\r\n");
  EXPECT_EQ(dialer_.status, NoTlsAnswer());
}

}  // namespace
}  // namespace paxos::net::tls_session_test
