// C4: Verify, with real servers.
#include <atomic>

#include "paxos/session/disk_machine.h"
#include "quorate/admin.h"
#include "storage/sqlite_state.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::verify_test {

class VerifyTest : public ServiceCluster {
 protected:
  template <class Make>
  void FoundWith(const std::string& names, const Make& make) {
    for (const char name : names)
      EXPECT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    for (const char name : names) services_[name] = *Service::Start(OptionsOf(name), make(name));
    AwaitMembersLevel();
  }
  Result<StateComparison> VerifyAt(char name) {
    return Verify({.servers = ClientAddress(name), .timeout = kPatience, .log = lines_.log()});
  }
  // In the order of the names.
  std::string VerdictsAt(char name) {
    const Result<StateComparison> comparison = VerifyAt(name);
    if (!comparison) return comparison.error().ToString();
    std::map<std::string, Likeness> sorted;
    for (const ComparedMember& member : comparison->members) sorted[member.name] = member.likeness;
    std::string all;
    for (const auto& [each, likeness] : sorted)
      all += (all.empty() ? "" : " ") + ShortText(likeness);
    return all;
  }
  // Until it is destroyed.
  std::jthread KeepCalling(const char* call) {
    return std::jthread([call, &service = *services_.at('a')](const std::stop_token& stop) {
      while (!stop.stop_requested()) EXPECT_TRUE(service.Call(call).get());
    });
  }
};

TEST_F(VerifyTest, C4_BusyServersAreTheSameWhicheverIsAskedAndOneThatIsDownIsAbsent) {
  Found("abc");
  const std::jthread load = KeepCalling("add");
  for (const char name : {'a', 'b', 'c'}) EXPECT_EQ(VerdictsAt(name), "same same same");
  services_.erase('c');
  EXPECT_EQ(VerdictsAt('a'), "same same absent");
}

TEST_F(VerifyTest, C4_AStateThatNoReplyShowsIsNamedInTheResultTheLogAndTheMetrics) {
  FoundWith("abc", [](char name) {
    auto machine = std::make_unique<Tally>();
    machine->sum = name == 'b' ? 1 : 0;
    return machine;
  });
  EXPECT_EQ(VerdictsAt('b'), "same differs same");
  EXPECT_TRUE(lines_.Await("the state of b (node"));
  const std::string sample = R"(quorate_member_state_differs{member="b",member_id=")" +
                             ShortText(services_['b']->status().node) + "\"} 1";
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!Says(services_['a']->metrics(), sample)) ASSERT_LT(std::chrono::steady_clock::now(), end);
}

TEST_F(VerifyTest, C4_AnOutvotedServerGivesNoAnswerAndNoBackupAlsoAfterARestartWithoutItsPeers) {
  FoundWith("abc", [](char name) {
    auto machine = std::make_unique<Tally>();
    machine->sum = name == 'b' ? 1 : 0;
    return machine;
  });
  EXPECT_EQ(VerdictsAt('a'), "same differs same");
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (services_['b']->status().verdict.state != ServerState::kDiffering)
    ASSERT_LT(std::chrono::steady_clock::now(), end);
  while (services_['b']->status().verdict.is_ready)  // it may have to hand over first
    ASSERT_LT(std::chrono::steady_clock::now(), end);
  EXPECT_EQ(*ClientOf('b')->Ask("sum").get(), "0");
  services_.clear();
  Start('b');
  const ClientOptions only_b{.servers = ClientAddress('b'), .timeout = std::chrono::seconds{1}};
  while (!Says(MessageOf(Backup(only_b, folder_ / "backup")), "its state differs"))
    ASSERT_LT(std::chrono::steady_clock::now(), end);
}

TEST_F(VerifyTest, C4_AMachineWithoutEqualSnapshotsSaysSo) {
  struct Unordered : Tally {
    [[nodiscard]] bool HasEqualSnapshots() const override { return false; }
  };
  FoundWith("a", [](char /*name*/) { return std::make_unique<Unordered>(); });
  const Result<StateComparison> refused = VerifyAt('a');
  ASSERT_TRUE(Says(MessageOf(refused), "equal states may have different snapshots"));
  EXPECT_EQ(refused.error().code(), ErrorCode::kInvalidArgument);
}

// A call is a statement, whose ?1 is 1 on the server that is to differ.
struct Statements : DiskMachine<storage::SqliteState> {
  explicit Statements(bool odd)
      : DiskMachine(
            "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, v); CREATE INDEX i ON t(v);"
            "CREATE VIRTUAL TABLE f USING fts5(text); CREATE TABLE u(v UNIQUE)"),
        is_odd(odd) {}
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    call.ends_with("?1") ? Run(call, is_odd ? 1 : 0) : Run(call);
    return {"done"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return {}; }
  bool is_odd;
};

TEST_F(VerifyTest, C4_ADatabaseThatCameAsASnapshotIsTheSameUntilOneValueDiffers) {
  ReplicaOptions& replica = options_.tuning.replica;
  replica.checkpoint_commands = 3;
  replica.covered_log_bytes = replica.tail_bytes_max = 100;
  FoundWith("ab", [](char /*name*/) { return std::make_unique<Statements>(false); });
  const auto write = [this] {
    for (const char* sql : {"INSERT INTO t(v) VALUES (1.5)", "INSERT INTO f VALUES ('a word')",
                            "INSERT INTO u SELECT max(id) FROM t", "ANALYZE"})
      ASSERT_TRUE(services_['a']->Call(sql).get());
  };
  write();
  EXPECT_EQ(VerdictsAt('a'), "same same");
  services_['c'] = *Service::Join(OptionsOf('c'), {Server('c'), ClientAddress('a')},
                                  std::make_unique<Statements>(true));
  EXPECT_TRUE(lines_.Await("went on with the snapshot of slot"));
  write();
  const std::jthread load = KeepCalling("INSERT INTO t(v) VALUES (2)");
  EXPECT_EQ(VerdictsAt('c'), "same same same");
  ASSERT_TRUE(services_['a']->Call("INSERT INTO t(v) SELECT ?1").get());
  EXPECT_EQ(VerdictsAt('c'), "same same differs");
}

}  // namespace paxos::service::verify_test
