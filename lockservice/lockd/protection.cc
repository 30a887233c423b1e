#include "lockservice/lockd/protection.h"

#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <chrono>
#include <utility>

#include "net/tls/early_certificate.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

constexpr std::chrono::seconds kLookAtFilesEvery{1};
constexpr std::chrono::seconds kCountRefusalsFor{10};

}  // namespace

Protection::~Protection() {
  if (audit_) audit_->Summarize();
}

// ---- the start ------------------------------------------------------------------------------

Status Protection::Open(const RunPlan& plan) {
  cluster_ = plan.cluster;
  if (Status loaded = LoadCertificates(plan); !loaded.ok()) return loaded;
  if (Status opened = OpenAudit(); !opened.ok()) return opened;
  AccessOptions options{.cluster = plan.cluster,
                        .needs_certificate = tls_ != nullptr && !flags_.insecure,
                        .audit = audit_ ? &*audit_ : nullptr};
  // The server's loop replaces these by the members that the log has.
  for (const ClusterNode& node : plan.nodes) options.members.insert(node.id);
  access_ = Access(std::move(options));
  if (Status loaded = LoadRules(); !loaded.ok()) return loaded;
  if (tls_ != nullptr && flags_.insecure) {
    spdlog::warn(
        "--insecure: whoever reaches the peer port can still act as a server. Leave it out once "
        "all servers have --tls");
  }
  if (!is_open_to_all()) OnSecond();
  return Status::Ok();
}

Status Protection::LoadCertificates(const RunPlan& plan) {
  if (flags_.tls_directory.empty()) return Status::Ok();
  paxos::net::AwaitCertificate(flags_.tls_directory,
                               [](const std::string& line) { spdlog::warn("{}", line); });
  auto tls = paxos::net::Tls::Load(flags_.tls_directory);
  if (!tls.has_value()) return {ErrorCode::kInvalidArgument, "--tls: " + tls.error().message()};
  const paxos::net::Certified own{plan.cluster, paxos::net::Certified::Role::kServer, plan.self.id};
  const std::optional<paxos::net::Certified> named = (*tls)->identity();
  if (named != own) {
    return {
        named ? ErrorCode::kForeign : ErrorCode::kInvalidArgument,  // a copy may be under way
        "--tls: " + flags_.tls_directory + " has " +
            (named ? "the certificate of " + ShortText(*named) : "no tls.crt") + ", and " +
            plan.self.name + " needs that of " + ShortText(own) +
            (plan.has_joined ? "; it is in joined/ of the folder of `lockd certs`, which makes it "
                               "there when it is given the cluster's endpoints"
                             : "; `lockd certs` makes it")};
  }
  tls_ = *std::move(tls);
  return Status::Ok();
}

Status Protection::OpenAudit() {
  if (flags_.audit_file.empty()) return Status::Ok();
  if (Status opened = audit_file_.emplace(flags_.audit_file).Open(); !opened.ok()) return opened;
  audit_.emplace(flags_.audits_all ? AuditScope::kAll : AuditScope::kUsual,
                 [this](std::string line) { audit_file_->Write(std::move(line)); });
  return Status::Ok();
}

// The version is taken first, so that a write during the reading is noticed at the next look.
Status Protection::LoadRules() {
  if (flags_.access_file.empty()) return Status::Ok();
  rules_version_ = VersionOf(flags_.access_file);
  paxos::Result<Rules> rules = ReadRules(flags_.access_file);
  if (!rules.has_value()) return rules.error();
  access_.SetRules(*std::move(rules));
  return Status::Ok();
}

ClientIdentity Protection::identity() const {
  return {.tls = tls_,
          .follows_files = false,
          .falls_back_to_plain = flags_.insecure,
          .cluster = cluster_};
}

// ---- while it runs --------------------------------------------------------------------------

Protection::FileVersion Protection::VersionOf(const std::string& path) {
  struct stat file {};
  if (stat(path.c_str(), &file) != 0) return {};
  return {file.st_ino, static_cast<std::uint64_t>(file.st_size),
          static_cast<std::uint64_t>(file.st_ctim.tv_sec),
          static_cast<std::uint64_t>(file.st_ctim.tv_nsec)};
}

void Protection::OnSecond() {
  each_second_.SetAfter(kLookAtFilesEvery, [this] { OnSecond(); });
  if (access_.rules() && VersionOf(flags_.access_file) != rules_version_) ReloadRules();
  const paxos::Instant now = paxos::net::Now();
  if (!audit_ || now < next_summary_) return;
  next_summary_ = now + kCountRefusalsFor;
  audit_->Summarize();
}

void Protection::OpenFilesAgain() {
  if (audit_) {
    audit_->Summarize();
    Tell("audit file", flags_.audit_file, audit_file_->Open());
  }
  if (access_.rules()) ReloadRules();
}

void Protection::ReloadRules() {
  const Status loaded = LoadRules();
  has_current_rules_ = loaded.ok();
  Tell("rules", flags_.access_file, loaded);
}

void Protection::Tell(const char* what, const std::string& path, const Status& reloaded) {
  if (reloaded.ok()) {
    spdlog::info("reloaded the {}: {}", what, path);
  } else {
    spdlog::error("going on with the old {}: {}", what, reloaded.message());
  }
  AuditReload(path, reloaded);
}

void Protection::AuditReload(const std::string& path, const Status& reloaded) {
  if (!audit_) return;
  audit_->Record({.action = "reload",
                  .names = {path},
                  .outcome = reloaded.ok() ? "done" : "failed",
                  .why = reloaded.message()});
}

}  // namespace lockservice
