#include "service/files/authority_folder.h"

#include <sys/stat.h>

#include <cerrno>

#include "net/tls/tls.h"
#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"

namespace paxos::service::detail {
namespace {

// Twice the longest life of a certificate.
constexpr std::chrono::days kAuthorityLife{2 * 3650};

constexpr mode_t kKeyMode = 0600;

Status MakeFolders(const std::string& path, mode_t mode) {
  if (IsThere(path)) return Status::Ok();
  const std::string parent = storage::DirectoryOf(path);
  if (Status made = parent == path ? Status::Ok() : MakeFolders(parent, mode); !made.ok())
    return made;
  // It is there by now if it ends in "/." or the like.
  if (::mkdir(path.c_str(), mode) != 0 && errno != EEXIST)
    return storage::SystemFailure("create directory", path, errno);
  return storage::FileSystem::Posix().SyncDirectory(parent);
}

// Empty if there is none to be read.
std::string CertificateIn(const std::string& holder) {
  return storage::ReadFile(holder + "/tls.crt").value_or("");
}

}  // namespace

bool IsThere(const std::string& path) { return storage::Exists(path).value_or(true); }

Status PutFile(const std::string& path, const std::string& text, FolderModes modes) {
  if (Status made = MakeFolders(storage::DirectoryOf(path), modes.folder); !made.ok()) return made;
  return storage::ReplaceFile(path, text, modes.file);
}

std::optional<net::Certified> CertifiedIn(const std::string& holder) {
  return net::detail::CertifiedInCertificate(CertificateIn(holder));
}

std::vector<std::string> HostsIn(const std::string& holder) {
  return net::HostsInCertificate(CertificateIn(holder));
}

Result<std::string> AuthorityFolder::ReadCertificate() const {
  return storage::ReadFile(path_ + "/ca.crt");
}

Status AuthorityFolder::Make() const {
  const auto made = net::MakeAuthority({.end = kAuthorityLife});
  if (!made) return made.error();
  storage::FileSystem& files = storage::FileSystem::Posix();
  Status status = PutFile(path_ + "/ca.crt.unused", made->certificate, modes_);
  if (status.ok()) status = PutFile(path_ + "/ca.key", made->key, {modes_.folder, kKeyMode});
  if (status.ok()) status = files.Rename(path_ + "/ca.crt.unused", path_ + "/ca.crt");
  return status.ok() ? files.SyncDirectory(path_) : status;
}

Status AuthorityFolder::Issue(const std::string& holder, const net::CertificateOrder& order) const {
  const auto certificate = ReadCertificate();
  if (!certificate) return certificate.error();
  const auto key = storage::ReadFile(path_ + "/ca.key");
  if (!key) return key.error().Annotate("a new certificate needs the authority's key");
  const auto issued = net::IssueCertificate({*certificate, *key}, order);
  if (!issued) return issued.error().Annotate(path_);
  if (Status put = PutFile(holder + "/ca.crt", *certificate, modes_); !put.ok()) return put;
  if (Status put = PutPair(holder + "/tls", *issued); !put.ok()) return put;
  return Check(holder, order.who);  // the authority may have expired
}

Status AuthorityFolder::Check(const std::string& holder, const net::Certified& who) const {
  const auto tls =
      net::Tls::Load(net::TlsFiles{path_ + "/ca.crt", holder + "/tls.crt", holder + "/tls.key"});
  if (!tls) return tls.error();
  if ((*tls)->identity() == who) return Status::Ok();
  return {ErrorCode::kInvalidArgument, holder + "/tls.crt is not that of " + ShortText(who)};
}

bool AuthorityFolder::IsForeign(const std::string& holder) const {
  return net::detail::IsSignedByAnother({.certificate = CertificateIn(holder),
                                         .key = storage::ReadFile(path_ + "/ca.key").value_or("")});
}

Status AuthorityFolder::PutPair(const std::string& stem, const net::CertificateAndKey& pair) const {
  if (Status put = PutFile(stem + ".key", pair.key, {modes_.folder, kKeyMode}); !put.ok())
    return put;
  return PutFile(stem + ".crt", pair.certificate, modes_);
}

}  // namespace paxos::service::detail
