// What saving and loading a machine's state cost, without a disk or a node around it. It compiles
// with release 0.5 too, and bench/states compares the two.
//
// It prints a line for each kind of state: its name, and the least milliseconds to save and to
// load.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>

#include "paxos/typed/machine.h"
#include "storage/sqlite_state.h"

namespace {

using paxos::Status;

constexpr int kElements = 200'000;
constexpr int kRounds = 5;

enum class Id : std::uint64_t {};

struct Record {
  Id id{};
  std::string name;
  std::optional<double> amount;
  void serialize(auto& archive, unsigned /*version*/) { archive& id& name& amount; }
};

template <class All, auto kMake>
struct InMemory {
  using Call = int;
  void Apply(int count) {
    for (int i = 0; i < count; ++i) all.insert(all.end(), kMake(i));
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& all; }
  All all;
};

struct OnSqlite : paxos::storage::SqliteState {
  OnSqlite()
      : SqliteState(
            "CREATE TABLE t(id INTEGER PRIMARY KEY, name NOT NULL); CREATE INDEX i ON t(name)") {}
  using Call = int;
  void Apply(int count) {
    for (int i = 0; i < count; ++i)
      Run("INSERT INTO t(name) VALUES (?)", "name " + std::to_string(i));
  }
};

template <class Work>
double MillisecondsOf(const Work& work) {
  const auto began = std::chrono::steady_clock::now();
  work();
  return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began)
      .count();
}

template <class Logic>
std::unique_ptr<paxos::Typed<Logic>> Opened(const std::filesystem::path& folder) {
  auto machine = std::make_unique<paxos::Typed<Logic>>();
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  if (machine->disk_state() != nullptr)
    PAXOS_CHECK("BENCH", machine->disk_state()->Open(folder).ok());
  return machine;
}

// In a process of its own, since what an earlier state leaves of the heap changes the times.
template <class Logic>
void Measure(const char* name, const std::filesystem::path& folder, int count = kElements) {
  if (int ending = 0; fork() != 0) {
    PAXOS_CHECK("BENCH", wait(&ending) > 0 && ending == 0, ending);
    return;
  }
  const auto machine = Opened<Logic>(folder / "saved");
  machine->Apply({}, paxos::EncodeCall<Logic>(count));
  double save = 1e9;
  double load = 1e9;
  for (int round = 0; round < kRounds; ++round) {
    std::string bytes;
    save = std::min(save, MillisecondsOf([&] { bytes = machine->Snapshot(); }));
    const auto empty = Opened<Logic>(folder / "loaded");
    load =
        std::min(load, MillisecondsOf([&] { PAXOS_CHECK("BENCH", empty->Restore(bytes).ok()); }));
  }
  std::printf("%s %.2f %.2f\n", name, save, load);
  std::fflush(stdout);
  _exit(0);
}

Record RecordOf(int i) { return {static_cast<Id>(i), "name " + std::to_string(i), i}; }
std::pair<std::string, std::string> Texts(int i) { return {"key " + std::to_string(i), "value"}; }
std::pair<int, long> Numbers(int i) { return {i, i}; }
std::shared_ptr<Record> Shared(int i) { return std::make_shared<Record>(RecordOf(i)); }

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 2) {
    std::fputs("usage: state_bench SCRATCH_FOLDER\n", stderr);
    return 64;
  }
  const std::filesystem::path folder = std::filesystem::path(argv[1]) / "state_bench";
  Measure<InMemory<std::map<std::string, std::string>, Texts>>("map-of-strings", folder);
  Measure<InMemory<std::map<int, long>, Numbers>>("map-of-numbers", folder);
  Measure<InMemory<std::unordered_map<int, long>, Numbers>>("unordered-map", folder);
  Measure<InMemory<std::vector<Record>, RecordOf>>("vector-of-structs", folder);
  Measure<InMemory<std::vector<std::pair<int, long>>, Numbers>>("padded-pairs", folder,
                                                                10 * kElements);
  Measure<InMemory<std::vector<std::shared_ptr<Record>>, Shared>>("shared-pointers", folder);
  Measure<OnSqlite>("sqlite", folder);
  std::filesystem::remove_all(folder);
  return 0;
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
