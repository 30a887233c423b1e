#include "service/tools/verify.h"

#include <optional>
#include <thread>
#include <utility>

#include "net/clients/server_walk.h"
#include "net/loop/address.h"
#include "net/loop/clock.h"
#include "service/common/shortage.h"
#include "service/tools/backup_link.h"

namespace paxos::service::detail {
namespace {

using paxos::detail::ComparisonAnswer;
using paxos::detail::ComparisonRequest;

constexpr std::chrono::milliseconds kBetweenPolls{50};
// A member that was marked by an earlier comparison clears its mark once it has heard of this one.
constexpr std::chrono::seconds kTimeToLiftMark{3};

// Until the comparison is over, or this server turns out not to lead.
Result<ComparisonAnswer> AwaitComparison(const std::string& endpoint,
                                         const BackupSource& source) try {
  BackupLink link(endpoint, source);
  const Instant began = net::Now();
  Instant last_work = began;
  bool has_said = false;
  for (ComparisonRequest request;; std::this_thread::sleep_for(kBetweenPolls)) {
    Result<ComparisonAnswer> answer = link.Ask(request);
    if (!answer || answer->since == Slot{}) return answer;
    request.since = answer->since;
    const StateComparison& seen = answer->comparison;
    const Instant now = net::Now();
    if (seen.Has(Likeness::kSaving) && now - began < kSavingMax) {
      last_work = now;
      if (now - began > std::chrono::seconds{2} && !std::exchange(has_said, true))
        source.say("waiting: the servers write their states down");
      continue;
    }
    const bool is_late = now - last_work > source.patience;
    const bool may_change =
        seen.Has(Likeness::kBehind) ||
        (paxos::detail::DifferOnlyByReplies(seen) && now - last_work < kTimeToLiftMark);
    if (seen.slot >= request.since && (is_late || !may_change)) return answer;
    if (is_late) return Status(ErrorCode::kUnavailable, "it leads, but gets no entry chosen");
  }
} catch (const std::system_error& error) {
  return StatusOfShortage("ask the cluster", error);
}

// Asks each server once, and the leaders that they name.
Result<StateComparison> CompareAtAny(const BackupSource& source, StateComparison& fork) {
  net::detail::ServerWalk walk(source.endpoints);
  std::optional<Status> refusal;
  bool has_answer = false;
  while (const std::optional<std::string> endpoint = walk.Next()) {
    const Result<ComparisonAnswer> answer = AwaitComparison(*endpoint, source);
    has_answer = has_answer || answer.has_value();
    if (!answer && answer.error().code() == ErrorCode::kNotPermitted &&
        answer.error().reason() != ErrorReason::kNoSuchGroup)
      refusal = answer.error();
    if (answer && answer->is_final) {
      return Status(ErrorCode::kInvalidArgument, "cannot compare the states: " + answer->obstacle)
          .WithReason(ErrorReason::kNotComparable);
    }
    if (answer && answer->since != Slot{}) return answer->comparison;
    if (answer && answer->comparison.Has(Likeness::kForked)) fork = answer->comparison;
    if (answer && net::ParseAddress(answer->leader)) walk.Learn(answer->leader);
    const std::string why = answer ? answer->obstacle : answer.error().message();
    walk.NoteTrouble(*endpoint, why.empty() ? "it does not lead" : why);
  }
  return refusal && !has_answer ? *refusal : Status(ErrorCode::kUnavailable, walk.troubles());
}

// Nobody may lead for a moment, and a new cluster has yet to raise its level.
Result<StateComparison> CompareOnce(const BackupSource& source) {
  StateComparison fork;
  Result<StateComparison> result = CompareAtAny(source, fork);
  const Instant end = net::Now() + source.patience;
  while (!result && result.error().code() == ErrorCode::kUnavailable && net::Now() < end) {
    std::this_thread::sleep_for(4 * kBetweenPolls);
    result = CompareAtAny(source, fork);
  }
  return result || fork.members.empty() ? result : fork;
}

}  // namespace

Result<StateComparison> VerifyStates(const BackupSource& source) {
  for (const std::string& endpoint : source.endpoints)
    if (const auto address = net::ParseAddress(endpoint); !address) return address.error();
  Result<StateComparison> result = CompareOnce(source);
  for (int again = 1; again <= 2; ++again) {
    if (!result || !result->Has(Likeness::kSkipped) || !result->Complaint().empty()) break;
    source.say("a server was busy: comparing again");
    std::this_thread::sleep_for(again * std::chrono::seconds{2});
    result = CompareOnce(source);
  }
  return result;
}

}  // namespace paxos::service::detail
