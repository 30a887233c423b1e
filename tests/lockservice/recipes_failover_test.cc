// The recipes that fail elsewhere when a leader does: three servers in this process, with disks in
// memory and virtual time.
#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "lockservice/server/server.h"
#include "storage/memory_storage.h"

namespace lockservice::recipes_failover_test {
namespace {

using paxos::NodeId;
using paxos::SessionId;
using paxos::storage::MemoryDisk;
using std::chrono::seconds;

class FailoverRecipesTest : public ::testing::Test, private paxos::Transport {
 protected:
  struct Machine {
    std::shared_ptr<MemoryDisk> disk = std::make_shared<MemoryDisk>();
    std::optional<paxos::storage::MemoryStorage> storage;
    std::optional<Server> server;
    bool is_cut_off = false;
  };

  FailoverRecipesTest() {
    for (Machine& machine : machines_) Restart(machine);
  }

  // What it has not yet written is lost.
  void Restart(Machine& machine) {
    ServerOptions options;
    options.replica.self = NodeId(static_cast<std::uint32_t>(&machine - machines_.data() + 1));
    options.replica.seed = options.replica.life = ++lives_;
    options.replica.membership = paxos::Membership({NodeId(1), NodeId(2), NodeId(3)});
    options.nodes = {{NodeId(1), {"n1"}}, {NodeId(2), {"n2"}}, {NodeId(3), {"n3"}}};
    machine.server.reset();
    machine.storage.emplace(
        machine.disk, [this](std::function<void()> write) { due_.push_back(std::move(write)); });
    machine.server.emplace(options, *machine.storage, static_cast<paxos::Transport&>(*this));
    machine.storage->Start(machine.server->node());
    EXPECT_TRUE(machine.server->Start(now_).ok());
  }

  Machine& Leader() {
    for (;; Step()) {
      for (Machine& machine : machines_) {
        if (!machine.is_cut_off && machine.server->node().replica().IsLeading()) return machine;
      }
    }
  }
  void Pass(paxos::Duration time) {
    for (const paxos::Instant end = now_ + time; now_ < end;) Step();
  }

  // Returns in the step in which the result leaves the server. None: there is none in two seconds.
  std::optional<paxos::SessionResult> Ask(Machine& machine, RequestBody body) {
    machine.server->OnRequest(now_, ConnectionId(1), {++request_, std::move(body)});
    for (const paxos::Instant end = now_ + seconds{2}; now_ < end; Step()) {
      for (const AddressedResponse& each : machine.server->TakeResponses()) {
        const auto* result = std::get_if<CommandResult>(&each.response.body);
        if (result != nullptr && each.response.id == request_) return result->result;
      }
    }
    return std::nullopt;
  }
  SessionId Open(seconds ttl = seconds{600}) {
    const auto opened = Ask(Leader(), OpenRequest{{1, request_.value()}, ttl});
    return std::get<paxos::SessionOpened>(opened.value()).session;
  }
  CallRequest Next(SessionId session, Operation operation) {
    const std::uint64_t seq = ++seqs_[session];
    return {session, seq, seq, std::move(operation)};
  }
  template <class Reply>
  Reply Call(SessionId session, Operation operation) {
    const auto result = Ask(Leader(), Next(session, std::move(operation))).value();
    return std::get<Reply>(
        *paxos::Decode<OperationReply>(std::get<paxos::CallAnswered>(result).payload));
  }

 private:
  void Send(paxos::Envelope envelope) override {
    due_.emplace_back([this, envelope = std::move(envelope)] {
      Machine& to = machines_.at(envelope.to.value() - 1);
      if (to.is_cut_off || machines_.at(envelope.from.value() - 1).is_cut_off) return;
      to.server->node().Receive(now_, envelope);
    });
  }
  // Each message and each write takes one step.
  void Step() {
    now_ += std::chrono::milliseconds{5};
    for (const auto& each : std::exchange(due_, {})) each();
    for (Machine& machine : machines_) {
      if (machine.server->next_wakeup() <= now_) machine.server->OnTime(now_);
      machine.server->Drain(now_);
    }
  }

  paxos::Instant now_{seconds{1000}};
  std::vector<std::function<void()>> due_;
  std::array<Machine, 3> machines_;
  std::map<SessionId, std::uint64_t> seqs_;
  std::uint64_t lives_ = 0;
  RequestId request_;
};

Acquire Try(const char* name) { return {name, OwnerId(1), Queueing::kTry}; }

// Redis: SET NX PX, and an asynchronous failover.
TEST_F(FailoverRecipesTest, S04_AHundredLeadersKilledRightAfterAGrantNeverLeaveTwoOwners) {
  const SessionId holder = Open();
  const SessionId rival = Open();
  Token last;
  for (int kill = 0; kill < 100; ++kill) {
    const Token token = Call<Granted>(holder, Try("x")).token;
    Machine& killed = Leader();
    killed.is_cut_off = true;
    Restart(killed);
    ASSERT_EQ(Call<Busy>(rival, Try("x")).holder->token, token);
    ASSERT_GT(token, std::exchange(last, token));
    killed.is_cut_off = false;
    Call<Released>(holder, Release{"x", OwnerId(1), token});
  }
}

// A central master.
TEST_F(FailoverRecipesTest, S07_ALeaderThatIsCutOffGrantsAndExpiresNothing) {
  const SessionId holder = Open(seconds{1});
  const SessionId rival = Open();
  const SessionId stranded = Open();
  const Token token = Call<Granted>(holder, Try("x")).token;
  Machine& old = Leader();
  old.is_cut_off = true;
  EXPECT_FALSE(Ask(old, Next(stranded, Try("y"))).has_value());
  Pass(seconds{10});
  EXPECT_TRUE(old.server->sessions().IsAlive(holder));
  EXPECT_EQ(old.server->locks().last_token(), token);
  EXPECT_GT(Call<Granted>(rival, Try("x")).token, token);
  EXPECT_GT(Call<Granted>(rival, Try("y")).token, token);
  old.is_cut_off = false;
  Pass(seconds{5});
  EXPECT_TRUE(old.server->locks().Held() == Leader().server->locks().Held());
}

// Raft: an entry that is removed to release it.
TEST_F(FailoverRecipesTest, S04_TheLogKeepsAcquiresAndReleasesAndTokensGrowAlongIt) {
  const SessionId session = Open();
  const Release release{"x", OwnerId(1), Call<Granted>(session, Try("x")).token};
  Call<Released>(session, release);
  EXPECT_EQ(Call<Granted>(session, Try("x")).token.value(), release.token.value() + 1);
  Open();  // its write records that the earlier slots are chosen
  const MemoryDisk& disk = *Leader().disk;
  const auto log = disk.ReadChosen(paxos::Slot(1), disk.Recover().chosen_prefix, 1 << 20);
  std::vector<Operation> calls;
  for (const paxos::ChosenEntry& chosen : *log) {
    for (const paxos::Command& bytes : chosen.entry->commands) {
      const auto command = paxos::Decode<paxos::SessionCommand>(bytes);
      if (const auto* call = std::get_if<paxos::SessionCall>(&*command))
        calls.push_back(*paxos::Decode<Operation>(call->payload));
    }
  }
  EXPECT_TRUE((calls == std::vector<Operation>{Try("x"), release, Try("x")}));
}

}  // namespace
}  // namespace lockservice::recipes_failover_test
