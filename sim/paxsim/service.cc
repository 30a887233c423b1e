#include "sim/paxsim/service.h"

#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/typed/machine.h"
#include "sim/machine/stall_run.h"
#include "sim/machine/workload.h"
#include "sim/world/hash.h"

namespace paxos::sim {
namespace service_workload {

struct Add {
  std::uint64_t key = 0;
  friend PAXOS_SERIALIZE(Add, key);
};
// Waits for the next Add to key 0, or for the timer.
struct Await {
  std::uint32_t millis = 0;
  friend PAXOS_SERIALIZE(Await, millis);
};
struct Halve {
  static constexpr std::uint32_t kLevel = 2;
  std::uint64_t key = 0;
  friend PAXOS_SERIALIZE(Halve, key);
};
struct Measure {
  std::string text{};
  friend PAXOS_SERIALIZE(Measure, text);
};
struct CountKeys {
  static constexpr std::uint32_t kLevel = 3;
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};

struct Sums {
  static constexpr std::uint32_t kLevel = 3;
  using Call = std::variant<Add, Await, Halve, Measure>;
  using Question = std::variant<std::uint64_t, CountKeys>;

  std::uint64_t Apply(const Add& add, Context& context) {
    const std::uint64_t sum = sums[add.key] += context.levels.machine;
    context.Emit("sum/" + std::to_string(add.key), sum);
    if (add.key == 0) WakeAll(context);
    return sum;
  }
  MayWait<std::uint64_t> Apply(const Await& await, Context& context) {
    if (waiters.empty()) due = context.log_time + milliseconds{await.millis};
    waiters.push_back(context.call());
    return kWaits;
  }
  std::uint64_t Apply(const Halve& halve) { return sums[halve.key] /= 2; }
  std::uint64_t Apply(const Measure& measure) { return sums[1] = measure.text.size(); }
  [[nodiscard]] std::uint64_t Answer(std::uint64_t key) const {
    return sums.contains(key) ? sums.at(key) : 0;
  }
  [[nodiscard]] std::uint64_t Answer(CountKeys /*question*/) const { return sums.size(); }

  [[nodiscard]] std::optional<LogTime> NextTickDue() const {
    return waiters.empty() ? std::nullopt : std::optional(due);
  }
  void OnTick(Context& context) {
    if (context.log_time >= due) WakeAll(context);
  }
  void OnCancel(const CallKey& call, Context& /*context*/) { std::erase(waiters, call); }
  void OnSessionsEnd(const std::vector<SessionId>& ended, Context& /*context*/) {
    for (const SessionId id : ended)
      std::erase_if(waiters, [id](const CallKey& call) { return call.session == id; });
  }
  void WakeAll(Context& context) {
    for (const CallKey& call : std::exchange(waiters, {}))
      context.Reply<std::uint64_t>(call, Answer(0));
  }

  std::map<std::uint64_t, std::uint64_t> sums{};
  std::vector<CallKey> waiters{};
  LogTime due{};
  std::uint32_t migrated = 1;  // rises only on disk
  friend PAXOS_SERIALIZE(Sums, sums, waiters, due, migrated);
};

// Each commit rewrites one file, which has a checksum. The simulator never crashes inside a
// function.
class SumsOnDisk final : public Sums, public DiskState {
 public:
  Status Open(const std::string& directory) override {
    path_ = directory + "/sums";
    std::ifstream in(path_);
    if (!in) return Status::Ok();
    const Result<File> file = Decode<File>(std::string(std::istreambuf_iterator(in), {}));
    if (!file || file->checksum != HashOf(file->state + file->note))
      return {ErrorCode::kDamaged, "the file of the sums is damaged"};
    return Take(*file);
  }
  Result<std::string> ReadNote() override { return note_; }
  Status WriteNote(std::string_view note) override {
    note_ = note;
    return Status::Ok();
  }
  Status Commit() override {
    if (note_.empty()) return Status::Ok();  // a judge's copy, which nobody opens again
    const std::string state = Encode<Sums>(*this);
    std::ofstream out(path_);
    out << Encode(File{state, note_, HashOf(state + note_)}) << std::flush;
    return out ? Status::Ok() : Status(ErrorCode::kIo, "cannot write " + path_);
  }
  [[nodiscard]] Status failure() const override { return Status::Ok(); }
  std::unique_ptr<FrozenState> FreezeCommitted() override {
    return FrozenCopy(Encode<Sums>(*this));
  }
  std::unique_ptr<LoadedState> PrepareLoad() override { return std::make_unique<Loaded>(); }
  Status SwitchTo(LoadedState& loaded) override {
    const Status taken = Take(dynamic_cast<Loaded&>(loaded).file);
    return taken.ok() ? Commit() : taken;
  }
  // Open has checked all of it.
  std::function<Result<bool>()> BeginDatabaseCheck() override {
    return [] { return false; };
  }
  void OnNextCommand(LogTime /*log_time*/, std::uint32_t level) override { migrated = level; }
  [[nodiscard]] std::uint32_t MigratedLevel() const override { return migrated; }

 private:
  struct File {
    std::string state{};
    std::string note{};
    std::uint64_t checksum = 0;
    friend PAXOS_SERIALIZE(File, state, note, checksum);
  };
  struct Loaded final : LoadedState {
    Status Load(StateSource& snapshot) override {
      const Result<std::string> bytes = snapshot.ReadRest();
      if (!bytes) return bytes.error();
      file.state = *bytes;
      return Status::Ok();
    }
    Status Commit(std::string_view note) override {
      file.note = note;
      return Status::Ok();
    }
    File file;
  };

  Status Take(const File& file) {
    const Result<Sums> state = Decode<Sums>(file.state);
    if (!state) return state.error();
    static_cast<Sums&>(*this) = *state;
    return WriteNote(file.note);
  }

  std::string path_;
  std::string note_;
};

std::string DrawCall(Random& random) {
  if (random.Chance(1, 6))
    return EncodeCall<Sums>(Await{static_cast<std::uint32_t>(random.Below(3000))});
  const std::uint64_t key = random.Below(3);
  return random.Chance(1, 8) ? EncodeCall<Sums>(Halve{key}) : EncodeCall<Sums>(Add{key});
}

// Some of these calls just fit a slot, and some just do not.
std::string DrawCallForSlotsOf(std::size_t bytes, Random& random) {
  if (!random.Chance(1, 40)) return DrawCall(random);
  return EncodeCall<Sums>(Measure{std::string(bytes - random.Below(128), 'x')});
}

std::string DrawQuestion(Random& random) {
  return random.Chance(1, 8) ? EncodeQuestion<Sums>(CountKeys{})
                             : EncodeQuestion<Sums>(random.Below(3));
}

template <class Logic>
MachineTest<> TestOf() {
  return WithoutClass<Typed<Logic>>({.name = "service",
                                     .draw_call = DrawCall,
                                     .draw_question = DrawQuestion,
                                     .damaged_percent = 1,
                                     .level = Sums::kLevel});
}

std::unique_ptr<Workload> Make(const Swarm& swarm) {
  const bool is_on_disk = Chance(swarm.seed).Of(Subject::kShare, 1).Chance(1, 2);
  MachineTest<> test = is_on_disk ? TestOf<SumsOnDisk>() : TestOf<Sums>();
  if (swarm.classes.Has(FaultClass::kBatches) && swarm.classes.Has(FaultClass::kTinyKnobs))
    test.draw_call = std::bind_front(DrawCallForSlotsOf, swarm.replica.batch_bytes_max);
  auto workload = std::make_unique<MachineWorkload>(test, swarm);
  if (swarm.classes.Has(FaultClass::kSlowMachine))
    workload->ConcludeWith(
        [swarm, test] { detail::RunWithStalls(swarm, test, EncodeCall<Sums>(Add{})); });
  return workload;
}

}  // namespace service_workload

WorkloadKind ServiceKind() {
  WorkloadKind kind = MachineKind(service_workload::TestOf<service_workload::Sums>());
  kind.make = service_workload::Make;
  kind.model = nullptr;  // paxsim has a `check` of its own, for histories of locks
  kind.percent = 25;
  for (Figure& figure : kind.figures)
    figure.if_none.clear();  // a few mixed seeds may apply no call
  kind.figures.front().median_min = 50;
  using enum MachineMark;
  for (const MachineMark of_versions : {kNewCallRefused, kNewCallServed, kWentBack, kFormerRefused})
    kind.marks_of_others.Hit(static_cast<std::size_t>(of_versions));
  return kind;
}

}  // namespace paxos::sim
