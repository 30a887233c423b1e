// Strikes the servers or changes the members again and again while clients hand locks round, writes
// down what they lived through, and has lockcheck judge it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "net/runtime.h"
#include "paxos/time.h"
#include "quorate/result.h"
#include "tests/rig/cluster.h"
#include "tests/rig/nemesis/fencing/updaters.h"
#include "tests/rig/nemesis/members/series.h"
#include "tests/rig/nemesis/strikes.h"

namespace rig {

struct NemesisOptions {
  std::vector<StrikeKind> kinds{};  // each once, then each again, in another order
  std::uint32_t strikes = 20;
  bool begins_with_upgrade = false;  // the servers were started with an older program
  std::uint32_t clients = 16;
  std::uint32_t conns = 16;
  std::uint32_t locks = 4;  // that the clients compete for
  std::chrono::milliseconds ttl{10'000};
  std::uint64_t seed = 0;
  std::string history{};    // the file to write
  std::string lockcheck{};  // the program that judges it
  std::function<bool()> is_interrupted = [] { return false; };
  std::uint64_t updates = 0;  // strikes go on until updaters have made so many; 0: no updaters
  bool is_fenced = true;
  std::vector<Change>
      changes{};             // one with each strike; made again and again, and all equally often
  std::uint32_t repeat = 1;  // at least so often
};

struct NemesisReport {
  // From each strike, or from its end if it left no majority.
  std::vector<paxos::Duration> next_grant{};
  std::uint64_t operations = 0;
  std::string verdict{};   // lockcheck's words
  bool is_sound = false;   // lockcheck found nothing
  std::uint64_t lost = 0;  // of what it found: acknowledged operations
  std::uint64_t double_holders = 0;
  UpdateTally updates{};
  SeriesReport series{};
};

// Ends with the cluster stopped. A Status: the run itself failed, nothing is known of the history.
paxos::Result<NemesisReport> RunNemesis(paxos::net::Runtime& runtime, Cluster& cluster,
                                        const NemesisOptions& options);

}  // namespace rig
