// Certificates for tests, in a temporary directory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "net/tls/authority.h"
#include "net/tls/tls.h"

namespace paxos::net {

inline constexpr ClusterId kCertifiedCluster{77};

Certified CertifiedNode(std::uint64_t node, ClusterId cluster = kCertifiedCluster);
Certified CertifiedUser(const std::string& user);

// An authority of its own, and directories with what it has signed.
class Secrets {
 public:
  Secrets();
  ~Secrets();
  Secrets(const Secrets&) = delete;
  Secrets& operator=(const Secrets&) = delete;

  [[nodiscard]] CertificateAndKey Issue(const Certified& who,
                                        const CertificateLife& life = {}) const;
  // A new directory with ca.crt and, unless they are empty, these two.
  std::string Write(const CertificateAndKey& own);
  std::shared_ptr<Tls> For(const Certified& who) { return Load(Write(Issue(who))); }
  std::shared_ptr<Tls> ForNobody() { return Load(Write({})); }

  static std::shared_ptr<Tls> Load(const std::string& directory);
  static void Put(const std::string& path, const std::string& text);

  const CertificateAndKey authority;

 private:
  std::string root_;
  int directories_ = 0;
};

}  // namespace paxos::net
