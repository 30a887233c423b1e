// The HTTP server under handlers of the test's own.
#include <gtest/gtest.h>

#include "lockservice/doors/encodings.h"
#include "tests/lockservice/doors/http/http_rig.h"

namespace lockservice::doors::http::server_test {

using namespace std::chrono_literals;

void Echo(Exchange& exchange) {
  const HttpRequest& request = exchange.request();
  std::string text = request.method + " " + request.path;
  for (const Field& field : request.query) text += " " + field.name + "=" + field.value;
  exchange.Reply({200, text + " " + request.body, "text/plain", {{"X-Path", request.path}}});
}

void Late(Exchange& exchange) {
  exchange.After(1s, [&exchange] { exchange.Reply({200, "late"}); });
  exchange.After(1s, [] { ADD_FAILURE() << "a timer ran after the reply"; });
}

void Who(Exchange& exchange) {
  const Credentials& shown = exchange.credentials();
  exchange.Reply({200, std::string(Name(exchange.caller().door)) + " " + shown.user + ":" +
                           shown.token + (shown.certificate ? shown.certificate->user : "")});
}

void Count(Exchange& exchange, int next) {
  if (next > 3) return exchange.EndStream();
  exchange.Write(std::to_string(next));
  exchange.WhenDrained([&exchange, next] { Count(exchange, next + 1); });
}

HttpServerOptions Options(const HttpLimits& limits = {}) {
  const auto large = [](Exchange& exchange) { exchange.Reply({200, std::string(100'000, 'x')}); };
  const auto count = [](Exchange& exchange) {
    exchange.BeginStream({200, "0"});
    Count(exchange, 1);
  };
  return {{{{"/echo*"}, Door::kHttp, Echo},
           {{"/late"}, Door::kHttp, Late},
           {{"/large"}, Door::kHttp, large},
           {{"/count"}, Door::kHttp, count},
           {{"/who"}, Door::kConsul, Who, true},
           {{"/private"}, Door::kHttp, Echo}},
          true,
          limits};
}

class HttpServerTest : public testing::Test {
 protected:
  // The response to these bytes on a new connection, which must then be closed.
  int RefusalOf(const std::string& bytes) {
    HttpRig::Client other = rig.Connect();
    other.Send(bytes);
    EXPECT_FALSE(other.wire().is_open) << bytes.substr(0, 80);
    const Received response = other.Take().value_or(Received{});
    EXPECT_TRUE(response.Has("\"message\""));
    return response.status;
  }

  HttpRig rig{Options()};
  HttpRig::Client client = rig.Connect();
};

const std::string kPost = "POST /echo HTTP/1.1\r\nHost: localhost\r\n";
const std::string kChunked = kPost + "Transfer-Encoding: chunked\r\n\r\n";

TEST_F(HttpServerTest, DecodesThePathAndTheQuery) {
  EXPECT_EQ(rig.Ask("PUT", "/echo/a%2Fb+c?x=1+2%26&flag", "body").body,
            "PUT /echo/a/b+c x=1 2& flag= body");
  EXPECT_EQ(rig.Ask("GET", "http://localhost:7/echo?x=1").body, "GET /echo x=1 ");
}

TEST_F(HttpServerTest, TakesRequestsByteByByte) {
  const std::string chunks = "2;x=y\r\nab\r\n1\r\nc\r\n0\r\nTrailer: z\r\n\r\n";
  for (const char c : RequestText("POST", "/echo", "hello") + "\r\n" + kChunked + chunks)
    client.Send({&c, 1});
  EXPECT_EQ(client.Take()->body, "POST /echo hello");
  EXPECT_EQ(client.Take()->body, "POST /echo abc");
  EXPECT_TRUE(client.wire().is_open);
}

TEST_F(HttpServerTest, AnswersPipelinedRequestsInOrder) {
  std::string requests = RequestText("GET", "/late");
  for (int i = 0; i < 100; ++i) requests += RequestText("GET", "/echo" + std::to_string(i));
  client.Send(requests);
  EXPECT_FALSE(client.Take());
  EXPECT_TRUE(client.wire().is_paused);
  rig.Advance(1s);
  EXPECT_EQ(client.Take()->body, "late");
  for (int i = 0; i < 100; ++i)
    EXPECT_EQ(client.Take()->body, "GET /echo" + std::to_string(i) + " ");
  EXPECT_FALSE(client.wire().is_paused);
}

TEST_F(HttpServerTest, BeginsNoRequestWhileTheClientReadsNothing) {
  client.wire().takes_bytes = false;
  for (int i = 0; i < 20; ++i) client.Send(RequestText("GET", "/large"));
  EXPECT_LT(client.wire().queued.size(), 101'000);
  client.wire().takes_bytes = true;
  rig.Settle();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(client.Take()->body.size(), 100'000);
  EXPECT_EQ(rig.server.shared_bytes(), 0);
}

TEST_F(HttpServerTest, AsksForTheBodyOnlyIfItWouldTakeIt) {
  client.Send(kPost + "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_EQ(client.Take()->status, 100);
  client.Send("ab");
  EXPECT_EQ(client.Take()->body, "POST /echo ab");
  EXPECT_EQ(RefusalOf(kPost + "Expect: 100-continue\r\nContent-Length: 600000\r\n\r\n"), 413);
}

TEST_F(HttpServerTest, AnswersHeadWithoutABody) {
  for (const char* path : {"/large", "/count"}) {
    client.Send(RequestText("HEAD", path));
    const std::string bytes = std::exchange(client.wire().received, {});
    EXPECT_EQ(bytes.find("\r\n\r\n") + 4, bytes.size()) << path;
  }
  EXPECT_TRUE(client.wire().is_open);
}

TEST_F(HttpServerTest, ClosesWhenTheClientAsksForIt) {
  client.Send(RequestText("GET", "/echo", "", "Connection: close\r\n") +
              RequestText("GET", "/echo"));
  EXPECT_EQ(client.Take()->Header("connection"), "close");
  EXPECT_FALSE(client.Take());
  EXPECT_EQ(rig.server.connections(), 0);
}

TEST_F(HttpServerTest, SpeaksToClientsOfHttp10) {
  client.Send("GET /echo HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /count HTTP/1.0\r\n\r\n");
  EXPECT_EQ(client.Take()->Header("connection"), "keep-alive");
  EXPECT_EQ(client.Take()->Header("transfer-encoding"), "");
  EXPECT_EQ(client.wire().received, "0123");
  EXPECT_FALSE(client.wire().is_open);
}

TEST_F(HttpServerTest, StreamsOnlyAsFastAsTheClientReads) {
  client.wire().takes_bytes = false;
  client.Send(RequestText("GET", "/count") + RequestText("GET", "/echo"));
  EXPECT_TRUE(client.wire().queued.ends_with("1\r\n1\r\n"));
  client.wire().takes_bytes = true;
  rig.Settle();
  EXPECT_EQ(client.Take()->Header("transfer-encoding"), "chunked");
  EXPECT_EQ(client.TakeChunks(), "0123");
  EXPECT_EQ(client.Take()->body, "GET /echo ");
}

TEST_F(HttpServerTest, RefusesWhatIsNoRequest) {
  for (const std::string& bytes :
       {std::string("\x16\x03\x01\x02\x01\r\n\r\n"), std::string("GET /echo HTTP/1.1\r\n\r\n"),
        std::string("SET lock value NX PX 1000\r\n"), kPost + "Host: localhost\r\n\r\n",
        RequestText("GET", "/echo%4"), RequestText("GET", "/echo?%zz"), RequestText("GET", "echo"),
        kChunked + "zz\r\n"})
    EXPECT_EQ(RefusalOf(bytes), 400) << bytes;
}

TEST_F(HttpServerTest, RefusesABodyWhoseEndIsInDoubt) {
  for (const char* headers :
       {"Content-Length: 1\r\nContent-Length: 2\r\n", "Content-Length: -1\r\n",
        "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n",
        "Transfer-Encoding: chunked\r\nContent-Length: 1\r\n", "Transfer-Encoding: gzip\r\n",
        "Transfer-Encoding: gzip, chunked\r\n"})
    EXPECT_EQ(RefusalOf(kPost + headers + "\r\n"), 400) << headers;
}

TEST_F(HttpServerTest, BoundsEveryPartOfARequest) {
  std::string headers;
  for (int i = 0; i < 100; ++i) headers += "A: b\r\n";
  const std::string filler(20'000, 'x');
  EXPECT_EQ(RefusalOf(kPost + headers + "\r\n"), 431);
  EXPECT_EQ(RefusalOf("GET /" + filler), 431);
  EXPECT_EQ(RefusalOf(kPost + "A: " + filler + "\r\n\r\n"), 431);
  // A newer Beast has a bound of its own on a chunk's header, and calls a longer one malformed.
  const auto long_chunk_header = RefusalOf(kChunked + "1;" + filler);
  EXPECT_TRUE(long_chunk_header == 431 || long_chunk_header == 400) << long_chunk_header;
  EXPECT_EQ(RefusalOf(kChunked + "0\r\nA: " + filler), 431);
  EXPECT_EQ(RefusalOf(kChunked + "80001\r\n"), 413);
  EXPECT_EQ(RefusalOf(kChunked + "80000\r\n" + std::string(0x80000, 'x') + "\r\n1\r\n"), 413);
}

TEST_F(HttpServerTest, BoundsHeadersThatComeInPieces) {
  client.Send(kPost);
  for (int i = 0; i < 20; ++i) client.Send("A: " + std::string(1000, 'x') + "\r\n");
  EXPECT_EQ(client.Take()->status, 431);
}

TEST_F(HttpServerTest, GivesARequestTenSecondsHoweverItTrickles) {
  for (const char c : kPost.substr(0, 10)) {
    client.Send({&c, 1});
    rig.Advance(1s);
  }
  EXPECT_EQ(client.Take()->status, 408);
  EXPECT_EQ(rig.server.connections(), 0);
}

TEST_F(HttpServerTest, ClosesAnIdleConnectionButNotOneThatWaits) {
  HttpRig silent({{{{"/"}, Door::kHttp, [](Exchange& /*exchange*/) {}}}});
  HttpRig::Client idle = silent.Connect();
  HttpRig::Client waiting = silent.Connect();
  waiting.Send(RequestText("GET", "/"));
  silent.Advance(119s);
  idle.Send("\r\n");
  EXPECT_TRUE(idle.wire().is_open);
  silent.Advance(1s);
  EXPECT_FALSE(idle.wire().is_open);
  EXPECT_TRUE(waiting.wire().is_open);
}

TEST_F(HttpServerTest, AnswersTheFirstRequestOfAConnectionThatCameJustBeforeItWasCutOff) {
  HttpRig::Client used = rig.Connect();
  used.Send(RequestText("GET", "/echo"));
  rig.gateway.cut_off = true;
  rig.server.SendClientsAway();
  EXPECT_FALSE(used.wire().is_open);
  client.Send(RequestText("GET", "/echo"));
  EXPECT_EQ(client.Take().value_or(Received{}).Header("connection"), "close");
  EXPECT_FALSE(client.wire().is_open);
}

TEST_F(HttpServerTest, TakesNoFirstRequestOnceItStops) {
  rig.server.SendClientsAway();
  EXPECT_FALSE(client.wire().is_open);
}

TEST(HttpServerMemoryTest, ServesSmallCallsWhileLargeOnesAreRefused) {
  HttpRig rig(Options({.shared_bytes_max = 150'000}));
  HttpRig::Client hog = rig.Connect();
  hog.Send(kPost + "Content-Length: 200000\r\n\r\n" + std::string(150'000, 'x'));
  const Received refused = rig.Ask("POST", "/echo", std::string(50'000, 'x'));
  EXPECT_EQ(refused.status, 503);
  EXPECT_EQ(refused.Header("retry-after"), "1");
  EXPECT_EQ(rig.Ask("GET", "/large").status, 503);
  EXPECT_EQ(rig.Ask("GET", "/echo").status, 200);
  hog.HangUp();
  EXPECT_EQ(rig.server.shared_bytes(), 0);
  EXPECT_EQ(rig.Ask("GET", "/large").status, 200);
}

TEST_F(HttpServerTest, KeepsTextFromEndingAHeader) {
  const Received response = rig.Ask("GET", "/echo%0d%0aSet-Cookie:%20a");
  EXPECT_EQ(response.Header("x-path"), "/echo  Set-Cookie: a");
  EXPECT_EQ(response.Header("x-content-type-options"), "nosniff");
  EXPECT_TRUE(response.Header("content-security-policy").ends_with("frame-ancestors 'none'"));
}

TEST_F(HttpServerTest, RefusesPagesOfOtherSites) {
  const auto status = [&](const char* headers) {
    return rig.Ask("POST", "/echo", "", headers).status;
  };
  EXPECT_EQ(status("Origin: http://other.example\r\n"), 403);
  EXPECT_EQ(status("Origin: http://localhost:8080\r\n"), 403);
  EXPECT_EQ(status("Origin: null\r\n"), 403);
  EXPECT_EQ(status("Sec-Fetch-Site: cross-site\r\n"), 403);
  EXPECT_EQ(status("Sec-Fetch-Site: same-site\r\n"), 403);
  EXPECT_EQ(status("Origin: http://localhost\r\n"), 200);
  EXPECT_EQ(status("Sec-Fetch-Site: same-origin\r\nOrigin: https://proxy.example\r\n"), 200);
}

TEST_F(HttpServerTest, LetsALinkLeadOnlyToAPublicPath) {
  const std::string link = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\n";
  EXPECT_EQ(rig.Ask("GET", "/who", "", link + "Sec-Fetch-Dest: document\r\n").status, 200);
  EXPECT_EQ(rig.Ask("GET", "/who", "", link + "Sec-Fetch-Dest: iframe\r\n").status, 403);
  EXPECT_EQ(rig.Ask("GET", "/private", "", link + "Sec-Fetch-Dest: document\r\n").status, 403);
}

TEST_F(HttpServerTest, RefusesForeignHostNamesWithoutTls) {
  const auto status = [&](const std::string& host) {
    client.Send("GET /echo HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
    return client.Take()->status;
  };
  for (const char* host : {"LOCALHOST:80", "127.0.0.1:80", "[::1]:80"})
    EXPECT_EQ(status(host), 200);
  for (const char* host : {"other.example", "localhost.other.example", "127.0.0.1.example:80"})
    EXPECT_EQ(status(host), 403) << host;
  client.wire().is_encrypted = true;
  EXPECT_EQ(status("locks.example"), 200);
}

TEST_F(HttpServerTest, ReadsEveryKindOfCredentials) {
  const auto shown = [&](const std::string& line) {
    return rig.Ask("GET", "/who", "", line + "\r\n").body;
  };
  EXPECT_EQ(shown("Authorization: bearer  t1"), "consul :t1");
  EXPECT_EQ(shown("Authorization: Basic " + EncodeBase64("ci:t:2")), "consul ci:t:2");
  EXPECT_EQ(shown("Authorization: t3"), "consul :t3");
  EXPECT_EQ(shown("X-Consul-Token: t4"), "consul :t4");
  EXPECT_EQ(rig.Ask("GET", "/who?token=t5").body, "consul :t5");
  client.wire().certificate = {.user = "certified"};
  client.Send(RequestText("GET", "/who"));
  EXPECT_EQ(client.Take()->body, "consul :certified");
  EXPECT_EQ(rig.Ask("GET", "/private", "", "Authorization: Basic ???\r\n").status, 401);
}

}  // namespace lockservice::doors::http::server_test
