// Watches the names of a grant, so that `run` hears of a break long before its next renewal (S19).
// Safety does not depend on it: where the servers have no watches, the renewal still fails.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lockservice/lockctl/taking/breakage.h"

namespace lockservice {

class BreakWatch final : public paxos::net::TurnHandler {
 public:
  // For the session of `cluster`, which must outlive it.
  BreakWatch(Cluster& cluster, const std::vector<std::string>& names);
  ~BreakWatch() override;

  [[nodiscard]] const std::optional<Breakage>& found() const { return found_; }

  paxos::Instant OnTurn(paxos::Instant now) override;

 private:
  struct Reading {
    ReadEvents next{};
    paxos::Instant ask_at{};
    std::optional<CallId> call{};
  };

  void TakeAnswer(paxos::Instant now, Reading& reading);

  Cluster& cluster_;
  paxos::SessionId session_;
  std::vector<Reading> readings_;
  std::optional<Breakage> found_;
};

}  // namespace lockservice
