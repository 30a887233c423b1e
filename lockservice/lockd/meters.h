// Measures a server's disk, log and process for /metrics.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "lockservice/doors/overview.h"
#include "lockservice/server/server.h"
#include "net/runtime.h"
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
  struct Syncs;
  struct Proposed {
    paxos::Slot slot{};
    paxos::Instant at{};
  };
  // Adds up how a count grows that begins anew with each snapshot that is loaded.
  struct Growth {
    void Follow(std::uint64_t count);

    std::optional<std::uint64_t> last{};  // the first count is of the replay, and is left out
    std::uint64_t total = 0;
  };

  paxos::Instant OnTurn(paxos::Instant now) override;
  void TimeCommits(paxos::Instant turn_began);

  paxos::net::Runtime& runtime_;
  const Server& server_;
  const std::string directory_;
  const std::shared_ptr<Syncs> syncs_;  // the disk goes on writing when this object is gone
  doors::StepTimes commits_;
  std::deque<Proposed> proposed_;  // and not chosen yet
  paxos::Ballot ballot_{};         // in which they were proposed
  paxos::Slot next_slot_{};
  Growth expiries_;
  Growth breaks_;
};

}  // namespace lockservice
