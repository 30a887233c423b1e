#include "net/tls/wanted_cluster.h"

#include <openssl/err.h>

#include <charconv>
#include <memory>

#include "net/tls/x509.h"

namespace paxos::net::detail {
namespace {

constexpr std::string_view kProtocolPrefix = "quorate/";

// Ends the handshake in any case. Our protocol is the first, after the lengths of list and name.
int NoteWantedCluster(SSL* ssl, int* /*alert*/, void* /*argument*/) {
  constexpr std::size_t kLengthsBytes = 3;
  const unsigned char* bytes = nullptr;
  std::size_t size = 0;
  SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &bytes, &size);
  if (size <= kLengthsBytes) return SSL_CLIENT_HELLO_ERROR;
  const std::string_view name = std::string_view(reinterpret_cast<const char*>(bytes), size)
                                    .substr(kLengthsBytes, bytes[kLengthsBytes - 1]);
  if (name.starts_with(kProtocolPrefix)) {
    std::from_chars(name.data() + kProtocolPrefix.size(), name.data() + name.size(),
                    *static_cast<std::uint64_t*>(SSL_get_app_data(ssl)));
  }
  return SSL_CLIENT_HELLO_ERROR;
}

}  // namespace

std::string ProtocolsFor(ClusterId cluster) {
  const std::string name = std::string(kProtocolPrefix) + std::to_string(cluster.value());
  return static_cast<char>(name.size()) + name;
}

std::optional<ClusterId> ClusterInHandshake(std::string_view bytes) {
  static SSL_CTX* const context = [] {
    SSL_CTX* const made = SSL_CTX_new(TLS_server_method());
    if (made != nullptr) SSL_CTX_set_client_hello_cb(made, NoteWantedCluster, nullptr);
    return made;
  }();
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl(SSL_new(context), SSL_free);
  OpenSslPtr<BIO> in(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  OpenSslPtr<BIO> out(BIO_new(BIO_s_null()));
  ERR_clear_error();
  if (ssl == nullptr || in == nullptr || out == nullptr) return std::nullopt;
  BIO_set_mem_eof_return(in.get(), -1);
  SSL_set_bio(ssl.get(), in.release(), out.release());
  std::uint64_t cluster = 0;
  SSL_set_app_data(ssl.get(), &cluster);
  const int error = SSL_get_error(ssl.get(), SSL_accept(ssl.get()));
  ERR_clear_error();
  return error == SSL_ERROR_WANT_READ ? std::nullopt : std::optional(ClusterId{cluster});
}

}  // namespace paxos::net::detail
