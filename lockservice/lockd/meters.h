// Measures a server's locks for /metrics, beside what is measured of every node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/doors/overview.h"
#include "lockservice/server/server.h"
#include "net/runtime.h"
#include "net/service/admin/metrics.h"
#include "storage/leveldb_storage.h"

namespace lockservice {

class Meters final : private paxos::net::TurnHandler {
 public:
  // After the server's loop was made, and before the disk's first write. All must outlive it.
  Meters(paxos::net::Runtime& runtime, const Server& server, paxos::storage::LevelDbStorage& disk,
         std::string directory);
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
  paxos::service::detail::NodeMeters node_;
  Growth expiries_;
  Growth breaks_;
};

}  // namespace lockservice
