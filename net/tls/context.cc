#include "net/tls/context.h"

#include <algorithm>

#include "net/tls/x509.h"

namespace paxos::net {
namespace {

// What the other side may show: enough for a certificate and several intermediate authorities.
constexpr long kChainBytesMax = 32 * 1024;

// For TLS 1.2, only ciphers that keep old traffic secret when a key is stolen. All of 1.3 do.
constexpr const char* kCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

Status Unusable(const PemFile& file, const std::string& why) {
  return {ErrorCode::kInvalidArgument, file.path + " " + why};
}

Status RefusedByOpenSsl(const PemFile& file) {
  return Unusable(file, "is refused by OpenSSL: " + TakeOpenSslError());
}

// gRPC's clients give up unless the listener agrees to HTTP/2, and some offer HTTP/1.1 too. So
// HTTP/2 is chosen whenever it is offered, as etcd does.
int ChooseProtocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_size,
                   const unsigned char* offers, unsigned size, void* /*argument*/) {
  const unsigned char* http2 = nullptr;
  for (unsigned at = 0; at < size; at += 1U + offers[at]) {  // OpenSSL has checked the lengths
    const std::string_view offer(reinterpret_cast<const char*>(offers + at + 1), offers[at]);
    if (offer == "h2") http2 = offers + at;
  }
  if (http2 == nullptr) return SSL_TLSEXT_ERR_NOACK;
  *chosen_size = *http2;
  *chosen = http2 + 1;
  return SSL_TLSEXT_ERR_OK;
}

// No session is resumed, so every connection is judged by the authorities of that moment. A
// listener asks for a certificate, and checks it if one is shown.
bool Configure(SSL_CTX* context) {
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_alpn_select_cb(context, ChooseProtocol, nullptr);
  SSL_CTX_set_max_cert_list(context, kChainBytesMax);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  // An intermediate authority may be trusted without its root, which signs for others too.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  const long oldest = std::max<long>(SSL_CTX_get_min_proto_version(context), TLS1_2_VERSION);
  return SSL_CTX_set_min_proto_version(context, oldest) == 1 &&
         SSL_CTX_set_cipher_list(context, kCiphers) == 1;
}

// Clients are told the authorities' names, so that a browser offers no unrelated certificate.
Status Trust(const PemFile& file, TlsContext* made) {
  const Result<Certificates> authorities = ParseCertificates(file.text);
  if (!authorities) return Unusable(file, authorities.error().message());
  SSL_CTX* const context = made->openssl.get();
  for (const OpenSslPtr<X509>& authority : *authorities) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1 ||
        SSL_CTX_add_client_CA(context, authority.get()) != 1) {
      return RefusedByOpenSsl(file);
    }
    made->expiry = std::max(made->expiry, ExpiryOf(*authority));
  }
  if (made->expiry > std::time(nullptr)) return Status::Ok();
  return Unusable(file, "has expired; make a new authority, and new certificates with it");
}

std::string WhyNotValid(int error, const PemFile& authorities) {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "has expired, or its authority has; renew it, or set this machine's clock";
    case X509_V_ERR_INVALID_PURPOSE:
      return "lacks an extended key usage: a server's needs serverAuth and clientAuth, and a "
             "user's clientAuth";
    default:
      return "is not signed by an authority in " + authorities.path + " (" +
             X509_verify_cert_error_string(error) + "); add its authority to that file";
  }
}

Status NotValidBefore(const PemFile& file, std::time_t begin) {
  std::tm time{};
  char text[32] = "";
  if (::gmtime_r(&begin, &time) != nullptr) std::strftime(text, sizeof text, "%F %T", &time);
  return Unusable(file, "is not valid yet, but from " + std::string(text) +
                            " UTC on; if that has passed, set this machine's clock");
}

// Judges our certificate as the other side will, and notes when the first of its chain expires.
Status Verify(const PemFiles& files, const Certificates& chain, int purpose, TlsContext* made,
              std::optional<std::time_t>* begin) {
  const OpenSslPtr<STACK_OF(X509)> shown(sk_X509_new_null());
  for (const OpenSslPtr<X509>& each : chain) sk_X509_push(shown.get(), each.get());
  const OpenSslPtr<X509_STORE_CTX> check(X509_STORE_CTX_new());
  X509_STORE* const store = SSL_CTX_get_cert_store(made->openssl.get());
  if (check == nullptr ||
      X509_STORE_CTX_init(check.get(), store, chain.front().get(), shown.get()) != 1 ||
      X509_STORE_CTX_set_purpose(check.get(), purpose) != 1) {
    return RefusedByOpenSsl(files.certificate);
  }
  if (X509_verify_cert(check.get()) != 1) {
    const int error = X509_STORE_CTX_get_error(check.get());
    const X509* const culprit = X509_STORE_CTX_get_current_cert(check.get());
    if (error == X509_V_ERR_CERT_NOT_YET_VALID && culprit != nullptr)
      return NotValidBefore(files.certificate, begin->emplace(BeginOf(*culprit)));
    return Unusable(files.certificate, WhyNotValid(error, files.authorities));
  }
  const STACK_OF(X509)* const verified = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(verified); ++i) {
    const X509& each = *sk_X509_value(verified, i);
    if (ExpiryOf(each) > made->expiry) continue;
    made->expiry = ExpiryOf(each);
    made->begin = BeginOf(each);
  }
  return Status::Ok();
}

Status Identify(const PemFiles& files, const Certificates& chain, TlsContext* made,
                std::optional<std::time_t>* begin) {
  const std::optional<Certified> who = CertifiedBy(*chain.front());
  if (!who) {
    return Unusable(files.certificate,
                    "names nobody: its subject alternative names need exactly one URI of the form "
                    "quorate://cluster/ID/server/ID or quorate://cluster/ID/user/NAME");
  }
  made->identity = who;
  Status as_dialer = Verify(files, chain, X509_PURPOSE_SSL_CLIENT, made, begin);
  if (!as_dialer.ok() || who->role == Certified::Role::kClient) return as_dialer;
  return Verify(files, chain, X509_PURPOSE_SSL_SERVER, made, begin);
}

Status Show(const PemFiles& files, TlsContext* made, std::optional<std::time_t>* begin) {
  const Result<Certificates> chain = ParseCertificates(files.certificate.text);
  if (!chain) return Unusable(files.certificate, chain.error().message());
  const Result<OpenSslPtr<EVP_PKEY>> key = ParseKey(files.key.text);
  if (!key) return Unusable(files.key, key.error().message());
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    static_cast<void>(TakeOpenSslError());
    return Unusable(files.key, "is not the key of " + files.certificate.path +
                                   "; copy both from the same place");
  }
  if (Status named = Identify(files, *chain, made, begin); !named.ok()) return named;
  SSL_CTX* const context = made->openssl.get();
  bool is_taken = SSL_CTX_use_certificate(context, chain->front().get()) == 1 &&
                  SSL_CTX_use_PrivateKey(context, key->get()) == 1;
  for (std::size_t i = 1; i < chain->size(); ++i)
    is_taken = is_taken && SSL_CTX_add1_chain_cert(context, (*chain)[i].get()) == 1;
  return is_taken ? Status::Ok() : RefusedByOpenSsl(files.certificate);
}

}  // namespace

Result<TlsContext> MakeTlsContext(const PemFiles& files, std::optional<std::time_t>* begin) {
  TlsContext made{.openssl = OpenSslPtr<SSL_CTX>(SSL_CTX_new(TLS_method()))};
  if (made.openssl == nullptr || !Configure(made.openssl.get()))
    return Status(ErrorCode::kInternal, "set up OpenSSL: " + TakeOpenSslError());
  if (Status trusted = Trust(files.authorities, &made); !trusted.ok()) return trusted;
  if (files.certificate.path.empty()) return made;
  if (Status shown = Show(files, &made, begin); !shown.ok()) return shown;
  return made;
}

}  // namespace paxos::net
