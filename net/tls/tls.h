// What a process needs for TLS (encryption): the authorities that it trusts and, unless it is a
// client that shows none, its own certificate and key. Ports and dials take it in their options.
//
// A certificate says whom it names in one URI among its subject alternative names (certified.h).
// Both sides check that the other's is valid and signed by one of the authorities. Host names are
// not compared: they are there for the clients of other projects.
//
// Any thread may call it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/tls/certified.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos::net {

struct TlsContext;
namespace detail {
class RetiredNames;
}

// Paths of files in the PEM format.
struct TlsFiles {
  // One authority or several: while one replaces another, both stand here.
  std::string authorities{};
  // Both, or neither. Intermediate authorities may follow the certificate. The key has no password.
  std::string certificate{};
  std::string key{};

  // ca.crt, tls.crt and tls.key, as a secret of Kubernetes has them. If neither of the last two is
  // there, ca.crt alone.
  static TlsFiles In(const std::string& directory);
};

namespace detail {
// Otherwise OpenSSL frees itself at exit, while our threads or a global's destructor use it. It has
// an effect only before the process's first use of OpenSSL.
void KeepOpenSslAtExit();
}  // namespace detail

class Tls : public std::enable_shared_from_this<Tls> {
 public:
  // kIo: a file cannot be read. kInvalidArgument: the files are no working set, since one is not
  // whole, the key is not that of the certificate, or the certificate has expired, names nobody, or
  // is not signed by one of the authorities. The message names the file and says what to do.
  static Result<std::shared_ptr<Tls>> Load(const TlsFiles& files);
  static Result<std::shared_ptr<Tls>> Load(const std::string& directory) {
    return Load(TlsFiles::In(directory));
  }
  ~Tls();
  Tls(const Tls&) = delete;
  Tls& operator=(const Tls&) = delete;

  // Reads the files again. New connections use them, and open ones go on. It fails as Load does,
  // and if a server's certificate has come to name somebody else; then the old set stays in use.
  Status Reload();
  // Whether a file was written or replaced since Load or Reload last read it, with success or not.
  // Files that were refused as not valid yet count as changed once their time has come. Costs one
  // stat for each file.
  [[nodiscard]] bool HaveFilesChanged() const;

  // By the time of day, until our certificate or an authority above it expires; negative after
  // that. Without a certificate, until the last authority expires.
  [[nodiscard]] Duration TimeUntilExpiry() const;
  // Whom our certificate names. None: we have none. A server checks that this is itself.
  [[nodiscard]] std::optional<Certified> identity() const;

  // ---- internal
  // As Reload, but a host's certificate stays if the new one names none of the `groups` that it
  // does.
  Status ReloadFor(const std::vector<std::string>& groups);
  struct Standing {
    std::chrono::seconds left{};  // as TimeUntilExpiry
    std::chrono::seconds life{};  // from its beginning to its expiry
    bool names_group = true;      // that of ForGroup
    Status reload{};              // how the last one has ended
  };
  [[nodiscard]] Standing standing() const;
  // The same files, reloaded together, for the connections of one group. There, a certificate for
  // many groups is one of `cluster` if it names `group`. Without a `group`, each such one is.
  [[nodiscard]] std::shared_ptr<Tls> ForGroup(std::optional<std::string> group,
                                              ClusterId cluster) const;
  [[nodiscard]] std::optional<Certified> InGroup(std::optional<Certified> who) const;
  // Before the first connection. Certificates with these names are refused, and their open
  // connections end when they next bring something.
  void Refuse(std::shared_ptr<const detail::RetiredNames> names);
  // How often the files were read with success.
  [[nodiscard]] std::uint64_t loads() const;
  [[nodiscard]] bool is_of_host() const { return !identity().value_or(Certified{}).host.empty(); }

 private:
  friend class TlsSession;
  struct State;
  explicit Tls(std::shared_ptr<State> state);
  [[nodiscard]] TlsContext context() const;
  [[nodiscard]] const detail::RetiredNames* retired() const;

  const std::shared_ptr<State> state_;
  std::optional<std::string> group_;
  ClusterId cluster_{};
};

// Whether Load refuses the files because their time has not come, which passes by itself.
bool IsNotValidYet(const TlsFiles& files);

// kInvalidArgument unless `tls` is null or has the certificate of a server.
Status CheckCanListen(const Tls* tls);

}  // namespace paxos::net
