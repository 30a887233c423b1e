// How much memory a snapshot and a restore take. Sanitizers and emulators would spoil the figures,
// so these are among the tests with real processes.
#include <fstream>

#include "paxos/session/table.h"
#include "paxos/snapshots/snapshot_loader.h"
#include "quorate/admin.h"
#include "quorate/typed.h"
#include "storage/memory_storage.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::memory_test {
namespace {

// Just above a power of two, where a string that doubles has moved last.
constexpr std::size_t kStateMib = 70;
constexpr std::size_t kRowBytes = 1024;
constexpr std::size_t kRows = kStateMib * 1024;

std::int64_t Mib(const std::string& field) {
  std::ifstream status("/proc/self/status");
  std::int64_t kib = 0;
  for (std::string word; status >> word && word != field;) {
  }
  EXPECT_TRUE(status >> kib) << field;
  return kib / 1024;
}

// The most that `deed` has added to the resident memory, in copies of the state.
double CopiesAtPeakOf(const std::function<void()>& deed) {
  std::ofstream("/proc/self/clear_refs") << "5";
  const std::int64_t before = Mib("VmRSS:");
  deed();
  return static_cast<double>(Mib("VmHWM:") - before) / kStateMib;
}

double CopiesLeftBy(const std::function<void()>& deed) {
  const std::int64_t before = Mib("VmRSS:");
  deed();
  return static_cast<double>(Mib("VmRSS:") - before) / kStateMib;
}

struct Rows {
  using Call = std::size_t;
  void Apply(std::size_t count) {
    while (count-- > 0) rows.emplace(rows.size(), std::string(kRowBytes, 'x'));
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& rows; }
  std::map<std::size_t, std::string> rows;
};

std::unique_ptr<Typed<Rows>> FullMachine() {
  auto machine = std::make_unique<Typed<Rows>>();
  machine->Apply({}, EncodeCall<Rows>(kRows));
  return machine;
}

// A machine of bytes, whose Snapshot is `save`. It emits an event for each call.
struct Saving : Tally {
  explicit Saving(std::function<std::string()> given) : save(std::move(given)) {}
  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    Emit("called", "");
    return {""};
  }
  [[nodiscard]] std::string Snapshot() const override { return save(); }
  std::function<std::string()> save;
};

void ExpectOneCopy(SessionTable& table) {
  std::size_t bytes = 0;
  const auto count = [&bytes](std::string_view piece) {
    bytes += piece.size();
    return Status::Ok();
  };
  EXPECT_LT(CopiesAtPeakOf([&] { EXPECT_TRUE(table.Freeze()->WriteTo(count).ok()); }), 1.4);
  EXPECT_GE(bytes, kRows * kRowBytes);
}

class MemoryTest : public ServiceCluster {};

TEST_F(MemoryTest, TheSnapshotOfATypedMachineTakesOneCopy) {
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Typed<Rows>>());
  ASSERT_TRUE(TypedClient<Rows>(*services_['a']).Call(kRows).get());
  const ClientOptions client{.servers = ClientAddress('a'), .timeout = kPatience};
  EXPECT_LT(CopiesAtPeakOf([&] { EXPECT_TRUE(Backup(client, folder_ / "backup")); }), 1.4);
}

// As the lock service does.
TEST_F(MemoryTest, AMachineThatEncodesItsStateTakesOneCopy) {
  for (const std::size_t row_bytes : {kRowBytes / 8, kRowBytes}) {
    const std::vector rows(kRows * kRowBytes / row_bytes, std::string(row_bytes, 'x'));
    Saving machine([&rows] { return Encode(rows); });
    SessionTable table({}, machine);
    ExpectOneCopy(table);
  }
}

TEST_F(MemoryTest, AMachineWhoseBytesLeaveNoRoomTakesOneCopyAlsoWithEvents) {
  Saving machine([] { return std::string(kRows * kRowBytes, 'x'); });
  SessionTable table({}, machine);
  ExpectOneCopy(table);
  table.Apply({CommandIndex{1}}, Encode(SessionCommand(OpenSession{{1, 1}, milliseconds{9000}})));
  table.Apply({CommandIndex{2}},
              Encode(SessionCommand(SessionCall{.session = SessionId{1}, .seq = 1})));
  ASSERT_NE(table.events().newest(), EventPosition{});
  ExpectOneCopy(table);
}

TEST_F(MemoryTest, APeersSnapshotGivesTheMemoryOfTheFormerStateBack) {
  const auto machine = FullMachine();
  SessionTable table({}, *machine);
  const auto disk = std::make_shared<storage::MemoryDisk>();
  std::string bytes = table.Snapshot();
  const SnapshotInfo snapshot{.mark = Slot{1}, .bytes = bytes.size()};
  disk->snapshots().Save(snapshot, std::move(bytes));
  storage::MemoryStorage storage(disk, [](const auto& job) { job(); });
  const auto load = [&] {
    SnapshotLoader loader;
    loader.Begin(snapshot, table, storage);
    EXPECT_EQ(loader.status(), Status::Ok());
    EXPECT_EQ(loader.PutInto(table, storage), Status::Ok());
  };
  EXPECT_LT(CopiesLeftBy(load), 0.2);
  EXPECT_EQ(machine->logic().rows.size(), kRows);
}

// What it keeps lies above the state in the heap, as other allocations of a program would.
struct RowsAndACache : Rows {
  ~RowsAndACache() {
    static std::vector<std::string> cache;
    cache.emplace_back(64 * kRowBytes, 'x');
  }
};

TEST_F(MemoryTest, TheCheckOfABackupGivesItsMemoryBack) {
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Typed<RowsAndACache>>());
  ASSERT_TRUE(TypedClient<RowsAndACache>(*services_['a']).Call(kRows).get());
  const std::string file = folder_ / "backup";
  ASSERT_TRUE(Backup({.servers = ClientAddress('a'), .timeout = kPatience}, file));
  const auto check = [&] {
    EXPECT_TRUE(CheckBackup(file, std::make_unique<Typed<RowsAndACache>>()));
  };
  EXPECT_LT(CopiesLeftBy(check), 0.2);
}

}  // namespace
}  // namespace paxos::service::memory_test
