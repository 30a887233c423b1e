#include "lockservice/server/near_ports.h"

#include <optional>
#include <utility>
#include <vector>

#include "lockservice/access/native_caller.h"
#include "paxos/session/call_view.h"

namespace lockservice::detail {

class NearPorts::OpenPort final : public Port {
 public:
  OpenPort(NearPorts& ports, ConnectionId id, Events& events)
      : ports_(ports), id_(id), events_(events) {
    if (ports.access_ != nullptr) caller_.emplace(*ports.access_, ports.credentials_);
    ports.ports_.emplace(id, this);
  }
  ~OpenPort() override {
    ports_.ports_.erase(id_);
    ports_.server_.OnDisconnect(id_);
  }

  // The caller puts its mark on a new session, so no user can act in it at another server.
  void Send(paxos::Instant now, Request&& request) override {
    Server& server = ports_.server_;
    if (!caller_) return server.OnRequest(now, id_, std::move(request));
    const auto role = server.node().replica().IsLeading() ? NativeCaller::Role::kLeader
                                                          : NativeCaller::Role::kFollower;
    Clearance clearance = caller_->Clear(request, role);
    server.OnRequest(now, id_, std::move(request), std::move(clearance));
  }

  bool SendValid(paxos::Instant now, RequestId id, paxos::SessionCall& call,
                 Burden burden) override {
    if (caller_ && !caller_->IsMember()) return false;
    if (ports_.server_.gate().HasUncheckedTies(id_)) return false;
    ports_.server_.OnValidCall(now, {id_, id}, std::move(call), burden);
    return true;
  }

  void Deliver(paxos::Instant now, OutgoingResponse& response) {
    if (caller_) caller_->Review(response);
    if (auto* body = std::get_if<ResponseBody>(&response.body))
      return events_.OnResponse(now, {response.id, std::move(*body)});
    std::visit([&](const auto& answer) { Tell(now, response.id, answer); },
               std::get<paxos::ServerAnswer>(response.body));
  }

  void SendAway() { events_.OnSentAway(); }

 private:
  void Tell(paxos::Instant now, RequestId id, const paxos::EncodedResult& encoded) {
    paxos::BinaryReader reader(encoded.result);
    if (const auto reply = paxos::detail::ReadReply(reader))
      return events_.OnReply(now, id, *reply);
    Tell(now, id,
         CommandResult{*paxos::Decode<paxos::SessionResult>(encoded.result), encoded.index});
  }
  template <class Answer>
  void Tell(paxos::Instant now, RequestId id, const Answer& answer) {
    events_.OnResponse(now, {id, answer});
  }

  NearPorts& ports_;
  const ConnectionId id_;
  Events& events_;
  std::optional<NativeCaller> caller_;
};

std::unique_ptr<NearServer::Port> NearPorts::Connect(const std::string& endpoint, Events& events) {
  const paxos::Replica& replica = server_.node().replica();
  const paxos::Configuration known = replica.KnownMembers();
  const paxos::MemberInfo* self = known.Find(replica.options().self);
  if (self == nullptr || self->client_address != endpoint) return nullptr;
  if (credentials_.certificate) credentials_.certificate->node = self->node;
  last_id_ = last_id_.next();
  return std::make_unique<OpenPort>(*this, last_id_, events);
}

void NearPorts::Deliver(paxos::Instant now, OutgoingResponse& response) {
  const auto port = ports_.find(response.to);
  if (port != ports_.end()) port->second->Deliver(now, response);
}

void NearPorts::SendAllAway() {
  for (const auto& [id, port] : std::map(ports_)) port->SendAway();
}

}  // namespace lockservice::detail
