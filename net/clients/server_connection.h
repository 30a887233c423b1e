// A client's connection to one server at a time: it dials, greets and hands on what comes.
// Every client is made of it. Which server to try, and when, is for its owner to say.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/peers/dial.h"
#include "net/runtime.h"

namespace paxos::net::detail {

// Says a client's hello, and accepts a server of `cluster` (0: of any). That server may then send
// frames of these types, with payloads of up to so many bytes.
Greeting GreetingOfClient(ClusterId cluster,
                          std::initializer_list<std::pair<FrameType, std::uint32_t>> caps);

// What differs between kinds of clients.
struct ClientProtocol {
  Greeting greeting{};
  DialOptions dial{};
  // A balancer may pass a dial to a server that hangs. If this is above 0, a further dial begins
  // after each such time, up to kRedialsMax of them. The one that is greeted first is taken.
  Duration redial_after{};
  std::shared_ptr<Trunks> trunks{};  // as for Dial
};

inline constexpr int kRedialsMax = 6;

// An attempt ends with one call of OnNotConnected or OnClosed, unless its owner ends it first. The
// ServerConnection is closed by then, and these two may open it again.
class ServerConnectionEvents {
 public:
  virtual ~ServerConnectionEvents() = default;
  // Hellos were exchanged. If the result is not ok, OnNotConnected follows with it.
  virtual Status OnConnected(Connection& connection, const Hello& theirs) = 0;
  // As ConnectionHandler::OnFrame.
  virtual Status OnFrame(const Frame& frame) = 0;
  virtual void OnNotConnected(const Status& why) = 0;
  virtual void OnClosed(const Status& why) = 0;
};

class ServerConnection final : private DialEvents, private ConnectionHandler {
 public:
  // Both must outlive it.
  ServerConnection(Runtime& runtime, ServerConnectionEvents& events)
      : runtime_(runtime), events_(events) {}

  // Ends the last attempt, and begins one. A server may have named `endpoint`, so it need not be an
  // address: then OnNotConnected is called before this returns.
  void Open(const std::string& endpoint, const ClientProtocol& protocol);
  // Begins an attempt that takes over `fd`, a socket which leads to `endpoint` through a relay.
  void OpenRelayed(int fd, const std::string& endpoint, const ClientProtocol& protocol);
  // Without a word to the events. What is still queued is lost.
  void Close();

  // As Connection::Send; false if there is no connection.
  template <class Payload>
  bool Send(FrameType type, std::uint32_t group, const Payload& payload) {
    return is_connected() && connection_->Send(type, group, payload);
  }
  [[nodiscard]] bool is_connected() const { return connection_ != nullptr; }
  // How long the attempt had lasted when the dial began that has succeeded.
  [[nodiscard]] Duration lost_time() const { return lost_time_; }

 private:
  // Only the first dial can fail the attempt. A later one may be refused for being one too many.
  struct Redial final : DialEvents {
    Redial(ServerConnection& of, Duration after) : owner(of), delay(after) {}
    void OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) override;
    void OnDialFailed(DialFailure /*how*/, const Status& /*why*/) override {}

    ServerConnection& owner;
    const Duration delay;
    std::optional<Dial> dial;
  };

  void RedialLater(const Address& address, const ClientProtocol& protocol);
  void EndDials();
  void OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnDialFailed(DialFailure how, const Status& why) override;
  Status OnFrame(Connection& connection, const Frame& frame) override;
  void OnClosed(Connection& connection, const Status& why) override;

  Runtime& runtime_;
  ServerConnectionEvents& events_;
  std::unique_ptr<Dial> dial_;
  std::list<Redial> redials_;
  Timer next_redial_{runtime_};
  Duration lost_time_{};
  std::unique_ptr<Connection> connection_;
};

}  // namespace paxos::net::detail
