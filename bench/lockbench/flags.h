// The command line of lockbench. `lockbench --help` says what each flag means.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace bench {

struct Flags {
  std::vector<std::string> endpoints{};
  std::vector<std::string> workloads{"commit", "lock", "contend", "read"};
  std::vector<std::uint32_t> clients{1, 16, 64, 256};
  double warm_up = 2;
  double seconds = 10;
  double every = 0;
  double rate = 0;
  std::uint64_t held = 0;
  std::size_t note_bytes = 0;
  std::int64_t ttl_ms = 10'000;
  std::uint64_t seed = 0;
  std::string directory = "/var/tmp";
  std::string histogram{};
  std::string nemesis{};
  std::string upgrade_from{};
  std::string history{};
  std::uint64_t updates = 0;
  std::string mass{};
  std::vector<std::string> members{};
  std::uint32_t spawn = 0;
  std::uint32_t conns = 16;
  std::uint32_t burst = 1;
  std::uint32_t idle = 0;
  std::uint32_t round = 0;
  std::uint32_t strikes = 20;
  std::uint32_t updater = 0;
  std::uint32_t count = 100'000;
  std::uint32_t repeat = 1;
  bool keep = false;
  bool stops_cleanly = false;
  bool unfenced = false;
  bool is_updater = false;
  bool idle_joiner = false;
};

// None: go on. Otherwise it has printed the help (0), or what is wrong (not 0).
std::optional<int> ReadFlags(int argc, char** argv, Flags& flags);

}  // namespace bench
