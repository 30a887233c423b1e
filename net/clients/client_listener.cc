#include "net/clients/client_listener.h"

#include <utility>

#include "net/loop/clock.h"
#include "paxos/codec/archive.h"

namespace paxos::net::detail {

Status ClientListener::Client::OnFrame(Connection& /*connection*/, const Frame& frame) {
  if (frame.type == FrameType::kClientRequest) return OnRequest(frame);
  if (frame.type == FrameType::kBackupRequest) return OnBackup(frame.payload);
  if (frame.type == FrameType::kComparisonRequest) return OnComparison(frame.payload);
  if (frame.type == FrameType::kLeaderNews && listener_->relays_) return OnLeaderAsked();
  if (frame.type == FrameType::kRelay && listener_->relays_) return OnRelay(frame.payload);
  return {ErrorCode::kDamaged, "a frame that is no request"};
}

void ClientListener::Client::ReadRequestsOf(std::uint32_t bytes_max) {
  connection_->Admit(FrameLimits(listener_->limits_).SetCap(FrameType::kClientRequest, bytes_max));
}

void ClientListener::Client::NoteRefusal(const Status& why) {
  listener_->TellIfCutOff(connection_->remote(), why, " not served ");
}

Status ClientListener::Client::OnLeaderAsked() {
  follows_leader_ = IsAdmitted();
  connection_->Send(
      FrameType::kLeaderNews, 0,
      follows_leader_ ? listener_->server_->DescribeLeader() : paxos::detail::LeaderNews{});
  return Status::Ok();
}

Status ClientListener::Client::OnRelay(std::string_view payload) {
  const auto request = Decode<RelayRequest>(payload);
  if (!request) return request.error().Annotate("relay request");
  if (relay_ != nullptr) return {ErrorCode::kDamaged, "a second relay request"};
  if (request->client.empty() && !IsAdmitted())
    return {ErrorCode::kNotPermitted, "it is not relayed, since the leader would not admit it"};
  if (!request->client.empty() && connection_->is_encrypted() && !IsStillAMember())
    return {ErrorCode::kNotPermitted, "only a member may say where a client comes from"};
  auto attempt = listener_->relays_->OnRequest(*connection_, *request);
  if (!attempt) return attempt.error();
  relay_ = *std::move(attempt);
  return Status::Ok();
}

Status ClientListener::Client::OnBackup(std::string_view payload) {
  if (listener_->backups_ == nullptr)
    return {ErrorCode::kInvalidArgument, "this server makes no backups"};
  const auto request = Decode<paxos::detail::BackupRequest>(payload);
  if (!request) return request.error().Annotate("backup request");
  if (const Status may = MayBackUp(*request); may.ok()) {
    listener_->backups_->OnRequest(Now(), id_, *request);
  } else {
    Forbid(may);
  }
  return Status::Ok();
}

Status ClientListener::Client::OnComparison(std::string_view payload) {
  if (listener_->backups_ == nullptr)
    return {ErrorCode::kInvalidArgument, "this server compares no states"};
  const auto request = Decode<paxos::detail::ComparisonRequest>(payload);
  if (!request) return request.error().Annotate("comparison request");
  // A question that is asked again counts as a further part, and not as a further backup.
  const Status may = MayBackUp({.snapshot = {.mark = request->since}});
  may.ok() ? Send(listener_->backups_->Answer(*request)) : Forbid(may);
  return Status::Ok();
}

// The frame's group has the reason of a refusal.
void ClientListener::Client::Send(const paxos::detail::BackupPart& part, ErrorReason reason) {
  makes_backup_ = true;
  connection_->Send(FrameType::kBackupPart, static_cast<std::uint32_t>(reason), part);
}

void ClientListener::Client::Forbid(const Status& why) {
  Send({.refusal = why.message()}, why.reason());
}

void ClientListener::Client::OnClosed(Connection& connection, const Status& why) {
  listener_->TellIfCutOff(connection.remote(), why, " closed ");
  OnGone();
  listener_->clients_.erase(ConnectionId{id_});  // this object
}

ClientListener::ClientListener(MakeClient make_client, OnCutOff on_cut_off,
                               paxos::detail::Backups* backups)
    : make_client_(std::move(make_client)), on_cut_off_(std::move(on_cut_off)), backups_(backups) {}

Status ClientListener::Open(Runtime& runtime, const ListenerOptions& options, Greeting greeting,
                            SharedPort* shared_port) {
  Hello ours = greeting.ours();
  if (server_ != nullptr) {
    ours.levels.core = kLeaderNewsLevel;
    greeting.ours = [ours] { return ours; };
    AllowPortFrames(greeting.limits);
  }
  limits_ = greeting.limits;
  auto listener = Listener::Open(runtime, options, std::move(greeting), *this,
                                 {.shared_port = shared_port, .is_for_clients = true});
  if (!listener) return listener.error();
  listener_ = *std::move(listener);
  if (server_ != nullptr) relays_.emplace(runtime, *server_, *listener_, options, ours);
  return Status::Ok();
}

Status ClientListener::CheckRoom() const {
  return listener_ != nullptr ? listener_->CheckRoom() : Status::Ok();
}

void ClientListener::TellOfNewLeader() {
  const NodeId leader = server_->KnownLeader();
  if (std::exchange(leader_, leader) == leader || leader == NodeId{}) return;
  const paxos::detail::LeaderNews news = server_->DescribeLeader();
  for (const auto& [id, client] : clients_)
    if (client->follows_leader_) client->connection_->Send(FrameType::kLeaderNews, 0, news);
}

void ClientListener::EndTurn(Instant now) {
  if (server_ != nullptr) TellOfNewLeader();
  if (backups_ == nullptr) return;
  for (const auto& [to, part] : backups_->TakeAnswers(now))
    if (auto* client = Find<Client>(to)) client->Send(part);
}

void ClientListener::OnConnection(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) {
  Client& client = *clients_.emplace(++last_connection_, make_client_()).first->second;
  client.listener_ = this;
  client.id_ = last_connection_;
  client.connection_ = std::move(connection);
  client.connection_->SetHandler(client);
  client.OnOpened();
}

void ClientListener::OnGreetingFailed(const std::string& remote, const Status& why) {
  TellIfCutOff(remote, why, why.code() == ErrorCode::kOverloaded ? " refused " : " closed ");
}

void ClientListener::TellIfCutOff(const std::string& remote, const Status& why, const char* when) {
  if (why.code() == ErrorCode::kUnavailable) return;  // it just went
  if (cut_off_.Hear(Now(), HostOf(remote) + when + Name(why.code()))) on_cut_off_(remote, why);
}

}  // namespace paxos::net::detail
