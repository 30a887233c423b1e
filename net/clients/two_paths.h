// A client's connection to one server at a time, as a ServerConnection is. But if the server is not
// reached in a moment, a second attempt goes through a server that relays (relays.h). The attempt
// that is greeted first is taken. A relayed connection costs two servers a socket each, so it ends
// once the server can be reached directly again, and its owner connects anew.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/clients/relay_dial.h"
#include "net/runtime.h"

namespace paxos::net::detail {

class TwoPaths {
 public:
  // All must outlive it. If both attempts fail, `events` is told why the direct one has.
  TwoPaths(Runtime& runtime, const ClientAccess& access, ServerConnectionEvents& events);

  // `relay` is the address of a server that has named `endpoint` as the leader's, or empty.
  void Open(const std::string& endpoint, const std::string& relay);
  // During a dial whose direct path is in doubt: asks `relay` at once, unless one was asked.
  void HurryRelay(const std::string& relay);
  void Close();

  template <class Payload>
  bool Send(FrameType type, std::uint32_t group, const Payload& payload) {
    return (is_relayed() ? relayed_ : direct_).connection.Send(type, group, payload);
  }
  [[nodiscard]] bool is_connected() const {
    return direct_.connection.is_connected() || is_relayed();
  }
  [[nodiscard]] bool is_relayed() const { return relayed_.connection.is_connected(); }
  // How long the attempt took that has succeeded last.
  [[nodiscard]] Duration connect_time() const { return connect_time_; }

 private:
  struct Path final : ServerConnectionEvents {
    Path(Runtime& runtime, TwoPaths& of) : paths(of), connection(runtime, *this) {}
    Status OnConnected(Connection& made, const Hello& theirs) override;
    Status OnFrame(const Frame& frame) override { return paths.events_.OnFrame(frame); }
    void OnNotConnected(const Status& why) override { paths.OnFailed(*this, why); }
    void OnClosed(const Status& why) override {
      paths.Close();
      paths.events_.OnClosed(why);
    }

    TwoPaths& paths;
    ServerConnection connection;
    Instant began{};
  };

  void TryDirectLater();
  void EndDetour();
  void AskRelay();
  void OnRelaying(const Result<RelayDial::Socket>& socket);
  void EndRelay();
  void OnFailed(const Path& path, const Status& why);

  Runtime& runtime_;
  const ClientAccess& access_;
  ServerConnectionEvents& events_;
  Path direct_{runtime_, *this};
  Path relayed_{runtime_, *this};
  std::string endpoint_;
  std::string relay_;            // empty: there is no such attempt, or it has failed
  Timer relay_timer_{runtime_};  // until the attempt begins, and then until it is given up
  std::unique_ptr<RelayDial> relay_dial_;
  bool has_asked_relay_ = false;
  Duration connect_time_{};
  std::optional<Status> direct_failure_;
  Timer detour_timer_{runtime_};  // while it is relayed
  Duration between_tries_{};
};

}  // namespace paxos::net::detail
