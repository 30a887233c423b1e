// Accepts sockets on a port and counts them: what a StreamPort and a Listener are made of. Running
// out of file descriptors costs a pause.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "net/loop/address.h"
#include "net/loop/descriptors.h"
#include "net/runtime.h"
#include "paxos/base/forks.h"
#include "quorate/result.h"

namespace paxos::net {

namespace detail {
// Sockets and channels for which a port of this process had no room. From any thread.
std::uint64_t SocketsTurnedAway();
void CountTurnedAway();
// Whether connections have been waiting for seconds at a port of this process, which has no
// descriptor or no memory to accept any of them. From any thread.
bool IsUnableToAccept(Instant now);
// The name of a connection's other side if a server relays between them: "10.0.0.9:40312
// (relayed)". It is no address, so nobody takes it for one on loopback.
std::string RelayedRemote(const Address& origin);
}  // namespace detail

struct AcceptedSocket {
  int fd = -1;  // to be taken over
  bool is_from_loopback = false;
  std::function<void()> on_closed{};  // to be called when `fd` is closed; frees its place
  std::optional<Address> relayed_from{};
};

struct ListeningOptions {
  Address address{};
  std::size_t connections_max = 0;
  std::size_t connections_per_address_max = 0;
  Duration accept_pause = std::chrono::milliseconds{100};
  // What to send to a socket for which there is no room, before it is closed.
  std::function<std::string()> when_full{};
  // May call Close.
  std::function<void(AcceptedSocket)> on_socket{};

  // ---- internal
  bool is_for_clients =
      false;                  // their sockets come out of the budget (net/streams/client_budget.h)
  std::size_t reserved = 32;  // so many of them get in even if that is used up
  // Is told before `when_full` is asked.
  std::function<void(const Address& remote, const Status& why)> on_refusal{};
};

class ListeningSocket final : public std::enable_shared_from_this<ListeningSocket> {
 public:
  // kIo if the address cannot be bound. The owner calls Close before it lets go.
  static Result<std::shared_ptr<ListeningSocket>> Open(Runtime& runtime, ListeningOptions options);
  ListeningSocket(Runtime& runtime, ListeningOptions options);
  ~ListeningSocket() { CloseSocket(); }
  ListeningSocket(const ListeningSocket&) = delete;
  ListeningSocket& operator=(const ListeningSocket&) = delete;

  void Close();
  // Takes over a socket as if it had accepted it, and keeps `place` for as long as that is open.
  // One that gets all its sockets in this way is only constructed, and binds nothing.
  void HandOver(int fd, std::shared_ptr<void> place = {});
  // Takes back a socket that it has handed out, and hands it out again as coming from `origin`.
  void HandOverRelayed(AcceptedSocket socket, const Address& origin);
  // Counts as a connection while it lives. Null: there is no room.
  std::shared_ptr<void> TakePlace();
  // kOverloaded: it would turn the next socket away, wherever that comes from.
  [[nodiscard]] Status CheckRoom() const;

  [[nodiscard]] const Address& address() const { return options_.address; }
  [[nodiscard]] std::size_t connections() const { return connections_; }

 private:
  Status Bind();
  void Accept();
  void Pause();
  void Admit(AcceptedSocket socket, const Address& remote, std::shared_ptr<void> place);
  void TurnAway(int fd, const Address& remote, const Status& why) const;
  [[nodiscard]] bool HasRoomFor(const std::string& host) const;
  void Leave(const std::string& host);
  void CloseSocket();

  Runtime& runtime_;
  ListeningOptions options_;
  const paxos::detail::OwningProcess owner_;
  int fd_ = -1;
  detail::Descriptor descriptor_;
  Timer pause_;
  Instant stuck_since_ = kNever;  // a connection has waited since then, and none was accepted
  std::map<std::string, std::size_t> connections_from_;
  std::size_t connections_ = 0;
};

}  // namespace paxos::net
