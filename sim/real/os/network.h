// The wires between machines. They carry the packets of socket.h, with a delay and at a bandwidth,
// or drop them. A packet goes to whichever machine has its address when it is sent.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "sim/world/true_time.h"

namespace paxos::sim::os {

struct Machine;
class Socket;

struct Endpoint {
  std::uint32_t address = 0;  // in the byte order of the host, like the port
  std::uint16_t port = 0;
  friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};

struct Packet {
  enum class Kind : std::uint8_t { kSyn, kSynAck, kData, kReset };

  Kind kind = Kind::kData;
  Endpoint from{};
  Endpoint to{};
  // The socket that it is for. A dialer's socket has an even number, and its partner the next one.
  std::uint64_t socket = 0;
  // Positions in the two streams. The end of a stream counts as one more byte.
  std::uint64_t position = 0;
  std::uint64_t received = 0;
  std::uint64_t room_until = 0;
  std::string bytes{};
  bool is_last = false;
  bool wants_answer = false;
};

// From one machine to another.
struct Link {
  int cuts = 0;          // above 0, it drops all packets
  bool rejects = false;  // while it is cut, a dial fails at once, as at some firewalls
  Duration extra_delay{};
  std::uint64_t bytes_per_second = 0;  // 0: no limit

  std::uint64_t bytes = 0;  // that it has carried
  Time busy_until{};
  Time last_arrival{};
};

struct NetworkOptions {
  Duration delay = std::chrono::microseconds{200};    // one way, and up to as much again
  std::size_t buffer_bytes = std::size_t{256} << 10;  // of a socket, in each direction
  std::size_t packet_bytes = std::size_t{64} << 10;
  bool has_short_writes = false;  // also while the buffer has room
};

class Network {
 public:
  Network(std::uint64_t seed, const NetworkOptions& options) : options_(options), random_(seed) {}

  [[nodiscard]] const NetworkOptions& options() const { return options_; }
  Random& random() { return random_; }

  // ---- for the director
  void Assign(std::uint32_t address, Machine& machine) { owners_[address] = &machine; }
  Link& LinkOf(const Machine& from, const Machine& to);
  // Both ends of the connections of this machine, oldest first.
  [[nodiscard]] std::vector<std::shared_ptr<Socket>> ConnectionsOf(const Machine& machine) const;
  // The machine's sockets vanish without a packet.
  void PowerOff(const Machine& machine);
  // Is told of each end of each new connection.
  std::function<void(const std::shared_ptr<Socket>&)> on_connection{};

  // ---- for sockets
  // Returns when the packet would arrive.
  Time Send(const Machine& from, Packet packet);
  [[nodiscard]] Machine* OwnerOf(std::uint32_t address) const;
  std::uint64_t NewConnection() { return connections_ += 2; }
  void Add(std::uint64_t number, const std::shared_ptr<Socket>& socket);
  void Remove(std::uint64_t number) { sockets_.erase(number); }
  // False: the port is taken. Null gives it up.
  bool SetListener(const Machine& machine, std::uint16_t port, Socket* socket);

 private:
  void Deliver(const Machine& to, const Packet& packet);

  const NetworkOptions options_;
  Random random_;
  std::map<std::uint32_t, Machine*> owners_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, Link> links_;
  std::map<std::uint64_t, std::shared_ptr<Socket>> sockets_;
  std::map<Endpoint, Socket*> listeners_;  // by their machine's own address
  std::uint64_t connections_ = 0;
};

inline bool IsLoopback(std::uint32_t address) { return address >> 24 == 127; }

}  // namespace paxos::sim::os
