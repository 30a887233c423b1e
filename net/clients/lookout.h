// A client's second connection, to another server than its own. That server tells it of each new
// leader, which a server that is frozen or cut off cannot do.
//
// It is open only while it is wanted, and for a while after that. So an idle client has none.
//
// A lookout that was always open would double the connections of idle clients. A lock's holder
// needs none, since it learns of a new leader at its next renewal, about 150 ms later than
// otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "net/clients/access.h"
#include "net/runtime.h"
#include "paxos/session/leader_news.h"

namespace paxos::net::detail {

class Lookout final : private ServerConnectionEvents {
 public:
  struct Events {
    // The addresses to try, the best first. It is asked again for each round.
    std::function<std::vector<std::string>()> candidates{};
    // False for the client's own server, and for one of another cluster.
    std::function<bool(const Hello& server)> is_of_use{};
    // Only news that names a leader. `from` is the address that was dialed.
    std::function<void(const paxos::detail::LeaderNews& news, const std::string& from)> on_news{};
  };

  // `runtime` and `access` must outlive it.
  Lookout(Runtime& runtime, const ClientAccess& access, Events events);

  // At the end of each turn in which it is wanted. A candidate has at least `patience` to answer.
  void Want(Duration patience);
  // At the end of the other turns.
  void Spare();
  // Asks its server again, and goes to another if that has fallen silent meanwhile.
  void Check();
  // The client has another server of its own.
  void Reconsider();
  // Goes to another server.
  void Leave();
  // The address of its server if that has named `leader` last, and else "".
  [[nodiscard]] std::string WhoNames(const std::string& leader) const;

 private:
  void TryNext();
  void MoveOn();
  void Ask();
  void Stop();

  Status OnConnected(Connection& connection, const Hello& theirs) override;
  Status OnFrame(const Frame& frame) override;
  void OnNotConnected(const Status& /*why*/) override { MoveOn(); }
  void OnClosed(const Status& /*why*/) override { MoveOn(); }

  const ClientAccess& access_;
  const Events events_;
  ServerConnection connection_;
  Timer next_step_;  // set unless its server has named a leader, or it is stopped
  Timer stop_;
  bool is_running_ = false;
  bool has_answered_ = false;  // on this connection
  Duration patience_{};
  std::vector<std::string> candidates_;
  std::size_t tried_ = 0;     // of these
  std::uint32_t rounds_ = 0;  // in vain, in a row
  Hello server_{};
  std::string leader_;  // the address that this server has named last
};

}  // namespace paxos::net::detail
