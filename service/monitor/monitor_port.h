// Serves /metrics, /readyz and /livez in plain HTTP, one request on each connection. It has a
// thread of its own, so a scrape holds up no server, and is answered while a state machine hangs.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "net/http/message.h"
#include "net/loop/loop.h"
#include "net/streams/stream_port.h"
#include "paxos/verdict.h"

namespace paxos::service::detail {

// What /readyz may tell anybody of a verdict. Empty if the server is ready.
inline std::string ObstacleOf(const ServerVerdict& verdict) {
  return verdict.is_ready ? "" : Describe(paxos::detail::WithoutDetails(verdict));
}

class MonitorPort {
 public:
  // Both are called on the port's thread with the parameter `group`, which may be empty. An error
  // is answered with 404.
  struct Sources {
    std::function<Result<std::string>(const std::string& group)> metrics{};
    // Why the server is not ready. Empty if it is.
    std::function<Result<std::string>(const std::string& group)> obstacle{};
  };

  static Result<std::unique_ptr<MonitorPort>> Open(const std::string& address, Sources sources);
  // Waits for its thread.
  ~MonitorPort();
  MonitorPort(const MonitorPort&) = delete;
  MonitorPort& operator=(const MonitorPort&) = delete;

 private:
  class Visit;

  explicit MonitorPort(Sources sources);
  void Accept(std::unique_ptr<net::Stream> stream);
  [[nodiscard]] net::detail::http::HttpResponse Answer(
      const net::detail::http::HttpRequest& request) const;

  const Sources sources_;
  net::detail::Loop loop_{nullptr};  // for all below
  std::unique_ptr<net::StreamPort> port_;
  std::map<const Visit*, std::unique_ptr<Visit>> visits_;
};

}  // namespace paxos::service::detail
