// The certificates, the rules and the audit log of a lockd: --tls, --access and --audit. It follows
// the rules' file while the server runs, as the shell follows the certificates. A file that is
// wrong leaves what was read before in use.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "lockservice/access/access.h"
#include "lockservice/client/identity_io.h"
#include "lockservice/lockd/audit_file.h"
#include "lockservice/lockd/run_plan.h"
#include "net/runtime.h"
#include "net/tls/tls.h"

namespace lockservice {

class Protection {
 public:
  // Both must outlive it.
  Protection(paxos::net::Runtime& runtime, const ServeFlags& flags)
      : flags_(flags), each_second_(runtime) {}
  ~Protection();
  Protection(const Protection&) = delete;
  Protection& operator=(const Protection&) = delete;

  // Before everything else. kForeign: the certificate is not this node's.
  paxos::Status Open(const RunPlan& plan);
  // At SIGHUP: whether or not they have changed.
  void OpenFilesAgain();
  // Notes in the audit log that a file was read again.
  void AuditReload(const std::string& path, const paxos::Status& reloaded);

  void AuditForce(const detail::Force& force) {
    if (audit_) audit_->RecordForce(force);
  }

  [[nodiscard]] std::shared_ptr<paxos::net::Tls> tls() const { return tls_; }
  [[nodiscard]] bool admits_plain() const { return flags_.insecure; }
  [[nodiscard]] Access& access() { return access_; }
  [[nodiscard]] bool has_rules() const { return access_.rules().has_value(); }
  // False from a reload of the access file that failed until one succeeds.
  [[nodiscard]] bool has_current_rules() const { return has_current_rules_; }
  // Whether there is nothing to check and nothing to record.
  [[nodiscard]] bool is_open_to_all() const { return tls_ == nullptr && !audit_; }
  // With which this server calls the others for its doors.
  [[nodiscard]] ClientIdentity identity() const;

 private:
  // Differs once a file was written or replaced.
  using FileVersion = std::array<std::uint64_t, 4>;
  static FileVersion VersionOf(const std::string& path);

  paxos::Status OpenAudit();
  paxos::Status LoadCertificates(const RunPlan& plan);
  paxos::Status LoadRules();
  void OnSecond();
  void ReloadRules();
  void Tell(const char* what, const std::string& path, const paxos::Status& reloaded);

  const ServeFlags& flags_;
  std::optional<AuditFile> audit_file_;
  std::optional<AuditLog> audit_;
  std::shared_ptr<paxos::net::Tls> tls_;
  paxos::ClusterId cluster_{};
  Access access_;
  FileVersion rules_version_{};
  bool has_current_rules_ = true;
  paxos::net::Timer each_second_;
  paxos::Instant next_summary_{};
};

}  // namespace lockservice
