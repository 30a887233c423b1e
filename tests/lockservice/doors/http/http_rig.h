// The HTTP server on a TableGateway, with fake streams and a clock that moves only when the test
// says so. It needs no test framework, so fuzz targets use it too.
//
//   HttpRig rig;
//   Received granted = rig.Ask("POST", "/api/v1/acquire", "name=a");
//
//   HttpRig::Client waiter = rig.Connect();
//   waiter.Send(RequestText("POST", "/api/v1/acquire", "name=a&wait=1m"));
//   rig.Advance(31s);
//   std::optional<Received> late = waiter.Take();
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/doors/http/router.h"
#include "lockservice/doors/http/server/http_server.h"
#include "tests/lockservice/doors/table_gateway.h"

namespace lockservice::doors::http {

// `headers` are whole lines, each with its "\r\n".
inline std::string RequestText(const std::string& method, const std::string& target,
                               const std::string& body = "", const std::string& headers = "") {
  return method + " " + target + " HTTP/1.1\r\nHost: localhost\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

struct Received {
  int status = 0;    // 0: there was no response
  Fields headers{};  // the names are in lower case
  std::string body{};

  [[nodiscard]] std::string Header(std::string_view name) const {
    return std::string(Find(headers, name).value_or(""));
  }
  [[nodiscard]] bool Has(std::string_view text) const {
    return body.find(text) != std::string::npos;
  }
};

// Both ends of a fake connection.
struct FakeWire {
  paxos::net::StreamHandler* handler = nullptr;  // null once the server has let go of the stream
  std::string unread{};                          // sent by the client
  std::string queued{};                          // by the server, and not yet written
  std::string received{};                        // by the client
  bool is_open = true;
  bool is_paused = false;
  bool takes_bytes = true;  // false: the client reads nothing
  bool owes_drained = false;
  bool is_encrypted = false;
  std::optional<paxos::net::Certified> certificate{};
};

class FakeStream final : public paxos::net::Stream {
 public:
  explicit FakeStream(std::shared_ptr<FakeWire> wire) : wire_(std::move(wire)) {}
  ~FakeStream() override {
    wire_->handler = nullptr;
    wire_->is_open = false;
  }

  void SetHandler(paxos::net::StreamHandler& handler) override { wire_->handler = &handler; }
  std::string* BeginSend() override { return wire_->is_open ? &wire_->queued : nullptr; }
  void PauseReading() override { wire_->is_paused = true; }
  void ResumeReading() override { wire_->is_paused = false; }
  void Close(paxos::Status /*why*/) override { wire_->is_open = false; }
  void CloseAfterFlush(paxos::Status why) override {
    wire_->received += std::exchange(wire_->queued, {});
    Close(std::move(why));
  }
  [[nodiscard]] bool is_open() const override { return wire_->is_open; }
  [[nodiscard]] std::size_t queued_bytes() const override { return wire_->queued.size(); }
  [[nodiscard]] const std::string& remote() const override { return remote_; }
  [[nodiscard]] bool is_encrypted() const override { return wire_->is_encrypted; }
  [[nodiscard]] std::optional<paxos::net::Certified> certified() const override {
    return wire_->certificate;
  }

 private:
  std::shared_ptr<FakeWire> wire_;
  std::string remote_ = "127.0.0.1:40312";
};

class HttpRig final : private AlarmClock {
 public:
  class Client {
   public:
    Client(HttpRig& rig, std::shared_ptr<FakeWire> wire) : rig_(&rig), wire_(std::move(wire)) {}

    void Send(std::string_view bytes) {
      wire_->unread += bytes;
      rig_->Settle();
    }
    void HangUp() {
      wire_->is_open = false;
      rig_->Settle();
    }
    // The next response, if all of it is there. Without a Content-Length it has no body, and
    // TakeChunks gives what follows.
    std::optional<Received> Take() {
      std::string& bytes = wire_->received;
      const std::size_t end = bytes.find("\r\n\r\n");
      if (end == std::string::npos) return std::nullopt;
      Received response{std::stoi(bytes.substr(9, 3))};
      for (std::size_t at = bytes.find("\r\n"); at < end; at = bytes.find("\r\n", at + 2)) {
        const std::string line = bytes.substr(at + 2, bytes.find("\r\n", at + 2) - at - 2);
        const std::size_t colon = line.find(": ");
        response.headers.push_back({LowerCase(line.substr(0, colon)), line.substr(colon + 2)});
      }
      const std::size_t size = std::stoul("0" + response.Header("content-length"));
      if (bytes.size() < end + 4 + size) return std::nullopt;
      response.body = bytes.substr(end + 4, size);
      bytes.erase(0, end + 4 + size);
      return response;
    }
    std::string TakeChunks() {
      std::string content;
      for (std::string& bytes = wire_->received; !bytes.empty();) {
        const std::size_t size = std::stoul(bytes, nullptr, 16);
        const std::size_t begin = bytes.find("\r\n") + 2;
        content += bytes.substr(begin, size);
        bytes.erase(0, begin + size + 2);
        if (size == 0) break;
      }
      return content;
    }
    FakeWire& wire() { return *wire_; }

   private:
    HttpRig* rig_;
    std::shared_ptr<FakeWire> wire_;
  };

  explicit HttpRig(HttpServerOptions options = {AllMounts()})
      : server({platform, gateway, gateway, [this](const auto& line) { warnings.push_back(line); }},
               *this, std::move(options)) {}

  Client Connect() {
    const auto wire = wires_.emplace_back(std::make_shared<FakeWire>());
    server.Accept(std::make_unique<FakeStream>(wire));
    return {*this, wire};
  }

  // One request on a connection of its own, which hangs up afterwards.
  Received Ask(const std::string& method, const std::string& target, const std::string& body = "",
               const std::string& headers = "") {
    Client client = Connect();
    client.Send(RequestText(method, target, body, headers));
    client.HangUp();
    return client.Take().value_or(Received{});
  }

  [[nodiscard]] paxos::Instant now() const { return now_; }
  // Moves the server's clock and the log's time.
  void Advance(paxos::Duration by) {
    now_ += by;
    gateway.Advance(by);
    Settle();
  }

  // Runs turns until nothing is left to do. Call it after a change through `gateway`.
  void Settle() {
    for (bool is_busy = true; is_busy;) is_busy = Turn();
    std::erase_if(wires_, [](const auto& wire) { return wire->handler == nullptr; });
  }

  // Says whether it did something.
  bool Turn() {
    bool is_busy = false;
    for (const auto& wire : wires_) is_busy = Feed(*wire) || is_busy;
    if (wakes_at_ <= now_) {
      wakes_at_ = paxos::kNever;
      server.OnTime();
      is_busy = true;
    }
    gateway.Deliver();
    for (const auto& wire : wires_) is_busy = Flush(*wire) || is_busy;
    return is_busy || wakes_at_ <= now_;
  }

  paxos::net::Runtime runtime;  // it never runs
  RuntimePlatform platform{runtime};
  TableGateway gateway;
  std::vector<std::string> warnings;
  HttpServer server;

 private:
  [[nodiscard]] paxos::Instant Now() const override { return now_; }
  void WakeAt(paxos::Instant when) override { wakes_at_ = when; }

  static bool Feed(FakeWire& wire) {
    if (wire.handler == nullptr) return false;
    if (!wire.is_open) {
      std::exchange(wire.handler, nullptr)->OnClosed({paxos::ErrorCode::kUnavailable, "closed"});
      return true;
    }
    if (wire.is_paused || wire.unread.empty()) return false;
    wire.handler->OnBytes(std::exchange(wire.unread, {}));
    return true;
  }

  static bool Flush(FakeWire& wire) {
    if (wire.queued.empty() || !wire.is_open) return false;
    const bool owed_drained = std::exchange(wire.owes_drained, !wire.takes_bytes) ||
                              wire.queued.size() >= paxos::net::kLongQueueBytes;
    if (!wire.takes_bytes) return false;
    wire.received += std::exchange(wire.queued, {});
    if (owed_drained) wire.handler->OnDrained();
    return true;
  }

  std::vector<std::shared_ptr<FakeWire>> wires_;
  paxos::Instant now_ = paxos::Instant{} + std::chrono::hours{1};
  paxos::Instant wakes_at_ = paxos::kNever;
};

}  // namespace lockservice::doors::http
