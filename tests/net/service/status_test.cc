// What a server tells of itself, and whether that is true.
#include <fstream>

#include "net/streams/client_budget.h"
#include "net/streams/listening_socket.h"
#include "paxos/status/status_fields.h"
#include "quorate/admin.h"
#include "service/files/authority_folder.h"
#include "service/files/setup.h"
#include "tests/net/service/hosts.h"

namespace paxos::service::status_test {
namespace {

using enum VerdictCause;

class TrueStatusTest : public HostTest {
 protected:
  static testing::AssertionResult Becomes(const Service& server, bool is_ready,
                                          const std::set<VerdictCause>& causes) {
    ServerVerdict last;
    if (Eventually([&] {
          last = server.status().verdict;
          return last.is_ready == is_ready && last.causes == causes;
        }))
      return testing::AssertionSuccess();
    return testing::AssertionFailure() << Describe(last);
  }

  Service& FoundWithTls() {
    has_tls_ = has_host_certificates_ = true;
    FoundGroup("one", "a");
    return At('a', "one");
  }
  void Renew(const net::CertificateLife& life) {
    const std::string folder = OptionsOf('a').tls;
    EXPECT_EQ(detail::AuthorityFolder(folder_ / "authority", {0700, 0600})
                  .Issue(folder, {.who = *detail::CertifiedIn(folder), .life = life}),
              Status::Ok());
  }
  bool ServesANewClient(const std::string& group) {
    return (*Client::Make(ClientFor(group)))->Ask("sum").get().has_value();
  }
};

TEST_F(TrueStatusTest, AnotherProcessLearnsAllFields) {
  options_.read_lease = milliseconds{250};
  FoundGroup("one", "a");
  ASSERT_EQ(Add('a', "one"), "1");
  ASSERT_TRUE(Verify(ClientFor("one")));
  const NodeStatus told = *(*Client::Make(ClientFor("one")))->AskForStatus().get();
  EXPECT_EQ(told.unknown, std::set<std::string>{});
  EXPECT_EQ(told.read_lease.granted, milliseconds{250});
  EXPECT_NE(told.comparison.slot, Slot{});
  EXPECT_NE(told.applied_index, CommandIndex{});
  const Survey survey = *(*AdminClient::Make({.servers = ClientAddress('a')}))->TakeSurvey();
  EXPECT_EQ(survey.hosts.at(0).replicas.at(0).status.value().read_lease.granted, milliseconds{250});
  for (const auto& figure : paxos::detail::FiguresOf(told))
    EXPECT_TRUE(Says(At('a', "one").metrics(), std::string("\nquorate_") + figure.name + " "));
}

TEST_F(TrueStatusTest, ACertificateThatEndsSoonIsTakenAndWarnsUntilItExpires) {
  const Service& server = FoundWithTls();
  Renew({.begin = std::chrono::hours{-1}, .end = std::chrono::hours{23}});
  ASSERT_TRUE(Eventually([&] { return server.status().certificate_left < std::chrono::days{1}; }));
  EXPECT_TRUE(Becomes(server, true, {}));
  Renew({.end = std::chrono::hours{1}});
  EXPECT_TRUE(Becomes(server, true, {kCertificateExpiry}));
  Renew({.end = std::chrono::seconds{5}});
  EXPECT_TRUE(Becomes(server, false, {kNoCertificate, kOnlyBarred}));
  Renew({});
  EXPECT_TRUE(Becomes(server, true, {}));
  EXPECT_TRUE(ServesANewClient("one"));
}

TEST_F(TrueStatusTest, AUselessOrMissingCertificateLeavesTheOldOneAndWarns) {
  const Service& server = FoundWithTls();
  CertifyFor({"other-*"}, Holder::kHost, "a");
  EXPECT_TRUE(lines_.Await("names none of this host's groups, such as one"));
  EXPECT_TRUE(Becomes(server, true, {kCertificateFiles}));
  EXPECT_TRUE(ServesANewClient("one"));
  CertifyFor({"one"}, Holder::kHost, "a");
  EXPECT_TRUE(Becomes(server, true, {}));
  std::filesystem::remove(OptionsOf('a').tls + "/tls.crt");
  EXPECT_TRUE(Becomes(server, true, {kCertificateFiles}));
}

TEST_F(TrueStatusTest, AGroupThatTheCertificateNoLongerNamesIsNotReady) {
  const Service& one = FoundWithTls();
  FoundGroup("two", "a");
  CertifyFor({"two"}, Holder::kHost, "a");
  EXPECT_TRUE(Becomes(one, false, {kNoCertificate, kOnlyBarred}));
  EXPECT_TRUE(Becomes(At('a', "two"), true, {}));
}

TEST_F(TrueStatusTest, AFullHostIsNotReadyAndCountsWhomItRefuses) {
  host_options_.clients_max = 6;
  FoundGroup("one", "a");
  std::vector<std::unique_ptr<Client>> crowd;
  while (crowd.size() < 6)
    ASSERT_TRUE(crowd.emplace_back(*Client::Make(ClientFor("one")))->Ask("sum").get());
  EXPECT_TRUE(Becomes(At('a', "one"), false, {kNoRoom, kOnlyBarred}));
  const std::uint64_t refused = net::detail::SocketsTurnedAway();
  EXPECT_TRUE(IsRefusedWith("one", "has its 6 connections"));
  EXPECT_GT(net::detail::SocketsTurnedAway(), refused);
  crowd.clear();
  EXPECT_TRUE(Becomes(At('a', "one"), true, {}));
}

TEST_F(TrueStatusTest, AFutureThatWasGivenUpIsNoMistake) {
  const auto drop_after = [this](Duration wait) {
    const Future<int> future(lines_.log());
    EXPECT_FALSE(future.wait_for(wait));
    future.setter()(Status(ErrorCode::kTimeout, "too late"));
  };
  drop_after(milliseconds{1});
  EXPECT_EQ(lines_.text(), "");
  drop_after({});
  EXPECT_TRUE(Says(lines_.text(), "dropped unread"));
}

TEST_F(TrueStatusTest, ANameThatCannotBeShownIsRefusedWhenItIsMade) {
  const std::string addresses = Server('a').substr(1);
  for (const std::string name : {"m\xfcnchen", "a\xc2\x85", "a\u200b"}) {
    EXPECT_TRUE(Says(Service::Init(OptionsOf('a'), {"x", name, {name + addresses}}).message(),
                     "must be UTF-8"));
    EXPECT_TRUE(Says(MessageOf(Host::Open({folder_ / "host", name + addresses})), "must be UTF-8"));
  }
  EXPECT_TRUE(Says(MessageOf(Host::Open({folder_ / "host", "a,b" + addresses})), "no comma"));
  EXPECT_EQ(Service::Init(OptionsOf('a'), {"x", "münchen", {"münchen" + addresses}}), Status::Ok());
}

TEST_F(TrueStatusTest, AStoredNameOpensAndIsEscaped) {
  const std::string name = "m\xfcnchen";
  const std::string self = name + Server('a').substr(1);
  const std::uint32_t alpha = options_.tuning.replica.alpha;
  ASSERT_EQ(MakeDirectory(folder_ / "host/groups/one",
                          *detail::SetupOfFounderIn({}, "one", name, {self}, alpha)),
            Status::Ok());
  const auto host = *Host::Open(
      {.directory = folder_ / "host", .self = self, .log = lines_.log(), .free_bytes_min = 0});
  const auto server = *host->Start("one", std::make_unique<Tally>(), options_);
  EXPECT_EQ(*server->Call("add").get(), "1");
  EXPECT_TRUE(Says(host->metrics(), R"(server="m\\xfcnchen")"));
  EXPECT_TRUE(Says(lines_.text(), R"(m\xfcnchen)"));
  for (const std::string& text : {host->metrics(), lines_.text(), StatusToJson(server->status())})
    EXPECT_EQ(text.find('\xfc'), std::string::npos) << text;
}

}  // namespace
}  // namespace paxos::service::status_test
