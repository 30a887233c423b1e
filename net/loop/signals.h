// Brings signals of the process to the loop, in the order in which they came. Asio's signal_set
// would give SIGCONT before an earlier SIGTSTP, and shares its pipe with forked processes.
#pragma once

#include <functional>
#include <set>
#include <utility>

#include "net/loop/descriptors.h"

namespace paxos::net {

// One at a time in a process.
class Signals {
 public:
  // `handler` is called from the loop with the number of each signal that came. Throws
  // std::system_error if the process is out of file descriptors.
  Signals(detail::Descriptors& loop, std::function<void(int)> handler);
  // Puts back the handlers that it has replaced, unless the program has set others since.
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  // Whether this process has one.
  static bool IsTaken();

  void Add(int signal);
  void SetHandler(std::function<void(int)> handler) { handler_ = std::move(handler); }

 private:
  explicit Signals(std::function<void(int)> handler);
  void Read();

  detail::Descriptor descriptor_;
  std::function<void(int)> handler_;
  std::set<int> signals_;
  int read_end_ = -1;
  int write_end_ = -1;
};

}  // namespace paxos::net
