// Certificates and keys as OpenSSL holds them. Only the .cc files of net/tls include this.
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/tls/certified.h"
#include "quorate/result.h"

namespace paxos::net {

struct OpenSslFree {
  void operator()(BIO* bio) const { BIO_free(bio); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(GENERAL_NAMES* names) const { GENERAL_NAMES_free(names); }
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(STACK_OF(X509) * borrowed) const { sk_X509_free(borrowed); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
  void operator()(X509_NAME* name) const { X509_NAME_free(name); }
  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
};

template <class T>
using OpenSslPtr = std::unique_ptr<T, OpenSslFree>;
using Certificates = std::vector<OpenSslPtr<X509>>;

// One at least. Errors are kInvalidArgument, and read well behind the name of a file.
Result<Certificates> ParseCertificates(std::string_view pem);
Result<OpenSslPtr<EVP_PKEY>> ParseKey(std::string_view pem);

// None unless exactly one of its URIs names somebody.
std::optional<Certified> CertifiedBy(const X509& certificate);
// The host names and IP addresses among its subject alternative names.
std::vector<std::string> HostsNamedBy(const X509& certificate);
std::time_t BeginOf(const X509& certificate);
std::time_t ExpiryOf(const X509& certificate);

// The reason of the first error that OpenSSL has noted on this thread. Forgets them all.
std::string TakeOpenSslError();

}  // namespace paxos::net
