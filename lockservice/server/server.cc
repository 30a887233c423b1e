#include "lockservice/server/server.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include "lockservice/member_rules.h"
#include "lockservice/objects/leases/upkeep.h"
#include "lockservice/server/checks.h"
#include "lockservice/server/clearance.h"
#include "lockservice/server/inventory.h"
#include "lockservice/server/log_share.h"
#include "paxos/codec/archive.h"
#include "paxos/core/first_index.h"
#include "paxos/session/in_order.h"
#include "paxos/status/health.h"

namespace lockservice {

using paxos::Instant;
using paxos::Urgency;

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

bool TakesForItsSession(const Operation& operation) {
  if (const auto* transact = std::get_if<Transact>(&operation)) return transact->take.has_value();
  return std::holds_alternative<Acquire>(operation) || std::holds_alternative<Take>(operation);
}

// The connection that opens a lease for another door is a server's, which names the origin itself.
bool OpensNativeLease(const Operation& operation) {
  const auto* call = std::get_if<LeaseCall>(&operation);
  return call != nullptr && call->tenant.door == Door::kNative && LeasesOpenedBy(call->action) > 0;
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

// Many reads are confirmed at once, and a question of thirty bytes may have an answer of half a
// MiB. What one connection is answered in a turn stays below what its socket may leave waiting.
constexpr std::size_t kReadBytesPerTurnMax = 4 * kAnswerBytesMax;

// After a failover, all watchers come back at once with positions that are seconds old. To look
// through the events for all of them in one turn would cost the new leader its heartbeats. So would
// many lists that pass over a great number of locks without a holder.
constexpr std::size_t kSearchBytesPerTurnMax = 32 * 1024 * 1024;

}  // namespace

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

// [S24] Before whatever may propose. If a recovered opening comes first, this one does nothing.
void Server::OpenLogIfEmpty(Instant now) {
  if (applied() != paxos::CommandIndex{} || !options_.first_index || !calls_.IsLeading()) return;
  const paxos::Replica& replica = node().replica();
  if (opened_in_ == replica.proposer().ballot()) return;
  const auto is_older = [&](paxos::NodeId founder) {
    return replica.upgrade().LevelsOf(founder).core < paxos::kTermsLevel;
  };
  if (options_.may_have_older_founders &&
      std::ranges::any_of(options_.replica.membership.voters(), is_older))
    return;
  opened_in_ = replica.proposer().ballot();
  constexpr paxos::ProposalId kOfNoRequest{};
  node().Propose(now, kOfNoRequest, paxos::detail::OpeningCommand(options_.first_index()),
                 Urgency::kDuty);
}

bool Server::AwaitsOpening() const {
  return applied() == paxos::CommandIndex{} && options_.first_index &&
         (opened_in_ || !options_.may_have_older_founders);
}

void Server::Drain(Instant now) {
  now_ = now;
  OpenLogIfEmpty(now);
  calls_.Drain(now);
  gate_.TellOfNewInstance();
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
  return paxos::detail::TakeLeavingRoom(responses_);
}

std::vector<AddressedResponse> Server::TakeResponses() {
  std::vector<AddressedResponse> responses;
  for (const OutgoingResponse& outgoing : TakeOutgoing()) {
    std::string bytes;
    outgoing.AppendTo(&bytes);
    responses.push_back({outgoing.to, *paxos::Decode<Response>(bytes, VersionFor(kClientLevel))});
  }
  return responses;
}

// As Response is described: its id, then its body.
void OutgoingResponse::AppendTo(std::string* out, std::uint32_t level) const {
  paxos::EncodeTo(id, out);
  if (const auto* own = std::get_if<ResponseBody>(&body))
    return paxos::BinaryWriter(out, VersionFor(level)).Write(*own);
  const auto& answer = std::get<paxos::ServerAnswer>(body);
  if (const auto* refused = std::get_if<Refused>(&answer))
    return paxos::BinaryWriter(out, VersionFor(level)).Write(ResponseBody(*refused));
  paxos::AppendAnswer(answer, out);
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
  OpenLogIfEmpty(now);
  if (request.id == paxos::detail::kTieRequest) return OnTies(from, request.body);
  if (gate_.HasUncheckedTies(from) && SessionUsedBy(request.body))
    return ServeIfCleared(from, std::move(request), {});
  const Asker asker{from, request.id};
  if (std::optional<Refused> refused = RefuseMalformed(request.body))
    return Reply(asker, *std::move(refused));
  std::visit([&](auto& body) { On(asker, std::move(body)); }, request.body);
}

void Server::On(const Asker& asker, OpenRequest open) {
  if (!HasRoomFor(open)) return Reply(asker, LogIsFull());
  // A backlog must not refuse it, since a door may need the session for a renewal.
  calls_.Submit(now_, asker, open, Urgency::kGivesBack);
}

// [U1] Levels only rise, so the command is applied at this level or a higher one. [X1] Sendings of
// one call may differ in their origins, and the first in the log counts.
void Server::AddOrigin(ConnectionId connection, CallRequest& call) const {
  const bool needs_origin = TakesForItsSession(call.operation) ? !locks_.HasOrigin(call.session)
                                                               : OpensNativeLease(call.operation);
  const auto* lease = std::get_if<LeaseCall>(&call.operation);
  const bool is_force = lease != nullptr && detail::ExpiresALease(*lease);
  if (!needs_origin && !is_force) return;
  if (node().replica().learner().position().levels.machine <
      (is_force ? kForceLevel : kOriginsLevel))
    return;
  if (const auto origin = origins_.find(connection); origin != origins_.end())
    call.operation = detail::WithOrigin(std::move(call.operation), origin->second);
}

void Server::On(const Asker& asker, CallRequest&& call) {
  AddOrigin(asker.connection, call);
  paxos::SessionCall encoded{call.session, call.seq, call.answered_below,
                             paxos::Encode(call.operation), std::move(call.unanswered)};
  // [X1] A leader of an older version may have taken an earlier sending.
  if (const paxos::Status valid = detail::ValidateTreeNamesOf(call.operation); !valid.ok())
    return calls_.Refuse(now_, asker, std::move(encoded), {valid.message()});
  OnValidCall(now_, asker, std::move(encoded), detail::BurdenOf(call.operation));
}

namespace {

// Of a recipe's contenders, only the table knows whom a break without a token hits.
bool BreaksEndlessLease(const LockTable& locks, const paxos::SessionCall& call) {
  const auto operation = paxos::Decode<Operation>(call.payload);
  const Break* breaking = operation ? std::get_if<Break>(&*operation) : nullptr;
  if (breaking == nullptr || breaking->at_once) return false;
  const auto lock = std::get<LockDetail>(locks.Answer(DescribeLock{breaking->name}));
  return std::ranges::any_of(lock.holds, [&](const HoldView& hold) {
    const bool is_meant =
        breaking->token == Token{} ? !IsOfRecipe(hold.mode) : breaking->token == hold.holder.token;
    const auto view =
        std::get<LeaseView>(locks.Answer(DescribeLease{.lease = hold.holder.session}));
    return is_meant && view.lease && view.lease->ttl == kEndless;
  });
}

}  // namespace

void Server::OnValidCall(Instant now, const Asker& asker, paxos::SessionCall&& call,
                         detail::Burden burden) {
  using detail::Burden;
  now_ = now;
  OpenLogIfEmpty(now);
  // [S19] The table denies it only from a core level on, which a log of 0.6 does not reach while a
  // member is down.
  const bool is_opened = options_.first_index && !options_.may_have_older_founders;
  if (!is_opened && node().replica().learner().position().levels.core < paxos::kTermsLevel &&
      calls_.IsLeading() && BreaksEndlessLease(locks_, call)) {
    return calls_.Refuse(
        now_, asker, std::move(call),
        {"a holder has no TTL, and would go on trusting the lock; break it at once "
         "if that holder is dead"});
  }
  paxos::SessionCommand command = std::move(call);
  if (burden == Burden::kAdds && !HasRoomFor(command))
    return calls_.Refuse(now_, asker, std::get<paxos::SessionCall>(std::move(command)),
                         LogIsFull());
  // A Touch renews, so it passes a backlog. But it must not use up the reserve of a full log.
  const bool gives_back =
      burden == Burden::kGivesBack || (burden == Burden::kTouches && HasRoomFor(command));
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

namespace {

// [N1] ". Start these: n2, n3", while the founders have not all met. Empty if none is missing.
std::string AskForFounders(const paxos::MembersStatus& all) {
  std::string missing;
  for (const paxos::MemberStatus& each : all.members) {
    if (all.levels.core < paxos::kMembersLevel && !each.levels && each.member.node != all.node)
      missing += (missing.empty() ? ". Start these: " : ", ") + TitleOf(each.member);
  }
  return missing;
}

}  // namespace

// [U1] A new or restored log begins below the floor, and its leader raises it at once. Only a
// leader of release 0.6 waits for all members.
paxos::Status Server::CheckFloor() const {
  using paxos::ErrorCode;
  const paxos::Levels& levels = node().replica().learner().position().levels;
  // [S24] A first call would take the opening's place, and tokens would begin at 1.
  if (applied() == paxos::CommandIndex{} && options_.may_have_older_founders &&
      levels.core < paxos::kMembersLevel)
    return {ErrorCode::kUnavailable, "its cluster file is of 0.6, so it waits for all founders" +
                                         AskForFounders(node().members(now_))};
  const bool is_low = levels.machine < kLockTableFloor;
  if (!is_low && !AwaitsOpening()) return paxos::Status::Ok();
  const paxos::MembersStatus all = node().members(now_);
  const auto is_older_leader = [&all](const paxos::MemberStatus& each) {
    return each.member.node == all.leader && each.member.node != all.node && each.levels &&
           each.levels->core < paxos::kTermsLevel;
  };
  if (!is_low || std::ranges::none_of(all.members, is_older_leader))
    return {ErrorCode::kUnavailable, "the cluster is just starting"};
  return paxos::Status(ErrorCode::kUnavailable,
                       "the leader runs release 0.6, and waits for servers that are down or older. "
                       "Upgrade the leader")
      .WithReason(paxos::ErrorReason::kOldServers);
}

std::string Server::WhyItWaits() const {
  const paxos::Status floor = node().failed() ? paxos::Status() : CheckFloor();
  if (floor.ok() || !node().status().verdict.is_ready) return "";
  return "its doors grant nothing, since " + floor.message();
}

void Server::AddWait(paxos::NodeStatus& status) const {
  using enum paxos::VerdictCause;
  const std::string why = WhyItWaits();
  if (!why.empty()) {
    const bool is_upgrade = CheckFloor().reason() == paxos::ErrorReason::kOldServers;
    return paxos::detail::AddWait(status, why, is_upgrade ? kUpgrade : kFounding);
  }
  if (!status.verdict.is_ready) return;
  const std::string missing = AskForFounders(node().members(now_));
  if (missing.empty()) return;
  const bool has_snapshots =
      node().replica().learner().position().levels.core >= paxos::kSnapshotLevel;
  paxos::detail::AddWarning(status, kFounding,
                            std::string(has_snapshots ? "" : "backups, snapshots and ") +
                                "changes of members wait until all servers have run together" +
                                missing,
                            "");
}

paxos::NodeStatus Server::WholeStatusAt(paxos::Instant now) const {
  if (shells_status_) return shells_status_();
  paxos::NodeStatus status = node().status();
  status.applied_index = applied();
  AddWait(status);
  paxos::detail::AddAge(status, AgeAt(now), options_.age_check_interval);
  if (shells_verdict_) paxos::detail::SetVerdict(status, shells_verdict_());
  return status;
}

StatusResult Server::DescribeNodeAt(paxos::Instant now) const {
  const paxos::Replica& replica = node().replica();
  StatusResult status;
  status.node = options_.replica.self;
  status.name = options_.nodes.at(status.node).name;
  const paxos::NodeStatus& state = status.whole.emplace(WholeStatusAt(now));
  status.verdict = state.verdict;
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
  status.http_url = http_url_;
  status.redis_address = redis_address_;
  status.log_bytes_max = options_.replica.log_bytes_max;
  status.snapshot = replica.compaction().newest().mark;
  return status;
}

// ---- reads ----------------------------------------------------------------------------------
// Linearizable ones [R1], local ones [R2] (S23), and watches (S13).

void Server::On(const Asker& asker, ReadRequest read) {
  calls_.Read(now_, asker, [this, query = std::move(read.query)](const Asker& to) {
    if (AwaitsOpening()) return Reply(to, RetryReason::kOverloaded);
    if (const auto* events = std::get_if<ReadEvents>(&query)) return AnswerWatch(to, *events);
    // How long a lease has left depends on the log's time, which a follower knows only as of its
    // last entry.
    if (std::holds_alternative<DescribeLease>(query) && !calls_.IsLeading())
      return calls_.AnswerWhereToAsk(to);
    AnswerRead(to, query);
  });
}

void Server::On(const Asker& asker, StaleReadRequest read) {
  ReadLocal(asker, std::move(read.query), std::nullopt);
}

void Server::On(const Asker& asker, LocalReadRequest read) {
  ReadLocal(asker, std::move(read.query), read.max_age);
}

void Server::ReadLocal(const Asker& asker, Query query, std::optional<paxos::Duration> max_age) {
  // As above: a follower's time left would be older than the age that it states.
  if (max_age && std::holds_alternative<DescribeLease>(query) && !calls_.IsLeading())
    return calls_.AnswerWhereToAsk(asker);
  auto look = [this, query = std::move(query)](const Asker& to,
                                               std::optional<paxos::Duration> age) {
    if (std::optional<ReadResult> result = ResultFor(to, query))
      Reply(to, StaleResult{*std::move(result), age});
  };
  calls_.ReadLocal(now_, asker, max_age, std::move(look));
}

StaleResult Server::Peek(paxos::Instant now, const Query& query) const {
  return {{Answer(query), applied(), calls_.LeaderLogTime().value_or(log_time())}, AgeAt(now)};
}

void Server::AnswerRead(const Asker& asker, const Query& query) {
  if (std::optional<ReadResult> result = ResultFor(asker, query)) Reply(asker, *std::move(result));
}

// Each page begins as a linearizable read, so a watcher does not stay with a server that is cut
// off.
void Server::AnswerWatch(const Asker& asker, ReadEvents read) {
  if (node().replica().learner().position().levels.machine < kObjectsLevel)
    return Reply(asker, detail::NotUpgraded());
  std::optional<ReadResult> result = ResultFor(asker, read);
  if (!result) return;
  const auto& page = std::get<EventPage>(result->reply);
  if (!page.events.empty() || page.more || page.compacted || read.wait.count() <= 0)
    return Reply(asker, *std::move(result));
  read.after = page.through;
  const paxos::Instant until = now_ + std::min(read.wait, kWatchWaitMax);
  if (!watchers_.Add({asker, std::move(read), until}, locks_.events()))
    return Reply(asker, RetryReason::kOverloaded);
  Reply(asker, Waiting{});
}

std::optional<ReadResult> Server::ResultFor(const Asker& asker, const Query& query) {
  gate_.TellOfNewInstance();
  std::size_t& bytes = read_bytes_[asker.connection];
  const std::size_t cost = locks_.SearchCostOf(query);
  if (bytes >= kReadBytesPerTurnMax || (cost > 0 && searched_bytes_ >= kSearchBytesPerTurnMax)) {
    Reply(asker, RetryReason::kOverloaded);
    return std::nullopt;
  }
  searched_bytes_ += cost;
  QueryReply answer = Answer(query);
  bytes += SizeBound(answer);
  const paxos::LogTime log_time = calls_.LeaderLogTime().value_or(calls_.log_time());
  return ReadResult{std::move(answer), calls_.applied(), log_time};
}

QueryReply Server::Answer(const Query& query) const {
  if (const auto* opaque = std::get_if<detail::OpaqueQuery>(&query)) {
    const auto answer = [this](const auto& list) {
      return paxos::Encode(detail::Inventory(locks_, sessions()).Answer(list));
    };
    return ValueView{.bytes =
                         std::visit(answer, *paxos::Decode<detail::InventoryQuery>(opaque->bytes))};
  }
  QueryReply reply = locks_.Answer(query);
  if (auto* view = std::get_if<SessionView>(&reply)) {
    const paxos::SessionId session = std::get<GetSession>(query).session;
    view->alive = sessions().IsAlive(session) || locks_.IsLease(session);
  }
  if (auto* totals = std::get_if<Totals>(&reply)) totals->sessions = sessions().size();
  return reply;
}

// ---- members --------------------------------------------------------------------------------
// [M1] Each request is answered at once: the client asks again, so the server remembers nothing.

MembersResult Server::DescribeMembers(paxos::Instant now) const {
  MembersResult result{cluster_, node().members(now)};
  if (node().failed()) result.members.leader.reset();
  return result;
}

void Server::On(const Asker& asker, MembersRequest /*members*/) {
  MembersResult result = DescribeMembers(now_);
  if (asker.request == kStandingRequest) {
    std::erase_if(result.members.members, [](const paxos::MemberStatus& each) {
      return each.member.role == paxos::MemberRole::kReadReplica;
    });
  }
  Reply(asker, std::move(result));
}

void Server::On(const Asker& asker, const ChangeMembersRequest& request) {
  if (!calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  const paxos::Status valid = ValidateBeside(request.change, node().replica().KnownMembers());
  if (!valid.ok()) return Reply(asker, Refused{valid.message()});
  AnswerChange(asker, node().ChangeMembers(now_, request.change));
}

// Only a leader says that it is done: a follower may still believe in an earlier one.
void Server::On(const Asker& asker, HandOverRequest request) {
  if (!calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  const paxos::NodeId self = options_.replica.self;
  const bool has_taken_over =
      request.to == paxos::NodeId{} && request.from != paxos::NodeId{} && request.from != self;
  AnswerChange(asker, node().HandOver(now_, has_taken_over ? self : request.to));
}

void Server::AnswerChange(const Asker& asker, paxos::ChangeAnswer answer) {
  if (answer.state == paxos::ChangeState::kNotLeader) return calls_.AnswerWhereToAsk(asker);
  Reply(asker, ChangeResult{std::move(answer), node().members(now_)});
}

// ---- permissions ----------------------------------------------------------------------------

// Ties travel in the bytes of an OpaqueQuery.
void Server::OnTies(ConnectionId from, const RequestBody& body) {
  const auto* read = std::get_if<ReadRequest>(&body);
  const auto* ties = read != nullptr ? std::get_if<detail::OpaqueQuery>(&read->query) : nullptr;
  gate_.OnTies(from, ties != nullptr ? std::string_view(ties->bytes) : std::string_view());
}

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
  ServeIfCleared(from, std::move(request), std::move(clearance));
}

// A client gives up a session that it may not use. So only the leader says so, and a follower whose
// rules are behind does no harm.
void Server::ServeIfCleared(ConnectionId from, Request&& request, Clearance clearance) {
  using Finding = paxos::detail::SessionGate::Finding;
  const Asker asker{from, request.id};
  const std::optional<paxos::SessionId> session = SessionUsedBy(request.body);
  if (session && !calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  if (!clearance.refusal) clearance.refusal = RefuseMalformed(request.body);
  if (clearance.refusal) return Reply(asker, *std::move(clearance.refusal));
  if (!session) return Serve(now_, from, std::move(request));
  const paxos::detail::SessionGate::Use use{*session, clearance.owner};
  if (!clearance.call_refusal && gate_.Admits(from, use))
    return OnCleared(asker, std::move(request.body), std::nullopt);
  auto then = [this, body = std::move(request.body), refusal = std::move(clearance.call_refusal)](
                  const Asker& to, Finding finding) {
    if (finding == Finding::kOwn) return OnCleared(to, body, refusal);
    if (finding == Finding::kOfAnotherUser)
      return Reply(to, detail::ForbidSession(kOfAnotherUser, paxos::ErrorReason::kOfAnotherUser));
    Reply(to, CommandResult{paxos::SessionError::kExpired, applied()});
  };
  gate_.Examine(now_, asker, use, std::move(then));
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

// ---- a full log -----------------------------------------------------------------------------
// Clients hear the reason, since only an operator can mend it.

// As the replica has it. Most of the time there is room for the largest command, and none needs to
// be encoded.
bool Server::HasRoomFor(const paxos::SessionCommand& command) const {
  if (!calls_.IsLeading()) return true;
  const paxos::Replica& replica = node().replica();
  const std::uint64_t taken = replica.learner().log_bytes() + replica.proposer().bytes_held();
  const std::uint64_t max = options_.replica.log_bytes_max;
  return taken + kRequestBytesMax <= max || taken + paxos::EncodeCommand(command).size() <= max;
}

Refused Server::LogIsFull() const {
  return Refused{std::string(kLogIsFull) + " (" + SizeText(options_.replica.log_bytes_max) +
                     "): no more locks are granted until the servers are started with a larger "
                     "--log-max",
                 paxos::ErrorReason::kLogFull};
}

paxos::Instant Server::WatchQuorum(paxos::Instant now) {
  const paxos::Replica& replica = node().replica();
  std::optional<detail::QuorumWatch::Leader> leader;
  const std::optional<paxos::NodeId> who =
      replica.IsLeading() ? replica.options().self : replica.leader_hint();
  if (who) leader = detail::QuorumWatch::Leader{*who, replica.acceptor().promised()};
  // The check of the age waits in the backlog. A leader without a quorum steps down by itself.
  const bool is_only_busy =
      replica.IsLeading() && node().backlog().wait >= quorum_watch_.check_time_max();
  return quorum_watch_.Observe(now, is_only_busy ? paxos::Duration{} : AgeAt(now), leader);
}

}  // namespace lockservice
