// What a service promises about threads, in each mode of docs/internals/architecture.md#threads.
#include <pthread.h>

#include <array>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/packaged_task.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <set>

#include "quorate/host.h"
#include "tests/net/service/cluster.h"
#include "tests/net/service/notebooks.h"

namespace paxos::service::modes_test {
namespace {

enum class Mode : std::uint8_t { kStandby, kInline, kIo, kHost };

std::string NameOfMode(const testing::TestParamInfo<Mode>& mode) {
  return std::array{"Standby", "Inline", "Io", "Host"}.at(static_cast<std::size_t>(mode.param));
}

std::string NameOfThisThread() {
  std::array<char, 16> name{};
  pthread_getname_np(pthread_self(), name.data(), name.size());
  return name.data();
}

struct IoThread {
  ~IoThread() { io.stop(); }
  void Run(const std::function<void()>& work) {
    boost::asio::post(io, std::packaged_task<void()>(work)).get();
  }

  boost::asio::io_context io;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard{io.get_executor()};
  std::jthread thread{[this] { io.run(); }};
};

// Its transactions belong to a thread, as LMDB's do.
class BoundDatabase final : public DiskMachine<storage::SqliteState> {
 public:
  struct Seen {
    std::set<std::thread::id> threads;
    int calls = 0;
    int commits = 0;
  };
  explicit BoundDatabase(Seen& seen) : DiskMachine("CREATE TABLE t(x)"), seen_(seen) {}
  ~BoundDatabase() override { Note(); }

  [[nodiscard]] bool MayChangeThreads() const override { return false; }
  Status OpenToServe(const std::string& directory,
                     const std::function<void(const std::string&)>& warn) override {
    return Note(), DiskMachine::OpenToServe(directory, warn);
  }
  Status Commit() override { return Note(), ++seen_.commits, DiskMachine::Commit(); }
  [[nodiscard]] Status failure() const override { return Note(), DiskMachine::failure(); }
  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    return Note(), ++seen_.calls, CallOutcome{"done"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return Note(), "";
  }

 private:
  void Note() const { seen_.threads.insert(std::this_thread::get_id()); }

  Seen& seen_;
};

class ModeTest : public ServiceCluster, public testing::WithParamInterface<Mode> {
 protected:
  ModeTest() {
    options_.has_standby_thread = GetParam() != Mode::kInline;
    options_.tuning.machine_stall_max = kPatience;
    other_ = [this,
              released = release_.get_future().share()](std::string_view what) -> std::string {
      if (what == "throw") throw std::runtime_error("oops");
      if (what == "wait") return services_.at('a')->Wait().message();
      ++held_;
      released.wait();
      return "late";
    };
  }
  void TearDown() override {
    Release();
    services_.clear();
  }

  Host& HostOf(char name) {
    if (!hosts_.contains(name)) {
      hosts_[name] = *Host::Open({.directory = OptionsOf(name).directory,
                                  .self = Server(name),
                                  .log = log_,
                                  .groups_max = 4,
                                  .clients_max = 64,
                                  .free_bytes_min = 0,
                                  .spreads_leaders = false});
    }
    return *hosts_[name];
  }
  void Init(char name, const std::string& names) {
    const Founding founding = FoundingOf(name, names);
    ASSERT_EQ(GetParam() == Mode::kHost ? HostOf(name).Init(founding.cluster, founding.servers)
                                        : Service::Init(OptionsOf(name), founding),
              Status::Ok());
  }
  // A program with an io_context starts and destroys its service there.
  void AsProgram(char name, const std::function<void()>& work) {
    GetParam() == Mode::kIo ? io_threads_[name].Run(work) : work();
  }
  Status Launch(char name, std::unique_ptr<ServiceMachine> machine) {
    ServiceOptions options = OptionsOf(name);
    options.log = log_;
    if (GetParam() == Mode::kIo) options.io = &io_threads_[name].io;
    Status outcome;
    AsProgram(name, [&] {
      auto started = GetParam() == Mode::kHost
                         ? HostOf(name).Start("tally", std::move(machine), options_)
                         : Service::Start(options, std::move(machine));
      if (started)
        services_[name] = *std::move(started);
      else
        outcome = started.error();
    });
    return outcome;
  }
  Service& Begin(const std::string& names) {
    for (const char name : names) Init(name, names);
    for (const char name : names)
      EXPECT_EQ(Launch(name, std::make_unique<Tally>(other_)), Status::Ok());
    EXPECT_EQ(*services_.at('a')->Call("add").get(), "1");
    return *services_.at('a');
  }
  // Returns once the server's machine is in a question that lasts until Release.
  void Hold(char name) {
    const int before = held_;
    const auto asker =
        *Client::Make({.servers = ClientAddress(name), .cluster = "tally", .timeout = kPatience});
    asker->AskLocal("hold", {}, [](const auto& /*answer*/) {});
    EXPECT_TRUE(Eventually([&] { return held_ > before; }));
  }
  void Release() {
    if (!std::exchange(is_released_, true)) release_.set_value();
  }

  std::atomic<bool> is_log_broken_ = false;
  std::atomic<int> log_throws_ = 0;
  Log log_ = [this](Severity severity, const std::string& line) {
    if (!is_log_broken_) return lines_.log()(severity, line);
    ++log_throws_;
    throw std::runtime_error("no ink");
  };
  std::atomic<int> held_ = 0;

 private:
  std::promise<void> release_;
  bool is_released_ = false;
  std::map<char, IoThread> io_threads_;
  std::map<char, std::unique_ptr<Host>> hosts_;
};
INSTANTIATE_TEST_SUITE_P(All, ModeTest,
                         testing::Values(Mode::kStandby, Mode::kInline, Mode::kIo, Mode::kHost),
                         NameOfMode);

TEST_P(ModeTest, ACallThatThrowsEndsTheServiceAndFailsTheReplay) {
  Service& service = Begin("a");
  service.Call("throw", [](const auto& /*reply*/) {});
  EXPECT_TRUE(Says(service.Wait().message(), "Apply threw \"oops\""));
  services_.clear();
  const Status started = Launch('a', std::make_unique<Tally>(other_));
  // The disk may not have known yet that the call was chosen.
  EXPECT_TRUE(Says((started.ok() ? services_.at('a')->Wait() : started).message(), "oops"));
}

TEST_P(ModeTest, AQuestionThatThrowsFailsAlone) {
  Service& service = Begin("a");
  EXPECT_TRUE(Says(MessageOf(service.Ask("throw").get()), "Answer threw \"oops\""));
  EXPECT_EQ(*service.Call("add").get(), "2");
}

TEST_P(ModeTest, ALogThatThrowsBesideABusyMachineEndsTheService) {
  Service& service = Begin("a");
  Hold('a');
  is_log_broken_ = true;
  EXPECT_TRUE(Eventually([this] { return log_throws_ > 0; }));
  Release();
  EXPECT_TRUE(Says(service.Wait().message(), "no ink"));
}

TEST_P(ModeTest, ALogThatThrowsForADroppedFutureAbortsNothing) {
  Service& service = Begin("a");
  is_log_broken_ = true;
  static_cast<void>(service.Ask("throw"));
  EXPECT_TRUE(Eventually([this] { return log_throws_ > 0; }));
}

TEST_P(ModeTest, CallbacksThatThrowAtTheEndAreAnErrorOfWait) {
  options_.on_lead = [](std::optional<std::uint64_t> fence) {
    if (!fence) throw std::runtime_error("first");
  };
  options_.on_end = [](const Status& /*why*/) { throw std::runtime_error("second"); };
  Service& service = Begin("a");
  service.Stop();
  EXPECT_TRUE(Says(service.Wait().message(), "first"));
}

TEST_P(ModeTest, TheMachineCannotWaitForItsOwnService) {
  EXPECT_TRUE(Says(*Begin("a").Call("wait").get(), "in the state machine"));
}

TEST_P(ModeTest, EachFenceIsReportedLostBeforeItIsWithdrawn) {
  std::string told;
  options_.on_lead = [&](std::optional<std::uint64_t> fence) { told += fence ? '+' : '-'; };
  options_.on_lead_lost = [&] { told += '!'; };
  Begin("a");
  services_.clear();
  std::string expected = "+!-";
  while (expected.size() < told.size()) expected += "+!-";
  EXPECT_EQ(told, expected);
}

TEST_P(ModeTest, ADatabaseKeepsOneThreadFromOpenThroughTheReplayToItsEnd) {
  options_.tuning.stop_time_max = {};
  Init('a', "a");
  for (const bool is_restart : {false, true}) {
    if (is_restart) options_.tuning.replica.checkpoint_commands = 2;
    BoundDatabase::Seen seen;
    ASSERT_EQ(Launch('a', std::make_unique<BoundDatabase>(seen)), Status::Ok());
    for (int i = 0; i < 6; ++i) EXPECT_TRUE(services_.at('a')->Call("x").get());
    EXPECT_TRUE(services_.at('a')->Ask("x").get());
    AsProgram('a', [this] { services_.clear(); });
    EXPECT_EQ(seen.threads.size(), 1U);
    EXPECT_TRUE(!is_restart || (seen.calls > 6 && seen.commits > 0));
  }
  EXPECT_FALSE(Says(lines_.text(), "another thread"));
}

class ThreadOfDatabaseTest : public ServiceCluster {};

TEST_F(ThreadOfDatabaseTest, AServerEndsBeforeAnotherThreadAppliesACall) {
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  IoThread other;
  BoundDatabase::Seen seen;
  ServiceOptions options = OptionsOf('a');
  options.io = &other.io;
  auto service = *Service::Start(options, std::make_unique<BoundDatabase>(seen));
  EXPECT_FALSE(service->Call("x").get());
  EXPECT_TRUE(Says(service->Wait().message(), "another thread"));
  EXPECT_EQ(seen.calls, 0);
  other.Run([&] { service.reset(); });
}

TEST_P(ModeTest, TheMachinesThreadHasAName) {
  other_ = [](std::string_view /*call*/) { return NameOfThisThread(); };
  const std::string name = GetParam() == Mode::kIo ? NameOfThisThread() : "q-reactor";
  Service& service = Begin("a");
  // On a busy test machine, a host's slice may seem slow, and go to the pool for a while.
  EXPECT_TRUE(Eventually([&] { return *service.Call("who").get() == name; }));
}

// The modes whose loop goes on during a slice.
class BusyModeTest : public ModeTest {
 protected:
  BusyModeTest() {
    options_.on_lead = [this](std::optional<std::uint64_t> fence) {
      ++(fence ? fences_ : withdrawals_);
    };
    options_.on_lead_lost = [this] { ++losses_; };
  }
  // The time-outs are for a busy test machine.
  Service& BeginLedByA() {
    options_.tuning.replica.election_timeout_min = std::chrono::seconds{1};
    options_.tuning.replica.election_timeout_max = std::chrono::seconds{2};
    Service& a = Begin("abc");
    AwaitMembersLevel();
    EXPECT_TRUE(Eventually([&] { return a.HandOver("a").get().has_value(); }));
    EXPECT_EQ(*a.Call("add").get(), "2");
    return a;
  }

  std::atomic<int> fences_ = 0;
  std::atomic<int> losses_ = 0;
  std::atomic<int> withdrawals_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Both, BusyModeTest, testing::Values(Mode::kStandby, Mode::kHost),
                         NameOfMode);

TEST_P(BusyModeTest, ALeaderThatHandsOverDuringASliceSaysSoAtOnce) {
  options_.tuning.machine_stall_max = milliseconds{500};
  BeginLedByA();
  Hold('a');
  EXPECT_EQ(*services_.at('b')->Call("add").get(), "3");
  EXPECT_TRUE(Eventually([this] { return losses_ == fences_ - 1 && withdrawals_ < losses_; }));
  Release();
  EXPECT_TRUE(Eventually([this] { return withdrawals_ == losses_; }));
}

TEST_P(BusyModeTest, ALeaderThatIsStoppedDuringASliceSaysSoAtOnce) {
  Service& service = Begin("a");
  Hold('a');
  service.Stop();
  EXPECT_TRUE(
      Eventually([&] { return losses_ == fences_ && service.status().role != NodeRole::kLeader; }));
  Release();
  EXPECT_EQ(service.Wait(), Status::Ok());
  EXPECT_EQ(withdrawals_, fences_);
}

TEST_P(BusyModeTest, LongQuestionsAtBothFollowersStopNoCall) {
  Service& leader = BeginLedByA();
  for (const char name : {'b', 'c'}) Hold(name);
  const auto is_ready = [](const MemberStatus& each) {
    return each.member.name != "a" && each.health && each.health->is_ready;
  };
  EXPECT_TRUE(Eventually([&] {
    EXPECT_TRUE(leader.Call("add").get());
    return std::ranges::none_of(leader.AskForMembers().get()->members, is_ready);
  }));
  EXPECT_TRUE(leader.Call("add").get());
}

using IoModeTest = ServiceCluster;

}  // namespace
}  // namespace paxos::service::modes_test
