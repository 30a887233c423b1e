#include "lockservice/doors/gateway/cluster_gateway.h"

#include <algorithm>
#include <utility>

#include "lockservice/access/renewals.h"
#include "lockservice/doors/gateway/outcomes.h"
#include "lockservice/doors/gateway/tracing.h"
#include "lockservice/doors/leasing/new_ttl.h"
#include "lockservice/objects/force.h"
#include "lockservice/objects/leases/script_commit.h"
#include "paxos/codec/crc32c.h"

namespace lockservice::doors {
namespace {

// Time for a lane to open its session, so that a short wait for a free lock does not fail.
constexpr std::chrono::seconds kFirstWaitMin{1};

constexpr std::size_t kBytesOfARequest = 1024;
constexpr std::size_t kLongBytes = kBytesOfARequest + 4096;

// About the memory that it takes until it is answered.
std::size_t BytesOf(const Operation& operation) {
  const auto* call = std::get_if<LeaseCall>(&operation);
  const Take* take = call != nullptr ? TakeOf(*call) : nullptr;
  if (take != nullptr && take->claims.size() == 1) return kBytesOfARequest + take->note.size();
  const auto* free = call != nullptr ? std::get_if<FreeHeld>(&call->action) : nullptr;
  if (free != nullptr && free->names.size() == 1)
    return kBytesOfARequest + (free->proof.note ? free->proof.note->size() : 0);
  return kBytesOfARequest + paxos::Encode(operation).size();
}

ClientOptions OptionsOfLanes(ClientOptions cluster, const GatewayLimits& limits) {
  // The leader is one of few, and near.
  cluster.backoff_max = std::chrono::milliseconds{100};
  cluster.calls_max += limits.bytes_max / kBytesOfARequest;  // reads and watches share a lane
  return cluster;
}

// As Node::status() has it, which is too much work for each turn.
std::optional<paxos::NodeId> LeaderOf(const paxos::Node& node) {
  if (node.failed()) return std::nullopt;
  return node.replica().IsLeading() ? node.replica().options().self : node.replica().leader_hint();
}

constexpr int kLateRenewalsMax = 3;

paxos::Status GrantedInVain() {
  return {
      paxos::ErrorCode::kTimeout,
      "the lock was granted, but the cluster answered too slowly for its TTL; it ends by itself"};
}

paxos::Status WaitIsOver() {
  return {paxos::ErrorCode::kUnavailable,
          "this server stops, so wait at another one; nothing was done"};
}

// [C3]
paxos::Status CheckNoFork(const Server& server) {
  if (!server.node().replica().IsCutOffByFork()) return paxos::Status::Ok();
  return {paxos::ErrorCode::kUnavailable, "the log has forked, so this server serves nothing"};
}

}  // namespace

ClusterGateway::ClusterGateway(Platform& platform, const Server& server, Access& access,
                               ClientOptions cluster, GatewayLimits limits)
    : platform_(platform),
      server_(server),
      access_(access),
      limits_(limits),
      lanes_(platform, server, OptionsOfLanes(std::move(cluster), limits),
             [this](std::uint64_t id, const CallResult& result) { OnResult(id, result); }) {
  for (const Kind kind : {Kind::kCall, Kind::kWait, Kind::kRead, Kind::kWatch})
    BudgetOf(kind).SetLimit(limits.bytes_max);
  // The last lane is for the reserve of the budget.
  budgets().waits.SetLimit((Lanes::kForWaits - 1) * limits.waits_per_lane_max);
  platform_.AddTurnHandler(*this);
}

ClusterGateway::~ClusterGateway() { platform_.RemoveTurnHandler(*this); }

paxos::Result<Caller> ClusterGateway::Admit(const Credentials& credentials) {
  paxos::Result<Caller> caller = access_.Admit(credentials);
  if (!caller.has_value()) return Count(credentials.door, caller.error());
  return caller;
}

paxos::Status ClusterGateway::Permit(const Caller& caller, Right right, std::string_view prefix) {
  return Count(caller.door, access_.Permit(caller, right, prefix));
}

Pending ClusterGateway::Call(const Caller& caller, Operation operation,
                             std::optional<paxos::Duration> wait_max, OnReply on_reply) {
  ++CountsOf(caller.door).calls;
  Asked& asked = Begin(caller);
  asked.on_reply = std::move(on_reply);
  asked.came = asked.sent = platform_.Now();
  auto* call = std::get_if<LeaseCall>(&operation);
  const bool is_force =
      call != nullptr && std::holds_alternative<FreeHeld>(call->action) && call->tenant != Tenant{};
  if (call != nullptr) call->tenant = caller.tenant();
  const std::size_t bytes = BytesOf(operation);
  paxos::Status fit = CheckOperation(operation);
  if (fit.ok()) fit = access_.Permit(caller, operation);
  if (!fit.ok()) return Refuse(std::move(fit));
  fit = lockservice::detail::PermitRenewals(access_, caller, server_, operation);
  if (!fit.ok()) return Refuse(RefusedRenewal(operation, std::move(fit)));

  if (call != nullptr) asked.taking = TakingOf(*call);
  if (asked.taking && asked.taking->waits) asked.kind = Kind::kWait;
  if (asked.kind == Kind::kWait && is_stopping_) return Refuse(WaitIsOver());
  if (std::holds_alternative<Transact>(operation) ||
      (call != nullptr && std::holds_alternative<EditKeys>(call->action)))
    asked.kind = Kind::kRead;
  fit = TakeRoom(caller, asked, bytes);
  if (!fit.ok()) return Refuse(std::move(fit));
  asked.lane = LaneForACall(asked);
  if (asked.lane == nullptr) {
    return Refuse(paxos::Status{paxos::ErrorCode::kOverloaded,
                                "too many clients wait at this server (at most " +
                                    std::to_string(budgets().waits.limit()) + "); try later"});
  }
  if (call != nullptr && asked.kind == Kind::kWait)
    permitted_waits_.Add(last_id_, caller, *TakeOf(*call));
  asked.audited = access_.Follow(caller, operation);
  if (auto* breaking = std::get_if<Break>(&operation))
    lockservice::detail::SignReason(breaking->reason, {caller.remote, caller.user});
  if (!access_.ReadsAll(caller)) asked.restricted = std::make_unique<Caller>(caller);
  if (call != nullptr && PrepareForTracing(server_, caller, *call, bytes)) {
    Operation traced = TracedTo(caller, std::move(*call));
    if (is_force) std::get<Traced>(traced).origin.program = lockservice::detail::kForcingProgram;
    Send(last_id_, asked, std::move(traced), wait_max);
  } else {
    Send(last_id_, asked, std::move(operation), wait_max);
  }
  return {*this, last_id_};
}

// A new TTL may shorten a lease, and so the lease is read first (leasing/new_ttl.h).
void ClusterGateway::Send(std::uint64_t id, Asked& asked, Operation&& operation,
                          std::optional<paxos::Duration> wait_max) {
  auto* call = std::get_if<LeaseCall>(&operation);
  if (call != nullptr && leasing::NeedsReadFirst(*call)) {
    const std::string& name = std::get<KeepHeld>(call->action).names.front();
    asked.lane = &lanes_.ForLargeAnswers();
    asked.call = asked.lane->Read(asked.sent, id, DescribeLease{name}, kPatience);
    asked.keeping = std::make_unique<LeaseCall>(std::move(*call));
    return;
  }
  if (asked.kind != Kind::kWait) {
    wait_max = kPatience;
  } else if (wait_max && !asked.lane->is_open()) {
    wait_max = std::max<paxos::Duration>(*wait_max, kFirstWaitMin);
  }
  asked.call = asked.lane->Call(asked.sent, id, operation, wait_max);
}

Pending ClusterGateway::Read(const Caller& caller, Query query, OnRead on_read) {
  ++CountsOf(caller.door).reads;
  const paxos::Instant now = platform_.Now();
  const bool may_wait = std::holds_alternative<ReadEvents>(query);
  Asked& asked = Begin(caller);
  asked.kind = may_wait ? Kind::kWatch : Kind::kRead;
  asked.on_read = std::move(on_read);
  paxos::Status fit = CheckQuery(query);
  if (fit.ok()) fit = access_.Permit(caller, query);
  if (fit.ok()) fit = TakeRoom(caller, asked, kBytesOfARequest);
  if (!fit.ok()) return Refuse(std::move(fit));
  asked.connection = paxos::Crc32c(caller.remote);
  if (!access_.ReadsAll(caller)) asked.restricted = std::make_unique<Caller>(caller);
  asked.lane = &lanes_.ForRead(query);
  asked.call = asked.lane->Read(now, last_id_, std::move(query),
                                kPatience + (may_wait ? kWatchWaitMax : paxos::Duration{}));
  return {*this, last_id_};
}

paxos::Result<StaleResult> ClusterGateway::Peek(const Caller& caller, const Query& query) {
  paxos::Status fit = CheckQuery(query);
  if (fit.ok()) fit = access_.Permit(caller, query);
  if (fit.ok()) fit = CheckNoFork(server_);
  if (!fit.ok()) return Count(caller.door, std::move(fit));
  StaleResult result = server_.Peek(platform_.Now(), query);
  access_.Conceal(caller, result.reply);
  return result;
}

paxos::Result<KeyPage> ClusterGateway::PeekKeys(const Caller& caller, const ReadKeys& read) {
  if (paxos::Status fit = CheckNoFork(server_); !fit.ok()) return Count(caller.door, fit);
  paxos::Result<KeyPage> page = ReadKeysFor(caller, read, server_.locks(), access_);
  if (page.has_value() || page.error().code() != paxos::ErrorCode::kNotPermitted) return page;
  return Count(caller.door, page.error());
}

KeyFeed ClusterGateway::feed() const {
  return {server_.applied(),
          server_.locks().last_token(),
          server_.locks().oldest_revision(),
          server_.locks().key_store(),
          server_.locks().events(),
          server_.locks().redis_master(),
          server_.locks().first_token()};
}

Pending ClusterGateway::WhenApplied(paxos::CommandIndex index, OnApplied on_applied) {
  awaiting_.Add(++last_id_, {index, std::move(on_applied)});
  wants_turn_ = wants_turn_ || index <= server_.applied();
  return {*this, last_id_};
}

Pending ClusterGateway::WhenStopping(const OnApplied& on_stop) {
  at_stop_.emplace(++last_id_, on_stop);
  wants_turn_ = wants_turn_ || is_stopping_;
  return {*this, last_id_};
}

Pending ClusterGateway::Yield(const Caller& caller, Work work, std::function<void()> then) {
  WorkQueue& queue = work == Work::kLong ? long_work_ : short_work_;
  queue.Add({++last_id_, paxos::Crc32c(caller.remote)}, std::move(then));
  return {*this, last_id_};
}

// A call stays until it is answered: it counts towards the bounds, and its grant may have to go.
void ClusterGateway::Forget(std::uint64_t id) {
  if (at_stop_.erase(id) > 0 || awaiting_.Remove(id) || short_work_.Remove(id) ||
      long_work_.Remove(id))
    return;
  const auto found = asked_.find(id);
  if (found == asked_.end()) return;
  Asked& asked = found->second;
  if (!asked.on_read && !asked.on_reply) return;
  const bool is_read = std::exchange(asked.on_read, nullptr) != nullptr || asked.keeping;
  asked.on_reply = nullptr;
  if (asked.lane == nullptr) return;
  if (is_read) asked.lane->client().StopReading(platform_.Now(), asked.call);
  if (asked.taking && asked.taking->waits) asked.lane->client().Cancel(platform_.Now(), asked.call);
  wants_turn_ = true;
}

ClusterGateway::Asked& ClusterGateway::Begin(const Caller& caller) {
  wants_turn_ = wants_turn_ || is_calling_back_;
  Asked& asked = asked_.try_emplace(asked_.end(), ++last_id_)->second;
  asked.tenant = caller.tenant();
  return asked;
}

Pending ClusterGateway::Refuse(paxos::Result<OperationReply> why) {
  refusals_.emplace_back(last_id_, std::move(why));
  return {*this, last_id_};
}

paxos::Status ClusterGateway::CheckReady() const {
  using paxos::ErrorCode;
  if (leader_changes_ == 0 || (is_cut_off_ && !leader_))
    return {ErrorCode::kUnavailable, "this server knows no leader; nothing was done"};
  if (is_cut_off_)
    return {ErrorCode::kUnavailable, "this server is cut off from the majority; nothing was done"};
  return server_.CheckFloor();  // [U1] so no door needs to know of levels
}

Budget& ClusterGateway::BudgetOf(Kind kind) {
  Budgets& all = budgets();
  const std::array by_kind{&all.call_bytes, &all.wait_bytes, &all.read_bytes, &all.watch_bytes};
  return *by_kind.at(static_cast<std::size_t>(kind));
}

// Long takes leave most of the room to releases, or nobody who is served would get to the end.
paxos::Status ClusterGateway::TakeRoom(const Caller& caller, Asked& asked, std::size_t bytes) {
  if (paxos::Status ready = CheckReady(); !ready.ok()) return ready;
  Budget& budget = BudgetOf(asked.kind);
  asked.bytes = {budget, PayerOf(caller)};
  const bool is_long_take = asked.kind == Kind::kCall && asked.taking && bytes > kLongBytes;
  if (!asked.bytes.HasRoomFor(bytes) || (is_long_take && budget.used() > budget.limit() / 8)) {
    asked.bytes.CountRefusal();
    return {paxos::ErrorCode::kOverloaded,
            "too many requests are pending at this server (at most " +
                std::to_string(limits_.bytes_max >> 20) +
                " MiB, and an eighth of that for takes with long notes); try later"};
  }
  asked.bytes.Resize(bytes);
  return paxos::Status::Ok();
}

Lane* ClusterGateway::LaneForACall(Asked& asked) {
  if (asked.kind == Kind::kRead) return &lanes_.ForLargeAnswers();
  if (asked.kind != Kind::kWait) return &lanes_.ForCalls();
  asked.wait = {budgets().waits, asked.bytes.payer()};
  Lane* lane = lanes_.ForAWait(limits_.waits_per_lane_max);
  if (lane != nullptr && asked.wait.HasRoomFor(1)) {
    asked.wait.Resize(1);
    return lane;
  }
  asked.wait.CountRefusal();
  return nullptr;
}

void ClusterGateway::BeginStop() {
  is_stopping_ = true;
  wants_turn_ = true;
  for (const auto& [id, asked] : asked_) {
    if (asked.kind == Kind::kWait && asked.lane != nullptr && !asked.taking->granted)
      asked.lane->client().Cancel(platform_.Now(), asked.call);
  }
}

bool ClusterGateway::IsIdle() const {
  const auto is_awaited = [](const auto& each) {
    return each.second.kind != Kind::kWatch && (each.second.on_reply || each.second.on_read);
  };
  return std::ranges::none_of(asked_, is_awaited) && at_stop_.empty() &&
         std::min(short_work_.next_wakeup(), long_work_.next_wakeup()) == paxos::kNever &&
         awaiting_.UpTo(std::max(heard_, server_.applied())).empty();
}

void ClusterGateway::GiveUpCalls() {
  std::vector<std::uint64_t> sent;
  for (const auto& [id, asked] : asked_) {
    if (asked.on_reply && !asked.keeping) sent.push_back(id);
  }
  for (const std::uint64_t id : sent)
    GiveUp(id, {paxos::ErrorCode::kTimeout, "this server stops; the outcome is unknown"});
}

void ClusterGateway::FollowQuorum() {
  const bool was_cut_off =
      std::exchange(is_cut_off_, server_.quorum_watch().is_cut_off() || !CheckNoFork(server_).ok());
  if (was_cut_off || !is_cut_off_) return;
  if (when_cut_off_) when_cut_off_();
  std::vector<std::uint64_t> sent;
  for (const auto& [id, asked] : asked_) {
    if (asked.lane != nullptr) sent.push_back(id);
  }
  for (const std::uint64_t id : sent) GiveUp(id, UnknownSinceCutOff());
}

void ClusterGateway::FollowRules() {
  for (const auto& [id, why] : permitted_waits_.FindForbidden()) GiveUp(id, why);
}

// A callback that waits again is called in a later turn, also while this server is cut off.
void ClusterGateway::FollowApplied() {
  const paxos::CommandIndex due = is_cut_off_ ? paxos::CommandIndex{UINT64_MAX} : server_.applied();
  for (const std::uint64_t id : awaiting_.UpTo(due)) {
    std::optional<AppliedWaits::Wait> wait = awaiting_.Remove(id);
    if (!wait) continue;
    paxos::Status status = wait->index <= server_.applied() ? paxos::Status::Ok() : CheckReady();
    short_work_.RunOrAdd({id, id}, std::bind_front(std::move(wait->on_applied), std::move(status)));
  }
}

// Followers learn of a commit with the leader's next message, which in a quiet cluster is its next
// heartbeat. Their watchers should not wait that long, and a read makes the leader send one.
void ClusterGateway::SpreadChanges() {
  const Revision newest = server_.locks().key_history().newest();
  if (spreading_ != 0 || std::exchange(spread_, newest) == newest) return;
  if (leader_ != server_.node().replica().options().self) return;
  spreading_ = ++last_id_;
  lanes_.ForLargeAnswers().Read(platform_.Now(), spreading_, GetTotals{}, kPatience);
  wants_turn_ = true;
}

// The clock may also have missed that much, so a grant that is on its way may be later than it
// seems.
void ClusterGateway::OnResume(paxos::Instant /*now*/) {
  clock_excess_ += paxos::kResumeErrorMax;
  for (auto& [id, asked] : asked_) asked.sent -= paxos::kResumeErrorMax;
}

// It comes after the turns of the lanes. What a callback has given to a lane whose turn was over
// leaves in the next turn, which then begins at once.
paxos::Instant ClusterGateway::OnTurn(paxos::Instant now) {
  const std::optional<paxos::NodeId> leader = LeaderOf(server_.node());
  if (leader && leader != leader_) ++leader_changes_;
  leader_ = leader;
  lanes_.FollowMembers();
  FollowQuorum();
  FollowRules();
  is_calling_back_ = true;
  while (is_stopping_ && !at_stop_.empty())
    at_stop_.extract(at_stop_.begin()).mapped()(WaitIsOver());
  FollowApplied();
  short_work_.EndTurn();
  long_work_.EndTurn();
  is_calling_back_ = false;
  SpreadChanges();
  for (auto& [id, why] : std::exchange(refusals_, {})) Finish(id, std::move(why));
  if (std::exchange(wants_turn_, false)) return now;
  return std::max(now, std::min(short_work_.next_wakeup(), long_work_.next_wakeup()));
}

// ---- from a lane back to the door that asked ------------------------------------------------

void ClusterGateway::OnResult(std::uint64_t id, const CallResult& result) {
  if (id == spreading_) spreading_ = 0;
  FollowRules();
  const auto found = asked_.find(id);
  if (found == asked_.end()) return;
  Asked& asked = found->second;
  if (asked.keeping) return OnDeadline(id, asked, result);
  if (const auto* read = std::get_if<ReadResult>(&result)) {
    if (asked.kind != Kind::kWatch) heard_ = std::max(heard_, read->index);
    auto finish = [this, id, own = *read]() mutable { FinishRead(id, std::move(own)); };
    is_calling_back_ = true;
    if (std::holds_alternative<LeaseView>(read->reply))
      finish();
    else
      short_work_.RunOrAdd({++last_id_, asked.connection}, std::move(finish));
    is_calling_back_ = false;
    return;
  }
  if (const auto* edited = std::get_if<Edited>(&result)) heard_ = std::max(heard_, edited->version);
  CountIfFull(asked, result);
  const auto* error = std::get_if<CallError>(&result);
  const std::string trouble = error != nullptr ? asked.lane->trouble() : std::string();
  if (!asked.taking) return Finish(id, ReplyOf(result, trouble));
  const bool has_waited = asked.taking->waits && !asked.taking->granted && asked.lane->is_open();
  if (error != nullptr && error->why == CallFailure::kTimedOut && has_waited)
    return Finish(id, OperationReply(BusyAt(asked.taking->name)));
  if (error != nullptr && error->why == CallFailure::kCancelled && has_waited && is_stopping_)
    return Finish(id, WaitIsOver());
  OnTake(id, asked, ReplyOf(result, trouble));
}

void ClusterGateway::FinishRead(std::uint64_t id, ReadResult read) {
  const auto removed = asked_.extract(asked_.find(id));
  Asked& done = removed.mapped();
  done.bytes = {};
  if (done.restricted) access_.Conceal(*done.restricted, read.reply);
  if (done.on_read) done.on_read(std::move(read));
}

void ClusterGateway::CountIfFull(const Asked& asked, const CallResult& result) {
  if (lockservice::detail::LacksRoomForKeys(result))
    budgets().keys.CountRefusal(asked.bytes.payer());
  if (lockservice::detail::LacksRoomForLocks(result))
    budgets().locks.CountRefusal(asked.bytes.payer());
}

void ClusterGateway::OnDeadline(std::uint64_t id, Asked& asked, const CallResult& result) {
  const auto* read = std::get_if<ReadResult>(&result);
  const auto* view = read != nullptr ? std::get_if<LeaseView>(&read->reply) : nullptr;
  if (view == nullptr || !asked.on_reply)
    return Finish(id, StatusOf({CallFailure::kTimedOut}, asked.lane->trouble()));
  LeaseCall call = std::move(*std::exchange(asked.keeping, nullptr));
  call.action = leasing::AfterRead(std::get<KeepHeld>(call.action), *view, read->index);
  asked.lane = &lanes_.ForCalls();
  asked.call = asked.lane->Call(platform_.Now(), id, std::move(call), kPatience);
  wants_turn_ = true;
}

// `reply` is that of the take, or of a renewal after it.
void ClusterGateway::OnTake(std::uint64_t id, Asked& asked, paxos::Result<OperationReply>&& reply) {
  Taking& taking = *asked.taking;
  // Whoever has tried and gone may have seen on another connection that it holds the lock.
  const bool is_unheard = !asked.on_reply && taking.waits;
  if (!reply.has_value() && taking.granted) {
    if (is_unheard) CloseUnheard(asked.tenant, taking.granted->lease);
    return Finish(id, GrantedInVain());
  }
  if (!reply.has_value() || !taking.ttl) return Finish(id, std::move(reply));
  const auto* leased = std::get_if<Leased>(&*reply);
  if (leased == nullptr) {
    if (taking.granted) return Finish(id, OperationReply(BusyAt(taking.name)));  // it has expired
    return Finish(id, std::move(reply));
  }
  if (taking.IsCutShort(*leased)) {
    if (taking.granted) return Finish(id, GrantedInVain());
    return Finish(id, std::move(reply));
  }
  if (!taking.granted) taking.granted = *leased;
  taking.granted->ttl = leased->ttl;
  if (is_unheard) CloseUnheard(asked.tenant, leased->lease);

  const paxos::Instant now = platform_.Now();
  judged_at_ = now;
  const bool is_fresh = *taking.ttl == kEndless || (leased->ttl == *taking.ttl &&
                                                    now - asked.sent <= LatenessMax(*taking.ttl));
  if (is_fresh || !asked.on_reply) return Finish(id, OperationReply(*std::move(taking.granted)));
  if (++taking.renewals > kLateRenewalsMax) return Finish(id, GrantedInVain());
  asked.sent = now;
  asked.lane = &lanes_.ForCalls();
  asked.call = asked.lane->Call(now, id, LeaseCall{asked.tenant, taking.Renewal()}, kPatience);
  wants_turn_ = true;
}

void ClusterGateway::CloseUnheard(const Tenant& tenant, LeaseId lease) {
  lanes_.ForCalls().Call(platform_.Now(), 0, LeaseCall{tenant, CloseLease{lease}}, kPatience);
  wants_turn_ = true;
}

Denied ClusterGateway::BusyAt(const std::string& name) const {
  auto view = std::get<LockView>(server_.locks().Answer(GetLock{name}));
  return {std::move(view.holder), view.waiting, Denial::kBusy, name};
}

// A read comes here only with an error.
void ClusterGateway::Finish(std::uint64_t id, paxos::Result<OperationReply>&& reply) {
  const auto removed = asked_.extract(asked_.find(id));
  Asked& asked = removed.mapped();
  asked.bytes = {};  // the callback may ask again
  asked.wait = {};
  permitted_waits_.Remove(id);
  if (asked.audited) asked.audited->End(reply);
  if (!asked.on_read && !asked.on_reply) return;
  if (asked.restricted && reply.has_value()) access_.Conceal(*asked.restricted, *reply);
  DoorCounts& counts = CountsOf(asked.tenant.door);
  if (!reply.has_value()) {
    static_cast<void>(Count(asked.tenant.door, reply.error()));
  } else if (asked.taking && std::holds_alternative<Leased>(*reply)) {
    CountGrant(asked.tenant.door,
               (asked.taking->granted ? judged_at_ : platform_.Now()) - asked.came);
  } else if (asked.taking) {
    ++counts.busy;
  }
  is_calling_back_ = true;
  if (asked.on_reply) {
    asked.on_reply(std::move(reply));
  } else {
    const bool is_unanswered = reply.error().code() == paxos::ErrorCode::kTimeout;
    asked.on_read(is_unanswered
                      ? paxos::Status(paxos::ErrorCode::kUnavailable, "no leader answered in time")
                      : reply.error());
  }
  is_calling_back_ = false;
}

// The client is told at once, while its lock may still be renewed at another server. For the lane
// it is as if the client had gone.
void ClusterGateway::GiveUp(std::uint64_t id, const paxos::Status& why) {
  const auto found = asked_.find(id);
  if (found == asked_.end()) return;
  const Asked& asked = found->second;
  const OnReply on_reply = asked.on_reply;
  const OnRead on_read = asked.on_read;
  if (!on_reply && !on_read) return;
  const paxos::Status told =
      Count(asked.tenant.door, on_read || asked.keeping ? CheckReady() : why);
  Forget(id);
  is_calling_back_ = true;
  on_reply ? on_reply(told) : on_read(told);
  is_calling_back_ = false;
}

void ClusterGateway::CountGrant(Door door, paxos::Duration waited) {
  DoorCounts& counts = CountsOf(door);
  const double seconds = std::chrono::duration<double>(waited).count();
  const auto* bucket =
      std::lower_bound(kWaitBucketSeconds.begin(), kWaitBucketSeconds.end(), seconds);
  ++counts.grants;
  ++counts.waits.at(static_cast<std::size_t>(bucket - kWaitBucketSeconds.begin()));
  counts.wait_seconds += seconds;
}

paxos::Status ClusterGateway::Count(Door door, paxos::Status status) {
  if (status.code() == paxos::ErrorCode::kNotPermitted) {
    ++CountsOf(door).forbidden;
  } else if (!status.ok() && status.code() != paxos::ErrorCode::kInvalidArgument) {
    ++CountsOf(door).failures;
  }
  return status;
}

}  // namespace lockservice::doors
