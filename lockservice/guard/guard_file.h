// The file in which a Guard keeps its marks. Whoever decides about an entry holds its lock.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "lockservice/guard/marks.h"
#include "lockservice/objects/operation.h"
#include "paxos/time.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace lockservice {

// An open file. Unlocks and closes it unless released. To close it would not be enough: a child
// that another thread has forked meanwhile would keep the locks.
class Fd {
 public:
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&&) = delete;
  ~Fd();
  [[nodiscard]] int get() const { return fd_; }
  int Release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

// Durable changes go through `files`. What they are interrupted in, by a failure or a loss of
// power, leaves the mark as it was or raised, and never another.
class GuardFile {
 public:
  // By whatever links `name` leads to it, it is one file.
  GuardFile(const std::string& name, paxos::storage::FileSystem& files);

  [[nodiscard]] const std::string& name() const { return name_; }

  // Opens and locks what bears the name now. -1: there is no such file. kTimeout: somebody else had
  // it locked until `give_up`.
  [[nodiscard]] paxos::Result<Fd> OpenLocked(paxos::Instant give_up) const;
  [[nodiscard]] paxos::Result<GuardMarks> ReadMarks(const Fd& file) const;
  // It needs no lock, since a file is complete before it gets its name.
  [[nodiscard]] bool HasFormat2() const;

  // The first mark of all. -1: somebody else was first.
  [[nodiscard]] paxos::Result<Fd> MakeWith(const GuardMarks& marks) const;
  // The caller holds the lock of the present file.
  [[nodiscard]] paxos::Result<Fd> RaiseTo(const GuardMarks& marks) const;
  [[nodiscard]] paxos::Status SyncDirectory() const;
  // A new name beside the file, for a file that is not ready to bear its own.
  [[nodiscard]] std::string DraftName() const;

 private:
  [[nodiscard]] paxos::Result<Fd> WriteDraft(const std::string& draft,
                                             const GuardMarks& marks) const;
  [[nodiscard]] bool IsCurrent(const Fd& file) const;

  std::string name_;
  paxos::storage::FileSystem& files_;
};

}  // namespace lockservice
