// One process of embedded_bench: a bare Node with a disk and a port, or a Service. It keeps
// commands or reads in flight for as long as it leads. The store gets its load from a client
// instead.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/time.h"
#include "quorate/options.h"
#include "quorate/result.h"
#include "tests/rig/process.h"

namespace bench {

// The same for all members.
struct EmbeddedRun {
  std::string directory{};
  std::vector<int> ports{};         // one for each member
  std::vector<int> client_ports{};  // the same, for a Service
  std::size_t in_flight = 256;
  std::size_t command_bytes = 100;
  bool reads = false;  // linearizable reads are measured, and commands only change the phase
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
  double peak_mb = 0;  // since its start
  double written_bytes = 0;
  // The rest is about its own commands or reads.
  std::uint64_t answered = 0;
  std::uint64_t errors = 0;
  paxos::Duration p50{};
  paxos::Duration p90{};
  paxos::Duration p99{};
  paxos::Duration slowest{};
  std::atomic<bool> is_complete = false;
};

struct Reports {
  std::array<MemberReport, 3> members{};
  MemberReport client{};  // only the store has one
  std::uint64_t wrong_reads = 0;
};

// Makes the disk of member `number`, from 0 on, and serves. It returns only if that fails: after
// its report is complete, the others may still need it.
paxos::Status RunNodeMember(const EmbeddedRun& run, std::size_t number, MemberReport& report);
paxos::Status RunServiceMember(const EmbeddedRun& run, std::size_t number, MemberReport& report);
paxos::Status RunStoreMember(const EmbeddedRun& run, std::size_t number, MemberReport& report);

// Puts load on the store's members, measures them from outside, and completes their reports.
paxos::Status RunStoreClient(const EmbeddedRun& run, const std::vector<rig::Process>& members,
                             Reports& reports);

// Makes the directory of a member that is a Service, and returns the options to start it with.
paxos::Result<paxos::service::ServiceOptions> InitService(const EmbeddedRun& run,
                                                          std::size_t number);
void LogErrors(paxos::service::Severity severity, const std::string& line);

}  // namespace bench
