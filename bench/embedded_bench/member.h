// One process of embedded_bench: a bare Node with a disk and a port, or a Service. It keeps
// commands in flight for as long as it leads.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/result.h"
#include "paxos/time.h"

namespace bench {

// The same for all members.
struct EmbeddedRun {
  std::string directory{};
  std::vector<int> ports{};         // one for each member
  std::vector<int> client_ports{};  // the same, for a Service
  std::size_t in_flight = 256;
  std::size_t command_bytes = 100;
  paxos::Duration warm_up = std::chrono::seconds{2};
  paxos::Duration measured = std::chrono::seconds{10};
};

// What a member saw between the first measured command and the last. It is in shared memory.
struct MemberReport {
  std::uint64_t commands = 0;
  std::uint64_t digest = 0;  // of all commands in their order, also those of the warm-up
  paxos::Duration wall{};
  double cpu_s = 0;
  double resident_mb = 0;
  // Of its own proposals.
  std::uint64_t chosen = 0;
  std::uint64_t errors = 0;
  paxos::Duration p50{};
  paxos::Duration p90{};
  paxos::Duration p99{};
  paxos::Duration slowest{};
  std::atomic<bool> is_complete = false;
};

// Makes the disk of member `number`, from 0 on, and serves. It returns only if that fails: after
// its report is complete, the others may still need it.
paxos::Status RunNodeMember(const EmbeddedRun& run, std::size_t number, MemberReport& report);
paxos::Status RunServiceMember(const EmbeddedRun& run, std::size_t number, MemberReport& report);

}  // namespace bench
