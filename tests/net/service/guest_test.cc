// What a program may do to its process while it has a service.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "quorate/admin.h"
#include "quorate/host.h"
#include "service/program/error_lines.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::guest_test {
namespace {

class GuestTest : public ServiceCluster {
 protected:
  GuestTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  // The child exits with what `run` returns, or is killed if that hangs.
  static pid_t Fork(const std::function<int()>& run) {
    const pid_t child = fork();
    if (child != 0) return child;
    alarm(60);
    _exit(run());
  }
  static int StatusOfChild(pid_t child) {
    int status = -1;
    waitpid(child, &status, 0);
    return status;
  }
  static int Rest() { return pause(); }
};

TEST_F(GuestTest, AChangeOfTheWorkingDirectoryDoesNotMoveTheData) {
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(folder_ / "");
  ServiceOptions options = OptionsOf('a');
  options.directory = "a";
  ASSERT_EQ(Service::Init(options, FoundingOf('a', "a")), Status::Ok());
  services_['a'] = *Service::Start(options, std::make_unique<Tally>());
  std::filesystem::current_path(before);
  AwaitMembersLevel();
  EXPECT_TRUE(Backup({.servers = ClientAddress('a'), .timeout = kPatience}, folder_ / "backup"));
  services_['a']->Stop();
  EXPECT_EQ(services_['a']->Wait(), Status::Ok());
}

TEST_F(GuestTest, AForkedChildIsRefusedAndDestroysNothingOfItsParent) {
  Found("a");
  auto client = ClientOf('a');
  auto groups = *GroupsClient::Make({.servers = ClientAddress('a')});
  auto admin = *AdminClient::Make({.servers = ClientAddress('a')});
  auto host = *Host::Open({.directory = folder_ / "host", .self = Server('b'), .log = {}});
  const Future<std::string> earlier = client->Call("add");
  const pid_t child = Fork([&] {
    const bool is_refused = !earlier.get() && !client->Call("add").get() &&
                            !services_['a']->Ask("sum").get() && !services_['a']->Wait().ok() &&
                            !groups->Of("g") && !admin->TakeSurvey() && !host->Wait().ok();
    services_['a']->Stop();
    services_.clear();
    client.reset();
    groups.reset();
    admin.reset();
    host.reset();
    return is_refused ? 0 : 1;
  });
  EXPECT_EQ(StatusOfChild(child), 0);
  EXPECT_EQ(*earlier.get(), "1");
  EXPECT_EQ(*client->Call("add").get(), "2");
  EXPECT_EQ(*services_['a']->Call("add").get(), "3");
}

TEST_F(GuestTest, AChildKeepsNeitherThePortsNorTheDirectoryNorTheSignals) {
#ifdef __SANITIZE_THREAD__
  GTEST_SKIP() << "ThreadSanitizer runs no signal handler in such a child";
#endif
  options_.stops_at_signals = true;
  Found("a");
  const pid_t child = Fork(Rest);
  services_.clear();
  Start('a');
  kill(child, SIGTERM);
  EXPECT_EQ(StatusOfChild(child), SIGTERM);
  EXPECT_EQ(*services_['a']->Call("add").get(), "1");
}

// As after daemon(3). The calls fill LevelDB's buffer several times, in both processes.
TEST_F(GuestTest, AForkedChildMayStartAServiceOfItsOwn) {
#if defined(__SANITIZE_THREAD__)
  GTEST_SKIP() << "ThreadSanitizer lets no such child start threads";
#endif
  options_.storage.write_buffer_bytes = 64 << 10;
  other_ = [](std::string_view /*call*/) { return ""; };
  const auto work = [this] {
    bool is_served = true;
    for (int i = 0; i < 8; ++i)
      is_served = is_served && services_['a']->Call(std::string(100'000, 'x')).get();
    services_.clear();
    return is_served ? 0 : 1;
  };
  Found("a");
  ASSERT_EQ(work(), 0);
  EXPECT_EQ(StatusOfChild(Fork([&] {
              Start('a');
              return work();
            })),
            0);
}

TEST_F(GuestTest, TheProgramsHandlerIsPutBackAndASecondOwnerIsRefused) {
  const auto before = std::signal(SIGTERM, SIG_IGN);
  options_.stops_at_signals = true;
  Found("a");
  ASSERT_EQ(Service::Init(OptionsOf('b'), FoundingOf('b', "b")), Status::Ok());
  EXPECT_TRUE(Says(MessageOf(Service::Start(OptionsOf('b'), std::make_unique<Tally>())),
                   "stops_at_signals"));
  services_.clear();
  EXPECT_EQ(std::signal(SIGTERM, before), SIG_IGN);
}

TEST_F(GuestTest, ItsThreadsTakeNoSignals) {
  other_ = [](std::string_view /*call*/) {
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    return std::to_string(sigismember(&blocked, SIGUSR1) + sigismember(&blocked, SIGPIPE));
  };
  Found("a");
  EXPECT_EQ(*services_['a']->Call("mask").get(), "2");
}

TEST_F(GuestTest, AStateMachineMayExitWhileItsServiceIsAGlobal) {
  static std::unique_ptr<Service> global;
  other_ = [this](std::string_view /*call*/) -> std::string {
    std::filesystem::remove_all(folder_ / "");
    std::exit(7);  // NOLINT(concurrency-mt-unsafe)
  };
  const auto run = [this] {
    alarm(60);
    Found("a");
    global = std::move(services_['a']);
    static_cast<void>(global->Call("exit").get());
    Rest();
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(7), "");
}

TEST_F(GuestTest, ACallbackOnTheProgramsContextMayExitWhileItsClientIsAGlobal) {
  static boost::asio::io_context io;
  static std::unique_ptr<Client> global;
  const auto run = [this] {
    alarm(60);
    global = *Client::Make({.servers = ClientAddress('a'), .timeout = milliseconds{1}, .io = &io});
    std::filesystem::remove_all(folder_ / "");
    global->Ask("sum", [](const Result<std::string>& /*timeout*/) {
      std::exit(7);  // NOLINT(concurrency-mt-unsafe)
    });
    io.run();
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(7), "");
}

// Standard error becomes a pipe, whose other end is returned.
int PipeStandardError() {
  std::array<int, 2> ends{};
  PAXOS_CHECK("TEST", pipe(ends.data()) == 0 && dup2(ends[1], STDERR_FILENO) >= 0);
  static_cast<void>(std::signal(SIGPIPE, SIG_DFL));
  alarm(60);
  return ends[0];
}

TEST(DefaultLogTest, BearsAReaderThatStandsStillOrHasGone) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [] {
    const int reader = PipeStandardError();
    for (int i = 0; i < 1000; ++i) LogToStderr(Severity::kInfo, std::string(1000, 'x'));
    close(reader);
    LogToStderr(Severity::kInfo, "to nobody");
    cli::FlushErrorLines();
    _exit(0);
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(0), "");
}

TEST(DefaultLogTest, WritesItsLastLineAtExit) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [] {
    LogToStderr(Severity::kWarning, "two\nlines");
    std::exit(0);  // NOLINT(concurrency-mt-unsafe)
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(0), "\\.[0-9]{3}Z warning: two lines\n");
}

TEST(DefaultLogTest, WritesNothingIntoAFileThatHasGotTheNumberOfStandardError) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [] {
    const int reader = PipeStandardError();
    fcntl(STDERR_FILENO, F_SETFD, FD_CLOEXEC);
    fcntl(reader, F_SETFL, O_NONBLOCK);
    LogToStderr(Severity::kInfo, "astray");
    cli::FlushErrorLines();
    char first = 0;
    _exit(read(reader, &first, 1) < 0 ? 0 : 1);
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace paxos::service::guest_test
