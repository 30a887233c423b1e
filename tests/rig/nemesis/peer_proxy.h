// Stands between the servers of a run: they reach each other only through it, so that links can be
// cut, also in one direction.
#pragma once

#include <memory>

#include "net/loop/address.h"
#include "net/runtime.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace rig {

class PeerProxy {
 public:
  struct Server {
    paxos::NodeId id{};
    paxos::net::Address reached_at{};  // the cluster file's
    paxos::net::Address listens_at{};  // the real one
  };

  // `runtime` must outlive it.
  explicit PeerProxy(paxos::net::Runtime& runtime);
  ~PeerProxy();
  PeerProxy(const PeerProxy&) = delete;
  PeerProxy& operator=(const PeerProxy&) = delete;

  // A server may take the addresses of an earlier one. kIo: its port cannot be had.
  paxos::Status Add(const Server& server);

  // From now on nobody hears `node`, or it hears nobody. What is said is held back, as TCP would
  // do.
  void Mute(paxos::NodeId node);
  void Deafen(paxos::NodeId node);
  // Ends all cuts. What was held back arrives.
  void Mend();

 private:
  class Port;
  class Link;
  struct Shared;
  paxos::net::Runtime& runtime_;
  std::shared_ptr<Shared> shared_;
};

}  // namespace rig
