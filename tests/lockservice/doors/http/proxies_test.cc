// What load balancers and proxies send.
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::proxies_test {

using namespace std::chrono_literals;

int StatusOf(HttpRig& rig, const std::string& head) {
  HttpRig::Client client = rig.Connect();
  client.Send(head + "\r\n\r\n");
  return std::stoi(client.wire().received.substr(9, 3));
}

ServerFacts Ready() {
  return {.status = {.role = "leader", .verdict = paxos::ServerVerdict{.is_ready = true}}};
}

TEST(HttpProxiesTest, AHealthCheckTellsReadinessWithAnyMethodAndWithoutAPath) {
  HttpRig rig;
  for (const std::string check :
       {"OPTIONS /", "OPTIONS *", "GET /", "HEAD /", "OPTIONS /readyz", "HEAD /readyz",
        "POST /healthz", "TRACE /leaderz", "OPTIONS /health"}) {
    rig.gateway.shown = Ready();
    EXPECT_EQ(StatusOf(rig, check + " HTTP/1.0"), 200) << check;
    rig.gateway.shown.status.verdict->is_ready = false;
    EXPECT_EQ(StatusOf(rig, check + " HTTP/1.0"), 503) << check;
  }
  EXPECT_EQ(StatusOf(rig, "OPTIONS /livez HTTP/1.0"), 200);
  EXPECT_EQ(StatusOf(rig, "GET / HTTP/1.0\r\nAccept: text/html,*/*"), 200);
}

TEST(HttpProxiesTest, TheConsolesFilesLoadWithTheOriginOfAProxyAndNothingElseDoes) {
  HttpRig rig;
  const std::string origin = "Origin: http://locks.example\r\n";
  const std::string script = "/console/js/main.js";
  EXPECT_EQ(rig.Ask("GET", script, "", origin).status, 200);
  EXPECT_EQ(rig.Ask("GET", script, "", origin + "Sec-Fetch-Site: cross-site\r\n").status, 403);
  EXPECT_EQ(rig.Ask("GET", "/api/v1/locks", "", origin).status, 403);
  EXPECT_EQ(rig.Ask("POST", "/api/v1/acquire", "name=a", origin).status, 403);
  EXPECT_EQ(rig.Ask("OPTIONS", "/readyz", "", origin).status, 403);
}

TEST(HttpProxiesTest, AHealthCheckMayNameAnyHostButACallMayNot) {
  HttpRig rig;
  rig.gateway.shown = Ready();
  for (const std::string path : {"/", "/readyz", "/health"})
    EXPECT_EQ(StatusOf(rig, "GET " + path + " HTTP/1.1\r\nHost: lockd_pool"), 200) << path;
  for (const std::string path : {"/api/v1/locks", "/metrics", "/v1/kv/a", "/nowhere"})
    EXPECT_EQ(StatusOf(rig, "GET " + path + " HTTP/1.1\r\nHost: lockd_pool"), 403) << path;
}

TEST(HttpProxiesTest, AnOwnHostMayCallWhetherItsProxyRewritesHostOrNot) {
  HttpRig rig({.mounts = AllMounts(), .hosts = {"Locks.example:8080"}});
  const auto status = [&rig](const std::string& host, const std::string& origin) {
    return StatusOf(rig, "POST /api/v1/acquire?name=a&mode=shared HTTP/1.1\r\nHost: " + host +
                             "\r\nOrigin: http://" + origin);
  };
  for (const char* host : {"localhost", "locks.example", "locks.example:8080"}) {
    EXPECT_EQ(status(host, "locks.example:8080"), 200) << host;
    EXPECT_EQ(status(host, "locks.example:9090"), 403) << host;
    EXPECT_EQ(status(host, "other.example"), 403) << host;
  }
  EXPECT_EQ(status("other.example", "other.example"), 403);
}

}  // namespace lockservice::doors::http::proxies_test
