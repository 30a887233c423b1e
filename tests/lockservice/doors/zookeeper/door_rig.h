// The ZooKeeper door on a TableGateway, with streams in memory and a clock that moves only when the
// test says so. It needs no test framework, so a fuzz target uses it too.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/doors/zookeeper/connection.h"
#include "tests/lockservice/doors/manual_platform.h"
#include "tests/lockservice/doors/memory_stream.h"
#include "tests/lockservice/doors/table_gateway.h"
#include "tests/lockservice/doors/zookeeper/requests.h"

namespace lockservice::doors::zookeeper {

struct Frame {
  std::int32_t xid = 0;  // 0: none has come
  std::int64_t zxid = 0;
  Code code = Code::kSystemError;
  std::string fields{};

  [[nodiscard]] std::string Text() const { return std::string(Reader(fields).Text()); }
  [[nodiscard]] std::vector<std::string> Texts() const {
    Reader in(fields);
    std::vector<std::string> texts(in.Count());
    for (std::string& text : texts) text = in.Text();
    return texts;
  }
};

struct Greeting {
  std::chrono::milliseconds timeout{};
  std::int64_t session = 0;
  std::string password{};
};

class DoorRig final {
 public:
  static constexpr std::chrono::milliseconds kTimeout{12'000};

  class Client {
   public:
    explicit Client(DoorRig& rig)
        : rig_(rig), connection_(std::make_unique<Connection>(rig.commons_, stream, [] {})) {}

    // These three deliver nothing, so the gateway's answers are still on their way.
    void SendBytes(std::string_view bytes) {
      if (stream.is_open()) connection_->OnBytes(bytes);
    }
    void SendFrame(std::string_view frame) {
      std::string bytes;
      Writer(bytes).Text(frame);
      SendBytes(bytes);
    }
    void Send(const std::string& request) { SendFrame(WithInt("", ++xid_) + request); }

    // None: the door says nothing.
    std::optional<Greeting> Greet(const Greeting& asked) {
      std::string frame;
      Writer(frame)
          .Int(0)
          .Long(0)
          .Int(asked.timeout.count())
          .Long(asked.session)
          .Text(asked.password);
      SendFrame(frame);
      rig_.gateway.Deliver();
      const std::string answer = std::exchange(stream.queue, {});
      Reader in(Reader(answer).Text());
      in.Int();
      greeting = {std::chrono::milliseconds{in.Int()}, in.Long(), std::string(in.Text())};
      return in.ok() ? std::optional(greeting) : std::nullopt;
    }
    // The reply. Notifications before it go to `events`.
    Frame Ask(const std::string& request) {
      Send(request);
      rig_.gateway.Deliver();
      return Take();
    }
    Frame Take() {
      while (!stream.queue.empty()) {
        const std::string bytes(Reader(stream.queue).Text());
        stream.queue.erase(0, 4 + bytes.size());
        Reader in(bytes);
        Frame frame{in.Int(), in.Long(), static_cast<Code>(in.Int()), bytes.substr(16)};
        if (frame.xid != kNotificationXid) return frame;
        constexpr std::array kWords{"", "created ", "deleted ", "changed ", "children of "};
        const std::string word = kWords.at(static_cast<std::size_t>(in.Int()));
        in.Int();
        events.push_back(word + std::string(in.Text()));
      }
      return {};
    }
    std::vector<std::string> TakeEvents() {
      rig_.gateway.Deliver();
      Take();
      return std::exchange(events, {});
    }
    void Drain() {
      stream.queue.clear();
      connection_->OnDrained();
    }
    void HangUp() {
      stream.is_closed = true;
      connection_->OnClosed({paxos::ErrorCode::kUnavailable, "closed"});
      connection_.reset();
    }

    MemoryStream stream;
    Greeting greeting;
    std::vector<std::string> events;

   private:
    DoorRig& rig_;
    std::unique_ptr<Connection> connection_;
    std::int32_t xid_ = 0;
  };

  Client& Accept() { return clients_.emplace_back(*this); }
  // With a new session, or with a former one.
  Client& Connect(const Greeting& asked = {kTimeout}) {
    Client& client = Accept();
    client.Greet(asked);
    return client;
  }

  void Advance(paxos::Duration by) {
    gateway.Advance(by);
    AdvanceWithoutAnswers(by);
    gateway.Deliver();
  }
  // Only the door's clock moves.
  void AdvanceWithoutAnswers(paxos::Duration by) { platform_.Advance(by); }

  TableGateway gateway;
  std::vector<std::string> warnings;

 private:
  ManualPlatform platform_;
  Commons commons_{
      {platform_, gateway, gateway, [this](const std::string& line) { warnings.push_back(line); }}};
  std::deque<Client> clients_;
};

}  // namespace lockservice::doors::zookeeper
