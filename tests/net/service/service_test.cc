#include "quorate/service.h"

#include <filesystem>
#include <set>

#include "net/service/certificates.h"
#include "net/tls/authority.h"
#include "service/common/names.h"
#include "storage/data_directory.h"
#include "storage/files/replace_file.h"
#include "storage/witness.h"
#include "test_paths.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::service_test {
namespace {

using ServiceTest = ServiceCluster;

TEST_F(ServiceTest, X1_CallsOfManyThreadsTakeEffectOnceWhileServersComeAndGo) {
  Found("abc");
  AwaitAllHaveWritten();
  const auto client = ClientOf('a');
  std::mutex mutex;
  std::multiset<std::string> replies;
  std::vector<std::jthread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        const std::string reply = *client->Call("add").get();
        const std::lock_guard lock(mutex);
        replies.insert(reply);
      }
    });
  }
  for (const char name : {'a', 'b', 'c'}) {
    ASSERT_TRUE(client->Ask("sum").get());
    services_.erase(name);
    ASSERT_TRUE(client->Ask("sum").get());
    Start(name);
  }
  threads.clear();
  EXPECT_EQ(*services_['b']->Ask("sum").get(), std::to_string(replies.size()));
  for (const std::string& reply : replies) ASSERT_EQ(replies.count(reply), 1U) << reply;
}

TEST_F(ServiceTest, ALogThatThrowsAtARemovalDoesNotHideIt) {
  ServiceOptions options = OptionsOf('a');
  options.log = [](Severity /*severity*/, const std::string& line) {
    if (line.contains("has removed this node")) throw std::runtime_error("no ink");
  };
  ASSERT_EQ(Service::Init(options, FoundingOf('a', "a")), Status::Ok());
  services_['a'] = *Service::Start(options, std::make_unique<Tally>());
  const Joining joining{Server('b'), ClientAddress('a'), "a"};
  services_['b'] = *Service::Join(OptionsOf('b'), joining, std::make_unique<Tally>());
  EXPECT_EQ(services_['a']->Wait().code(), ErrorCode::kNotFound);
}

TEST_F(ServiceTest, AServerThatJoinsGetsASnapshotAndItsClientsFollow) {
  options_.tuning.replica.snapshot_log_bytes = 1000;
  options_.tuning.replica.covered_log_bytes = 0;
  Found("a");
  const auto client = ClientOf('a');
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(client->Call("add").get());
  const Joining joining{Server('b'), ClientAddress('a'), "a"};
  services_['b'] = *Service::Join(OptionsOf('b'), joining, std::make_unique<Tally>());
  EXPECT_EQ(services_['a']->Wait().code(), ErrorCode::kNotFound);
  EXPECT_EQ(*client->Call("add").get(), "101");

  services_.erase('b');
  services_['b'] = *Service::Join(OptionsOf('b'), joining, std::make_unique<Tally>());
  EXPECT_EQ(*services_['b']->Ask("sum").get(), "101");
}

TEST_F(ServiceTest, L1_AnswersQuestionsWithAReadLeaseAndRefusesOneThatIsTooLong) {
  options_.read_lease = std::chrono::milliseconds{250};
  Found("abc");
  const auto client = ClientOf('a');
  ASSERT_TRUE(client->Call("add").get());
  EXPECT_EQ(*client->Ask("sum").get(), "1");
  services_.erase('c');
  EXPECT_EQ(storage::ReadIdentity(OptionsOf('c').directory)->read_lease, options_.read_lease);
  options_.read_lease = std::chrono::seconds{1};
  const auto refused = Service::Start(OptionsOf('c'), std::make_unique<Tally>());
  EXPECT_TRUE(Says(MessageOf(refused), "read_lease must be at most 500 ms"));
}

TEST_F(ServiceTest, MembersAreNamedAndRefusalsSayWhy) {
  Found("abc");
  AwaitMembersLevel();
  Service& a = *services_['a'];
  EXPECT_TRUE(Says(MessageOf(a.Remove("x").get()), "no server has the name \"x\""));
  EXPECT_TRUE(Says(*a.Remove("c").get(), "removed"));
  EXPECT_EQ(a.AskForMembers().get()->members.size(), 2U);
  const auto clash =
      Service::Join(OptionsOf('d'), {Server('b'), ClientAddress('a')}, std::make_unique<Tally>());
  EXPECT_TRUE(Says(MessageOf(clash), "has that name: choose another"));
  EXPECT_FALSE(std::filesystem::exists(OptionsOf('d').directory));
}

TEST_F(ServiceTest, R2_AServerWithoutAMajorityAnswersLocallyAndSaysTheAge) {
  Found("ab");
  const auto client = ClientOf('a');
  while (!client->AskLocal("sum").get()->age) std::this_thread::yield();  // it finds out by itself
  ASSERT_TRUE(services_['a']->Call("add").get());
  const LocalAnswer confirmed = *client->AskLocal("sum", Duration{0}).get();
  EXPECT_EQ(confirmed.answer, "1");
  EXPECT_EQ(confirmed.age, Duration{0});
  services_.erase('b');
  const LocalAnswer alone = *client->AskLocal("sum", std::chrono::hours{1}).get();
  EXPECT_EQ(alone.answer, "1");
  EXPECT_GT(alone.age, Duration{0});
}

TEST_F(ServiceTest, AServerWithoutAMajoritySaysWhomItLacks) {
  Found("ab");
  AwaitAllHaveWritten();
  services_.erase('b');
  EXPECT_TRUE(lines_.Await("this server makes no progress: there is no leader"));
  const std::string status = Describe(*ClientOf('a')->AskForStatus().get());
  EXPECT_TRUE(status.starts_with("a (node ")) << status;
  EXPECT_TRUE(Says(status, "check their addresses: b"));
  const auto hasty = *Client::Make({.servers = ClientAddress('a'), .timeout = milliseconds{200}});
  const Result<std::string> reply = hasty->Call("add").get();
  EXPECT_EQ(reply.error().code(), ErrorCode::kTimeout);
  EXPECT_TRUE(Says(MessageOf(reply), "The call may have taken effect"));
}

TEST_F(ServiceTest, WithoutAnAnswerOnlyAQuestionIsSafeToRetry) {
  const auto hasty = *Client::Make({.servers = ClientAddress('a'), .timeout = milliseconds{20}});
  const Status unanswered = hasty->Call("add").get().error();
  EXPECT_TRUE(unanswered.MayHaveTakenEffect() && unanswered.RetryCanHelp());
  EXPECT_TRUE(hasty->ChangeMembers(RemoveMember{NodeId(1)}).get().error().MayHaveTakenEffect());
  EXPECT_TRUE(hasty->Ask("sum").get().error().IsSafeToRetry());
}

TEST_F(ServiceTest, AClientThatIsDestroyedEndsItsCalls) {
  std::optional<Result<std::string>> end;
  ClientOf('a')->Call("add", [&](Result<std::string> reply) { end = std::move(reply); });
  ASSERT_TRUE(end);
  EXPECT_EQ(end->error().code(), ErrorCode::kTimeout);
  EXPECT_EQ(end->error().reason(), ErrorReason::kClientClosed);
  EXPECT_TRUE(end->error().MayHaveTakenEffect());
}

TEST_F(ServiceTest, WhatIsTooLargeIsRefusedAndTheServiceGoesOn) {
  other_ = [](std::string_view call) {
    return std::string(call == "huge" ? 5 << 20 : 4 << 20, 'x');
  };
  Found("a");
  Service& a = *services_['a'];
  EXPECT_EQ(a.Call(std::string(128 << 10, 'x')).get()->size(), 4U << 20);
  EXPECT_TRUE(Says(MessageOf(a.Call(std::string(129 << 10, 'x')).get()), "larger than"));
  EXPECT_TRUE(Says(MessageOf(a.Ask("huge").get()), "the answer is larger than 4 MiB"));
  EXPECT_FALSE(a.Call(std::string(129 << 10, 'x')).get().error().MayHaveTakenEffect());
  const Status unsent = a.Call("huge").get().error();
  EXPECT_EQ(unsent.code(), ErrorCode::kInternal);
  EXPECT_EQ(unsent.reason(), ErrorReason::kReplyTooLarge);
  EXPECT_TRUE(unsent.MayHaveTakenEffect());
  EXPECT_EQ(*a.Call("add").get(), "1");
}

TEST_F(ServiceTest, MoreAnswersThanAConnectionHoldsAllArrive) {
  other_ = [](std::string_view /*question*/) { return std::string(4 << 20, 'x'); };
  Found("a");
  std::vector<Future<std::string>> answers;
  for (int i = 0; i < 20; ++i) answers.push_back(services_['a']->Ask("much"));
  for (const auto& answer : answers) EXPECT_TRUE(answer.get());
}

TEST_F(ServiceTest, N1_AnOldCopyOfADirectoryEndsAndNeverStartsAgain) {
  const std::string directory = FoundAndCopyC();
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(services_['a']->Call("add").get());
  services_.erase('c');
  std::filesystem::remove_all(directory);
  std::filesystem::rename(directory + "-old", directory);
  Start('c');
  EXPECT_TRUE(Says(services_['c']->Wait().message(), "Replace it by Join"));
  services_.clear();
  EXPECT_EQ(Service::Start(OptionsOf('c'), std::make_unique<Tally>()).error().code(),
            ErrorCode::kDamaged);
}

TEST_F(ServiceTest, N1_AnOldCopyOfADirectoryEndsAlsoAfterAllServersHaveRestarted) {
  const std::string directory = FoundAndCopyC();
  const auto witnessed = [&] {
    return storage::ReadWitnessed(OptionsOf('a').directory).durable[FounderIdOf("tally", "c")];
  };
  const std::uint64_t enough = 4 * witnessed().value() + 32;  // more than the copy holds
  while (witnessed().value() < enough) ASSERT_TRUE(services_['a']->Call("add").get());
  services_.clear();
  std::filesystem::remove_all(directory);
  std::filesystem::rename(directory + "-old", directory);
  Start('a');
  Start('c');
  ASSERT_TRUE(lines_.Await("the other servers refuse this one"));
  EXPECT_EQ(services_['c']->Wait().code(), ErrorCode::kDamaged);
}

TEST_F(ServiceTest, AStartWaitsForACertificateThatIsNotValidYet) {
  has_tls_ = true;
  const std::string tls = OptionsOf('a').tls;
  const CertificateRequest request{folder_ / "ca", "tally", Holder::kFounder, "a", tls};
  ASSERT_EQ(IssueCertificate(request), Status::Ok());
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  const net::Certified who{ClusterIdOf("tally"), net::Certified::Role::kServer,
                           FounderIdOf("tally", "a")};
  const auto put = [&](const net::CertificateLife& life) {
    const auto issued = net::IssueCertificate(
        {*storage::ReadFile(folder_ / "ca/ca.crt"), *storage::ReadFile(folder_ / "ca/ca.key")},
        {.who = who, .life = life});
    EXPECT_EQ(storage::ReplaceFile(tls + "/tls.key", issued->key), Status::Ok());
    EXPECT_EQ(storage::ReplaceFile(tls + "/tls.crt", issued->certificate), Status::Ok());
  };
  put({.begin = std::chrono::hours{1}});
  std::jthread start([this] { Start('a'); });
  EXPECT_TRUE(lines_.Await("waiting for the certificate"));
  put({});
  start.join();
  EXPECT_EQ(*services_['a']->Call("add").get(), "1");
}

TEST_F(ServiceTest, WithCertificatesOnlyUsersCallAndOnlyTheAdminChangesMembers) {
  const auto issue = [&](Holder holder, const std::string& name) {
    std::string tls = folder_ / (name + "-tls");
    EXPECT_EQ(IssueCertificate({folder_ / "ca", "tally", holder, name, tls}), Status::Ok());
    return tls;
  };
  has_tls_ = true;
  issue(Holder::kFounder, "a");
  Found("a");
  const auto user = ClientOf('a', issue(Holder::kUser, "shop"));
  EXPECT_EQ(*user->Call("add").get(), "1");
  EXPECT_TRUE(Says(MessageOf(user->HandOver("a").get()), "or of user admin"));
  EXPECT_TRUE(Says(*ClientOf('a', issue(Holder::kUser, "admin"))->HandOver("a").get(), "leads"));

  const std::string nameless = issue(Holder::kUser, "nameless");
  for (const char* file : {"/tls.crt", "/tls.key"}) std::filesystem::remove(nameless + file);
  EXPECT_TRUE(Says(MessageOf(ClientOf('a', nameless)->Ask("sum").get()), "its certificates"));
  EXPECT_TRUE(Says(MessageOf(ClientOf('a', nameless)->Call("add").get()), "its certificates"));
  const auto plain = *Client::Make({.servers = ClientAddress('a'), .timeout = milliseconds{500}});
  EXPECT_FALSE(plain->Call("add").get());
  EXPECT_EQ(*user->Ask("sum").get(), "1");

  ServiceOptions copy = OptionsOf('b');
  copy.tls = OptionsOf('a').tls;
  const auto joined =
      Service::Join(copy, {Server('b'), ClientAddress('a')}, std::make_unique<Tally>());
  EXPECT_TRUE(Says(MessageOf(joined), "a certificate that no server has used"));
  EXPECT_TRUE(
      Says(IssueCertificate({folder_ / "typo", "tally", Holder::kFounder, "a", copy.tls}).message(),
           "another authority"));
  EXPECT_EQ(IssueCertificate({folder_ / "ca", "tally", Holder::kUser, "shop", copy.tls}).code(),
            ErrorCode::kConflict);
}

TEST_F(ServiceTest, AClientKeepsToTheClusterThatItWasToldOf) {
  Found("a");
  const auto client = *Client::Make(
      {.servers = ClientAddress('a'), .cluster = "other", .timeout = milliseconds{500}});
  EXPECT_FALSE(client->Call("add").get());
  EXPECT_EQ(*services_['a']->Ask("sum").get(), "0");
}

// Directories, certificates and clients of every release rely on them.
TEST(ServiceNamesTest, IdsFollowFromNamesAsTheyAlwaysHave) {
  EXPECT_EQ(ClusterIdOf("tally"), ClusterId{986127143983293});
  EXPECT_EQ(FounderIdOf("tally", "a"), NodeId{583763121418911});
}

TEST_F(ServiceTest, ADirectoryOfTheFirstFormatOpens) {
  ServiceOptions options = OptionsOf('a');
  std::filesystem::copy(QUORATE_SOURCE_DIR "/tests/storage/released/service/a", options.directory,
                        std::filesystem::copy_options::recursive);
  std::filesystem::permissions(options.directory, std::filesystem::perms::owner_all);
  const MemberInfo moved = *ParseServer(Server('a'));
  options.peer_listen = moved.peer_address;
  options.client_listen = moved.client_address;
  const auto service = *Service::Start(options, std::make_unique<Tally>());
  EXPECT_EQ(*service->Call("add").get(), "4");
}

}  // namespace
}  // namespace paxos::service::service_test
