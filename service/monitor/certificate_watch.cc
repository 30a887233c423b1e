#include "service/monitor/certificate_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/tls/early_certificate.h"
#include "paxos/status/health.h"

namespace paxos::service::detail {
namespace {

constexpr std::chrono::seconds kLookAtFilesEvery{1};
constexpr std::chrono::days kWarnBeforeExpiry{30};

}  // namespace

// Tools that renew short-lived certificates do so when a third of their life is left.
void AddCertificate(NodeStatus& status, const net::Tls& tls) {
  using enum VerdictCause;
  using paxos::detail::AddBarrier;
  using paxos::detail::AddWarning;
  constexpr const char* kRenew = "Put a new one into its folder, which it reads without a restart";
  const net::Tls::Standing standing = tls.standing();
  status.certificate_left = standing.left;
  if (standing.left <= Duration{})
    AddBarrier(status, kNoCertificate,
               "its certificate or the authority has expired, so no new client or peer can connect",
               kRenew);
  else if (!standing.names_group)
    AddBarrier(
        status, kNoCertificate,
        "its host's certificate does not name this group, so no new client or peer can connect",
        "Issue one that does, or move the group away");
  else if (standing.left < std::min<std::chrono::seconds>(kWarnBeforeExpiry, standing.life / 4))
    AddWarning(status, kCertificateExpiry, "its certificate or the authority expires soon", kRenew);
  if (standing.reload.ok()) return;
  AddWarning(status, kCertificateFiles,
             "it goes on with its old certificates: " + standing.reload.message(),
             "Mend the files before it restarts");
}

CertificateWatch::CertificateWatch(net::Runtime& runtime, std::shared_ptr<net::Tls> tls,
                                   std::string folder, Log log, OnReload on_reload,
                                   ListGroups groups)
    : tls_(std::move(tls)),
      folder_(std::move(folder)),
      log_(std::move(log)),
      on_reload_(std::move(on_reload)),
      groups_(std::move(groups)),
      look_(runtime) {
  Look();
}

void CertificateWatch::Look() {
  look_.SetAfter(kLookAtFilesEvery, [this] { Look(); });
  if (tls_->HaveFilesChanged() || (refused_for_ && *refused_for_ != groups_())) Reload();
  WarnOfExpiry();
}

void CertificateWatch::Reload() {
  const std::vector<std::string> groups = groups_ ? groups_() : std::vector<std::string>();
  const Status reloaded = tls_->ReloadFor(groups);
  refused_for_ = groups_ && !reloaded.ok() ? std::optional(groups) : std::nullopt;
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
