#include "net/tls/failure.h"

#include <openssl/err.h>

#include <string>

#include "net/tls/wanted_cluster.h"
#include "net/tls/x509.h"

namespace paxos::net {
namespace {

constexpr int kNoSuchProtocolAlert = SSL_AD_REASON_OFFSET + SSL_AD_NO_APPLICATION_PROTOCOL;

std::string AboutTheirCertificate(long error) {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "has expired; renew it, or set this machine's clock";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "is not valid yet; check this machine's clock";
    case X509_V_ERR_CERT_REVOKED:
      return "is that of a host or a user that is retired";
    case X509_V_ERR_INVALID_PURPOSE:
      return "is not made for this use: a server's needs the extended key usages serverAuth and "
             "clientAuth, and a user's clientAuth";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return "is signed by an unknown authority; both sides need the same ca.crt";
    default:
      return std::string("is not valid: ") + X509_verify_cert_error_string(error);
  }
}

std::string AboutTheError() {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const std::string words = TakeOpenSslError();
  switch (reason) {
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "the other side does not know the authority of our certificate; both sides need the "
             "same ca.crt";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "the other side says that our certificate has expired; renew it, or set that "
             "machine's clock";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
      return "the other side says that the name in our certificate is retired; get a certificate "
             "with another name";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return "the other side does not accept our certificate (" + words +
             "); check its clock, its ca.crt, and the host name that it asked for";
    case kNoSuchProtocolAlert:
      return detail::kNoSuchGroupWords;
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return "the two sides have no version in common; use TLS 1.2 or later";
    default:
      return words;
  }
}

}  // namespace

Status ExplainTlsFailure(const SSL& ssl) {
  const bool lacks_group = ERR_GET_REASON(ERR_peek_error()) == kNoSuchProtocolAlert;
  std::string why = AboutTheError();
  if (const long error = SSL_get_verify_result(&ssl); error != X509_V_OK)
    why = "the other side's certificate " + AboutTheirCertificate(error);
  return Status(ErrorCode::kNotPermitted, "TLS: " + why)
      .WithReason(lacks_group ? ErrorReason::kNoSuchGroup : ErrorReason::kUnspecified);
}

}  // namespace paxos::net
