// What the clients of all servers of a process may take together: file descriptors and memory. The
// rest is for the logs, the peers and the program, so no crowd of clients ends a server.
// docs/reference/limits.md has the sizes.
//
// Any thread may call these functions.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos::net {
class Runtime;
}

namespace paxos::net::detail {

class Bell;

// While it lives, the process has a server whose share no client gets. It reads the process's cap
// on memory.
class ServersShare {
 public:
  ServersShare();
  ~ServersShare();
  ServersShare(const ServersShare&) = delete;
  ServersShare& operator=(const ServersShare&) = delete;
};

// A full port closes the connections that have sent nothing for so long.
inline constexpr Duration kSilenceAtAFullPort = std::chrono::seconds{1};

// For a client's socket that was just accepted: what counts as that client while it lives, or
// kOverloaded. One that `is_reserved` gets a place in any case, so that a crowd at one port cannot
// close another, and the program's own files cannot close all.
Result<std::shared_ptr<void>> TakeClientsPlace(int fd, bool is_reserved);
// What TakeClientsPlace would say to the next client that is not reserved.
Status CheckRoomForClient();
// So many fit under the process's cap on memory.
std::size_t ReadClientsMax();

struct ClientsUse {
  std::size_t bytes = 0;
  std::size_t bytes_max = 0;
  std::uint64_t closed = 0;  // for lack of memory, since the process has started
};
// For tests, in place of what the cap gives. 0: no longer.
void SetClientsBytesMax(std::size_t bytes);

// The buffers of one client's connection. When all of them together exceed the budget, idle buffers
// are given back first. Then those connections are closed in which the most has waited the longest.
//
// All calls are on the connection's loop.
class ClientMemory {
 public:
  // Each connection may have so much, which the number of connections bounds.
  static constexpr std::size_t kOwnBytes = std::size_t{16} << 10;

  class Owner {
   public:
    virtual ~Owner() = default;
    // Frees what the buffers do not use, and calls Note.
    virtual void Shrink() = 0;
    // Closes the connection, and frees what it has not sent. False: it was closed already.
    virtual bool Drop(const Status& why) = 0;
  };

  // Of all, from any thread.
  static ClientsUse Measure();

  ClientMemory(Runtime& runtime, Owner& owner) : runtime_(runtime), owner_(owner) {}
  ~ClientMemory();
  ClientMemory(const ClientMemory&) = delete;
  ClientMemory& operator=(const ClientMemory&) = delete;

  // Before and after the buffers grow: their size, and how much in them waits to be sent, or for
  // the rest of its frame. It may call Drop.
  void Note(std::size_t held, std::size_t waiting) {
    if (held > kOwnBytes || counted_ > 0) NoteLarge(held, waiting);
  }

 private:
  struct Ledger;

  void NoteLarge(std::size_t held, std::size_t waiting);
  void GiveBack();
  void Drop();

  Runtime& runtime_;
  Owner& owner_;
  std::shared_ptr<Bell> bell_;  // calls GiveBack
  std::atomic<std::size_t> waiting_ = 0;
  std::atomic<Instant> waits_since_{};  // without progress
  // ---- changed under the ledger's mutex
  std::uint64_t id_ = 0;
  std::size_t counted_ = 0;
  std::size_t asked_for_ = 0;      // bytes that it is about to give back
  Instant blamed_since_ = kNever;  // `waits_since_` when it was asked, if something waited
};

}  // namespace paxos::net::detail
