// A server that announces a client level, never answers, and closes a connection that brings a
// batch. So it shows whether a client sends one.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "net/clients/port_protocol.h"
#include "net/listener.h"
#include "net/runtime.h"

namespace paxos::net {

class ServerWithoutBatches final : ListenerEvents, ConnectionHandler {
 public:
  ServerWithoutBatches(Runtime& runtime, std::uint32_t level) : runtime_(runtime) {
    const Hello ours{.role = Role::kPeer,
                     .cluster = ClusterId{7},
                     .node = NodeId{1},
                     .levels = {.core = detail::kLeaderNewsLevel, .machine = level}};
    const Greeting greeting{
        [ours] { return ours; },
        [](const Hello& theirs) { return CheckHello(theirs, {.role = Role::kClient}); },
        FrameLimits{}.SetCap(FrameType::kBatch, 0)};
    listener_ = *Listener::Open(runtime, {.address = {"127.0.0.1", 0}}, greeting, *this);
  }

  [[nodiscard]] std::string address() const { return ShortText(listener_->address()); }
  // Runs the loop until one connection has brought so many requests, or a batch.
  std::string Await(int requests) {
    if (!runtime_.RunUntil([&] { return has_got_batch_ || requests_ >= requests; },
                           std::chrono::minutes{1}))
      return "too few requests";
    return has_got_batch_ ? "a batch" : "single requests";
  }

 private:
  void OnConnection(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) override {
    connection_ = std::move(connection);
    connection_->SetHandler(*this);
    requests_ = 0;
  }
  void OnGreetingFailed(const std::string& /*remote*/, const Status& /*why*/) override {}
  Status OnFrame(Connection& /*connection*/, const Frame& /*frame*/) override {
    ++requests_;
    return Status::Ok();
  }
  void OnClosed(Connection& /*connection*/, const Status& why) override {
    has_got_batch_ = why.code() == ErrorCode::kDamaged;
  }

  Runtime& runtime_;
  std::unique_ptr<Listener> listener_;
  std::unique_ptr<Connection> connection_;
  int requests_ = 0;
  bool has_got_batch_ = false;
};

}  // namespace paxos::net
