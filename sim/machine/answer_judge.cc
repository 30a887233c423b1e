#include "sim/machine/answer_judge.h"

#include "paxos/check.h"
#include "paxos/session/tie.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

namespace {

// It fits the smallest slot that a seed draws.
constexpr std::size_t kSmallCallBytesMax = 100;

}  // namespace

AnswerJudge::Open& AnswerJudge::Find(const Asker& asker) {
  const auto found = open_.find({asker.connection, asker.request});
  PAXOS_CHECK("INV-43", found != open_.end(), Verbatim{"no such request is owed an answer"},
              asker.connection, asker.request);
  return found->second;
}

void AnswerJudge::OnRequest(const Asker& asker, const SessionRequestBody& body) {
  Open& request = open_[{asker.connection, asker.request}];
  ++request.sendings;
  request.must_be_pending = true;
  if (const auto* call = std::get_if<SessionCall>(&body))
    request.call = CallKey{call->session, call->seq};
  if (const auto* cancel = std::get_if<CancelCall>(&body))
    request.call = CallKey{cancel->session, cancel->seq};
  if (!request.call) return;
  request.is_small_call = Encode(body).size() <= kSmallCallBytesMax;
  for (auto& [other_asker, other] : open_) {
    if (&other == &request || other.call != request.call) continue;
    (other_asker.first > asker.connection ? request : other).must_be_pending = false;
  }
}

void AnswerJudge::OnPassedOn(const Asker& asker) { Find(asker).must_be_pending = false; }

void AnswerJudge::OnRefused(const Asker& to) {
  const auto found = open_.find({to.connection, to.request});
  PAXOS_CHECK("INV-43", found == open_.end() || !found->second.is_small_call,
              Verbatim{"a call is refused without a cause"}, to.connection, to.request);
}

void AnswerJudge::OnFinalAnswer(const Asker& to) {
  const bool is_notice = to.request == RequestId{} || to.request == paxos::detail::kTieRequest;
  if (is_notice) return;
  Open& request = Find(to);
  request.must_be_pending = false;
  if (--request.sendings == 0) open_.erase({to.connection, to.request});
}

void AnswerJudge::OnDisconnect(ConnectionId connection) {
  std::erase_if(open_, [&](const auto& each) { return each.first.first == connection; });
}

void AnswerJudge::OnTurnEnd(const paxos::detail::PendingRequests& pending) {
  if (open_.empty() && pending.size() == 0) return;
  std::size_t count = 0;
  pending.ForEach([&](const PendingRequest& each) {
    ++count;
    if (each.IsOrphan()) return;
    Open& request = Find(each.asker);
    request.is_pending = true;
    const CallKey* call = each.call();
    if (call != nullptr) PAXOS_CHECK("INV-43", request.call == *call, request.call, *call);
  });
  PAXOS_CHECK("INV-43", count == pending.size(), count, pending.size());
  for (auto& [asker, request] : open_) {
    const bool is_kept = std::exchange(request.is_pending, false) || !request.must_be_pending;
    PAXOS_CHECK("INV-43", is_kept, Verbatim{"a request is forgotten"}, asker.first, asker.second);
  }
}

}  // namespace paxos::sim::detail
