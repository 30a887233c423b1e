#include "paxos/reasons.h"

#include <array>

namespace paxos::detail {
namespace {

// A refusal may quote what the client has sent, so there only the beginning counts.
enum class Where : std::uint8_t { kAtBeginning, kAnywhere };

struct ReleasedWords {
  Said in{};
  Where where{};
  std::string_view words{};
  ErrorReason reason{};
};

// The first row that fits counts. No row may change or be added: later reasons come as numbers. Our
// servers must go on saying these words, since released clients look for them.
constexpr auto kReleasedWords = [] {
  using enum Said;
  using enum Where;
  using enum ErrorReason;
  return std::to_array<ReleasedWords>({
      {kRefusal, kAtBeginning,
       "not all servers are upgraded yet: this works once all of them have run this version "
       "together",
       kOldServers},
      {kRefusal, kAtBeginning, "this server does not know that question", kOldServers},
      {kRefusal, kAtBeginning, "the log is full", kLogFull},
      {kRefusal, kAtBeginning, "not permitted: the session cannot be used: ", kSessionForbidden},
      {kRefusal, kAtBeginning, "not permitted: ", kForbidden},
      {kRefusal, kAtBeginning, "the call has taken effect, but ", kReplyTooLarge},
      {kChange, kAnywhere, "an earlier change is under way", kEarlierChange},
      {kChange, kAnywhere, "run this version together", kOldServers},
      {kChange, kAnywhere, "would lose its quorum", kMembersNotReady},
      {kChange, kAnywhere, "is down or behind", kMembersNotReady},
      {kChange, kAnywhere, "no other voter is ready to lead", kMembersNotReady},
      {kChange, kAnywhere, "does not vote", kMembersNotReady},
      {kChange, kAnywhere, "a handover has just failed", kMembersNotReady},
      {kCondemnation, kAnywhere, "holds writes up to 0,", kEmptyDisk},
  });
}();

}  // namespace

ErrorReason ReasonOr(std::optional<ErrorReason> stated, Said in, std::string_view words) {
  if (stated) return *stated;
  for (const ReleasedWords& row : kReleasedWords) {
    const bool fits = row.where == Where::kAtBeginning
                          ? words.starts_with(row.words)
                          : words.find(row.words) != std::string_view::npos;
    if (row.in == in && fits) return row.reason;
  }
  return ErrorReason::kUnspecified;
}

bool IsReleasedAdviceOnFork(std::string_view next_step) {
  return next_step.find("Stop the servers of both sides, keep all directories") !=
         std::string_view::npos;
}

}  // namespace paxos::detail
