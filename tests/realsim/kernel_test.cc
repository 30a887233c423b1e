#include <fcntl.h>
#include <poll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <random>
#include <set>
#include <thread>

#include "net/loop/socket.h"
#include "sim/real/os/socket.h"
#include "storage/witness.h"
#include "tests/realsim/scene.h"

namespace paxos::sim::os::kernel_test {
namespace {

using namespace std::chrono_literals;

std::string RunAlone(const std::function<std::string()>& main, std::uint64_t seed = 1) {
  return Direct([&] { return RunOn(kernel().AddMachine("a"), main); }, seed);
}

// ---- threads, time and processes ----------------------------------------------------------------

TEST(KernelTest, ADayPassesAtOnceAndExactly) {
  EXPECT_EQ("86400", RunAlone([] {
              const auto before = std::chrono::steady_clock::now();
              std::this_thread::sleep_for(24h);
              return std::to_string((std::chrono::steady_clock::now() - before) / 1s);
            }));
}

std::string Race() {
  std::mutex mutex;
  std::string order = std::to_string(std::random_device()()) + " ";
  std::vector<std::jthread> threads;
  for (const char name : {'a', 'b', 'c', 'd'}) {
    threads.emplace_back([&, name] {
      const std::lock_guard lock(mutex);
      order += name;
    });
  }
  threads.clear();
  return order;
}

TEST(KernelTest, TheSeedAloneDecidesChanceAndTheOrderOfThreads) {
  std::set<std::string> orders;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const std::string run = RunAlone(Race, seed);
    EXPECT_EQ(run, RunAlone(Race, seed));
    orders.insert(run.substr(run.size() - 4));
  }
  EXPECT_GT(orders.size(), 2);
}

TEST(KernelTest, EachProcessHasStaticsOfItsOwn) {
  EXPECT_EQ("1 1", Direct([] {
              static int runs = 0;
              Machine& machine = kernel().AddMachine("a");
              const auto count = [] { return std::to_string(++runs); };
              return RunOn(machine, count) + " " + RunOn(machine, count);
            }));
}

TEST(KernelTest, AForkedChildWritesThroughAPipe) {
  EXPECT_EQ("x 7", RunAlone([] {
              int ends[2];
              if (::pipe(ends) != 0) return std::string("no pipe");
              const int child = ::fork();
              if (child == 0) ::_exit(::write(ends[1], "x", 1) == 1 ? 7 : 1);
              char told = '?';
              int status = 0;
              if (::read(ends[0], &told, 1) == 1) ::waitpid(child, &status, 0);
              return std::string{told, ' '} + std::to_string(WEXITSTATUS(status));
            }));
}

TEST(KernelTest, ACallThatIsNotReplacedEndsItsProcessAndIsNamed) {
  const std::string said = RunAlone([] {
    timeval second{1, 0};
    return std::to_string(::select(0, nullptr, nullptr, nullptr, &second));
  });
  EXPECT_TRUE(said.starts_with("the simulator does not replace the system call ")) << said;
  EXPECT_NE(said.find("select"), std::string::npos) << said;
}

TEST(KernelTest, AFrozenProcessGoesOnWhenItIsThawed) {
  EXPECT_EQ("60", Direct([] {
              Process& process = kernel().processes.Start(kernel().AddMachine("a"), "a", [] {
                std::this_thread::sleep_for(2s);
                return 0;
              });
              Pass(1s);
              kernel().scheduler.Freeze(process);
              Pass(59s);
              kernel().scheduler.Thaw(process);
              while (!process.status) kernel().scheduler.Block(TrueNow() + 1h);
              return std::to_string(TrueNow().time_since_epoch() / 1s);
            }));
}

// ---- disks --------------------------------------------------------------------------------------

void Sync(const char* path) {
  const int fd = ::open(path, O_RDONLY);
  ::fsync(fd);
  ::close(fd);
}

std::string Content() {
  std::ifstream file("f");
  return file ? std::string(std::istreambuf_iterator<char>(file), {}) : "no file";
}

// What the file `f` may hold after `write` and a power loss, over many seeds.
std::set<std::string> AfterPowerLoss(Unsynced unsynced, const std::function<void()>& write) {
  std::set<std::string> found;
  for (std::uint64_t seed = 1; seed <= 16; ++seed) {
    found.insert(Direct(
        [&] {
          Machine& machine = kernel().AddMachine("a");
          RunOn(machine, [&] { return write(), std::string(); });
          kernel().PowerOff(machine, unsynced, Random(seed));
          return RunOn(machine, Content);
        },
        seed));
  }
  return found;
}

using Contents = std::set<std::string>;

TEST(DiskModelTest, OnlySyncedBytesSurelySurvive) {
  EXPECT_EQ(Contents{"old"}, AfterPowerLoss(Unsynced::kLost, [] {
              std::ofstream("f") << "old";
              Sync("f");
              Sync(".");
              std::ofstream("f", std::ios::app) << "new";
            }));
}

TEST(DiskModelTest, ANameMayBeLostUntilItsDirectoryIsSynced) {
  EXPECT_EQ((Contents{"new", "old"}), AfterPowerLoss(Unsynced::kLost, [] {
              std::ofstream("f") << "old";
              std::ofstream("g") << "new";
              for (const char* path : {"f", "g", "."}) Sync(path);
              std::filesystem::rename("g", "f");
            }));
}

TEST(DiskModelTest, ATornWriteSparesTheBytesThatItDidNotChange) {
  const Contents found = AfterPowerLoss(Unsynced::kTorn, [] {
    const int fd = ::open("f", O_WRONLY | O_CREAT, 0600);
    ASSERT_EQ(::pwrite(fd, "old-", 4, 0), 4);
    Sync("f");
    Sync(".");
    ASSERT_EQ(::pwrite(fd, "old+", 4, 0), 4);
  });
  EXPECT_TRUE(found.contains("old-") && found.contains("old+") && found.size() > 2);
  for (const std::string& each : found) EXPECT_TRUE(each.starts_with("old")) << each;
}

TEST(DiskModelTest, ASecondSyncMayNotSaveWhatAFailedOneHasDropped) {
  EXPECT_EQ((Contents{"new", "old"}), AfterPowerLoss(Unsynced::kKept, [] {
              const int fd = ::open("f", O_WRONLY | O_CREAT, 0600);
              ASSERT_TRUE(::pwrite(fd, "old", 3, 0) == 3 && ::fsync(fd) == 0);
              ASSERT_EQ(::pwrite(fd, "new", 3, 0), 3);
              Disk& disk = *kernel().machines.front().disk;
              disk.before_step = [](Disk::Step /*step*/) { return EIO; };
              ASSERT_NE(::fsync(fd), 0);
              disk.before_step = nullptr;
              ASSERT_EQ(::fsync(fd), 0);
            }));
}

TEST(DiskModelTest, ASignalThatEndsTheCallerLeavesNoFolder) {
  const std::string parent = testing::TempDir() + "realsim-" + std::to_string(::getpid());
  std::filesystem::create_directory(parent);
  const int caller = ::fork();
  if (caller == 0) {
    ::setenv("TMPDIR", parent.c_str(), 1);
    Direct([]() -> std::string {
      ::kill(::getppid(), SIGTERM);
      for (;;) Pass(std::chrono::seconds{1});
    });
    ::_exit(0);
  }
  int status = 0;
  ::waitpid(caller, &status, 0);
  EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM);
  EXPECT_TRUE(std::filesystem::is_empty(parent));
  std::filesystem::remove_all(parent);
}

TEST(DiskModelTest, AFullDiskTakesWhatFitsAndThenRefuses) {
  EXPECT_EQ("4096 No space left on device 0", Direct([] {
              Machine& machine = kernel().AddMachine("a");
              machine.disk->free_bytes = kBlockBytes;
              return RunOn(machine, [] {
                const std::string bytes(5000, 'x');
                const int fd = ::open("f", O_WRONLY | O_CREAT, 0600);
                const std::string taken = std::to_string(::write(fd, bytes.data(), bytes.size()));
                const std::string why = ::write(fd, "x", 1) < 0 ? std::strerror(errno) : "";
                return taken + " " + why + " " + std::to_string(std::filesystem::space(".").free);
              });
            }));
}

TEST(DiskModelTest, N1_ALackOfDescriptorsIsNotTakenForAMissingRecordOfPeers) {
  EXPECT_EQ("refused", Direct([] {
              Machine& machine = kernel().AddMachine("a");
              machine.descriptors_max = 3;
              return RunOn(machine, [] {
                return storage::Witness(".", nullptr).failure().ok() ? "forgotten" : "refused";
              });
            }));
}

// ---- networks -----------------------------------------------------------------------------------

// The server a takes one connection, and says what it has read by its end, and how that came.
struct Pair {
  Pair() {
    server = &kernel().processes.Start(a, "a", [] {
      const int listener = *net::Listen({"0.0.0.0", 7000}, 1);
      pollfd dialed{listener, POLLIN, 0};
      ::poll(&dialed, 1, -1);
      const int fd = ::accept(listener, nullptr, nullptr);
      std::size_t sum = 0;
      std::string part(1 << 16, '\0');
      long count = 0;
      while ((count = ::read(fd, part.data(), part.size())) > 0) sum += std::size_t(count);
      const std::string line = std::to_string(sum) + (count < 0 ? " reset\n" : " end\n");
      return ::write(STDOUT_FILENO, line.data(), line.size()) < 0 ? 1 : 0;
    });
    Pass(1s);
  }
  static int Dial() {
    const int fd = *net::BeginToConnect({"10.0.0.1", 7000});
    pollfd connected{fd, POLLOUT, 0};
    ::poll(&connected, 1, -1);
    return fd;
  }

  Machine& a = kernel().AddMachine("a");
  Machine& b = kernel().AddMachine("b");
  Link& to_a = kernel().network.LinkOf(b, a);
  Process* server = nullptr;
};

TEST(NetworkModelTest, BytesArriveAfterTheirSenderHasDiedAndTheLinkHasHealed) {
  EXPECT_EQ("| 3 end", Direct([] {
              Pair& pair = *new Pair;
              RunOn(pair.b, [&] {
                const int fd = Pair::Dial();
                ++pair.to_a.cuts;
                ::send(fd, "abc", 3, 0);
                return std::to_string(std::raise(SIGKILL));
              });
              Pass(5s);
              const std::string meanwhile = pair.server->last_line;
              --pair.to_a.cuts;
              Pass(10s);
              return meanwhile + "| " + pair.server->last_line;
            }));
}

TEST(NetworkModelTest, TheKernelGivesUpAtTheUserTimeout) {
  EXPECT_EQ("4 Connection timed out", Direct([] {
              Pair& pair = *new Pair;
              return RunOn(pair.b, [&] {
                pollfd watched{Pair::Dial(), POLLIN, 0};
                net::TuneSocket(watched.fd, 4s);
                ++pair.to_a.cuts;
                const Time before = TrueNow();
                ::send(watched.fd, "abc", 3, 0);
                ::poll(&watched, 1, -1);
                return std::to_string((TrueNow() - before) / 1s) + " " +
                       net::TextOf(net::ErrorOf(watched.fd));
              });
            }));
}

TEST(NetworkModelTest, ABoundedBufferMakesTheWriterWaitForANarrowLink) {
  EXPECT_EQ("9, 10485760 end", Direct([] {
              Pair& pair = *new Pair;
              pair.to_a.bytes_per_second = 1 << 20;
              const std::string took = RunOn(pair.b, [] {
                const int fd = Pair::Dial();
                ::fcntl(fd, F_SETFL, 0);
                const Time before = TrueNow();
                const std::string bytes(10 << 20, 'x');
                for (std::size_t sent = 0; sent < bytes.size();)
                  sent += std::size_t(::send(fd, bytes.data(), bytes.size() - sent, 0));
                return std::to_string((TrueNow() - before) / 1s);
              });
              Pass(1s);
              return took + ", " + pair.server->last_line;
            }));
}

TEST(NetworkModelTest, AMachineThatHasRestartedResetsItsOldConnections) {
  EXPECT_EQ("Connection reset by peer", Direct([] {
              Pair& pair = *new Pair;
              const Process& client = kernel().processes.Start(pair.b, "b", [] {
                pollfd watched{Pair::Dial(), POLLIN, 0};
                std::this_thread::sleep_for(2s);
                ::send(watched.fd, "abc", 3, 0);
                ::poll(&watched, 1, -1);
                return net::ErrorOf(watched.fd);
              });
              Pass(1s);
              kernel().PowerOff(pair.a, Unsynced::kLost, Random(1));
              pair.a.is_on = true;
              Pass(2s);
              return net::TextOf(WEXITSTATUS(client.status.value_or(0)));
            }));
}

}  // namespace
}  // namespace paxos::sim::os::kernel_test
