// The ports of a cluster on this machine: those that were asked for, or others if they are taken.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lockservice/lockd/lockd.h"
#include "net/loop/address.h"
#include "quorate/result.h"

namespace lockservice::dev {

// Where one server listens. All are on 127.0.0.1.
struct Place {
  std::string name{};
  paxos::net::Address peer{};
  paxos::net::Address client{};
  paxos::net::Address redis{};
  paxos::net::Address http{};
  paxos::net::Address zookeeper{};
};

// As long as it lives, the kernel gives its ports to nobody who asks for just any port. So a server
// that was killed finds its own again.
class Ports {
 public:
  Ports() = default;
  Ports(const Ports&) = delete;
  Ports& operator=(const Ports&) = delete;
  ~Ports();

  // kIo: there is no free port, or no loopback interface.
  paxos::Result<std::vector<Place>> Choose(const DevFlags& flags,
                                           const std::vector<std::string>& names);
  // A line for each port that was asked for in vain.
  [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }

 private:
  // `wanted` 0: any.
  paxos::Status Take(unsigned wanted, const std::string& purpose, paxos::net::Address& address);
  paxos::Result<std::uint16_t> Reserve(unsigned wanted);

  std::vector<int> sockets_;
  std::vector<unsigned> reserved_;
  std::vector<std::string> notes_;
};

// Whether the server at this HTTP port says that it can grant locks. Blocks for a second at most.
bool IsReady(const paxos::net::Address& http);

}  // namespace lockservice::dev
