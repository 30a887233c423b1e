#include "lockservice/lockd/certs_folder.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <memory>

#include "net/tls/tls.h"
#include "storage/files/file_system.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::CertificateAndKey;
using paxos::storage::DirectoryOf;
using paxos::storage::FileSystem;
using paxos::storage::ReadFile;

namespace {

// Twice the longest life of a certificate.
constexpr std::chrono::days kAuthorityLife{2 * 3650};

constexpr mode_t kKeyMode = 0600;
constexpr mode_t kCertificateMode = 0644;

bool IsThere(const std::string& path) {
  const paxos::Result<bool> exists = paxos::storage::Exists(path);
  return !exists || *exists;  // in doubt nothing is replaced, and reading it says what is wrong
}

Status MakeFolders(const std::string& path) {
  if (IsThere(path)) return Status::Ok();
  const std::string parent = DirectoryOf(path);
  if (Status made = parent == path ? Status::Ok() : MakeFolders(parent); !made.ok()) return made;
  if (IsThere(path)) return Status::Ok();  // it ends in "/." or the like
  if (Status made = FileSystem::Posix().CreateDirectory(path); !made.ok()) return made;
  return FileSystem::Posix().SyncDirectory(parent);
}

Status ReplaceFile(const std::string& path, const std::string& text, mode_t mode) {
  FileSystem& files = FileSystem::Posix();
  const std::string draft = path + ".new";
  const auto file = files.Create(draft);
  if (!file) return file.error();
  if (::chmod(draft.c_str(), mode) != 0)
    return paxos::storage::SystemFailure("chmod", draft, errno);
  if (Status written = (*file)->WriteAt(0, text); !written.ok()) return written;
  if (Status synced = (*file)->Sync(); !synced.ok()) return synced;
  if (Status renamed = files.Rename(draft, path); !renamed.ok()) return renamed;
  return files.SyncDirectory(DirectoryOf(path));
}

// Writes STEM.key and STEM.crt.
Status WritePair(const std::string& stem, const CertificateAndKey& pair) {
  if (Status made = MakeFolders(DirectoryOf(stem)); !made.ok()) return made;
  if (Status key = ReplaceFile(stem + ".key", pair.key, kKeyMode); !key.ok()) return key;
  return ReplaceFile(stem + ".crt", pair.certificate, kCertificateMode);
}

std::unique_ptr<BIO, decltype(&BIO_free)> ReaderOf(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &BIO_free};
}

int NoPassword(char* /*password*/, int /*size*/, int /*is_writing*/, void* /*data*/) { return -1; }

// It goes by the key, since ca.crt has both authorities while one replaces the other.
bool IsSignedByAnother(const std::string& certificate_pem, const std::string& key_pem) {
  const auto certificate_reader = ReaderOf(certificate_pem);
  const auto key_reader = ReaderOf(key_pem);
  if (!certificate_reader || !key_reader) return false;
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509(certificate_reader.get(), nullptr, NoPassword, nullptr), &X509_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(key_reader.get(), nullptr, NoPassword, nullptr), &EVP_PKEY_free);
  const bool is_foreign = certificate && key && X509_verify(certificate.get(), key.get()) != 1;
  ERR_clear_error();
  return is_foreign;
}

}  // namespace

paxos::Result<bool> CertsFolder::Prepare() const {
  if (IsThere(authority() + "/ca.crt")) return false;
  const bool has_users = std::ranges::any_of(
      ListUsers(), [this](const std::string& name) { return IsThere(user(name) + "/tls.crt"); });
  if (IsThere(authority() + "/ca.key") || IsThere(path_ + "/servers") || has_users) {
    return Status(ErrorCode::kNotFound, authority() +
                                            "/ca.crt is missing; put it back, or use an "
                                            "empty folder to begin with a new authority");
  }
  const auto made = paxos::net::MakeAuthority({.end = kAuthorityLife});
  if (!made) return made.error();
  if (Status written = WritePair(authority() + "/ca", *made); !written.ok()) return written;
  return true;
}

paxos::Result<bool> CertsFolder::ProvideTrust(bool replaces) const {
  const std::string copy = trust() + "/ca.crt";
  const bool was_there = IsThere(copy);
  if (was_there && !replaces) return true;
  const auto certificate = ReadFile(authority() + "/ca.crt");
  if (!certificate) return certificate.error();
  if (Status made = MakeFolders(trust()); !made.ok()) return made;
  if (Status written = ReplaceFile(copy, *certificate, kCertificateMode); !written.ok())
    return written;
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
      for (const std::string& host : HostsOf(kind + name)) {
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
  if (Status made = MakeFolders(set); !made.ok()) return made;
  return ReplaceFile(set + "/node", ShortText(node) + "\n", kCertificateMode);
}

bool CertsFolder::IsComplete(const std::string& set) {
  return IsThere(set + "/ca.crt") && IsThere(set + "/tls.crt") && IsThere(set + "/tls.key");
}

std::vector<std::string> CertsFolder::HostsOf(const std::string& set) {
  const auto certificate = ReadFile(set + "/tls.crt");
  return certificate ? paxos::net::HostsInCertificate(*certificate) : std::vector<std::string>{};
}

bool CertsFolder::IsOfAnotherAuthority(const std::string& set) const {
  const auto certificate = ReadFile(set + "/tls.crt");
  const auto key = ReadFile(authority() + "/ca.key");
  return certificate.has_value() && key.has_value() && IsSignedByAnother(*certificate, *key);
}

Status CertsFolder::Check(const std::string& set, const paxos::net::Certified& who) const {
  const auto tls = paxos::net::Tls::Load(
      paxos::net::TlsFiles{authority() + "/ca.crt", set + "/tls.crt", set + "/tls.key"});
  if (!tls) return tls.error();
  if ((*tls)->identity() == who) return Status::Ok();
  return {ErrorCode::kInvalidArgument, set + "/tls.crt is not that of " + ShortText(who)};
}

Status CertsFolder::Issue(const std::string& set, const paxos::net::CertificateOrder& order) const {
  const auto certificate = ReadFile(authority() + "/ca.crt");
  if (!certificate) return certificate.error();
  const auto key = ReadFile(authority() + "/ca.key");
  if (!key) return key.error().Annotate("a new certificate needs the authority's key");
  const auto issued = paxos::net::IssueCertificate({*certificate, *key}, order);
  if (!issued) return issued.error().Annotate(authority());
  if (Status written = WritePair(set + "/tls", *issued); !written.ok()) return written;
  if (Status written = ReplaceFile(set + "/ca.crt", *certificate, kCertificateMode); !written.ok())
    return written;
  return Check(set, order.who);  // the authority may have expired
}

}  // namespace lockservice
