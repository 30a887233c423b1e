#include "net/clients/relay_dial.h"

#include <utility>

#include "net/streams/socket_stream.h"

namespace paxos::net::detail {

RelayDial::RelayDial(Runtime& runtime, const ClientAccess& access, RelayRequest request,
                     OnEnd on_end)
    : access_(access),
      request_(std::move(request)),
      on_end_(std::move(on_end)),
      connection_(runtime, *this) {}

void RelayDial::Begin(const std::string& server) {
  ClientProtocol protocol = access_.protocol_at(server);
  protocol.trunks = nullptr;  // a channel has no socket to give
  connection_.Open(server, protocol);
}

Status RelayDial::OnConnected(Connection& connection, const Hello& theirs) {
  if (Status release = CheckRelease(theirs); !release.ok()) return release;
  if (Status admitted = access_.LogIn(connection, theirs); !admitted.ok()) return admitted;
  connected_ = &connection;
  connection.Send(FrameType::kRelay, 0, request_);
  return Status::Ok();
}

Status RelayDial::OnFrame(const Frame& frame) {
  if (frame.type != FrameType::kRelay) return Status::Ok();  // a Service tells of its members
  const bool was_encrypted = connected_->is_encrypted();
  const std::optional<AcceptedSocket> socket = connected_->socket().Release();
  if (!socket) return Status::Ok();  // OnClosed follows
  const Socket made{socket->fd, was_encrypted, connection_.lost_time()};
  connection_.Close();
  End(made);
  return Status::Ok();
}

void RelayDial::End(const Result<Socket>& socket) { std::exchange(on_end_, nullptr)(socket); }

}  // namespace paxos::net::detail
