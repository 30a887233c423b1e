#include "lockservice/server/server.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "lockservice/server/checks.h"
#include "paxos/codec/archive.h"

namespace lockservice {
namespace {

// So a ServerAnswer has the bytes of a ResponseBody.
template <std::size_t... kIndex>
constexpr bool BeginsAsSessionAnswer(std::index_sequence<kIndex...> /*those of ServerAnswer*/) {
  return (std::is_same_v<std::variant_alternative_t<kIndex, ResponseBody>,
                         std::variant_alternative_t<kIndex, paxos::SessionAnswer>> &&
          ...);
}
static_assert(
    BeginsAsSessionAnswer(std::make_index_sequence<std::variant_size_v<paxos::ServerAnswer>>()));

// A full log takes no such operation.
struct AddsSomething {
  template <class Other>
  bool operator()(const Other&) const = delete;

  template <detail::OneOf<Acquire, Take, OpenLease, TakeInLease> Adding>
  bool operator()(const Adding& /*operation*/) const {
    return true;
  }
  template <detail::OneOf<Release, Touch, Give, Confirm, Break, RenewLease, CloseLease, KeepHeld,
                          FreeHeld, RetimeHeld, ContestLease>
                NotAdding>
  bool operator()(const NotAdding& /*operation*/) const {
    return false;
  }
  bool operator()(const Transact& transact) const {
    return transact.take || !transact.writes.empty() || transact.gives.empty();
  }
  bool operator()(const RewriteHeld& rewrite) const {
    return rewrite.sequel != Sequel::kHoldIsReleased;
  }
  bool operator()(const LeaseCall& call) const { return std::visit(*this, call.action); }
  bool operator()(const Traced& traced) const { return std::visit(*this, traced.operation); }
};

bool TakesForItsSession(const Operation& operation) {
  if (const auto* transact = std::get_if<Transact>(&operation)) return transact->take.has_value();
  return std::holds_alternative<Acquire>(operation) || std::holds_alternative<Take>(operation);
}

// The connection that opens a lease for another door is a server's, which names the origin itself.
bool OpensNativeLease(const Operation& operation) {
  const auto* call = std::get_if<LeaseCall>(&operation);
  return call != nullptr && call->tenant.door == Door::kNative &&
         std::holds_alternative<OpenLease>(call->action);
}

// Answers that alternate between connections would cost a system call each.
bool EndsRun(std::span<const OutgoingResponse> responses, ConnectionId next) {
  constexpr std::size_t kRunMin = 3;
  if (responses.size() < kRunMin || responses.back().to == next) return false;
  return std::ranges::all_of(responses.last(kRunMin), [&](const OutgoingResponse& response) {
    return response.to == responses.back().to;
  });
}

paxos::SessionServerOptions SessionOptionsOf(const ServerOptions& options) {
  std::map<paxos::NodeId, std::string> addresses;
  paxos::ReplicaOptions replica = options.replica;
  std::vector<paxos::MemberInfo>& known = replica.known_members;
  for (const auto& [node, identity] : options.nodes) {
    addresses.emplace(node, identity.client_address);
    if (std::ranges::find(known, node, &paxos::MemberInfo::node) != known.end()) continue;
    known.push_back(
        {.node = node, .name = identity.name, .client_address = identity.client_address});
  }
  return {.replica = std::move(replica),
          .sessions = options.sessions,
          .keeper = options.keeper,
          .requests = options.requests,
          .client_addresses = std::move(addresses),
          .age_check_interval = options.age_check_interval};
}

}  // namespace

using paxos::Instant;
using paxos::Urgency;

paxos::Status ServerOptions::Validate() const {
  if (paxos::Status valid = SessionOptionsOf(*this).Validate(); !valid.ok()) return valid;
  if (nodes.contains(replica.self)) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument, "nodes: this node is not among them"};
}

Server::Server(const ServerOptions& options, paxos::Storage& storage, paxos::Transport& transport,
               paxos::NodeEvents* observer)
    : options_(options),
      locks_(options.locks),
      calls_(SessionOptionsOf(options), locks_, storage, transport, *this, observer) {}

paxos::Status Server::Start(
    Instant now, const std::function<void(paxos::Slot at, paxos::Slot of)>& replay_progress) {
  return calls_.Start(now, replay_progress);
}

void Server::Drain(Instant now) {
  now_ = now;
  calls_.Drain(now);
  for (const auto& due : watchers_.TakeDue(now, locks_.events())) AnswerRead(due.asker, due.read);
}

void Server::Drain(Instant now, Sender send) {
  if (options_.replica.reports_while_applying) send_ = std::move(send);
  Drain(now);
  send_ = nullptr;
}

Instant Server::next_wakeup() const {
  return std::min(calls_.next_wakeup(), watchers_.next_wakeup());
}

std::vector<OutgoingResponse> Server::TakeOutgoing() {
  read_bytes_.clear();
  searched_bytes_ = 0;
  std::vector<OutgoingResponse> taken = std::exchange(responses_, {});
  responses_.reserve(taken.size());
  return taken;
}

std::vector<AddressedResponse> Server::TakeResponses() {
  std::vector<AddressedResponse> responses;
  for (const OutgoingResponse& outgoing : TakeOutgoing()) {
    std::string bytes;
    outgoing.AppendTo(&bytes);
    responses.push_back({outgoing.to, *paxos::Decode<Response>(bytes)});
  }
  return responses;
}

// As Response is described: its id, then its body.
void OutgoingResponse::AppendTo(std::string* out, std::uint32_t level) const {
  paxos::EncodeTo(id, out);
  if (const auto* own = std::get_if<ResponseBody>(&body)) {
    paxos::BinaryWriter(out, VersionFor(level)).Write(*own);
    return;
  }
  paxos::AppendAnswer(std::get<paxos::ServerAnswer>(body), out);
}

// ---- requests -------------------------------------------------------------------------------

void Server::OnRequest(Instant now, ConnectionId from, Request request) {
  Serve(now, from, std::move(request));
}

void Server::SetOrigin(ConnectionId connection, Origin origin) {
  origin.Shorten();
  origins_.insert_or_assign(connection, std::move(origin));
}

void Server::Serve(Instant now, ConnectionId from, Request&& request) {
  now_ = now;
  const Asker asker{from, request.id};
  if (std::optional<Refused> refused = RefuseMalformed(request.body))
    return Reply(asker, *std::move(refused));
  std::visit([&](auto& body) { On(asker, std::move(body)); }, request.body);
}

void Server::On(const Asker& asker, OpenRequest open) {
  if (!HasRoomFor(open)) return Reply(asker, LogIsFull());
  calls_.Submit(now_, asker, open);
}

// [U1] Levels only rise, so the command is applied at this level or a higher one. [X1] Sendings of
// one call may differ in their origins, and the first in the log counts.
void Server::AddOrigin(ConnectionId connection, CallRequest& call) const {
  const bool needs_origin = TakesForItsSession(call.operation) ? !locks_.HasOrigin(call.session)
                                                               : OpensNativeLease(call.operation);
  if (!needs_origin || node().replica().learner().position().levels.machine < kOriginsLevel) return;
  if (const auto origin = origins_.find(connection); origin != origins_.end())
    call.operation = detail::WithOrigin(std::move(call.operation), origin->second);
}

void Server::On(const Asker& asker, CallRequest&& call) {
  AddOrigin(asker.connection, call);
  const bool adds = std::visit(AddsSomething{}, call.operation);
  const bool gives_back = !adds && !std::holds_alternative<Touch>(call.operation);
  paxos::SessionCommand command =
      paxos::SessionCall{call.session, call.seq, call.answered_below, paxos::Encode(call.operation),
                         std::move(call.unanswered)};
  const auto refuse = [&](Refused why) {
    calls_.Refuse(now_, asker, std::get<paxos::SessionCall>(std::move(command)), std::move(why));
  };
  // [X1] A leader of an older version may have taken an earlier sending.
  if (const paxos::Status valid = ValidateNewOperation(call.operation); !valid.ok())
    return refuse({valid.message()});
  if (adds && !HasRoomFor(command)) return refuse(LogIsFull());
  calls_.Submit(now_, asker, command, gives_back ? Urgency::kGivesBack : Urgency::kUser);
}

void Server::On(const Asker& asker, CancelRequest cancel) {
  calls_.Submit(now_, asker, std::move(cancel));
}

void Server::On(const Asker& asker, KeepAliveRequest keep_alive) {
  calls_.OnKeepAlive(now_, asker, keep_alive.session);
}

void Server::On(const Asker& asker, CloseRequest close) { calls_.Submit(now_, asker, close); }

void Server::On(const Asker& asker, StatusRequest /*status*/) { Reply(asker, DescribeNode()); }

// ---- answers --------------------------------------------------------------------------------

void Server::OnAnswer(const Asker& asker, paxos::ServerAnswer answer) {
  const bool is_applying = std::exchange(answered_at_, applied()) != applied();
  if (send_ && is_applying && EndsRun(responses_, asker.connection)) {
    send_(responses_);
    responses_.clear();
  }
  responses_.push_back({asker.connection, asker.request, std::move(answer)});
}

void Server::Reply(const Asker& asker, ResponseBody body) {
  responses_.push_back({asker.connection, asker.request, std::move(body)});
}

// ---- what it is like ------------------------------------------------------------------------

StatusResult Server::DescribeNode() const {
  const paxos::Replica& replica = node().replica();
  StatusResult status;
  status.node = options_.replica.self;
  status.name = options_.nodes.at(status.node).name;
  const paxos::NodeStatus state = node().status();
  status.role = ShortText(state.role);
  status.leader = state.leader;
  if (status.leader) {
    const paxos::Configuration members = replica.KnownMembers();
    if (const paxos::MemberInfo* leader = members.Find(*status.leader)) {
      status.leader_address = leader->client_address;
    } else if (options_.nodes.contains(*status.leader)) {  // this node's log is behind
      status.leader_address = options_.nodes.at(*status.leader).client_address;
    }
  }
  status.promised = replica.acceptor().promised();
  status.chosen_prefix = replica.learner().prefix();
  status.applied = applied();
  status.durable = node().durable();
  status.log_bytes = replica.learner().log_bytes();
  status.log_time = log_time();
  status.sessions = sessions().size();
  status.connections = connections_;
  status.log_bytes_max = options_.replica.log_bytes_max;
  status.snapshot = replica.compaction().newest().mark;
  return status;
}

}  // namespace lockservice
