// Real folders for the databases of machines on disk, in memory (/dev/shm) unless TMPDIR is set.
// Nothing of a run depends on their names.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sim/machine/machine.h"

namespace paxos::sim::detail {

class Folders {
 public:
  Folders() = default;
  // Removes them all.
  ~Folders();
  Folders(const Folders&) = delete;
  Folders& operator=(const Folders&) = delete;

  // It is made if it is not there.
  std::string Named(const std::string& name);
  std::string Emptied(const std::string& name);
  // `to` becomes a copy of `from`.
  void Copy(const std::string& from, const std::string& to);
  // In its largest file.
  void FlipBit(const std::string& name, std::uint64_t draw);

 private:
  std::string root_;
};

using MakeMachine = decltype(MachineTest<>::make);

// Opens the database of each machine that `make` gives, in a new folder. If `alive_max` is not 0,
// no more than so many of these machines are in use at a time, and folders are used again.
MakeMachine Opening(MakeMachine make, std::uint64_t alive_max = 0);

}  // namespace paxos::sim::detail
