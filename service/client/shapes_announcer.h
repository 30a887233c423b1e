// The client's side of shapes_notice.h: the shapes of each typed request, and what the current
// connection has been told of them.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/dispatch/shapes_notice.h"
#include "paxos/session/ascending_map.h"
#include "paxos/session/client.h"
#include "paxos/session/requests.h"

namespace paxos::service::detail {

class ShapesAnnouncer {
 public:
  // `call` is the newest one. `shapes` must outlive the announcer.
  void Add(CallId call, const std::string& shapes);
  // Null for an untyped request.
  [[nodiscard]] const std::string* ShapesOf(CallId call) const;
  // Its user has been told of its end. A call that `client` goes on sending keeps its shapes, or
  // the next server would take what the last one has refused.
  void OnEnded(CallId call, const SessionClient& client);

  void OnConnected();
  // The notice that must be sent first, if any.
  std::optional<ShapesNotice> BeforeSending(CallId id, const SessionRequestBody& body);

 private:
  struct TypedRequest {
    const std::string* shapes = nullptr;
    // ---- of a call that has been sent
    CallKey key{};
    std::optional<std::uint64_t> kind{};
  };

  ShapesNotice SwitchTo(const std::string* shapes);

  paxos::detail::AscendingMap<CallId, TypedRequest> requests_;
  std::set<CallId> abandoned_;  // those of `requests_` that nobody waits for
  const std::string* current_ = nullptr;
  std::vector<const std::string*> told_;  // by number, from 1
};

}  // namespace paxos::service::detail
