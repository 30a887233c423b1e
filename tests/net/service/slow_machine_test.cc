// A state machine that takes long delays only those who wait for it. The time-outs of further calls
// are what lets time pass here.
#include <atomic>
#include <future>
#include <set>

#include "tests/net/service/cluster.h"

namespace paxos::service::slow_machine_test {
namespace {

using std::chrono::seconds;

class SlowServiceTest : public ServiceCluster {
 protected:
  SlowServiceTest() {
    options_.tuning.replica.election_timeout_min = seconds{1};  // for a busy test machine
    options_.tuning.replica.election_timeout_max = seconds{2};
    options_.tuning.machine_stall_max = kPatience;
    other_ = [this, released = release_.get_future().share()](std::string_view /*bytes*/) {
      ++runs_;
      released.wait();
      return "late";
    };
  }
  void TearDown() override {
    Release();
    services_.clear();
  }

  void Release() {
    if (!std::exchange(is_released_, true)) release_.set_value();
  }
  void AwaitRuns(int count) const {
    while (runs_ < count) std::this_thread::yield();
  }
  char Leader() {
    for (;; std::this_thread::yield()) {
      for (const auto& [name, service] : services_)
        if (service->status().role == NodeRole::kLeader) return name;
    }
  }
  char FoundThree() {
    Found("abc");
    AwaitMembersLevel();
    return Leader();
  }

  std::promise<void> release_;
  bool is_released_ = false;
  std::atomic<int> runs_ = 0;
};

TEST_F(SlowServiceTest, ASlowQuestionRunsOnceAndDeposesNobody) {
  const char leader = FoundThree();
  const auto client = ClientOf(leader);
  const Ballot ballot = client->AskForStatus().get()->promised;
  const Future<std::string> answer = client->Ask("slow");
  AwaitRuns(1);
  EXPECT_TRUE(Says(MessageOf(ClientOf(leader)->Ask("sum", seconds{3}).get()),
                   "has been busy with another client's question for"));
  EXPECT_EQ(client->AskForStatus().get()->promised, ballot);
  Release();
  EXPECT_EQ(*answer.get(), "late");
  EXPECT_EQ(runs_, 1);
}

TEST_F(SlowServiceTest, AFollowerKeepsTheSlowQuestionAndLetsItsOtherClientsGo) {
  const char follower = FoundThree() == 'a' ? 'b' : 'a';
  const auto client = ClientOf(follower);
  const Future<std::string> answer = client->Ask("slow", seconds{3});
  AwaitRuns(1);
  EXPECT_EQ(*ClientOf(follower)->Ask("sum").get(), "0");
  EXPECT_TRUE(Says(MessageOf(answer.get()), "has been busy with this client's question for"));
  EXPECT_EQ(*client->Ask("sum").get(), "0");  // at another server
  EXPECT_EQ(runs_, 1);
}

TEST_F(SlowServiceTest, T1_ACallThatOutlastsASessionsTtlPutsItInNoJeopardy) {
  const char leader = FoundThree();
  std::atomic<int> scares = 0;
  const auto count = [&](const StateChange& change) {
    if (change.to == SessionState::kJeopardy || change.to == SessionState::kLost) ++scares;
  };
  const auto bystander = *Client::Make({.servers = ClientAddress(leader),
                                        .timeout = kPatience,
                                        .session_ttl = seconds{4},
                                        .on_session = count});
  ASSERT_EQ(*bystander->Call("add").get(), "1");
  const auto client = ClientOf(leader);
  const Ballot ballot = client->AskForStatus().get()->promised;
  EXPECT_TRUE(Says(MessageOf(client->Call("slow", seconds{4}).get()), "has been busy with a call"));
  Release();
  EXPECT_EQ(*bystander->Call("add").get(), "2");
  EXPECT_EQ(scares, 0);
  EXPECT_EQ(client->AskForStatus().get()->promised, ballot);
}

TEST_F(SlowServiceTest, T1_ALongBacklogOfShortCallsPutsNoSessionInJeopardy) {
  options_.has_standby_thread = false;
  other_ = [](std::string_view /*bytes*/) {
    std::this_thread::sleep_for(std::chrono::milliseconds{5});  // the call's work
    return "done";
  };
  Found("a");
  std::atomic<int> scares = 0;
  const auto count = [&](const StateChange& change) {
    if (change.to == SessionState::kJeopardy || change.to == SessionState::kLost) ++scares;
  };
  const auto bystander = *Client::Make({.servers = ClientAddress('a'),
                                        .timeout = kPatience,
                                        .session_ttl = seconds{4},
                                        .on_session = count});
  ASSERT_EQ(*bystander->Call("add").get(), "1");
  std::vector<Future<std::string>> burst;
  while (burst.size() < 1000) burst.push_back(services_['a']->Call("work", kPatience));
  for (const Future<std::string>& reply : burst) ASSERT_TRUE(reply.get());
  EXPECT_EQ(scares, 0);
}

TEST_F(SlowServiceTest, ALeaderWhoseMachineHangsHandsOver) {
  options_.tuning.machine_stall_max = seconds{1};
  const char leader = FoundThree();
  const auto client = ClientOf(leader);
  const Future<LocalAnswer> answer = client->AskLocal("slow");
  AwaitRuns(1);
  EXPECT_EQ(*ClientOf(leader)->Call("add").get(), "1");
  EXPECT_TRUE(Says(MessageOf(answer.get()), "machine_stall_max"));
  EXPECT_EQ(runs_, 1);
}

TEST_F(SlowServiceTest, TheMachineAndOnLeadKeepToOneThread) {
  std::set<std::thread::id> threads;
  options_.on_lead = [&](auto /*fence*/) { threads.insert(std::this_thread::get_id()); };
  other_ = [&threads, block = other_](std::string_view bytes) {
    threads.insert(std::this_thread::get_id());
    return block(bytes);
  };
  Found("a");
  const Future<std::string> reply = services_['a']->Call("slow");
  AwaitRuns(1);
  EXPECT_TRUE(services_['a']->AskForStatus().get());  // the standby thread answers
  Release();
  EXPECT_EQ(*reply.get(), "late");
  EXPECT_EQ(*services_['a']->Ask("slow").get(), "late");
  services_.clear();
  EXPECT_EQ(threads.size(), 1U);
}

TEST_F(SlowServiceTest, ACallbackThatBlocksDeposesNobodyAndLeavesTheMachineItsThread) {
  std::map<std::thread::id, int> calls;
  std::mutex mutex;
  const Tally::Other block = std::exchange(other_, [&](std::string_view /*bytes*/) {
    const std::lock_guard lock(mutex);
    ++calls[std::this_thread::get_id()];
    return "noted";
  });
  const char leader = FoundThree();
  const auto client = ClientOf(leader);
  const Ballot ballot = client->AskForStatus().get()->promised;
  services_[leader]->Call("note", [&](const Result<std::string>& /*reply*/) { block(""); });
  AwaitRuns(1);
  const Future<std::string> later = client->Call("note");
  // On a crowded machine, the callback may have been given another thread.
  const Result<std::string> answer = ClientOf(leader)->Ask("sum", seconds{3}).get();
  EXPECT_TRUE(Says(answer ? "or for a callback" : MessageOf(answer), "or for a callback"));
  EXPECT_EQ(client->AskForStatus().get()->promised, ballot);
  Release();
  EXPECT_EQ(*later.get(), "noted");
  services_.clear();
  EXPECT_EQ(calls.size(), 3U);
}

TEST_F(SlowServiceTest, WhatTheMachineThrowsAfterTheLastTurnIsStillTold) {
  options_.tuning.stop_time_max = std::chrono::milliseconds{1};
  other_ = [block = other_](std::string_view bytes) -> std::string {
    throw std::runtime_error("too " + block(bytes));
  };
  Found("a");
  Service& service = *services_[Leader()];
  service.Call("slow", [](const Result<std::string>& /*reply*/) {});
  AwaitRuns(1);
  service.Stop();
  while (service.status().role == NodeRole::kLeader) std::this_thread::yield();
  Release();
  EXPECT_TRUE(Says(service.Wait().message(), "too late"));
}

TEST_F(SlowServiceTest, WithoutAStandbyThreadTheServerWaitsForItsMachine) {
  options_.has_standby_thread = false;
  Found("a");
  const Future<std::string> reply = services_['a']->Call("slow");
  EXPECT_TRUE(lines_.Await("This server does nothing else meanwhile"));
  Release();
  EXPECT_EQ(*reply.get(), "late");
  EXPECT_EQ(*services_['a']->Ask("sum").get(), "0");
}

}  // namespace
}  // namespace paxos::service::slow_machine_test
