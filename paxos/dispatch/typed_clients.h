// The server's side of shapes_notice.h [U3]. A request that the client and the machine would read
// in different ways is refused before it reaches the log. A client of an older program gets replies
// and answers in the class versions that it has.
//
// Only the copy of a reply that is sent is written anew. The reply that the session table keeps has
// the same bytes on all servers. A client that announces nothing, or whose shapes fit, costs no
// memory for each request.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/dispatch/inquiries.h"
#include "paxos/dispatch/shapes_notice.h"
#include "paxos/session/server.h"
#include "paxos/typed/shapes/cursor.h"

namespace paxos::service::detail {

class TypedClients {
 public:
  // `own` must outlive it. If it is null, as for a machine that takes bytes, nothing is checked.
  explicit TypedClients(const paxos::detail::OwnShapes* own) : own_(own) {}

  void OnNotice(ConnectionId connection, std::string_view encoded);
  void OnDisconnect(ConnectionId connection);

  // ---- before a request is acted on. With a refusal it must not be.
  // False: the calls of that connection need not be shown to OnRequest at the moment.
  [[nodiscard]] bool Watches(ConnectionId connection) const {
    return watched_ > 0 && WatchedShapesOf(connection) != nullptr;
  }
  [[nodiscard]] std::optional<Refused> OnRequest(const Asker& asker,
                                                 const SessionRequestBody& body);
  [[nodiscard]] std::optional<Refused> OnInquiry(const Asker& asker, const Inquiry& inquiry);

  // ---- before an answer is sent
  void Adapt(const Asker& asker, ServerAnswer& answer) {
    if (watched_ > 0) AdaptResult(asker, answer);
  }
  void Adapt(const Asker& asker, SessionAnswer& answer);
  // The machine level at which the connection reads events.
  [[nodiscard]] std::uint32_t LevelOfEvents(ConnectionId connection) const;

 private:
  using Fits = std::vector<Result<paxos::detail::ClientFit>>;  // by kind

  // What follows from the shapes of one client program.
  struct ComparedShapes {
    paxos::detail::ProgramShapes shapes{};
    Status readable{};
    Fits calls{};
    Fits questions{};
    Status events{};
    bool is_watched = false;  // some call or question is refused, or needs older replies
  };
  enum class Awaits : std::uint8_t { kReply, kAnswer, kLocalAnswer };
  struct OlderRequest {
    std::shared_ptr<const ComparedShapes> client{};
    std::uint64_t kind = 0;
    Awaits awaits{};
  };
  struct TypedConnection {
    std::array<std::shared_ptr<const ComparedShapes>, kShapesNumberMax + 1> by_number{};
    std::shared_ptr<const ComparedShapes> current{};
    std::optional<std::uint64_t> cancelled_kind{};
    std::uint32_t level_of_events = UINT32_MAX;
    std::map<RequestId, OlderRequest> unanswered{};
    bool is_watched = false;  // it has ever had watched shapes
  };

  std::shared_ptr<const ComparedShapes> Compare(const std::string& encoded);
  [[nodiscard]] ComparedShapes CompareAnew(std::string_view encoded) const;
  [[nodiscard]] const ComparedShapes* WatchedShapesOf(ConnectionId connection) const;
  std::optional<Refused> Admit(const Asker& asker, std::optional<std::uint64_t> kind,
                               Awaits awaits);
  std::optional<OlderRequest> TakeRequest(const Asker& asker);
  void AdaptResult(const Asker& asker, ServerAnswer& answer);
  void Rewrite(const OlderRequest& request, std::string& reply) const;

  const paxos::detail::OwnShapes* const own_;
  std::map<std::string, std::shared_ptr<const ComparedShapes>> compared_;  // the last few
  std::map<ConnectionId, TypedConnection> connections_;
  std::size_t watched_ = 0;  // of these
};

}  // namespace paxos::service::detail
