#include "net/service/admin/certificate_watch.h"

#include <chrono>
#include <utility>

#include "net/tls/early_certificate.h"

namespace paxos::service::detail {
namespace {

constexpr std::chrono::seconds kLookAtFilesEvery{1};
constexpr std::chrono::days kWarnBeforeExpiry{30};

}  // namespace

CertificateWatch::CertificateWatch(net::Runtime& runtime, std::shared_ptr<net::Tls> tls,
                                   std::string folder, Log log, OnReload on_reload)
    : tls_(std::move(tls)),
      folder_(std::move(folder)),
      log_(std::move(log)),
      on_reload_(std::move(on_reload)),
      look_(runtime) {
  Look();
}

void CertificateWatch::Look() {
  look_.SetAfter(kLookAtFilesEvery, [this] { Look(); });
  if (tls_->HaveFilesChanged()) Reload();
  WarnOfExpiry();
}

void CertificateWatch::Reload() {
  const Status reloaded = tls_->Reload();
  next_warning_ = {};
  if (reloaded.ok()) {
    log_(Severity::kInfo, "reloaded the certificates: " + folder_);
  } else {
    log_(Severity::kError, "going on with the old certificates: " + reloaded.message());
    if (net::IsNotValidYet(net::TlsFiles::In(folder_)))
      log_(Severity::kInfo, "the new certificate will be used as soon as it is valid");
  }
  if (on_reload_) on_reload_(reloaded);
}

void CertificateWatch::WarnOfExpiry() {
  const Instant now = net::Now();
  const Duration left = tls_->TimeUntilExpiry();
  if (left > kWarnBeforeExpiry || now < next_warning_) return;
  next_warning_ = now + std::chrono::days{1};
  const auto hours = std::chrono::floor<std::chrono::hours>(left).count();
  const std::string when = hours < 0    ? "has expired"
                           : hours < 48 ? "expires in " + std::to_string(hours) + " h"
                                        : "expires in " + std::to_string(hours / 24) + " days";
  log_(Severity::kWarning, "the certificate in " + folder_ + " or its authority " + when +
                               ", and no new connection can be made without it. Put a new one "
                               "there; the server reads it without a restart");
}

}  // namespace paxos::service::detail
