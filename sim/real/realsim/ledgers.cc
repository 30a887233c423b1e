#include "sim/real/realsim/ledgers.h"

#include <algorithm>
#include <sstream>
#include <thread>

#include "paxos/session/disk_machine.h"
#include "sim/world/hash.h"
#include "storage/sqlite_state.h"

namespace paxos::sim::real {
namespace {

struct Sum {
  std::uint64_t count = 0;
  std::uint64_t hash = 0;

  static Sum Of(std::string_view text) {
    Sum sum;
    std::istringstream(std::string(text.substr(0, 64))) >> sum.count >> sum.hash;
    return sum;
  }
  [[nodiscard]] std::string Text() const {
    return std::to_string(count) + " " + std::to_string(hash) + " ";
  }
  // A call that begins with `s` keeps the machine busy.
  [[nodiscard]] Sum With(std::string_view call) const {
    if (call.starts_with('s')) std::this_thread::sleep_for(milliseconds{HashOf(call) % 400});
    return {count + 1, Mix(hash, HashOf(call))};
  }
};

// A call that begins with `w` waits for the next call.
class MemoryLedger final : public ServiceMachine {
 public:
  explicit MemoryLedger(std::size_t state_bytes) : state_bytes_(state_bytes) {}

  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    sum_ = sum_.With(call);
    CallOutcome outcome{sum_.Text()};
    if (waiting_.seq != 0) outcome.late.push_back({waiting_.session, waiting_.seq, sum_.Text()});
    waiting_ = call.starts_with('w') ? Waiting{context.session, context.seq} : Waiting{};
    if (waiting_.seq != 0) outcome.reply.reset();
    return outcome;
  }
  std::vector<LateReply> OnCancel(const CallContext& /*context*/,
                                  std::uint64_t /*target*/) override {
    waiting_ = {};
    return {};
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& /*context*/,
                                       const std::vector<SessionId>& ended) override {
    if (std::ranges::count(ended, waiting_.session) > 0) waiting_ = {};
    return {};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return sum_.Text();
  }
  [[nodiscard]] std::string Snapshot() const override {
    std::string bytes = sum_.Text() + std::to_string(waiting_.session.value()) + " " +
                        std::to_string(waiting_.seq) + " ";
    for (const std::string once = bytes; bytes.size() < state_bytes_;) bytes += once;
    return bytes;
  }
  Status Restore(std::string_view snapshot) override {
    std::uint64_t session = 0;
    std::istringstream(std::string(snapshot.substr(0, 100))) >> sum_.count >> sum_.hash >>
        session >> waiting_.seq;
    waiting_.session = SessionId{session};
    PAXOS_CHECK("LEDGER", snapshot == Snapshot(), snapshot.size());
    return Status::Ok();
  }

 private:
  struct Waiting {
    SessionId session{};
    std::uint64_t seq = 0;  // 0: none
  };

  const std::size_t state_bytes_;
  Sum sum_;
  Waiting waiting_;
};

// It keeps the last calls, so that its database has pages to lose.
class SqliteLedger final : public DiskMachine<storage::SqliteState> {
 public:
  SqliteLedger()
      : DiskMachine("CREATE TABLE calls(count INTEGER PRIMARY KEY, sum TEXT, call TEXT)") {}

  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    constexpr std::int64_t kCallsKept = 40;
    const Sum sum = Sum::Of(Answer("")).With(call);
    const auto count = static_cast<std::int64_t>(sum.count);
    Run("INSERT INTO calls VALUES (?, ?, ?)", count, sum.Text(), std::string(call.substr(0, 2000)));
    Run("DELETE FROM calls WHERE count <= ?", count - kCallsKept);
    return {sum.Text()};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return SelectOne<std::string>("SELECT sum FROM calls ORDER BY count DESC LIMIT 1").value_or("");
  }
};

}  // namespace

MachineTest<> DrawLedger(const Plan& plan) {
  Random random = plan.chance.Of(Subject::kSwarm, 104);
  const bool is_on_disk = random.Chance(1, 4);
  const std::size_t state_bytes = LogUniform(random, 64, 256 << 10);
  const std::uint64_t call_bytes_max = LogUniform(random, 64, 120 << 10);
  const bool is_slow = plan.classes.Has(FaultClass::kSlowMachine);
  return {.name = "ledger",
          .make = [is_on_disk, state_bytes]() -> std::unique_ptr<ServiceMachine> {
            if (is_on_disk) return std::make_unique<SqliteLedger>();
            return std::make_unique<MemoryLedger>(state_bytes);
          },
          .draw_call =
              [call_bytes_max, is_slow](Random& draws) {
                std::string call = is_slow && draws.Chance(1, 50) ? "s" : "";
                if (draws.Chance(1, 30)) call = "w";
                call += std::to_string(draws.Next());
                call.resize(std::max(call.size(), LogUniform(draws, 16, call_bytes_max)), '.');
                return call;
              },
          .draw_question = [](Random& /*draws*/) { return "sum"; }};
}

}  // namespace paxos::sim::real
