// The connection of a SessionClient, for networks that break in half. The lock client and
// service::Client both have one (docs/internals/network.md#clients).
//
//   SilenceWatch   probes a server that owes answers and says nothing
//   Lookout        hears from another server who leads, and the client goes there
//   TwoPaths       reaches a leader through another server, if it cannot be reached directly
//
// All of this decides only where the client asks. What it believes comes from the leader's answers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/clients/lookout.h"
#include "net/clients/silence_watch.h"
#include "net/clients/two_paths.h"
#include "paxos/session/client.h"

namespace paxos::net::detail {

class LeaderConnection final : private ServerConnectionEvents {
 public:
  // All references must outlive it. `events` is told as by a ServerConnection.
  LeaderConnection(Runtime& runtime, SessionClient& client, ClientAccess access,
                   ServerConnectionEvents& events);

  // Ends the last attempt, and begins the one that the client wants.
  void Open(const Connect& wish);
  // Without a word to the events. What is still queued is lost.
  void Close();

  template <class Payload>
  bool Send(FrameType type, std::uint32_t group, const Payload& payload) {
    return paths_.Send(type, group, payload);
  }
  [[nodiscard]] bool is_connected() const { return paths_.is_connected(); }

  // At the end of each turn, when the client's output has been carried out. Returns when it wants
  // another turn. That may be at once, since it may have given the client more output.
  Instant EndTurn(Instant now);

 private:
  [[nodiscard]] ClientAccess WithRedials(ClientAccess access) const;
  SilenceWatch::Advice Advise(Instant now);
  void LookOut();
  [[nodiscard]] bool IsOfUseAsLookout(const Hello& other) const;
  [[nodiscard]] bool IsOutdated(const paxos::detail::LeaderNews& news) const;
  Status OnProbeAnswered(std::string_view payload);
  void OnNews(const paxos::detail::LeaderNews& news, const std::string& from);

  Status OnConnected(Connection& connection, const Hello& theirs) override;
  Status OnFrame(const Frame& frame) override;
  void OnNotConnected(const Status& why) override;
  void OnClosed(const Status& why) override { events_.OnClosed(why); }

  Runtime& runtime_;
  SessionClient& client_;
  const ClientAccess access_;
  ServerConnectionEvents& events_;
  TwoPaths paths_{runtime_, access_, *this};
  SilenceWatch silence_;
  std::unique_ptr<Lookout> lookout_;  // once it was wanted

  Connect wish_{};
  std::optional<Instant> dials_since_;
  std::optional<Hello> server_;        // that was reached last
  std::string informant_;              // the address of the server that has spoken last
  std::string silent_;                 // left with a probe unanswered, and not reached since
  paxos::detail::LeaderNews known_{};  // the newest
};

}  // namespace paxos::net::detail
