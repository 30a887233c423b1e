// What the commands of lockctl share, and what `run` and `guard` are told to do. A command returns
// the exit code of the process and has said why on stderr.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/output.h"
#include "lockservice/client/identity_io.h"
#include "lockservice/guard/guard.h"
#include "lockservice/objects/operation.h"
#include "paxos/base/session_id.h"
#include "service/program/exit_code.h"

namespace lockservice {

using namespace paxos::cli;

enum class OutputFormat : std::uint8_t { kHuman, kJson };

// What every command that talks to the cluster needs.
struct Settings {
  std::vector<std::string> endpoints{};
  bool learns_endpoints = true;  // the addresses of the other members
  OutputFormat format = OutputFormat::kHuman;
  std::chrono::milliseconds patience{10'000};  // to reach a server that answers
  bool reads_stale = false;                    // S23
  bool offers_stale = false;                   // the command takes --local
  IdentityFiles identity_files{};
  ClientIdentity identity{};                           // from those, or from LOCK_AUTH
  std::optional<std::chrono::milliseconds> max_age{};  // of a stale read; none: any will do
};

// How to take a lock, for `run` and `acquire`.
struct AcquireFlags {
  std::string name{};
  bool no_wait = false;                             // -n
  std::optional<std::chrono::milliseconds> wait{};  // -w
  int conflict_code = 1;                            // -E
  std::chrono::milliseconds ttl{20'000};
  std::string note{};
  bool is_verbose = false;  // says how long it took
  Claim kind{};             // how `name` is claimed; its own name is not used
  std::vector<std::string> also{};
  bool is_durable = false;
  Terms terms{};
};

struct RunFlags {
  AcquireFlags acquire{};
  std::optional<std::chrono::milliseconds> kill_grace{};  // RunUnderLock needs one
  std::vector<std::string> command{};
};
int RunUnderLock(const Settings& settings, const RunFlags& flags);

struct GuardFlags {
  std::string file{};
  GuardEntry entry{};
  std::optional<std::chrono::milliseconds> wait{};
  std::vector<std::string> command{};
};
int RunGuarded(const GuardFlags& flags);

}  // namespace lockservice
