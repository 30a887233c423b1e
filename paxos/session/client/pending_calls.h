// The calls of a SessionClient, and how each of them ends: once for its user, and only with what
// the log has decided. A call that was sent is withdrawn by a cancel, whose answer says which of
// the two came first (S14).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/session/ascending_map.h"
#include "paxos/session/client/ended_call.h"
#include "paxos/session/client_call_table.h"

namespace paxos::detail {

class PendingCalls : public BasicCallTable<ClientCall, AscendingMap<CallId, ClientCall>> {
 public:
  // ---- new calls
  CallId Enqueue(ClientCall&& call, Instant deadline);
  // A call of the client's own, which nobody waits for.
  CallId SubmitQuietly(SessionRequestBody body, CallStage stage);
  // A call that ends at once.
  CallId Fail(CallFailure why, std::string message);

  // ---- sending
  // Gives a call or a cancel its seq, and what it says of earlier calls, unless it has them [X1].
  void Number(ClientCall& call, std::optional<SessionId> session, std::uint64_t window);
  // The servers' window has no room for the call, which is to be sent again.
  void OnSeqTooFar(CallId id);

  // ---- ends. Tell keeps the call, and so does CompleteUnsure.
  void Tell(CallId id, CallEnd end);
  void Complete(CallId id, CallEnd end);
  void CompleteAnswered(CallId id, ClientCall& call, std::string_view reply);
  void CompleteWithdrawn(CallId id);
  void CompleteUnsure(CallId id);
  void CompleteCutOff(CallId id);
  void CompleteAllOfSession(const CallError& error);
  void GiveUpWithdrawals();
  void GiveUpClosing(const std::set<SessionId>& sessions);
  // The ends that the user has not taken yet.
  [[nodiscard]] std::vector<EndedCall>& ended() { return ended_; }

  // ---- cancels
  // True: from here on, the call awaits the answer to a cancel.
  bool Withdraw(CallId id, Withdrawal why);
  void CancelRefused(CallId id, const Refused& refused);
  void OnCancelRefused(std::uint64_t target, const std::string& why);

  // ---- searches through all calls
  std::optional<CallId> FindWait(std::uint64_t seq);
  std::optional<CallId> OldestSentQuestion();
  std::set<SessionId> ClosingSessions();

 private:
  void RepeatRefusedTarget(CallId id);
  void EndUnsureWait(std::uint64_t seq, const std::string& why);

  std::vector<EndedCall> ended_;
};

}  // namespace paxos::detail
