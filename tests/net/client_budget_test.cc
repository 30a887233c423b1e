#include "net/streams/client_budget.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <vector>

#include "net/runtime.h"
#include "net/streams/listening_socket.h"

namespace paxos::net::detail::client_budget_test {

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

struct Buffers final : ClientMemory::Owner {
  explicit Buffers(Runtime& runtime) : memory(runtime, *this) {}

  void Hold(std::size_t size, std::size_t unsent) {
    waiting = unsent;
    memory.Note(size, unsent);
  }
  void Shrink() override {
    is_shrunk = true;
    memory.Note(waiting, waiting);
  }
  bool Drop(const Status& reason) override {
    why = reason;
    Hold(0, 0);
    return true;
  }

  std::size_t waiting = 0;
  bool is_shrunk = false;
  Status why;
  ClientMemory memory;
};

class ClientMemoryTest : public testing::Test {
 protected:
  ClientMemoryTest() { SetClientsBytesMax(16 * kMebibyte); }
  ~ClientMemoryTest() override { SetClientsBytesMax(0); }

  bool FitsAgain() {
    return runtime_.RunUntil([] { return ClientMemory::Measure().bytes <= 16 * kMebibyte; },
                             std::chrono::seconds{60});
  }

  Runtime runtime_;
  Buffers first_{runtime_};
  Buffers second_{runtime_};
  Buffers third_{runtime_};
};

TEST_F(ClientMemoryTest, IdleBuffersAreGivenBackBeforeAnybodyIsClosed) {
  first_.Hold(7 * kMebibyte, 7 * kMebibyte);
  second_.Hold(5 * kMebibyte, 0);
  third_.Hold(5 * kMebibyte, 5 * kMebibyte);
  EXPECT_TRUE(FitsAgain());
  EXPECT_TRUE(second_.is_shrunk);
  for (const Buffers* each : {&first_, &second_, &third_}) EXPECT_EQ(each->why, Status::Ok());
}

TEST_F(ClientMemoryTest, TheWorstIsClosedWithAReasonAndCounted) {
  const std::uint64_t closed = ClientMemory::Measure().closed;
  first_.Hold(10 * kMebibyte, 10 * kMebibyte);
  second_.Hold(3 * kMebibyte, 3 * kMebibyte);
  third_.Hold(4 * kMebibyte, 4 * kMebibyte);
  EXPECT_TRUE(FitsAgain());
  EXPECT_EQ(first_.why.code(), ErrorCode::kOverloaded);
  EXPECT_TRUE(second_.why.ok() && third_.why.ok());
  EXPECT_EQ(ClientMemory::Measure().closed, closed + 1);
}

TEST_F(ClientMemoryTest, OneThatHasReadMeanwhileIsSpared) {
  first_.Hold(10 * kMebibyte, 10 * kMebibyte);
  first_.waiting = 0;
  second_.Hold(7 * kMebibyte, 7 * kMebibyte);
  EXPECT_TRUE(FitsAgain());
  EXPECT_TRUE(first_.why.ok() && second_.why.ok());
}

TEST_F(ClientMemoryTest, OnlyReadingCountsAsProgress) {
  first_.Hold(10 * kMebibyte, 9 * kMebibyte);
  second_.Hold(9 * kMebibyte, 8 * kMebibyte);
  third_.Hold(4 * kMebibyte, 4 * kMebibyte);
  first_.Hold(10 * kMebibyte, 10 * kMebibyte);
  second_.Hold(9 * kMebibyte, 7 * kMebibyte);
  EXPECT_TRUE(FitsAgain());
  EXPECT_EQ(first_.why.code(), ErrorCode::kOverloaded);
  EXPECT_EQ(second_.why, Status::Ok());
}

TEST(ClientsPlacesTest, APortWithReservedPlacesHasRoomThoughTheProcessHasNone) {
  Runtime runtime;
  const auto room_with = [&](std::size_t reserved) {
    return ListeningSocket(runtime,
                           {.connections_max = 9, .is_for_clients = true, .reserved = reserved})
        .CheckRoom()
        .code();
  };
  const ServersShare server;
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const int lowest_free = ::dup(STDERR_FILENO);
  ::close(lowest_free);
  const rlimit few{static_cast<rlim_t>(lowest_free) + 2, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
  EXPECT_FALSE(TakeClientsPlace(lowest_free, false));
  EXPECT_EQ(room_with(0), ErrorCode::kOverloaded);
  EXPECT_EQ(room_with(1), ErrorCode::kOk);
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST(ClientPlacesTest, ThePortIsStillFullAfterAClientHasTakenTheOnlyLowDescriptor) {
  const ServersShare server;
  std::vector<int> open(32);
  for (int& fd : open) fd = ::dup(STDERR_FILENO);
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit few{static_cast<rlim_t>(open.back()) * 4, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
  EXPECT_FALSE(TakeClientsPlace(open.back() * 4, false));
  EXPECT_TRUE(TakeClientsPlace(0, false));
  EXPECT_EQ(CheckRoomForClient().code(), ErrorCode::kOverloaded);
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  for (const int fd : open) ::close(fd);
}

TEST_F(ClientMemoryTest, FarBeyondTheBudgetOnlyModestOnesMayGrow) {
  first_.Hold(20 * kMebibyte, 20 * kMebibyte);
  second_.Hold(5 * kMebibyte, 5 * kMebibyte);
  first_.Hold(30 * kMebibyte, 0);
  third_.Hold(kMebibyte, kMebibyte / 8);
  EXPECT_EQ(second_.why.code(), ErrorCode::kOverloaded);
  EXPECT_EQ(third_.why, Status::Ok());
  third_.Hold(3 * kMebibyte, kMebibyte / 8);
  EXPECT_EQ(third_.why.code(), ErrorCode::kOverloaded);
  EXPECT_EQ(ClientMemory::Measure().bytes, 30 * kMebibyte);
}

}  // namespace paxos::net::detail::client_budget_test
