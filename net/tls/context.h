// One set of authorities, certificate and key that was found to work. It never changes: a reload
// makes another.
//
// No TLS session is resumed. Connections last long, so resuming would save little, and it would
// skip the check of a certificate whose authority may have been replaced since.
#pragma once

#include <ctime>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "net/tls/certified.h"
#include "quorate/result.h"

struct ssl_ctx_st;

namespace paxos::net {

struct PemFile {
  std::string path{};  // for errors; empty: there is none
  std::string text{};
};

struct PemFiles {
  PemFile authorities{};
  PemFile certificate{};
  PemFile key{};
};

struct TlsContext {
  std::shared_ptr<ssl_ctx_st> openssl{};
  std::optional<Certified> identity{};
  std::time_t expiry = 0;
  std::time_t begin = 0;  // of the certificate that expires then
  std::shared_ptr<const std::set<std::string>> retired_users{};
};

// The file beside ca.crt that lists the users whose certificates are refused, one name in a line.
inline constexpr const char* kRetiredUsersFile = "retired-users";
// None if the file is missing. kInvalidArgument: no certificate can have one of its names.
Result<std::set<std::string>> ReadRetiredUsers(const std::string& path);

// kInvalidArgument, as in Tls::Load. If the set is refused as not valid yet, `*begin` is told the
// time of day from which it is worth another try.
Result<TlsContext> MakeTlsContext(const PemFiles& files, std::optional<std::time_t>* begin);

}  // namespace paxos::net
