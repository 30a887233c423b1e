// Stands between the servers of a run: they reach each other only through it, so that links can be
// cut, also in one direction.
#pragma once

#include <memory>
#include <vector>

#include "net/address.h"
#include "net/runtime.h"
#include "paxos/result.h"
#include "paxos/types.h"

namespace bench {

class PeerProxy {
 public:
  struct Server {
    paxos::NodeId id{};
    paxos::net::Address reached_at{};  // the cluster file's
    paxos::net::Address listens_at{};  // the real one
  };

  // `runtime` must outlive it. kIo: a port cannot be had.
  static paxos::Result<PeerProxy> Open(paxos::net::Runtime& runtime,
                                       const std::vector<Server>& servers);
  ~PeerProxy();
  PeerProxy(PeerProxy&&) noexcept;
  PeerProxy& operator=(PeerProxy&&) = delete;

  // From now on, what `from` says does not reach `to`. It is held back, as TCP would do.
  void Cut(paxos::NodeId from, paxos::NodeId to);
  // Ends all cuts. What was held back arrives.
  void Mend();

 private:
  class Port;
  class Link;
  struct Shared;
  explicit PeerProxy(std::shared_ptr<Shared> shared);
  std::shared_ptr<Shared> shared_;
};

}  // namespace bench
