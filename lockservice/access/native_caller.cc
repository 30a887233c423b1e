#include "lockservice/access/native_caller.h"

#include <utility>
#include <variant>

#include "lockservice/access/renewals.h"
#include "lockservice/access/secrets.h"
#include "lockservice/server/inventory.h"

namespace lockservice {
namespace {

// A call that is sent again with another id is answered only under the newer one.
constexpr std::size_t kAuditedCallsMax = 4096;
constexpr std::size_t kUnansweredCallsMax = 4096;

StatusResult WithoutDetails(const StatusResult& status) {
  return {.node = status.node,
          .name = status.name,
          .role = status.role,
          .leader = status.leader,
          .leader_address = status.leader_address,
          .has_details = false,
          .http_url = status.http_url,
          .redis_address = status.redis_address,
          .verdict = status.verdict ? std::optional(paxos::detail::WithoutDetails(*status.verdict))
                                    : std::nullopt};
}

void RemoveDetails(MembersResult& result) {
  result.has_details = false;
  result.members.chosen = {};
  for (paxos::MemberStatus& member : result.members.members) {
    if (member.health) member.health->chosen = {};
  }
}

std::optional<LeaseId> LeaseGrantedIn(const std::string& encoded) {
  auto result = *paxos::Decode<paxos::SessionResult>(encoded);
  if (const auto* cancelled = std::get_if<paxos::CallCancelled>(&result))
    result = *paxos::Decode<paxos::SessionResult>(cancelled->target_reply);
  const auto* answered = std::get_if<paxos::CallAnswered>(&result);
  if (answered == nullptr) return std::nullopt;
  const auto reply = *paxos::Decode<OperationReply>(answered->payload);
  const auto* leased = std::get_if<Leased>(&reply);
  return leased != nullptr && leased->taken ? std::optional(leased->lease) : std::nullopt;
}

void EndWith(AuditedCall& call, const paxos::SessionResult& result) {
  if (const auto* error = std::get_if<paxos::SessionError>(&result))
    return call.End("failed", Name(*error));
  const auto* answered = std::get_if<paxos::CallAnswered>(&result);
  if (answered == nullptr) return call.End("done");
  call.End(paxos::Decode<OperationReply>(answered->payload));
}

}  // namespace

// ---- requests -------------------------------------------------------------------------------

paxos::Status NativeCaller::LogIn(std::string token) {
  if (!std::exchange(may_log_in_, false))
    return {paxos::ErrorCode::kDamaged, "a login that is not the first request"};
  if (token.size() > kTokenBytesMax) {
    return {paxos::ErrorCode::kDamaged,
            "a token of more than " + std::to_string(kTokenBytesMax) + " bytes"};
  }
  credentials_.token = std::move(token);
  return paxos::Status::Ok();
}

// A client that was refused is judged again at its next request, since the rules may have changed.
paxos::Status NativeCaller::Admit() {
  if (caller_ && caller_->is_server && !IsMember())
    return access_.Refuse(*caller_, {"login"}, "this server was removed from the cluster");
  if (caller_) return paxos::Status::Ok();
  may_log_in_ = false;
  paxos::Result<Caller> caller = access_.Admit(credentials_);
  if (!caller.has_value()) return caller.error();
  caller_ = *std::move(caller);
  credentials_ = {};
  if (access_.rules() || caller_->is_server) owner_ = OwnerFor(caller_->user);
  return paxos::Status::Ok();
}

Clearance NativeCaller::Clear(Request& request, Role role) {
  // The server reads nothing but ties under this id. They only restrict their sender, and must hold
  // also if new rules admit the sender later.
  if (request.id == paxos::detail::kTieRequest) return {};
  if (const paxos::Status admitted = Admit(); !admitted.ok())
    return {.refusal = Forbid(request.body, admitted.message())};
  Clearance clearance =
      access_.rules() || caller_->is_server ? ClearByRules(request.body) : Clearance{};
  if (role == Role::kLeader && !clearance.refusal) ClearRenewal(request, clearance);
  if (role == Role::kLeader && !clearance.refusal && !clearance.call_refusal) Follow(request);
  if (ChangeAudit::IsFor(request.body)) {
    clearance.on_change = [this, asked = request.body](const ChangeResult& result) {
      changes_.OnResult(access_, *caller_, asked, result);
    };
  }
  return clearance;
}

// The sessions of servers have an owner too, or any user could end the waits at a door. They get
// it also without rules, since they may outlast a change to rules.
Clearance NativeCaller::ClearByRules(RequestBody& body) {
  if (auto* open = std::get_if<OpenRequest>(&body)) open->nonce = OwnedNonce(owner_, open->nonce);
  if (caller_->is_server) return {};
  if (const paxos::Status may = access_.Permit(*caller_, DemandOf(body)); !may.ok())
    return {.refusal = Forbid(body, may.message())};
  Clearance clearance;
  if (!access_.RightsOf(*caller_).administers) clearance.owner = owner_;
  if (const auto* call = std::get_if<CallRequest>(&body)) {
    const paxos::Status may = access_.Permit(*caller_, call->operation);
    if (!may.ok()) clearance.call_refusal = detail::ForbidCall(may.message());
  }
  return clearance;
}

// Each call renews its session. What a call adds is checked with that call, so a busy session's
// names are checked again only under new rules, and once a second for calls that were under way.
void NativeCaller::ClearRenewal(const Request& request, Clearance& clearance) {
  if (state_ == nullptr || !access_.Restricts(*caller_)) return;
  const std::optional<paxos::SessionId> session = SessionUsedBy(request.body);
  if (!session || std::holds_alternative<CloseRequest>(request.body)) return;
  const std::optional<paxos::Nonce> nonce = state_->sessions().nonce(*session);
  const bool is_own = nonce && OwnerIn(*nonce).value_or(owner_) == owner_;
  const auto* call = std::get_if<CallRequest>(&request.body);
  const Checked checked{*session, access_.rules_version()};
  const bool is_due = call == nullptr || kept_ != checked ||
                      state_->log_time() - kept_at_ >= std::chrono::seconds{1};
  if (is_own && is_due) {
    const paxos::Status may = detail::PermitKeeping(access_, *caller_, *state_, *session);
    kept_ = may.ok() ? checked : Checked{};
    kept_at_ = state_->log_time();
    if (!may.ok()) clearance.refusal = Forbid(request.body, may.message());
  }
  if (clearance.refusal || std::holds_alternative<KeepAliveRequest>(request.body)) return;
  if (call != nullptr && !clearance.call_refusal) {
    const paxos::Status may = detail::PermitRenewals(access_, *caller_, *state_, call->operation);
    if (!may.ok()) clearance.call_refusal = detail::ForbidCall(may.message());
  }
  // [X1] A cancel or a refused call can bring the grant of a sending that older rules let in.
  const bool is_permitted = call != nullptr && !clearance.call_refusal;
  if (unanswered_.size() >= kUnansweredCallsMax) unanswered_.erase(unanswered_.begin());
  unanswered_.insert_or_assign(request.id, is_permitted ? checked : Checked{*session});
}

bool NativeCaller::AdministersSessionOfAnother(paxos::SessionId session) const {
  if (state_ == nullptr || !access_.rules() || !access_.RightsOf(*caller_).administers)
    return false;
  const std::optional<paxos::Nonce> nonce = state_->sessions().nonce(session);
  return nonce && OwnerIn(*nonce).value_or(owner_) != owner_;
}

// An entry that is pushed out is written with an unknown outcome, so no request goes without a
// line.
void NativeCaller::Follow(const Request& request) {
  if (caller_->is_server) return;
  const auto* call = std::get_if<CallRequest>(&request.body);
  if (call == nullptr && !std::holds_alternative<CloseRequest>(request.body)) return;
  const paxos::SessionId session = *SessionUsedBy(request.body);
  std::unique_ptr<AuditedCall> audited = call != nullptr
                                             ? access_.Follow(*caller_, call->operation)
                                             : access_.Follow(*caller_, DemandOf(request.body));
  if (audited == nullptr && AdministersSessionOfAnother(session)) {
    Demand demand = call != nullptr ? DemandOf(call->operation) : DemandOf(request.body);
    if (demand.audited == Audited::kWithAll) demand.audited = Audited::kAlways;
    audited = access_.Follow(*caller_, demand);
  }
  if (audited == nullptr) return;
  const bool removes_another = audited->session() != paxos::SessionId{};
  if (!removes_another) audited->set_session(session);
  if (state_ != nullptr && (removes_another || call == nullptr))
    audited->set_names(
        detail::Inventory(state_->locks(), state_->sessions()).LocksOf(audited->session()));
  if (audited_.size() >= kAuditedCallsMax) audited_.erase(audited_.begin());
  audited_.insert_or_assign(request.id, std::move(audited));
}

paxos::Status NativeCaller::Permit(const BackupRequest& request) {
  if (paxos::Status admitted = Admit(); !admitted.ok()) return admitted;
  const Demand demand = DemandOf(request);
  if (paxos::Status may = access_.Permit(*caller_, demand); !may.ok()) return may;
  const bool is_another = request.snapshot.mark == paxos::Slot{};
  if (std::exchange(has_begun_backup_, true) && !is_another) return paxos::Status::Ok();
  if (const auto audited = access_.Follow(*caller_, demand)) audited->End("begun");
  return paxos::Status::Ok();
}

// ---- responses ------------------------------------------------------------------------------

void NativeCaller::Review(OutgoingResponse& response) {
  if (!caller_ || (audited_.empty() && !access_.Restricts(*caller_))) return;
  if (response.id == paxos::detail::kTieRequest) return;
  ReviewGrant(response);
  if (auto* body = std::get_if<ResponseBody>(&response.body)) return ReviewOwn(response.id, *body);
  ReviewOfSessions(response.id, std::get<paxos::ServerAnswer>(response.body));
}

// Only the client can withdraw a call. So the grant is withheld, and ends with its session or
// lease.
void NativeCaller::ReviewGrant(OutgoingResponse& response) {
  const auto* answer = std::get_if<paxos::ServerAnswer>(&response.body);
  if (answer != nullptr && std::holds_alternative<Waiting>(*answer)) return;
  const auto asked = unanswered_.extract(response.id);
  const auto* encoded = std::get_if<paxos::EncodedResult>(answer);
  if (!asked || encoded == nullptr || asked.mapped().rules_version == access_.rules_version())
    return;
  const paxos::SessionId holder = LeaseGrantedIn(encoded->result).value_or(asked.mapped().session);
  const paxos::Status may = detail::PermitKeeping(access_, *caller_, *state_, holder);
  if (may.ok()) return;
  kept_ = {};
  response.body = ResponseBody(detail::ForbidSession(may.message()));
}

void NativeCaller::ReviewOwn(RequestId id, ResponseBody& body) {
  if (auto* read = std::get_if<ReadResult>(&body)) return access_.Conceal(*caller_, read->reply);
  if (auto* stale = std::get_if<StaleResult>(&body)) return access_.Conceal(*caller_, stale->reply);
  if (auto* status = std::get_if<StatusResult>(&body)) {
    if (!access_.RightsOf(*caller_).administers) *status = WithoutDetails(*status);
    return;
  }
  if (auto* members = std::get_if<MembersResult>(&body)) {
    if (!access_.RightsOf(*caller_).administers) RemoveDetails(*members);
    return;
  }
  const auto audited = audited_.extract(id);
  const auto* refused = std::get_if<Refused>(&body);
  if (refused != nullptr && refused->reason == paxos::ErrorReason::kOfAnotherUser)
    static_cast<void>(access_.Refuse(*caller_, {"use session"}, std::string(kOfAnotherUser)));
  if (audited.empty()) return;
  if (refused != nullptr) audited.mapped()->End("failed", refused->why);
  if (const auto* result = std::get_if<CommandResult>(&body))
    EndWith(*audited.mapped(), result->result);
}

// After NotLeader or a reason to retry, the outcome is unknown here.
void NativeCaller::ReviewOfSessions(RequestId id, paxos::ServerAnswer& answer) {
  if (std::holds_alternative<Waiting>(answer)) return;
  auto* encoded = std::get_if<paxos::EncodedResult>(&answer);
  if (const auto audited = audited_.extract(id)) {
    if (const auto* refused = std::get_if<Refused>(&answer))
      audited.mapped()->End("failed", refused->why);
    if (encoded != nullptr)
      EndWith(*audited.mapped(), *paxos::Decode<paxos::SessionResult>(encoded->result));
  }
  if (encoded != nullptr && !access_.ReadsAll(*caller_))
    encoded->result = Concealed(encoded->result);
}

// `result` is an encoded SessionResult. That of a Cancel holds another one.
std::string NativeCaller::Concealed(const std::string& result) const {
  auto decoded = *paxos::Decode<paxos::SessionResult>(result);
  if (auto* cancelled = std::get_if<paxos::CallCancelled>(&decoded)) {
    // No client cancels a Cancel, and a chain of them could be nested as deep as it likes.
    const auto target = paxos::Decode<paxos::SessionResult>(cancelled->target_reply);
    cancelled->target_reply = std::holds_alternative<paxos::CallCancelled>(*target)
                                  ? paxos::EncodeResult(paxos::SessionError::kBadCommand)
                                  : Concealed(cancelled->target_reply);
  } else if (auto* answered = std::get_if<paxos::CallAnswered>(&decoded)) {
    auto reply = *paxos::Decode<OperationReply>(answered->payload);
    access_.Conceal(*caller_, reply);
    answered->payload = paxos::Encode(reply);
  }
  return paxos::EncodeResult(decoded);
}

}  // namespace lockservice
