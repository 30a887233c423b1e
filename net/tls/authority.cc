#include "net/tls/authority.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <utility>

#include "net/loop/address.h"
#include "net/tls/tls.h"
#include "net/tls/x509.h"

namespace paxos::net {
namespace {

constexpr std::size_t kHostBytesMax = 253;

// By OpenSSL's number, in the syntax of its configuration files.
using Extensions = std::vector<std::pair<int, std::string>>;

struct Draft {
  std::string common_name{};
  CertificateLife life{};
  Extensions extensions{};
};

// Both null: the certificate signs itself.
struct Signer {
  X509* certificate = nullptr;
  EVP_PKEY* key = nullptr;
};

Status NotMade() { return {ErrorCode::kInternal, "make a certificate: " + TakeOpenSslError()}; }

// 0: the system gave no random bytes.
std::uint64_t DrawSerial() {
  std::uint64_t serial = 0;
  return RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1 ? serial : 0;
}

bool Describe(const Draft& draft, X509* certificate) {
  const auto* name = reinterpret_cast<const unsigned char*>(draft.common_name.c_str());
  const std::uint64_t serial = DrawSerial();
  const OpenSslPtr<X509_NAME> subject(X509_NAME_new());
  return serial != 0 && subject != nullptr && X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial) == 1 &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), draft.life.begin.count()) != nullptr &&
         X509_gmtime_adj(X509_getm_notAfter(certificate), draft.life.end.count()) != nullptr &&
         X509_NAME_add_entry_by_NID(subject.get(), NID_commonName, MBSTRING_ASC, name, -1, -1, 0) ==
             1 &&
         X509_set_subject_name(certificate, subject.get()) == 1;
}

bool Sign(const Extensions& extensions, const Signer& signer, X509* certificate) {
  if (X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate)) != 1)
    return false;
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer.certificate, certificate, nullptr, nullptr, 0);
  for (const auto& [number, value] : extensions) {
    const OpenSslPtr<X509_EXTENSION> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, number, value.c_str()));
    if (extension == nullptr || X509_add_ext(certificate, extension.get(), -1) != 1) return false;
  }
  // Without a digest, OpenSSL takes the one that goes with the signer's key.
  return X509_sign(certificate, signer.key, nullptr) > 0;
}

// Empty if `write` fails.
template <class Write>
std::string PemBy(const Write& write) {
  const OpenSslPtr<BIO> out(BIO_new(BIO_s_mem()));
  if (out == nullptr || write(out.get()) != 1) return {};
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

Result<CertificateAndKey> MakeCertificate(const Draft& draft, Signer signer) {
  const OpenSslPtr<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const OpenSslPtr<X509> certificate(X509_new());
  if (key == nullptr || certificate == nullptr) return NotMade();
  if (signer.key == nullptr) signer = {certificate.get(), key.get()};
  if (!Describe(draft, certificate.get()) || X509_set_pubkey(certificate.get(), key.get()) != 1 ||
      !Sign(draft.extensions, signer, certificate.get())) {
    return NotMade();
  }
  CertificateAndKey made;
  made.certificate = PemBy([&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); });
  made.key = PemBy([&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  if (made.certificate.empty() || made.key.empty()) return NotMade();
  return made;
}

// Everything is checked first, since a comma in a name would begin another name.
Result<std::string> AlternativeNamesOf(const CertificateOrder& order) {
  if (ParseCertifiedUri(UriOf(order.who)) != order.who)
    return Status(ErrorCode::kInvalidArgument, "no certificate can name " + ShortText(order.who));
  std::string names = "URI:" + UriOf(order.who);
  for (const std::string& given : order.hosts) {
    const Result<std::string> host = CertifiableHost(given);
    if (!host) return host.error();
    names += (IsNumeric({.host = *host}) ? ",IP:" : ",DNS:") + *host;
  }
  return names;
}

// A server also dials, so its certificate is good for both ends of a connection.
Draft DraftOf(const CertificateOrder& order, const std::string& names) {
  const bool is_server = order.who.role == Certified::Role::kServer;
  const std::string server =
      order.who.host.empty() ? "Quorate node " + ShortText(order.who.node) : order.who.host;
  return {.common_name = is_server ? server : order.who.user,
          .life = order.life,
          .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                         {NID_key_usage, "critical,digitalSignature"},
                         {NID_ext_key_usage, is_server ? "serverAuth,clientAuth" : "clientAuth"},
                         {NID_subject_key_identifier, "hash"},
                         {NID_authority_key_identifier, "keyid,issuer"},
                         {NID_subject_alt_name, names}}};
}

}  // namespace

// Its name is drawn, so that two authorities in one file are told apart.
Result<CertificateAndKey> MakeAuthority(const CertificateLife& life) {
  detail::KeepOpenSslAtExit();
  return MakeCertificate({.common_name = "Quorate authority " + std::to_string(DrawSerial()),
                          .life = life,
                          .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                         {NID_key_usage, "critical,keyCertSign,cRLSign"},
                                         {NID_subject_key_identifier, "hash"}}},
                         {});
}

Result<CertificateAndKey> IssueCertificate(const CertificateAndKey& authority,
                                           const CertificateOrder& order) {
  detail::KeepOpenSslAtExit();
  const Result<std::string> names = AlternativeNamesOf(order);
  if (!names) return names.error();
  const Result<Certificates> candidates = ParseCertificates(authority.certificate);
  if (!candidates) return candidates.error().Annotate("the authority's certificate");
  const Result<OpenSslPtr<EVP_PKEY>> key = ParseKey(authority.key);
  if (!key) return key.error().Annotate("the authority's key");
  for (const OpenSslPtr<X509>& candidate : *candidates) {
    if (EVP_PKEY_eq(X509_get0_pubkey(candidate.get()), key->get()) == 1)
      return MakeCertificate(DraftOf(order, *names), {candidate.get(), key->get()});
  }
  return Status(ErrorCode::kInvalidArgument,
                "the authority's key is not that of its certificate; restore both from one copy");
}

Result<std::string> CertifiableHost(const std::string& host) {
  const std::string without_zone = host.substr(0, host.find('%'));
  in6_addr address{};
  char text[INET6_ADDRSTRLEN] = "";
  if (::inet_pton(AF_INET6, without_zone.c_str(), &address) == 1)
    return std::string(::inet_ntop(AF_INET6, &address, text, sizeof text));
  const std::string_view name = std::string_view(host).substr(host.starts_with("*.") ? 2 : 0);
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  if (!name.empty() && host.size() <= kHostBytesMax && std::ranges::all_of(name, is_allowed))
    return host;
  return Status(ErrorCode::kInvalidArgument,
                "\"" + host + "\" is no host: say a name or an IP address, without a port");
}

std::vector<std::string> HostsInCertificate(const std::string& pem) {
  const Result<Certificates> certificates = ParseCertificates(pem);
  return certificates ? HostsNamedBy(*certificates->front()) : std::vector<std::string>{};
}

std::optional<Certified> detail::CertifiedInCertificate(const std::string& pem) {
  const Result<Certificates> certificates = ParseCertificates(pem);
  return certificates ? CertifiedBy(*certificates->front()) : std::nullopt;
}

// Damage behind the first certificate must not hide who signed it.
bool detail::IsSignedByAnother(const CertificateAndKey& pair) {
  const std::string_view pem = pair.certificate;
  const Result<Certificates> first =
      ParseCertificates(pem.substr(0, pem.find("-----BEGIN", pem.find("-----END CERTIFICATE"))));
  const Result<OpenSslPtr<EVP_PKEY>> key = ParseKey(pair.key);
  const bool is_foreign = first && key && X509_verify(first->front().get(), key->get()) != 1;
  ERR_clear_error();
  return is_foreign;
}

}  // namespace paxos::net
