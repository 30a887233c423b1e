#include "net/tls/x509.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>

namespace paxos::net {
namespace {

OpenSslPtr<BIO> ReaderOf(std::string_view pem) {
  ERR_clear_error();
  return OpenSslPtr<BIO>(
      BIO_new_mem_buf(pem.empty() ? "" : pem.data(), static_cast<int>(pem.size())));
}

// Without it, OpenSSL would ask at the terminal.
int NoPassword(char* /*buffer*/, int /*size*/, int /*is_writing*/, void* /*data*/) { return -1; }

// The subject alternative names of one type, which must be one whose value is a string.
std::vector<std::string> AlternativeNames(const X509& certificate, int wanted_type) {
  const OpenSslPtr<GENERAL_NAMES> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> found;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type != wanted_type) continue;
    const auto* text = static_cast<const ASN1_STRING*>(value);
    found.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                       static_cast<std::size_t>(ASN1_STRING_length(text)));
  }
  return found;
}

std::time_t SecondsOf(const ASN1_TIME* moment) {
  std::tm time{};
  return ASN1_TIME_to_tm(moment, &time) == 1 ? ::timegm(&time) : 0;
}

}  // namespace

Result<Certificates> ParseCertificates(std::string_view pem) {
  const OpenSslPtr<BIO> reader = ReaderOf(pem);
  Certificates certificates;
  while (X509* next = PEM_read_bio_X509(reader.get(), nullptr, NoPassword, nullptr))
    certificates.emplace_back(next);
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = TakeOpenSslError();
  if (is_at_end && !certificates.empty()) return certificates;
  return Status(ErrorCode::kInvalidArgument,
                is_at_end ? "holds no certificate in the PEM format; copy it again"
                          : "is cut short or damaged (" + reason + "); copy it again");
}

Result<OpenSslPtr<EVP_PKEY>> ParseKey(std::string_view pem) {
  const OpenSslPtr<BIO> reader = ReaderOf(pem);
  OpenSslPtr<EVP_PKEY> key(PEM_read_bio_PrivateKey(reader.get(), nullptr, NoPassword, nullptr));
  ERR_clear_error();
  if (key != nullptr) return key;
  return Status(ErrorCode::kInvalidArgument,
                "holds no whole key in the PEM format, or one with a password; copy it again, "
                "without a password");
}

std::optional<Certified> CertifiedBy(const X509& certificate) {
  std::optional<Certified> found;
  for (const std::string& uri : AlternativeNames(certificate, GEN_URI)) {
    const std::optional<Certified> named = ParseCertifiedUri(uri);
    if (!named) continue;
    if (found) return std::nullopt;
    found = named;
  }
  return found;
}

std::vector<std::string> HostsNamedBy(const X509& certificate) {
  std::vector<std::string> hosts = AlternativeNames(certificate, GEN_DNS);
  for (const std::string& bytes : AlternativeNames(certificate, GEN_IPADD)) {
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) continue;
    const int family = bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6;
    char text[INET6_ADDRSTRLEN] = "";
    if (::inet_ntop(family, bytes.data(), text, sizeof text) != nullptr) hosts.emplace_back(text);
  }
  return hosts;
}

std::time_t BeginOf(const X509& certificate) {
  return SecondsOf(X509_get0_notBefore(&certificate));
}

std::time_t ExpiryOf(const X509& certificate) {
  return SecondsOf(X509_get0_notAfter(&certificate));
}

std::string TakeOpenSslError() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "no reason given";
}

}  // namespace paxos::net
