#include <gtest/gtest.h>

#include "lockservice/client/client_io.h"
#include "tests/net/server_without_batches.h"

namespace lockservice::client_batches_test {
namespace {

struct Unheard final : ClientEvents {
  void OnCompletion(const Completion& /*completion*/) override {}
};

std::string SentToLevel(std::uint32_t level) {
  paxos::net::Runtime runtime;
  paxos::net::ServerWithoutBatches server(runtime, level);
  Unheard events;
  ClientLoop loop(runtime, {.endpoints = {server.address()}}, events);
  for (int i = 0; i < 5; ++i) loop.client().Status(paxos::net::Now());
  return server.Await(5);
}

TEST(LockClientBatchesTest, OnlyServersOfTheirLevelGetThem) {
  EXPECT_EQ(SentToLevel(9), "single requests");
  EXPECT_EQ(SentToLevel(10), "a batch");
}

}  // namespace
}  // namespace lockservice::client_batches_test
