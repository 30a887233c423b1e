// For programs of release 0.2: brings signals to a Poller. Use Runtime::OnSignals instead.
#pragma once

#include <functional>
#include <set>
#include <utility>

namespace paxos::net {

class Poller;

// One at a time in a process.
class Signals {
 public:
  // `handler` is called from the loop with the number of each signal that came. Throws
  // std::system_error if the process is out of file descriptors.
  Signals(Poller& poller, std::function<void(int)> handler);
  // The signals do again what they do by default.
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  void Add(int signal);
  void SetHandler(std::function<void(int)> handler) { handler_ = std::move(handler); }

 private:
  void Read();

  Poller& poller_;
  std::function<void(int)> handler_;
  std::set<int> signals_;
  int read_end_ = -1;
  int write_end_ = -1;
};

}  // namespace paxos::net
