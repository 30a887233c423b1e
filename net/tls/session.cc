#include "net/tls/session.h"

#include <openssl/err.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "net/loop/address.h"
#include "net/tls/context.h"
#include "net/tls/failure.h"
#include "net/tls/retired.h"
#include "net/tls/tls.h"
#include "net/tls/wanted_cluster.h"
#include "net/tls/x509.h"

namespace paxos::net {
namespace {

// A listener that refuses a handshake answers with an alert, which begins so.
constexpr char kAlertByte = '\x15';

TlsSession& SessionOf(BIO* bio) { return *static_cast<TlsSession*>(BIO_get_data(bio)); }

// By the file beside the certificates, or by the register of a host.
bool IsRetired(const Certified& who, const TlsContext& files, const detail::RetiredNames* names) {
  return files.retired_users->contains(who.user) || (names != nullptr && names->Has(who));
}

// When the first certificate of the other side's chain expires.
std::time_t ExpiryOfOtherSide(const SSL& ssl) {
  const STACK_OF(X509)* const theirs = SSL_get0_verified_chain(&ssl);
  std::time_t expiry = std::numeric_limits<std::time_t>::max();
  for (int i = 0; i < sk_X509_num(theirs); ++i)
    expiry = std::min(expiry, ExpiryOf(*sk_X509_value(theirs, i)));
  return expiry;
}

}  // namespace

Status NoTlsAnswer() {
  return Status(
             ErrorCode::kUnavailable,
             "the other side does not answer in TLS: give it certificates, or connect without TLS. "
             "If it has them, it is starting or stopping, or has too many connections")
      .WithReason(ErrorReason::kNoTls);
}

TlsSession::TlsSession(const Tls& tls, End end, std::string* wire)
    : tls_(tls.shared_from_this()),
      loads_(tls.loads()),
      end_(end),
      wire_(wire),
      ssl_(SSL_new(tls.context().openssl.get())) {
  BIO* const bio = ssl_ != nullptr ? NewBio() : nullptr;
  if (bio == nullptr) {
    stage_ = Stage::kOver;
    return;
  }
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_verify(ssl_, SSL_get_verify_mode(ssl_), VerifyNotRetired);
  (end == End::kDialer ? SSL_set_connect_state : SSL_set_accept_state)(ssl_);
}

TlsSession::~TlsSession() { SSL_free(ssl_); }

// OpenSSL reads from `unread_` and writes to `wire_`. Its own memory BIO (its word for a source or
// sink of bytes) would copy each byte once more, and keep its largest size.
BIO* TlsSession::NewBio() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session");
    if (made == nullptr) return made;
    BIO_meth_set_read_ex(made, [](BIO* bio, char* out, std::size_t room, std::size_t* got) {
      std::string_view& unread = SessionOf(bio).unread_;
      *got = unread.copy(out, room);
      unread.remove_prefix(*got);
      BIO_clear_retry_flags(bio);
      if (*got == 0) BIO_set_retry_read(bio);
      return *got > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(made, [](BIO* bio, const char* in, std::size_t size, std::size_t* taken) {
      SessionOf(bio).wire_->append(in, size);
      *taken = size;
      return 1;
    });
    BIO_meth_set_ctrl(made, [](BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) {
      return command == BIO_CTRL_FLUSH ? 1L : 0L;
    });
    return made;
  }();
  BIO* const bio = method != nullptr ? BIO_new(method) : nullptr;
  if (bio == nullptr) return nullptr;
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

// OpenSSL refuses only a name that is too long for DNS. The handshake goes on without that one.
void TlsSession::AskFor(std::string host) {
  if (host.ends_with('.')) host.pop_back();
  if (ssl_ == nullptr || host.empty() || IsNumeric({.host = host})) return;
  if (SSL_set_tlsext_host_name(ssl_, host.c_str()) != 1) ERR_clear_error();
}

void TlsSession::AskForCluster(ClusterId cluster) {
  if (ssl_ == nullptr || cluster == ClusterId{}) return;
  const std::string protocols = detail::ProtocolsFor(cluster);
  SSL_set_alpn_protos(ssl_, reinterpret_cast<const unsigned char*>(protocols.data()),
                      static_cast<unsigned>(protocols.size()));
}

Status TlsSession::Decrypt(std::string_view bytes, std::string* plain) {
  if (stage_ == Stage::kOver) return {ErrorCode::kUnavailable, "TLS has ended, or could not begin"};
  const bool is_tls = bytes.empty() || BeginsTls(bytes) || bytes.starts_with(kAlertByte);
  if (awaits_first_answer() && !is_tls) return Fail(NoTlsAnswer());
  ERR_clear_error();
  unread_ = bytes;
  Status status = is_shaking_hands() ? ShakeHands() : Status::Ok();
  if (is_established()) status = CheckStillAccepted();
  if (is_established()) status = ReadRecords(plain);
  unread_ = {};
  return status;
}

// Within the handshake, so that the other side gets an alert with the reason.
int TlsSession::VerifyNotRetired(int is_valid, X509_STORE_CTX* check) {
  if (is_valid != 1 || X509_STORE_CTX_get_error_depth(check) != 0) return is_valid;
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const std::optional<Certified> who = CertifiedBy(*X509_STORE_CTX_get0_cert(check));
  if (!who) return 1;
  const Tls& tls = *SessionOf(SSL_get_rbio(ssl)).tls_;
  if (tls.retired() != nullptr) tls.retired()->NoteSeen(*who);
  if (!IsRetired(*who, tls.context(), tls.retired())) return 1;
  X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
  return 0;
}

bool TlsSession::IsStillTrusted() const {
  STACK_OF(X509)* const theirs = SSL_get0_verified_chain(ssl_);
  if (sk_X509_num(theirs) <= 0) return true;  // it has shown no certificate
  const TlsContext context = tls_->context();
  const OpenSslPtr<X509_STORE_CTX> check(X509_STORE_CTX_new());
  X509_STORE* const authorities = SSL_CTX_get_cert_store(context.openssl.get());
  if (check == nullptr ||
      X509_STORE_CTX_init(check.get(), authorities, sk_X509_value(theirs, 0), theirs) != 1)
    return false;
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  const bool is_trusted = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return is_trusted;
}

Status TlsSession::CheckStillAccepted() {
  if (user_expiry_ && std::time(nullptr) > *user_expiry_)
    return Fail({ErrorCode::kNotPermitted, "TLS: the other side's certificate has expired"});
  const std::uint64_t loads = tls_->loads();
  const bool has_reloaded = std::exchange(trusted_at_, loads) != loads;
  if (has_reloaded && !IsStillTrusted()) {
    return Fail({ErrorCode::kNotPermitted,
                 "TLS: the authority of the other side's certificate is no longer in ca.crt"});
  }
  const detail::RetiredNames* const retired = tls_->retired();
  const std::uint64_t changes = retired != nullptr ? retired->changes() : 0;
  if (std::exchange(retirements_, changes) == changes && !has_reloaded) return Status::Ok();
  if (!certified_ || !IsRetired(*certified_, tls_->context(), retired)) return Status::Ok();
  return Fail({ErrorCode::kNotPermitted, "TLS: " + ShortText(*certified_) + " is retired"});
}

Status TlsSession::ShakeHands() {
  const std::size_t offered = unread_.size();
  const int result = SSL_do_handshake(ssl_);
  handshake_bytes_ += offered - unread_.size();
  if (result != 1 && SSL_get_error(ssl_, result) != SSL_ERROR_WANT_READ)
    return Fail(ExplainTlsFailure(*ssl_));
  if (handshake_bytes_ > kHandshakeBytesMax)
    return Fail({ErrorCode::kNotPermitted, "TLS: the other side's handshake is over 64 KiB"});
  if (result != 1) return Status::Ok();
  stage_ = Stage::kEstablished;
  if (const X509* shown = SSL_get0_peer_certificate(ssl_))
    certified_ = tls_->InGroup(CertifiedBy(*shown));
  if (certified_ && certified_->role == Certified::Role::kClient)
    user_expiry_ = ExpiryOfOtherSide(*ssl_);
  return Status::Ok();
}

bool TlsSession::IsOutdated() const {
  if (ExpiryOfOtherSide(*ssl_) < std::time(nullptr)) return true;
  return tls_->loads() != loads_ || tls_->TimeUntilExpiry() < Duration{};
}

Status TlsSession::ReadRecords(std::string* plain) {
  char record[SSL3_RT_MAX_PLAIN_LENGTH];
  std::size_t got = 0;
  plain->reserve(plain->size() + unread_.size());
  while (SSL_read_ex(ssl_, record, sizeof record, &got) == 1) {
    plain->append(record, got);
    if (unread_.empty() && SSL_has_pending(ssl_) == 0) return Status::Ok();
  }
  switch (SSL_get_error(ssl_, 0)) {
    case SSL_ERROR_WANT_READ:
      return Status::Ok();
    case SSL_ERROR_ZERO_RETURN:
      return {ErrorCode::kUnavailable, "closed by the other side"};
    default:
      return Fail(ExplainTlsFailure(*ssl_));
  }
}

Status TlsSession::Encrypt(std::string_view plain) {
  if (plain.empty()) return Status::Ok();
  if (Status accepted = CheckStillAccepted(); !accepted.ok()) return accepted;
  ERR_clear_error();
  std::size_t taken = 0;
  if (SSL_write_ex(ssl_, plain.data(), plain.size(), &taken) == 1) return Status::Ok();
  return Fail(ExplainTlsFailure(*ssl_));
}

void TlsSession::SayGoodbye() {
  if (std::exchange(stage_, Stage::kOver) != Stage::kEstablished) return;
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

Status TlsSession::Fail(Status why) {
  stage_ = Stage::kOver;
  return why;
}

}  // namespace paxos::net
