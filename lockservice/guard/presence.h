// Who is inside a guard of format 2. The guard's own file cannot show that, since it is replaced
// while readers are inside. So FILE.inside, which stays empty, has one byte's position for each
// mode, and whoever is inside holds a read lock there (fcntl(2), open file description locks). The
// kernel ends the lock with its holder, so nothing here has to survive a crash. One more position
// is locked by whoever is changing the guard's file from format 1 to format 2.
//
// Whoever looks and then joins must hold the lock of the guard's file meanwhile.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "lockservice/guard/guard_file.h"

namespace lockservice {

class GuardPresence {
 public:
  // `file` must outlive it.
  explicit GuardPresence(const GuardFile& file) : file_(file), name_(file.name() + ".inside") {}

  // Does nothing if it exists.
  [[nodiscard]] paxos::Status Make() const;
  // Whether somebody is inside in a mode that excludes `mode`.
  [[nodiscard]] paxos::Result<bool> Excludes(Mode mode) const;
  // The caller is inside until the file is closed.
  [[nodiscard]] paxos::Result<Fd> Join(Mode mode) const;

  // The caller is seen to change the format until the file is closed.
  [[nodiscard]] paxos::Result<Fd> BeginFormatChange() const;
  [[nodiscard]] bool IsFormatChanging() const;

 private:
  [[nodiscard]] paxos::Result<bool> IsAnyLocked(const std::vector<off_t>& positions) const;
  [[nodiscard]] paxos::Result<Fd> LockAt(off_t position) const;
  [[nodiscard]] paxos::Status ErrorOf(const char* attempt) const;

  const GuardFile& file_;
  std::string name_;
};

}  // namespace lockservice
