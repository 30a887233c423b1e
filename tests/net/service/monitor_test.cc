#include <arpa/inet.h>
#include <unistd.h>

#include "service/host/group_metrics.h"
#include "tests/net/service/fleet.h"

namespace paxos::service::monitor_test {
namespace {

class MonitorTest : public FleetTest {
 protected:
  MonitorTest() { options_.http = host_options_.http = "127.0.0.1:" + std::to_string(port_); }

  // Empty if nobody listens.
  [[nodiscard]] std::string Exchange(const std::string& request) const {
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in to{
        AF_INET, htons(static_cast<std::uint16_t>(port_)), {htonl(INADDR_LOOPBACK)}, {}};
    std::string response;
    if (::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0 &&
        ::send(fd, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
      std::array<char, 4096> bytes{};
      for (ssize_t got = 0; (got = ::read(fd, bytes.data(), bytes.size())) > 0;)
        response.append(bytes.data(), static_cast<std::size_t>(got));
    }
    ::close(fd);
    return response;
  }
  [[nodiscard]] std::string Get(const std::string& path) const {
    return Exchange("GET " + path + " HTTP/1.0\r\n\r\n");
  }
  [[nodiscard]] testing::AssertionResult Shows(const std::string& path,
                                               const std::string& words) const {
    std::string last;
    Eventually([&] { return bool(Says(last = Get(path), words)); });
    return Says(last, words);
  }

  const int port_ = rig::FreePorts(1).front();
};

TEST_F(MonitorTest, AServiceShowsElectionsSessionsAndCalls) {
  Found("a");
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(services_['a']->Call("add").get());
  ASSERT_TRUE(services_['a']->Ask("sum").get());
  EXPECT_TRUE(Shows("/readyz", "200 OK"));
  for (const std::string sample : {"leader_changes_total 1", "sessions 1", "calls_total 2",
                                   "reads_total 1", "call_seconds_count 2"})
    EXPECT_TRUE(Shows("/metrics", "\nquorate_" + sample));
  services_['a']->Stop();
  EXPECT_EQ(services_['a']->Wait(), Status::Ok());
  EXPECT_EQ(Get("/livez"), "");
}

TEST_F(MonitorTest, AServiceThatWaitsIsAliveButNotReady) {
  for (const char name : {'a', 'b'})
    ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, "ab")), Status::Ok());
  Start('a');
  EXPECT_TRUE(Says(Get("/readyz"), " 503 "));
  EXPECT_FALSE(Says(Get("/readyz"), ClientAddress('b')));
  EXPECT_TRUE(Says(Get("/livez"), "200 OK"));
  EXPECT_TRUE(Says(MessageOf(Service::Start(OptionsOf('b'), std::make_unique<Tally>())),
                   "the address for HTTP"));
  EXPECT_TRUE(Says(MessageOf(Open('c')), "the address for HTTP"));
}

// The call "wait" waits once the call "fail" has ended the server, which leaves a log to
// replay.
class ReplayMonitorTest : public MonitorTest {
 protected:
  ReplayMonitorTest() {
    other_ = [this](std::string_view call) -> std::string {
      if (call == "wait") Eventually([this] { return !is_held_; });
      if (call == "wait") return "done";
      if (std::exchange(has_failed_, true)) return "well";
      is_held_ = true;
      throw std::runtime_error("failed on request");
    };
  }
  ~ReplayMonitorTest() override {
    is_held_ = false;
    hosts_.clear();
  }
  static Future<std::string> CallAndFail(Client& client) {
    for (const char* call : {"add", "wait", "add", "add"}) EXPECT_TRUE(client.Call(call).get());
    return client.Call("fail");
  }

  static constexpr const char* kProgress = "it has replayed its log up to slot ";
  std::atomic<bool> is_held_ = false;
  bool has_failed_ = false;
};

TEST_F(ReplayMonitorTest, AServiceShowsHowFarItHasReplayed) {
  Found("a");
  const Future<std::string> failed = CallAndFail(*services_['a']);
  EXPECT_FALSE(services_['a']->Wait().ok());
  services_.clear();
  EXPECT_FALSE(failed.get());
  std::jthread starter([this] { Start('a'); });
  EXPECT_TRUE(Shows("/readyz", kProgress));
  EXPECT_TRUE(Says(Get("/livez"), "200 OK"));
  EXPECT_TRUE(Says(Get("/metrics"), "\nquorate_ready 0"));
  is_held_ = false;
  starter.join();
  EXPECT_TRUE(Shows("/readyz", "200 OK"));
}

TEST_F(ReplayMonitorTest, AHostShowsHowFarAGroupHasReplayed) {
  Create({"one"}, "a");
  const auto client = *Client::Make(ClientFor("one"));
  const Future<std::string> failed = CallAndFail(*client);
  EXPECT_TRUE(Shows("/readyz?group=one", kProgress));
  EXPECT_TRUE(Says(Get("/readyz"), kProgress));
  EXPECT_TRUE(Says(HostOf('a').verdicts()["one"].reason, kProgress));
  is_held_ = false;
  EXPECT_TRUE(failed.get());
  EXPECT_TRUE(Shows("/readyz", "200 OK"));
}

TEST_F(MonitorTest, RefusesAllButItsFewRequests) {
  HostOf('a');
  EXPECT_TRUE(Says(Get("/"), " 404 "));
  EXPECT_TRUE(Says(Get("/metrics?group=%22%0a"), " 404 "));
  EXPECT_TRUE(Says(Exchange("POST /metrics HTTP/1.0\r\n\r\n"), " 405 "));
  EXPECT_TRUE(Says(Exchange("\x16\x03\x01 nonsense\r\n\r\n"), " 400 "));
  EXPECT_TRUE(Exchange("HEAD /metrics HTTP/1.0\r\n\r\n").ends_with("\r\n\r\n"));
}

TEST_F(MonitorTest, AHostsSumsDoNotFallWhenAGroupEnds) {
  Create({"one", "two"}, "a");
  EXPECT_EQ(Count("one") + Count("two"), "11");
  EXPECT_TRUE(Shows("/readyz", "200 OK"));
  EXPECT_TRUE(Shows("/metrics", "\nquorate_call_seconds_count 2\n"));
  HostOf('a').ServiceOf("one")->Stop();
  EXPECT_TRUE(Shows("/metrics?group=o*", R"(quorate_sync_seconds_count{group="one"} 0)"));
  EXPECT_TRUE(Says(Get("/metrics"), "\nquorate_call_seconds_count 2\n"));
  EXPECT_TRUE(Says(Get("/metrics"), R"(quorate_groups{state="stopped"} 1)"));
  EXPECT_TRUE(Says(Get("/readyz"), "one is stopped"));
  EXPECT_TRUE(Shows("/readyz?group=two", "200 OK"));
  EXPECT_FALSE(Says(Get("/metrics?group=two"), "\"one\""));
}

TEST(SummaryTest, StaysSmallWithAThousandGroupsAndShowsTheWorst) {
  detail::HostMetrics host;
  for (std::uint64_t i = 0; i < 1000; ++i) {
    host.groups[std::to_string(i)] = {.facts = {{.log_bytes = 1000 - i,
                                                 .health = {.log_bytes_max = 2000},
                                                 .certificate_left = std::chrono::seconds{i + 5}}},
                                      .sessions = 2};
  }
  const std::string text = SummaryOfGroups(host, "");
  EXPECT_LT(text.size(), 10'000U);
  for (const char* sample : {"_log_bytes 1000\n", "_left_seconds 5\n", "_sessions 2000\n"})
    EXPECT_TRUE(Says(text, sample));
}

TEST_F(MonitorTest, ANewGroupDoesNotMakeAServingHostUnready) {
  ASSERT_EQ(Init('a', "new", "ab"), Status::Ok());
  EXPECT_TRUE(Says(Get("/readyz"), "wait for their founders"));
  ASSERT_EQ(Init('a', "o+ld", "a"), Status::Ok());
  EXPECT_TRUE(Shows("/readyz?group=o+ld", "200 OK"));
  EXPECT_TRUE(Shows("/readyz", "200 OK"));
}

}  // namespace
}  // namespace paxos::service::monitor_test
