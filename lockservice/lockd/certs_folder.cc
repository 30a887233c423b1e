#include "lockservice/lockd/certs_folder.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>

#include "storage/files/file_system.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::service::detail::AuthorityFolder;
using paxos::service::detail::HostsIn;
using paxos::service::detail::IsThere;
using paxos::service::detail::PutFile;
using paxos::storage::FileSystem;
using paxos::storage::ReadFile;

namespace {

constexpr paxos::service::detail::FolderModes kCertsModes{.folder = 0700, .file = 0644};

}  // namespace

AuthorityFolder CertsFolder::authority() const { return {path_ + "/ca", kCertsModes}; }

paxos::Result<bool> CertsFolder::Prepare() const {
  if (authority().Exists()) return false;
  const bool has_users = std::ranges::any_of(
      ListUsers(), [this](const std::string& name) { return IsThere(user(name) + "/tls.crt"); });
  const bool has_key = IsThere(authority().path() + "/ca.key") && !authority().IsHalfMade();
  if (has_key || IsThere(path_ + "/servers") || has_users) {
    return Status(ErrorCode::kNotFound, authority().path() +
                                            "/ca.crt is missing; put it back, or use an "
                                            "empty folder to begin with a new authority");
  }
  if (Status made = authority().Make(); !made.ok()) return made;
  return true;
}

paxos::Result<bool> CertsFolder::ProvideTrust(bool replaces) const {
  const std::string copy = trust() + "/ca.crt";
  const bool was_there = IsThere(copy);
  if (was_there && !replaces) return true;
  const auto certificate = authority().ReadCertificate();
  if (!certificate) return certificate.error();
  if (Status put = PutFile(copy, *certificate, kCertsModes); !put.ok()) return put;
  return was_there;
}

std::vector<std::string> CertsFolder::ListUsers() const {
  const auto listed = paxos::storage::ListDirectory(path_ + "/users");
  std::vector<std::string> users = listed ? *listed : std::vector<std::string>{};
  std::erase_if(users, [this](const std::string& name) {
    struct stat about {};
    return !paxos::net::IsCertifiableUser(name) || ::stat(user(name).c_str(), &about) != 0 ||
           !S_ISDIR(about.st_mode);
  });
  return users;
}

std::map<std::string, paxos::NodeId> CertsFolder::ListJoiners() const {
  std::map<std::string, paxos::NodeId> joiners;
  const auto names = paxos::storage::ListDirectory(path_ + "/joined");
  if (!names) return joiners;
  for (const std::string& name : *names) {
    if (name.find('~') != std::string::npos) continue;
    const std::string text = ReadFile(joiner(name) + "/node").value_or("");
    const paxos::NodeId node(std::strtoull(text.c_str(), nullptr, 10));
    if (node != paxos::NodeId{}) joiners.emplace(joiner(name), node);
  }
  return joiners;
}

std::string CertsFolder::SetOfJoiner(const std::string& name, paxos::NodeId node) const {
  const std::string last = joiner(name);
  const std::string earlier = last + "~" + ShortText(node);
  const std::map<std::string, paxos::NodeId> joiners = ListJoiners();
  const auto found = joiners.find(last);
  if (found != joiners.end()) return found->second == node ? last : earlier;
  return IsThere(earlier) ? earlier : last;
}

std::set<std::string> CertsFolder::SharedHosts() const {
  std::map<std::string, std::set<std::string>> names_by_host;
  std::set<std::string> names;
  for (const std::string& kind : {path_ + "/servers/", path_ + "/joined/"}) {
    const auto listed = paxos::storage::ListDirectory(kind);
    if (!listed) continue;
    for (const std::string& name : *listed) {
      if (name.find('~') != std::string::npos) continue;
      for (const std::string& host : HostsIn(kind + name)) {
        names_by_host[host].insert(name);
        names.insert(name);
      }
    }
  }
  std::set<std::string> shared;
  for (const auto& [host, owners] : names_by_host) {
    if (owners.size() > 1 || names.size() == 1) shared.insert(host);
  }
  return shared;
}

Status CertsFolder::BeginJoiner(const std::string& name, paxos::NodeId node) const {
  const std::string set = joiner(name);
  if (IsThere(set + "/node") || IsThere(set + "/tls.crt")) {
    const std::string aside = set + "~" + std::to_string(ListJoiners()[set].value());
    if (Status renamed = FileSystem::Posix().Rename(set, aside); !renamed.ok()) return renamed;
  }
  return NoteNode(set, node);
}

Status CertsFolder::NoteNode(const std::string& set, paxos::NodeId node) {
  return PutFile(set + "/node", ShortText(node) + "\n", kCertsModes);
}

bool CertsFolder::IsComplete(const std::string& set) {
  return IsThere(set + "/ca.crt") && IsThere(set + "/tls.crt") && IsThere(set + "/tls.key");
}

}  // namespace lockservice
