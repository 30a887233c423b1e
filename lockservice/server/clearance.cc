// How a server carries out a Clearance.
#include "lockservice/server/clearance.h"

#include <utility>

#include "lockservice/server/checks.h"
#include "lockservice/server/server.h"

namespace lockservice {

// A client gives up a session that it may not use. So only the leader says so, and a follower whose
// rules are behind does no harm.
void Server::OnRequest(paxos::Instant now, ConnectionId from, Request request,
                       Clearance clearance) {
  if (!clearance.refusal && clearance.on_change) {
    const std::size_t before = responses_.size();
    Serve(now, from, std::move(request));
    if (responses_.size() == before) return;
    const auto* result =
        std::get_if<ChangeResult>(std::get_if<ResponseBody>(&responses_.back().body));
    if (result != nullptr) clearance.on_change(*result);
    return;
  }
  if (!clearance.refusal && !clearance.owner && !clearance.call_refusal)
    return Serve(now, from, std::move(request));
  now_ = now;
  const Asker asker{from, request.id};
  const std::optional<paxos::SessionId> session = SessionUsedBy(request.body);
  if (session && !calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  if (!clearance.refusal) clearance.refusal = RefuseMalformed(request.body);
  if (clearance.refusal) return Reply(asker, *std::move(clearance.refusal));
  if (!session) return Serve(now, from, std::move(request));
  if (sessions().IsAlive(*session))
    return OnSessionKnown(asker, std::move(request.body), std::move(clearance));
  // A new leader may not have applied its Open yet.
  calls_.Read(now, asker, [this, body = std::move(request.body), clearance](const Asker& to) {
    OnSessionKnown(to, body, clearance);
  });
}

// Nothing is proposed for a session that does not live: the id may be that of somebody's Open which
// is on its way through the log.
void Server::OnSessionKnown(const Asker& asker, RequestBody body, Clearance clearance) {
  const std::optional<paxos::Nonce> nonce = sessions().nonce(*SessionUsedBy(body));
  if (!nonce) return Reply(asker, CommandResult{paxos::SessionError::kExpired, applied()});
  const std::optional<SessionOwner> owner = OwnerIn(*nonce);
  if (owner && clearance.owner && owner != clearance.owner)
    return Reply(asker, Forbid(body, kOfAnotherUser));
  OnCleared(asker, std::move(body), std::move(clearance.call_refusal));
}

// [X1] The rules may have changed since an earlier sending of the call.
void Server::OnCleared(const Asker& asker, RequestBody body, std::optional<Refused> call_refusal) {
  auto* call = std::get_if<CallRequest>(&body);
  if (call == nullptr || !call_refusal)
    return std::visit([&](auto& each) { On(asker, std::move(each)); }, body);
  calls_.Refuse(now_, asker,
                {call->session, call->seq, call->answered_below, paxos::Encode(call->operation),
                 std::move(call->unanswered)},
                *std::move(call_refusal));
}

}  // namespace lockservice
