#include "lockservice/client/client.h"

#include <utility>

#include "lockservice/objects/one_of.h"
#include "lockservice/reason.h"
#include "paxos/codec/archive.h"
#include "paxos/session/in_order.h"

namespace lockservice {

using paxos::Duration;
using paxos::Instant;
using paxos::WhenLate;
using std::chrono::milliseconds;

namespace {

// A server closes a connection that brings more than kRequestBytesMax. What a request names of
// other calls has room beside its payload.
paxos::CalledService LockService() {
  constexpr std::size_t kAnsweredBytesMax = 16 * 1024;
  return {.no_effect = paxos::Encode(Operation(Touch{})),
          .payload_bytes_max = kRequestBytesMax - kAnsweredBytesMax};
}

// What a session client wants to ask, in the lock service's words. Payloads are its own user's, so
// they decode. They are read in place, since moving a variant is slow.
struct InOwnWords {
  RequestBody& own;
  RequestId id;

  void operator()(paxos::SessionCall& call) const {
    auto& request = own.emplace<CallRequest>();
    request.session = call.session;
    request.seq = call.seq;
    request.answered_below = call.answered_below;
    request.unanswered = std::move(call.unanswered);
    paxos::BinaryReader(call.payload).Read(request.operation);
  }
  void operator()(paxos::Question& question) const {
    if (id == paxos::detail::kTieRequest) {
      own = ReadRequest{detail::OpaqueQuery{std::move(question.payload)}};
    } else if (question.payload.empty()) {
      own = StatusRequest{};
    } else {
      paxos::BinaryReader(question.payload).Read(own);
    }
  }
  template <class Body>
  void operator()(Body& body) const {
    own = std::move(body);
  }
};

CallError Unreadable() {
  return {CallFailure::kUnreachable, "a server answered what this client cannot read"};
}

CallError AsUsersHearIt(CallError error, const std::string& why_session_is_forbidden) {
  if (error.why == CallFailure::kRefused &&
      detail::ReadRefusal({error.message, error.reason}).code() == paxos::ErrorCode::kOverloaded)
    error.why = CallFailure::kOverloaded;
  if (error.why == CallFailure::kSessionLost && !why_session_is_forbidden.empty())
    error = {error.why, why_session_is_forbidden, paxos::ErrorReason::kSessionForbidden};
  return error;
}

// An answer to a read stays where it is: Client::Hear gets it.
struct ForSessions {
  template <detail::OneOf<ReadResult, StaleResult, StatusResult> Result>
  paxos::SessionAnswer operator()(const Result& /*result*/) const {
    return paxos::QuestionAnswered{};
  }
  template <detail::OneOf<CommandResult, Waiting, NotLeader, RetryReason, Refused> Answer>
  paxos::SessionAnswer operator()(const Answer& answer) const {
    return answer;
  }
  // No call of this client asks for these.
  template <detail::OneOf<MembersResult, ChangeResult> AboutMembers>
  paxos::SessionAnswer operator()(const AboutMembers& /*result*/) const {
    return Refused{"an answer that was not asked for"};
  }
};

}  // namespace

Client::Client(const ClientOptions& options) : calls_(options, LockService()) {}

// ---- calls ----------------------------------------------------------------------------------

CallId Client::Open(Instant now, milliseconds ttl, std::optional<Duration> timeout) {
  const CallId id = calls_.Open(now, ttl, timeout);
  Advance(now);
  return id;
}

void Client::Adopt(Instant now, paxos::SessionId session, milliseconds ttl,
                   std::optional<std::uint64_t> first_seq) {
  calls_.Adopt(session, ttl, first_seq);
  holdings_.Begin(Holdings::Session::kAdopted);
  why_session_is_forbidden_.clear();
  Advance(now);
}

CallId Client::Close(Instant now, std::optional<Duration> timeout) {
  const CallId id = calls_.Close(now, timeout);
  Advance(now);
  return id;
}

CallId Client::Acquire(Instant now, AcquireOptions acquire) {
  if (!IsKnown(acquire.mode)) {
    const CallId id = calls_.Fail(CallFailure::kRefused, "an acquire either tries or waits");
    Hear(nullptr);
    return id;
  }
  const CallId id = Submit(now,
                           lockservice::Acquire{std::move(acquire.name), acquire.owner,
                                                acquire.mode, std::move(acquire.note)},
                           WhenLate::kWithdraw, acquire.timeout);
  Advance(now);
  return id;
}

CallId Client::Release(Instant now, ReleaseOptions release) {
  const HoldingKey key{release.name, release.owner};
  if (holdings_.HasGivenBack(key, release.token)) {
    const CallId id = calls_.Fail(CallFailure::kRefused,
                                  "it was released as often as it was acquired");  // [S10]
    Hear(nullptr);
    return id;
  }
  const CallId id =
      Submit(now, lockservice::Release{std::move(release.name), release.owner, release.token},
             WhenLate::kGoOn, release.timeout);
  if (calls_.IsPending(id)) holdings_.OnReleasing(key, release.token);
  Advance(now);
  return id;
}

CallId Client::Touch(Instant now, std::optional<Duration> timeout) {
  const CallId id = Submit(now, lockservice::Touch{}, WhenLate::kGoOn, timeout);
  Advance(now);
  return id;
}

CallId Client::Read(Instant now, Query query, std::optional<Duration> timeout) {
  const CallId id =
      calls_.Ask(now, paxos::Encode(RequestBody(ReadRequest{std::move(query)})), timeout);
  Advance(now);
  return id;
}

CallId Client::Call(Instant now, Operation operation, std::optional<Duration> timeout) {
  if (const auto* acquire = std::get_if<lockservice::Acquire>(&operation))
    return Acquire(now, {acquire->name, acquire->owner, acquire->mode, acquire->note, timeout});
  if (const auto* release = std::get_if<lockservice::Release>(&operation))
    return Release(now, {release->name, release->owner, release->token, timeout});
  const paxos::Status valid = ValidateNewOperation(operation);
  const CallId id = valid.ok() ? CallInBatch(now, operation, timeout)
                               : calls_.Fail(CallFailure::kRefused, valid.message());
  Advance(now);
  return id;
}

CallId Client::CallValid(Instant now, const Operation& operation, std::optional<Duration> timeout) {
  const CallId id = CallInBatch(now, operation, timeout);
  Advance(now);
  return id;
}

CallId Client::CallInBatch(Instant now, const Operation& operation,
                           std::optional<Duration> timeout) {
  const auto* lease = detail::Find<LeaseCall>(operation);
  const bool takes = lease != nullptr
                         ? TakesSomething(*lease)
                         : detail::Find<Take>(operation) != nullptr ||
                               detail::Find<lockservice::Acquire>(operation) != nullptr;
  const auto when_late = takes ? WhenLate::kWithdraw : WhenLate::kGoOn;
  const CallId id = Submit(now, operation, when_late, timeout);
  valid_calls_.emplace_back(id, detail::BurdenOf(operation));
  batched_at_ = now;
  return id;
}

CallId Client::ReadLocal(Instant now, Query query, LocalReadOptions options,
                         std::optional<Duration> timeout) {
  if (std::holds_alternative<Check>(query)) options.max_age = Duration{0};  // [S05]
  if (!options.max_age) return ReadStale(now, std::move(query), timeout);
  if (auto* events = std::get_if<ReadEvents>(&query)) events->wait = {};
  const RequestBody request = LocalReadRequest{std::move(query), *options.max_age};
  const CallId id = calls_.Ask(now, paxos::Encode(request), timeout);
  Advance(now);
  return id;
}

CallId Client::ReadStale(Instant now, Query query, std::optional<Duration> timeout) {
  const CallId id =
      calls_.Ask(now, paxos::Encode(RequestBody(StaleReadRequest{std::move(query)})), timeout);
  Advance(now);
  return id;
}

void Client::StopReading(Instant now, CallId read) {
  calls_.StopAsking(read);
  Advance(now);
}

CallId Client::Status(Instant now, std::optional<Duration> timeout) {
  const CallId id = calls_.Ask(now, "", timeout);
  Advance(now);
  return id;
}

CallId Client::Ensure(Instant now, Duration min_remaining, std::optional<Duration> timeout) {
  const CallId id = calls_.Ensure(now, min_remaining, timeout);
  Advance(now);
  return id;
}

void Client::Cancel(Instant now, CallId acquire) {
  calls_.Cancel(now, acquire);
  Advance(now);
}

std::optional<Token> Client::Holds(std::string_view name, OwnerId owner, Instant now) const {
  if (state(now) != SessionState::kSafe) return std::nullopt;
  const auto found = holdings().find(HoldingKey{std::string(name), owner});
  return found == holdings().end() ? std::nullopt : std::optional(found->second.token);
}

CallId Client::Submit(Instant now, const Operation& operation, WhenLate when_late,
                      std::optional<Duration> timeout) {
  return calls_.Call(now, paxos::Encode(operation), when_late, timeout);
}

// ---- the network and time -------------------------------------------------------------------

void Client::OnConnected(Instant now, LinkId link) {
  calls_.OnConnected(link);
  Advance(now);
}

void Client::OnConnectedWithTies(Instant now, LinkId link) {
  calls_.OnConnectedWithTies(link);
  Advance(now);
}

void Client::OnDisconnected(Instant now, LinkId link) {
  calls_.OnDisconnected(now, link);
  Advance(now);
}

void Client::OnResponse(Instant now, LinkId link, const Response& response) {
  const auto* refused = std::get_if<Refused>(&response.body);
  if (refused != nullptr && detail::ForbidsSession(ReasonOf(*refused)) &&
      calls_.validity().IsOpen()) {
    // An earlier sending may have taken a lock. Only the end of the session surely gives it back.
    const CommandResult expired{paxos::SessionError::kExpired};
    calls_.OnAnswer(now, link, response.id, expired);
    if (!calls_.validity().IsOpen()) why_session_is_forbidden_ = refused->why;
    return Advance(now);
  }
  calls_.OnAnswer(now, link, response.id, std::visit(ForSessions{}, response.body));
  Advance(now, &response.body);
}

void Client::OnTime(Instant now) { Advance(now); }

void Client::OnResume(Instant now) {
  calls_.OnResume(now);
  Advance(now);
}

Instant Client::next_wakeup() const { return batched_at_ ? *batched_at_ : calls_.next_wakeup(); }

void Client::SendNear(Instant now, detail::NearServer::Port& port) {
  if (batched_at_) Advance(now);
  auto valid = valid_calls_.begin();
  for (paxos::SessionRequest& request : calls_.TakeRequests()) {
    const CallId id(request.id.value());
    const bool is_call = request.id != paxos::detail::kTieRequest;
    while (is_call && valid != valid_calls_.end() && valid->first < id) ++valid;
    if (valid != valid_calls_.end() && valid->first == id &&
        port.SendValid(now, request.id, std::get<paxos::SessionCall>(request.body), valid->second))
      continue;
    Request own{request.id};
    std::visit(InOwnWords{own.body, own.id}, request.body);
    port.Send(now, std::move(own));
  }
  valid_calls_.clear();
}

ClientOutput Client::TakeOutput() {
  if (batched_at_) Advance(*batched_at_);
  ClientOutput output;
  valid_calls_.clear();
  output.done = paxos::detail::TakeLeavingRoom(done_);
  if (!calls_.has_output()) return output;
  paxos::SessionClientOutput wanted = calls_.TakeOutput();
  output.disconnect = wanted.disconnect;
  output.connect = std::move(wanted.connect);
  output.send.reserve(wanted.send.size());
  for (paxos::SessionRequest& request : wanted.send) {
    Request& own = output.send.emplace_back();
    own.id = request.id;
    std::visit(InOwnWords{own.body, own.id}, request.body);
  }
  output.states = std::move(wanted.states);
  return output;
}

// ---- what comes of calls --------------------------------------------------------------------

// What an answer leads to is sent with the rest.
void Client::Advance(Instant now, const ResponseBody* answer) {
  Hear(answer);
  // A short wait for a free lock must be sent before its time runs out, however long the turn was.
  if (const auto at = std::exchange(batched_at_, std::nullopt); at && *at < now)
    calls_.Advance(*at);
  calls_.Advance(now);
  Hear(nullptr);
}

void Client::Hear(const ResponseBody* answer) {
  // A new cluster answers before it has an id, and tells that later.
  if (answered_by_ == paxos::InstanceId{}) answered_by_ = instance();
  for (const paxos::EndedCall& call : calls_.TakeEnded()) {
    if (const auto* answered = std::get_if<paxos::CallAnswered>(&call.end)) {
      OnReply(call, answered->payload);
    } else if (std::holds_alternative<paxos::QuestionAnswered>(call.end)) {
      OnRead(call, *answer);
    } else if (const auto* error = std::get_if<CallError>(&call.end)) {
      Complete(call, AsUsersHearIt(*error, why_session_is_forbidden_));
    } else if (const auto* opened = std::get_if<paxos::SessionOpened>(&call.end)) {
      if (instance() != paxos::InstanceId{}) NoteAnsweringCluster();
      holdings_.Begin(Holdings::Session::kOpenedHere);
      why_session_is_forbidden_.clear();
      Complete(call, *opened);
    } else if (const auto* ensured = std::get_if<Ensured>(&call.end)) {
      Complete(call, *ensured);
    } else {
      Complete(call, paxos::SessionClosed{});
    }
  }
  if (!calls_.validity().IsOpen()) holdings_.End();
}

void Client::OnReply(const paxos::EndedCall& call, const std::string& payload) {
  const auto reply = paxos::Decode<OperationReply>(payload);
  if (!reply.has_value()) return Complete(call, Unreadable());
  // What a lease holds is no holding of this session.
  if (const auto* leased = std::get_if<Leased>(&*reply)) return Complete(call, *leased);
  const Operation asked = *paxos::Decode<Operation>(call.asked);
  // [U1] It was valid, so the log's level is too low for it.
  if (NeedsObjectsLevel(asked) && *reply == OperationReply(LockError::kBadOperation))
    return Complete(call, CallError{CallFailure::kOverloaded, std::string(kNotUpgraded),
                                    paxos::ErrorReason::kOldServers});
  if (call.audience == paxos::Audience::kNobody) GiveBackTaken(asked, *reply);
  const auto* granted = std::get_if<Granted>(&*reply);
  const auto* acquire = detail::Find<lockservice::Acquire>(asked);
  const auto* release = std::get_if<lockservice::Release>(&asked);
  if (granted != nullptr && acquire != nullptr) OnGranted(call, *acquire, granted->token);
  if (release != nullptr) OnReleased(*release, *reply);
  std::visit([&](const auto& each) { Complete(call, each); }, *reply);
}

// A grant that nobody waits for any more is given back (S14).
void Client::OnGranted(const paxos::EndedCall& call, const lockservice::Acquire& acquire,
                       Token token) {
  if (!call.IsToBeUndone())
    return holdings_.OnGranted(HoldingKey{acquire.name, acquire.owner}, token);
  calls_.CallUnheard(
      paxos::Encode(Operation(lockservice::Release{acquire.name, acquire.owner, token})));
}

// [S14] A durable lock that was taken over is left behind again, and not freed. What a lease has
// taken stays with it: its client may have learned of the grant in another way.
void Client::GiveBackTaken(const Operation& asked, const OperationReply& reply) {
  const auto* take = detail::Find<Take>(asked);
  const auto* taken = std::get_if<Taken>(&reply);
  const auto* transact = detail::Find<Transact>(asked);
  const auto* committed = std::get_if<Committed>(&reply);
  if (transact != nullptr && transact->take) take = &*transact->take;
  if (committed != nullptr && committed->taken) taken = &*committed->taken;
  if (take == nullptr || taken == nullptr) return;
  calls_.CallUnheard(paxos::Encode(Operation(Give{take->claims, take->owner, taken->token, true})));
}

void Client::OnReleased(const lockservice::Release& release, const OperationReply& reply) {
  const auto* released = std::get_if<Released>(&reply);
  const bool some_is_left = released != nullptr && released->count > 0;
  if (!some_is_left) holdings_.OnOver(HoldingKey{release.name, release.owner}, release.token);
}

void Client::OnRead(const paxos::EndedCall& call, const ResponseBody& answer) {
  if (std::holds_alternative<ReadResult>(answer)) NoteAnsweringCluster();
  const bool asked_status = call.asked.empty();
  if (const auto* read = std::get_if<ReadResult>(&answer); read != nullptr && !asked_status)
    return Complete(call, *read);
  if (const auto* stale = std::get_if<StaleResult>(&answer); stale != nullptr && !asked_status)
    return Complete(call, *stale);
  if (const auto* status = std::get_if<StatusResult>(&answer); status != nullptr && asked_status)
    return Complete(call, *status);
  Complete(call, Unreadable());
}

// A server tells its id before it answers a linearizable read, so one without an id is not lagging.
void Client::NoteAnsweringCluster() {
  if (answered_by_ != paxos::InstanceId{} && answered_by_ != instance()) ++cluster_changes_;
  answered_by_ = instance();
}

void Client::Complete(const paxos::EndedCall& call, CallResult&& result) {
  if (call.audience == paxos::Audience::kUser) done_.push_back({call.call, std::move(result)});
}

}  // namespace lockservice
