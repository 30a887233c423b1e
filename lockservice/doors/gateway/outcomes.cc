#include "lockservice/doors/gateway/outcomes.h"

#include <variant>

#include "lockservice/client/denial.h"
#include "lockservice/objects/one_of.h"
#include "lockservice/server/checks.h"

namespace lockservice::doors {
namespace {

struct ResultAsReply {
  template <lockservice::detail::OneOf<LockError, Granted, Busy, Released, Touched, Taken, Denied,
                                       Committed, Leased, Edited>
                Reply>
  paxos::Result<OperationReply> operator()(const Reply& reply) const {
    return OperationReply(reply);
  }
  template <lockservice::detail::OneOf<CallError, paxos::SessionOpened, paxos::SessionClosed,
                                       ReadResult, StaleResult, StatusResult, Ensured>
                NoReply>
  paxos::Result<OperationReply> operator()(const NoReply& /*result*/) const {
    return paxos::Status(paxos::ErrorCode::kTimeout, "an answer of another kind");
  }
};

}  // namespace

paxos::Status StatusOf(const CallError& error, const std::string& trouble) {
  using paxos::ErrorCode;
  const std::string why = trouble.empty() ? "" : " (" + trouble + ")";
  switch (error.why) {
    case CallFailure::kTimedOut:
    case CallFailure::kCancelled:
    case CallFailure::kNoSession:
      return {ErrorCode::kUnavailable, "no leader answered in time; nothing was done" + why};
    case CallFailure::kSessionLost:
    case CallFailure::kUnreachable:
      return {ErrorCode::kTimeout, "no leader answered in time; the outcome is unknown" + why};
    case CallFailure::kOverloaded:
      return {FailureOf(error).reason() == paxos::ErrorReason::kOldServers ? ErrorCode::kUnavailable
                                                                           : ErrorCode::kOverloaded,
              error.message};
    case CallFailure::kRefused:
      if (!IsForbidden(error)) break;
      return {ErrorCode::kUnavailable, "the leader refuses this server: " + error.message};
  }
  return {ErrorCode::kInvalidArgument, error.message};
}

paxos::Result<OperationReply> ReplyOf(const CallResult& result, const std::string& trouble) {
  if (const auto* error = std::get_if<CallError>(&result)) return StatusOf(*error, trouble);
  if (std::holds_alternative<LockError>(result)) {
    const paxos::Status why = FailureOf(result);
    if (why.code() == paxos::ErrorCode::kOverloaded)
      return paxos::Status(why.code(), why.message() + "; try later");
  }
  return std::visit(ResultAsReply{}, result);
}

paxos::Result<KeyPage> ReadKeysFor(const Caller& caller, const ReadKeys& read,
                                   const LockTable& table, Access& access) {
  const bool is_of_lease = read.lease != LeaseId{};
  paxos::Status fit = Validate(read.list.span);
  if (fit.ok() && access.Restricts(caller)) fit = access.Permit(caller, DemandOf(read));
  if (!fit.ok()) return fit;
  std::optional<KeyPage> page = table.Read(read);
  if (!page) return paxos::Status(paxos::ErrorCode::kNotFound, "that revision is forgotten");
  if (!is_of_lease) return *std::move(page);
  std::erase_if(page->keys, [&rights = access.RightsOf(caller)](const KeyRecord& key) {
    return !IsMet({Right::kRead, Reach::kName, key.name}, rights);
  });
  page->count = page->keys.size();
  return *std::move(page);
}

paxos::Result<OperationReply> RefusedRenewal(const Operation& operation, paxos::Status why) {
  if (!std::holds_alternative<RenewLease>(std::get<LeaseCall>(operation).action)) return why;
  return OperationReply(LockError::kNotHeld);
}

paxos::Status UnknownSinceCutOff() {
  return {paxos::ErrorCode::kTimeout,
          "this server is cut off from the majority; the outcome is unknown"};
}

paxos::Status CheckQuery(const Query& query) {
  const std::optional<Refused> refused = RefuseMalformed(ReadRequest{query});
  if (!refused) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument, refused->why};
}

// The others would take locks for the session of a lane.
paxos::Status CheckOperation(const Operation& operation) {
  const auto* transact = std::get_if<Transact>(&operation);
  const bool is_for_doors = std::holds_alternative<LeaseCall>(operation) ||
                            std::holds_alternative<Break>(operation) ||
                            (transact != nullptr && !transact->take && transact->gives.empty());
  if (!is_for_doors) return {paxos::ErrorCode::kInvalidArgument, "this needs a session"};
  return ValidateNewOperation(operation);
}

}  // namespace lockservice::doors
