// Who is inside a guard of format 2. The guard's own file cannot show that, since it is replaced
// while readers are inside. So FILE.inside, which stays empty, has one byte's position for each
// mode, and whoever is inside holds a read lock there (fcntl(2), open file description locks). The
// kernel ends the lock with its holder, so nothing here has to survive a crash.
//
// Whoever looks and then joins must hold the lock of the guard's file meanwhile.
#pragma once

#include <string>

#include "lockservice/guard/guard_file.h"

namespace lockservice {

class GuardPresence {
 public:
  explicit GuardPresence(const GuardFile& file) : name_(file.name() + ".inside") {}

  [[nodiscard]] bool Exists() const;
  // Does nothing if it exists.
  [[nodiscard]] paxos::Status Make() const;
  // Whether somebody is inside in a mode that excludes `mode`.
  [[nodiscard]] paxos::Result<bool> Excludes(Mode mode) const;
  // The caller is inside until the file is closed.
  [[nodiscard]] paxos::Result<Fd> Join(Mode mode) const;

 private:
  [[nodiscard]] paxos::Status ErrorOf(const char* attempt) const;

  std::string name_;
};

}  // namespace lockservice
