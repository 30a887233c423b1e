#include "lockservice/client/client_io.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <utility>

#include "lockservice/client/wire_io.h"
#include "net/clients/leader_connection.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Frame;
using paxos::FrameType;
using paxos::Instant;
using paxos::Status;
using paxos::net::Connection;
using paxos::net::Hello;
using paxos::net::Now;

namespace {

// Who waits for a lock may be told nothing for hours. After so long the kernel asks whether the
// server's machine is still there, which costs the cluster nothing.
constexpr paxos::Duration kSilenceMax = std::chrono::seconds{1};

// The dial knows better than the client when to give up.
ClientOptions WithTimeForNames(ClientOptions options) {
  options.connect_timeout = detail::kLookupTimeMax + 2 * options.connect_timeout;
  return options;
}

// A command line may hold secrets, and so may argv[0] of a program that sets its title.
IntroduceRequest ThisProcess(const ClientIdentity& identity) {
  Origin origin{.program = identity.program};
  std::error_code ignored;
  if (origin.program.empty())
    origin.program = std::filesystem::read_symlink("/proc/self/exe", ignored).filename();
  std::array<char, kOriginTextBytesMax + 1> host{};
  if (gethostname(host.data(), host.size() - 1) == 0) origin.host = host.data();
  origin.Shorten();
  return {origin.program, origin.host, static_cast<std::uint32_t>(getpid())};
}

}  // namespace

ClientLoop::ClientLoop(paxos::net::Runtime& runtime, const ClientOptions& options,
                       ClientEvents& events, ClientIdentity identity)
    : runtime_(runtime),
      events_(events),
      client_(WithTimeForNames(options)),
      options_(options),
      identity_(std::move(identity)),
      connection_(new paxos::net::detail::LeaderConnection(
          runtime, client_.session_client(),
          {std::bind_front(&ClientLoop::ProtocolAt, this),
           std::bind_front(ShowToken, std::cref(identity_))},
          *this)) {
  runtime_.AddTurnHandler(*this);
}

ClientLoop::~ClientLoop() { runtime_.RemoveTurnHandler(*this); }

bool ClientLoop::is_connected() const { return near_port_ || connection_->is_connected(); }

Instant ClientLoop::OnTurn(Instant now) {
  if (std::exchange(has_noted_results_, false)) client_.OnTime(Now());
  if (client_.next_wakeup() <= now) client_.OnTime(now);
  CarryOutAll();
  if (std::exchange(refusal_, std::nullopt)) client_.OnDisconnected(now, link_.link);
  events_.OnTurnEnd();
  CarryOutAll();  // of calls that were made just now
  const Instant watch = connection_->EndTurn(now);
  return std::exchange(has_sent_near_, false) ? now : std::min(watch, client_.next_wakeup());
}

void ClientLoop::CarryOutAll() {
  while (client_.has_output()) {
    if (near_port_ && client_.has_requests()) {
      client_.SendNear(Now(), *near_port_);
      has_sent_near_ = true;
    }
    CarryOut(client_.TakeOutput());
  }
}

void ClientLoop::CarryOut(ClientOutput output) {
  if (output.disconnect == link_.link) {
    connection_->Close();
    near_port_.reset();
  }
  if (output.connect) StartDial(*output.connect);
  if (connection_->is_connected()) {
    Send(output.send);
  } else if (refusal_) {
    for (const Request& request : output.send)
      client_.OnResponse(Now(), link_.link, {request.id, Forbid(request.body, *refusal_)});
  }
  for (const StateChange& change : output.states) events_.OnStateChange(change);
  for (const Completion& completion : output.done) events_.OnCompletion(completion);
}

void ClientLoop::Send(const std::vector<Request>& requests) {
  for (const Request& request : requests) {
    if (std::holds_alternative<CallRequest>(request.body) && std::exchange(may_introduce_, false))
      connection_->Send(FrameType::kClientRequest, kClientLevel,
                        Request{{}, ThisProcess(identity_)});
    connection_->Send(FrameType::kClientRequest, kClientLevel, request);
  }
  if (wants_members_ && may_ask_for_members_) AskForMembers(requests);
}

// A client that only asks for the status means the servers that it was given, and learns no others.
void ClientLoop::AskForMembers(const std::vector<Request>& sent) {
  const auto is_status = [](const Request& request) {
    return std::holds_alternative<StatusRequest>(request.body) ||
           request.id == paxos::detail::kTieRequest;
  };
  if (std::ranges::all_of(sent, is_status)) return;
  may_ask_for_members_ = false;
  connection_->Send(FrameType::kClientRequest, kClientLevel,
                    Request{kStandingRequest, MembersRequest{}});
}

// A follower's log may be behind what the client has heard elsewhere. The server that answers is
// left out if the user knows it by another address, or else its death would cost two attempts.
void ClientLoop::OnMembers(const paxos::MembersStatus& members) {
  const paxos::InstanceId instance = client_.instance();
  if (paxos::detail::AreOtherInstances(members_instance_, instance)) members_version_ = 0;
  if (instance != paxos::InstanceId{}) members_instance_ = instance;
  if (!wants_members_ || members.version < members_version_) return;
  members_version_ = members.version;
  std::vector<std::string> addresses;
  for (const paxos::MemberStatus& each : members.members) {
    const std::string& address = each.member.client_address;
    const bool has_alias = each.member.node == members.node && address != link_.endpoint;
    if (!has_alias || !IsGiven(link_.endpoint)) addresses.push_back(address);
  }
  client_.SetServers(addresses);
}

void ClientLoop::SetServers(const std::vector<std::string>& addresses) {
  wants_members_ = false;
  client_.SetServers(addresses);
}

bool ClientLoop::IsGiven(const std::string& endpoint) const {
  return std::ranges::find(options_.endpoints, endpoint) != options_.endpoints.end();
}

void ClientLoop::StartDial(const Connect& connect) {
  link_ = connect;
  near_port_ = near_server_ != nullptr ? near_server_->Connect(connect.endpoint, *this) : nullptr;
  if (near_port_) {
    connection_->Close();
    was_connected_ = true;
    return client_.OnConnectedWithTies(Now(), link_.link);
  }
  connection_->Open(connect);
}

paxos::net::detail::ClientProtocol ClientLoop::ProtocolAt(const std::string& endpoint) const {
  // A learned address may have gone to a server of another cluster since.
  const bool is_free = identity_.cluster == paxos::ClusterId{};
  const paxos::ClusterId cluster = is_free && !IsGiven(endpoint) ? cluster_ : identity_.cluster;
  auto protocol = detail::ProtocolFor(identity_, cluster, paxos::kFramePayloadBytesMax);
  paxos::net::DialOptions& options = protocol.dial;
  options.connect_time_max = options_.connect_timeout;
  options.connection.greeting_time_max = options_.connect_timeout;
  // A machine that was cut off says nothing, as does one whose lock is not free yet.
  options.connection.probe_after = kSilenceMax;
  options.connection.unacknowledged_max = 2 * options_.answer_timeout;
  // A new server is sent all that waits there, at once.
  options.connection.write_bytes_max = 2 * options_.window * kRequestBytesMax;
  return protocol;
}

Status ClientLoop::OnConnected(Connection& connection, const Hello& theirs) {
  forbidding_.clear();
  was_connected_ = true;
  connection.SendBatches();
  may_introduce_ = true;
  may_ask_for_members_ = true;
  if (std::exchange(cluster_, theirs.cluster) != theirs.cluster) members_version_ = 0;
  client_.OnConnectedWithTies(Now(), link_.link);
  return Status::Ok();
}

void ClientLoop::OnNotConnected(const Status& why) {
  if (why.code() == ErrorCode::kNotPermitted) return OnNotPermitted(why);
  GiveUpLink(why);
}

// One server may have a bad certificate, so the others are tried first. If none takes the client,
// its calls are refused here. A session that has been used goes on trying, since one of its calls
// may have arrived, and it may be valid for longer than the trouble lasts.
void ClientLoop::OnNotPermitted(const Status& why) {
  const bool has_tried_all = !forbidding_.insert(link_.endpoint).second;
  const SessionState state = client_.state(Now());
  const bool has_session = state == SessionState::kSafe || state == SessionState::kJeopardy;
  if (!has_tried_all || (was_connected_ && has_session)) return GiveUpLink(why);
  last_trouble_ = link_.endpoint + ": " + why.ToString();
  last_failure_ = why;
  refusal_ = why.message();
  forbidding_.clear();
  client_.OnConnected(Now(), link_.link);
}

Status ClientLoop::OnFrame(const Frame& frame) {
  auto response = detail::ResponseIn(frame);
  if (!response.has_value()) return response.error();
  if (response->id == kStandingRequest) {
    if (const auto* got = std::get_if<MembersResult>(&response->body)) OnMembers(got->members);
    return Status::Ok();
  }
  client_.OnResponse(Now(), link_.link, *response);
  return Status::Ok();
}

void ClientLoop::OnResponse(Instant now, const Response& response) {
  client_.OnResponse(now, link_.link, response);
}

void ClientLoop::OnReply(Instant now, RequestId id, std::string_view reply) {
  client_.NoteReply(now, link_.link, id, reply);
  has_noted_results_ = true;
}

void ClientLoop::OnSentAway() {
  near_port_.reset();
  GiveUpLink({ErrorCode::kUnavailable, "this server is cut off"});
}

void ClientLoop::GiveUpLink(const Status& why) {
  last_trouble_ = link_.endpoint + ": " + why.ToString();
  last_failure_ = why;
  client_.OnDisconnected(Now(), link_.link);
}

}  // namespace lockservice
