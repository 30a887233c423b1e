// Certificates on disk, for IssueCertificate and `lockd certs`. The folder of an authority has
// ca.crt and ca.key. That of a holder, a server or a user, has ca.crt, tls.crt and tls.key. Each
// file is replaced whole and durably, and a key is for its owner alone.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/tls/authority.h"
#include "quorate/result.h"

namespace paxos::service::detail {

struct FolderModes {
  mode_t folder = 0;  // of those that have to be made; the umask applies
  mode_t file = 0;    // of all but keys
};

// True in doubt, so that nothing is replaced, and reading it says what is wrong.
bool IsThere(const std::string& path);
// Makes the folders above `path` too.
Status PutFile(const std::string& path, const std::string& text, FolderModes modes);

// What the certificate in a holder's folder names, also if it has expired.
std::optional<net::Certified> CertifiedIn(const std::string& holder);
std::vector<std::string> HostsIn(const std::string& holder);

class AuthorityFolder {
 public:
  AuthorityFolder(std::string path, FolderModes modes) : path_(std::move(path)), modes_(modes) {}

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool Exists() const { return IsThere(path_ + "/ca.crt"); }
  // Make was interrupted, so the key, if there is one, has signed nothing.
  [[nodiscard]] bool IsHalfMade() const { return !Exists() && IsThere(path_ + "/ca.crt.unused"); }
  [[nodiscard]] Result<std::string> ReadCertificate() const;

  // For twenty years. The file ca.crt comes last, so an authority that Exists was made whole.
  [[nodiscard]] Status Make() const;
  // Writes the three files of the folder `holder`, and checks them.
  [[nodiscard]] Status Issue(const std::string& holder, const net::CertificateOrder& order) const;
  // Not ok: the holder's files do not work with this authority, or name somebody else.
  [[nodiscard]] Status Check(const std::string& holder, const net::Certified& who) const;
  // Whether the holder has a certificate, expired or not, that ca.key did not sign. False if either
  // cannot be read. It goes by the key, since ca.crt has two authorities while one replaces the
  // other.
  [[nodiscard]] bool IsForeign(const std::string& holder) const;

 private:
  [[nodiscard]] Status PutPair(const std::string& stem, const net::CertificateAndKey& pair) const;

  std::string path_;
  FolderModes modes_;
};

}  // namespace paxos::service::detail
