#include <future>
#include <set>

#include "service/client/caller.h"
#include "tests/net/server_without_batches.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::batches_test {
namespace {

TEST(CallerBatchesTest, TheQuestionsOfOneTurnTravelTogether) {
  net::Runtime runtime;
  net::ServerWithoutBatches server(runtime, detail::kServiceLevel);
  const auto caller = *Caller::Make(runtime, {.servers = server.address(), .timeout = kPatience});
  for (int i = 0; i < 5; ++i)
    caller->Ask(Question{"sum"}, [](const Result<std::string>& /*end*/) {});
  EXPECT_EQ(server.Await(5), "a batch");
}

class ServiceBatchesTest : public ServiceCluster {
 protected:
  // The client's loop runs `make`, and so takes up its calls together.
  static void InOneTurn(Client& client, const std::function<void()>& make) {
    const auto made = std::make_shared<std::promise<void>>();
    const std::future<void> done = made->get_future();
    client.Call("add", [&make, made](const Result<std::string>& /*sum*/) {
      make();
      made->set_value();
    });
    done.wait();
  }
};

TEST_F(ServiceBatchesTest, EachCallAndQuestionGetsItsOwnEnd) {
  other_ = [](std::string_view asked) { return std::string(asked); };
  Found("a");
  const auto remote = ClientOf('a');
  for (Client* client : {remote.get(), static_cast<Client*>(services_['a'].get())}) {
    std::vector<Future<std::string>> ends;
    const auto payload = [](std::size_t i) {
      return std::to_string(i) + std::string(i == 70 ? kRequestBytesMax : 9 * i, '.');
    };
    InOneTurn(*client, [&] {
      for (std::size_t i = 0; i < 200; ++i)
        ends.push_back(i % 9 == 0 ? client->Ask(payload(i)) : client->Call(payload(i)));
    });
    for (std::size_t i = 0; i < ends.size(); ++i)
      EXPECT_EQ(ends[i].get().value_or("refused"), i == 70 ? "refused" : payload(i));
  }
}

TEST_F(ServiceBatchesTest, X1_CallsCountOnceWhileEachServerRestarts) {
  options_.tuning.sessions.ttl_min = std::chrono::minutes{5};
  Found("abc");
  AwaitAllHaveWritten();
  const auto client = ClientOf('a');
  std::set<std::string> sums;
  for (const char name : {'a', 'b', 'c'}) {
    std::vector<Future<std::string>> ends;
    InOneTurn(*client, [&] {
      for (int i = 0; i < 300; ++i) ends.push_back(client->Call("add"));
    });
    services_.erase(name);
    Start(name);
    for (auto& each : ends) sums.insert(*each.get());
  }
  EXPECT_EQ(sums.size(), 900U);
  EXPECT_EQ(*client->Ask("sum").get(), "903");
}

}  // namespace
}  // namespace paxos::service::batches_test
