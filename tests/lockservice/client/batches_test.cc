#include <gtest/gtest.h>

#include "lockservice/client/client_io.h"
#include "tests/net/server_without_batches.h"

namespace lockservice::client_batches_test {
namespace {

struct Unheard final : ClientEvents {
  void OnCompletion(const Completion& /*completion*/) override {}
};

TEST(LockClientBatchesTest, TheRequestsOfOneTurnTravelTogether) {
  paxos::net::Runtime runtime;
  paxos::net::ServerWithoutBatches server(runtime, kClientLevel);
  Unheard events;
  ClientLoop loop(runtime, {.endpoints = {server.address()}}, events);
  for (int i = 0; i < 5; ++i) loop.client().Status(paxos::net::Now());
  EXPECT_EQ(server.Await(5), "a batch");
}

}  // namespace
}  // namespace lockservice::client_batches_test
