// What a stream promises, with TLS and without.
#include "net/streams/stream_port.h"

#include <gtest/gtest.h>

#include "tests/net/stream_ends.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::stream_port_test {
namespace {

// More than the kernel's buffers hold, with a period that no buffer has.
std::string Large() {
  std::string period;
  for (int i = 0; i < 251; ++i) period += static_cast<char>(i);
  while (period.size() < 12'000'000) period += period;
  return period;
}

class StreamTest : public testing::TestWithParam<std::string> {
 protected:
  bool HasTls() const { return GetParam() == "Tls"; }
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  // Returns when the server has heard the client, and has forgotten what it said.
  void Connect(StreamPortOptions options = {}) {
    if (HasTls()) options.tls = secrets_.For(CertifiedNode(1));
    server_ = std::make_unique<StreamServer>(runtime_, options);
    client_ = std::make_unique<StreamClient>(runtime_, *server_,
                                             HasTls() ? secrets_.ForNobody() : nullptr);
    client_->Send("hi");
    ASSERT_TRUE(Run([&] { return server_->bytes == "hi"; }));
    ASSERT_EQ(server_->stream->is_encrypted(), HasTls());
    server_->bytes.clear();
  }

  // Loopback is synchronous, so whatever was on its way has been handled after some turns.
  void RunSomeTurns() {
    for (int turn = 0; turn < 10; ++turn) runtime_.RunUntil([] { return false; }, Duration{0});
  }

  Secrets secrets_;
  Runtime runtime_;
  std::unique_ptr<StreamServer> server_;
  std::unique_ptr<StreamClient> client_;
};

INSTANTIATE_TEST_SUITE_P(, StreamTest, testing::Values("Plain", "Tls"),
                         [](const auto& kind) { return kind.param; });

TEST_P(StreamTest, CarriesMuchInBothDirectionsAtOnce) {
  Connect({.stream = {.write_bytes_max = 64 << 20}});
  server_->Echo();
  const std::string large = Large();
  client_->Send(large);
  ASSERT_TRUE(Run([&] { return client_->bytes.size() == large.size(); }));
  EXPECT_TRUE(client_->bytes == large);
}

TEST_P(StreamTest, APauseHoldsTheSenderBackAndLosesNothing) {
  Connect();
  server_->stream->PauseReading();
  const std::string large = Large();
  client_->Send(large);
  RunSomeTurns();
  EXPECT_EQ(server_->bytes.size(), 0U);
  EXPECT_GT(client_->socket->queued_bytes(), 0U);
  server_->stream->ResumeReading();
  ASSERT_TRUE(Run([&] { return server_->bytes.size() == large.size() && client_->drained > 0; }));
  EXPECT_TRUE(server_->bytes == large);
}

TEST_P(StreamTest, AStreamThatReadsToTheEndLosesNothingToAPause) {
  Connect({.stream = {.reads_to_the_end = true}});
  server_->stream->PauseReading();
  client_->Send("last words");
  client_->socket->CloseAfterFlush(Status::Ok());

  ASSERT_TRUE(Run([&] { return server_->has_ended || server_->closed; }));
  EXPECT_EQ(server_->bytes, "last words");
}

TEST_P(StreamTest, APauseAfterEachReadLeavesNoByteBehind) {
  Connect();
  int pauses = 0;
  server_->when_bytes = [&](std::string_view) {
    EXPECT_EQ(++pauses, 1);
    server_->stream->PauseReading();
  };
  const std::string sent = Large().substr(0, 1'000'003);
  client_->Send(sent);
  while (server_->bytes.size() < sent.size()) {
    ASSERT_TRUE(Run([&] { return pauses > 0; }));
    RunSomeTurns();
    pauses = 0;
    server_->stream->ResumeReading();
  }
  EXPECT_TRUE(server_->bytes == sent);
}

TEST_P(StreamTest, TheEndIsToldDuringAPause) {
  Connect();
  server_->stream->PauseReading();
  client_.reset();
  ASSERT_TRUE(Run([&] { return server_->closed.has_value(); }));
  EXPECT_EQ(server_->closed->code(), ErrorCode::kUnavailable);
  EXPECT_EQ(server_->port->connections(), 0U);
}

TEST_P(StreamTest, ALongQueueIsToldDrainedThoughItDidNotWait) {
  Connect();
  server_->stream->Send(std::string(kLongQueueBytes, 'x'));
  EXPECT_TRUE(Run([&] { return server_->drained == 1; }));
}

TEST_P(StreamTest, WhatIsFlushedLeavesAfterTheStreamIsGone) {
  Connect();
  const std::string large = Large();
  server_->stream->PauseReading();
  client_->Send("never read");
  server_->stream->Send(large);
  server_->stream->CloseAfterFlush(Status::Ok());
  server_->stream.reset();
  ASSERT_TRUE(Run([&] { return client_->closed.has_value(); }));
  EXPECT_TRUE(client_->bytes == large);
  EXPECT_EQ(client_->closed->message(), "closed by the other side");
  EXPECT_TRUE(Run([&] { return server_->port->connections() == 0; }));
}

TEST_P(StreamTest, AFullQueueClosesIt) {
  Connect({.stream = {.write_bytes_max = 1 << 20}});
  client_->socket->PauseReading();
  server_->stream->Send(Large());
  RunSomeTurns();
  EXPECT_EQ(server_->stream->BeginSend(), nullptr);
  ASSERT_TRUE(Run([&] { return server_->closed.has_value(); }));
  EXPECT_EQ(server_->closed->code(), ErrorCode::kOverloaded);
}

TEST_P(StreamTest, WritingToAClosedSocketEndsOnlyTheStream) {
  Connect();
  client_.reset();
  server_->stream->Send(Large());
  ASSERT_TRUE(Run([&] { return server_->closed.has_value(); }));
  EXPECT_EQ(server_->closed->code(), ErrorCode::kUnavailable);
}

TEST_P(StreamTest, AHandlerMayDestroyIt) {
  Connect();
  server_->when_bytes = [&](std::string_view) { server_->stream.reset(); };
  client_->Send("bye");
  ASSERT_TRUE(Run([&] { return client_->closed.has_value(); }));
  EXPECT_EQ(server_->closed, std::nullopt);
}

TEST_P(StreamTest, OneConnectionTooManyIsToldSo) {
  Connect({.connections_max = 1, .when_full = "full"});
  const StreamClient second(runtime_, *server_, nullptr);
  ASSERT_TRUE(Run([&] { return second.closed.has_value(); }));
  EXPECT_EQ(second.bytes, "full");
  EXPECT_TRUE(server_->stream->is_open());
}

}  // namespace
}  // namespace paxos::net::stream_port_test
