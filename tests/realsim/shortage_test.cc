// Functions that return errors do so too if the process runs out of descriptors, at any step.
#include "lockservice/client/members_io.h"
#include "lockservice/client/session_io.h"
#include "quorate/admin.h"
#include "quorate/client.h"
#include "quorate/host.h"
#include "storage/snapshots/snapshot_store.h"
#include "tests/realsim/scene.h"

namespace paxos::sim::os::shortage_test {
namespace {

constexpr const char* kNobody = "10.0.0.1:7201";  // the simulated machine itself

// Runs `call` with more and more descriptors. Returns the first other outcome than a shortage.
template <class Call>
std::string OutcomeOnceThereAreEnough(const Call& call) {
  return Direct([&]() -> std::string {
    Machine& machine = kernel().AddMachine("client");
    for (machine.descriptors_max = 0; machine.descriptors_max < 64; ++machine.descriptors_max) {
      std::string outcome = RunOn(machine, [&] {
        const auto result = call();
        if (result) return "ok";
        return result.error().code() == ErrorCode::kOverloaded ? "shortage" : "another error";
      });
      if (outcome != "shortage") return machine.descriptors_max > 0 ? outcome : "it needs none";
    }
    return "there are never enough";
  });
}

TEST(ShortageTest, TheClientsOfAServiceReturnAnError) {
  const service::ClientOptions options{.servers = kNobody};
  EXPECT_EQ(OutcomeOnceThereAreEnough([&] { return service::Client::Make(options); }), "ok");
  EXPECT_EQ(
      OutcomeOnceThereAreEnough([] { return service::GroupsClient::Make({.servers = kNobody}); }),
      "ok");
}

TEST(ShortageTest, TheErrorNamesTheCause) {
  const auto ask = [] {
    const service::ClientOptions options{.servers = kNobody, .cluster = "0"};
    for (const Status& each :
         {service::Client::Make(options).error(), service::Verify(options).error(),
          service::Backup(options, "backup").error()})
      if (!each.message().ends_with("Too many open files")) return each.ToString();
    return std::string("all say so");
  };
  EXPECT_EQ("all say so", Direct([&] {
              Machine& machine = kernel().AddMachine("client");
              machine.descriptors_max = 3;
              return RunOn(machine, ask);
            }));
}

TEST(ShortageTest, H1_ASnapshotThatCannotBeOpenedMayBeReadLater) {
  const auto read = [] {
    const storage::SnapshotStore store(storage::FileSystem::Posix(), "data",
                                       [] { return Status::Ok(); });
    return store.Read({.mark = Slot{1}}, 0, 1);
  };
  EXPECT_EQ(OutcomeOnceThereAreEnough(read), "another error");  // there is no such file
}

TEST(ShortageTest, TheLockClientsReturnAnError) {
  const lockservice::SessionOptions options{.client = {.endpoints = {kNobody}}};
  EXPECT_EQ(OutcomeOnceThereAreEnough([&] { return lockservice::Observer::Open(options); }), "ok");
  EXPECT_EQ(OutcomeOnceThereAreEnough([&] { return lockservice::Session::Open(options); }),
            "another error");
}

TEST(ShortageTest, CallsAboutTheLockServersReturnAnError) {
  const lockservice::MembersCall call{.endpoints = {kNobody}};
  EXPECT_EQ(OutcomeOnceThereAreEnough([&] { return lockservice::AskMembers(call); }),
            "another error");
  EXPECT_EQ(OutcomeOnceThereAreEnough([&] { return lockservice::HandOver(call, {}); }),
            "another error");
}

}  // namespace
}  // namespace paxos::sim::os::shortage_test
