// Measures a server's locks for /metrics, beside what is measured of every node.
#pragma once

#include <cstdint>
#include <optional>

#include "lockservice/doors/overview.h"
#include "lockservice/server/server.h"
#include "net/runtime.h"
#include "net/service/shell.h"

namespace lockservice {

class Meters final : private paxos::net::TurnHandler {
 public:
  // After the server's loop was made. All must outlive it.
  Meters(paxos::net::Runtime& runtime, const Server& server, const paxos::service::Shell& shell);
  ~Meters() override;

  [[nodiscard]] doors::Measures Read() const;

 private:
  // Adds up how a count grows that begins anew with each snapshot that is loaded.
  struct Growth {
    void Follow(std::uint64_t count);

    std::optional<std::uint64_t> last{};  // the first count is of the replay, and is left out
    std::uint64_t total = 0;
  };

  paxos::Instant OnTurn(paxos::Instant now) override;

  paxos::net::Runtime& runtime_;
  const Server& server_;
  const paxos::service::Shell& shell_;
  Growth expiries_;
  Growth breaks_;
};

}  // namespace lockservice
