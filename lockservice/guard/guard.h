// A ready-made guard for a resource on this machine (S05): a file that keeps the highest fencing
// token seen in each mode (marks.h). Whoever touches the resource, to read it or to write it,
// enters with its token first.
//
//   token < the mark of a mode that excludes its own   refused: a later holder has been here
//   token > the mark of its own mode                   raises that mark durably, then enters
//   otherwise                                          enters
//
// Only operations in compatible modes are inside together. Without that, an operation that was let
// in with the old token could still write after one with the new token has read. In format 1, the
// operation inside keeps an flock(2) on the file; for format 2 see presence.h.
//
// The mark is raised by writing a new file and renaming it over the old one, the new one being
// locked before it gets its name; who waited for the lock of the old one looks again. The file
// must live as long as the resource: a guard without its file has forgotten every token.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/objects/mode.h"
#include "lockservice/objects/operation.h"
#include "paxos/time.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace lockservice {

// How a holder enters: as it holds its lock.
struct GuardEntry {
  // Of an owner with several grants, the newest (Transaction::token). A guard does not know owners,
  // so the mark that one grant has left on an ancestor would refuse the owner's older tokens.
  Token token{};
  Mode mode = Mode::kExclusive;
  // With Mode::kPermits: those of the grant. Each has an exclusive guard, FILE.place-N.
  std::vector<std::uint32_t> places{};
  // S28: the guard files of the name's ancestors, the topmost first. They are entered as IS or IX.
  std::vector<std::string> ancestors{};
};

class Guard {
 public:
  // kConflict: the token is stale; the message says by what. kInvalidArgument: it is no token.
  // kTimeout: another operation was inside for all of `wait` (none: waits for ever). kDamaged: not
  // a guard's file, or one that has to be made anew. kNotFound: no such directory. kNotPermitted.
  // kIo.
  static paxos::Result<Guard> Enter(
      const std::string& file, Token token, std::optional<paxos::Duration> wait = std::nullopt,
      paxos::storage::FileSystem& files = paxos::storage::FileSystem::Posix());
  // The same in any mode. An entry that fails may have raised marks, which refuses only holders
  // that have lost their lock.
  static paxos::Result<Guard> EnterAs(
      const std::string& file, const GuardEntry& entry,
      std::optional<paxos::Duration> wait = std::nullopt,
      paxos::storage::FileSystem& files = paxos::storage::FileSystem::Posix());

  Guard(Guard&& other) noexcept : fds_(std::exchange(other.fds_, {})) {}
  Guard& operator=(Guard&& other) noexcept {
    std::swap(fds_, other.fds_);
    return *this;
  }
  // A child that was forked since the entry stays inside until it executes a program or ends.
  ~Guard();

  // Lets programs that this process executes inherit the guard: they are inside until the last of
  // them ends. And until this process has, whatever it executes does to its files.
  paxos::Status KeepAcrossExec();

 private:
  Guard() = default;

  std::vector<int> fds_;  // one locked file for each guard that was entered
};

}  // namespace lockservice
