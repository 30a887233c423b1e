// Decides which server a client talks to. It tries one after the other (client/endpoints.h), and
// goes where a server says that the leader is. While nobody leads, it asks more and more rarely.
//
//   down --(back-off over)--> connecting --OnConnected--> new --first call--> sounded --> open
//     ^                           |                        |                    |          |
//     '------- refused, timed out, closed, hung, NotLeader-+--------------------+----------'
//
// A server that does not lead says so at once, and would say it to every single call. So a new
// server gets only one call. It gets the others when it has answered, or has said nothing for a
// while. In that case it leads and is slow, or it hangs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/base/strong_id.h"
#include "paxos/codec/archive.h"
#include "paxos/session/client/endpoints.h"
#include "paxos/time.h"

namespace paxos {

// One attempt to reach a server and the connection that comes of it; never reused by a client.
using LinkId = StrongId<struct LinkTag>;

struct Connect {
  LinkId link{};
  std::string endpoint{};
  friend bool operator==(const Connect&, const Connect&) = default;
};

PAXOS_SERIALIZE(Connect, link, endpoint);

struct ClientLinkOptions {
  std::vector<std::string> endpoints{};
  Duration connect_timeout{};
  Duration backoff_min{};
  Duration backoff_max{};
  // Who has not said by then that it does not lead will not say it.
  Duration refusal_max{};
  // As in SessionClientOptions.
  bool learns_endpoints = true;
};

class ClientLink {
 public:
  // `seed` decides the first server and the jitter.
  ClientLink(ClientLinkOptions options, std::uint64_t seed);

  [[nodiscard]] bool IsUp() const { return stage_ >= Stage::kNew; }
  // Events of other links are stale.
  [[nodiscard]] bool IsCurrent(LinkId link) const {
    return link == link_ && stage_ != Stage::kDown;
  }
  [[nodiscard]] LinkId id() const { return link_; }
  // The connection or the attempt is to this address.
  [[nodiscard]] bool LeadsTo(const std::string& address) const {
    return stage_ != Stage::kDown && endpoint_ == address;
  }
  // A server has named the address of this attempt as the leader's.
  [[nodiscard]] bool follows_hint() const {
    return !hint_.empty() && endpoint_ == hint_ && hint_ != home_;
  }
  [[nodiscard]] bool has_home() const { return !home_.empty(); }
  // As ClientEndpoints::Others.
  [[nodiscard]] std::vector<std::string> OtherServers() const {
    return endpoints_.Others(endpoint_);
  }
  // A dial that hangs there may succeed if it is made again. But after more failures than an
  // election causes, the servers may be crowded, and further dials would only add to that.
  [[nodiscard]] bool IsWorthRedials(const std::string& address) const {
    constexpr std::uint32_t kFailuresMax = 12;
    return failures_ < kFailuresMax && endpoints_.IsLikelyABalancer(address);
  }

  void OnConnected();
  // Closed, refused or hung: try the next server.
  void Leave(Instant now);
  // The server does not lead; `address` does, or is empty.
  void Redirect(Instant now, const std::string& address);
  // Before Leave: the server has failed, so all others get their turn first.
  void TryLast() { endpoints_.TryLast(); }
  // Another server says that `address` leads. The attempt begins after a moment's jitter.
  void GoTo(Instant now, const std::string& address);
  // The attempt has succeeded only through the server at `address`, which gets the next one.
  void OnRelayedBy(const std::string& address);
  // The addresses of the cluster's servers, for the attempts to come.
  void SetServers(const std::vector<std::string>& addresses);
  // The server to prefer; empty: none. After it has failed, others serve for a growing while.
  void SetHome(const std::string& address) { home_ = address; }
  // After Leave: if that was the home, it has not failed, and gets the next attempt too.
  void ForgiveHome() {
    if (endpoint_ != home_) return;
    home_again_ = Instant::min();
    home_failures_ = 0;
  }
  // That while is over, and the present server has done some work; call Leave.
  [[nodiscard]] bool IsDueHome(Instant now) const {
    return !home_.empty() && IsUp() && failures_ == 0 && now >= home_again_ && endpoint_ != home_;
  }
  // Whether the server may be sent a call now; say so with OnCall if one is.
  [[nodiscard]] bool TakesCall(Instant now);
  void OnCall(Instant now);
  // How long this connection took to be made. It is known from the first TakesCall on.
  [[nodiscard]] Duration connect_time() const { return connect_time_.value_or(Duration{}); }
  // It says something else than that it does not lead.
  void OnAnswer() { Open(); }
  // It does what it is asked: the next trouble starts with a short back-off.
  void OnProgress();

  // The attempt took too long; call Leave.
  [[nodiscard]] bool HasTimedOut(Instant now) const;
  // Begins an attempt if the link is down and the back-off is over.
  std::optional<Connect> Attempt(Instant now);

  [[nodiscard]] Instant next_wakeup() const;
  // The back-off after `failures` failures in a row, at most `longest`; random in [1/2, 1] of the
  // nominal one.
  Duration Backoff(std::uint32_t failures, Duration longest);

 private:
  enum class Stage : std::uint8_t { kDown, kConnecting, kNew, kSounded, kOpen };

  void GoDown(Instant not_before);
  void Open();
  void ForgetHints();

  ClientLinkOptions options_;
  Random random_;
  ClientEndpoints endpoints_;
  Stage stage_ = Stage::kDown;
  LinkId link_{};
  std::string endpoint_{};            // of the newest attempt
  std::string hint_{};                // asked out of turn, once
  std::string hinted_by_{};           // the server that gave it
  Instant alarm_{};                   // down: not before; connecting: give up; sounded: open
  std::uint32_t failures_ = 0;        // since the last progress
  std::uint32_t hints_followed_ = 0;  // in a row: two servers may point at each other
  Instant attempted_at_{};
  std::optional<Duration> connect_time_{};
  std::string home_{};
  Instant home_again_ = Instant::min();
  std::uint32_t home_failures_ = 0;  // since the last progress there
};

}  // namespace paxos
