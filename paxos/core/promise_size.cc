#include "paxos/core/promise_size.h"

#include <algorithm>
#include <string>

namespace paxos::detail {

Status CheckPromiseFits(const ReplicaOptions& options, std::uint64_t message_bytes_max) {
  // A vote has a slot and a ballot beside its entry, and a message an envelope and a prefix.
  constexpr std::uint64_t kVoteMargin = 32;
  constexpr std::uint64_t kMessageMargin = 128;
  const std::uint64_t room = message_bytes_max - std::min(message_bytes_max, kMessageMargin);
  const std::uint64_t vote = std::min<std::uint64_t>(options.batch_bytes_max, room) + kVoteMargin;
  const std::uint64_t alpha_max = room / (2 * vote);
  if (options.alpha <= alpha_max) return Status::Ok();
  const std::string advice = alpha_max == 0
                                 ? "no alpha would do"
                                 : "an alpha of " + std::to_string(alpha_max) + " or less would do";
  return {ErrorCode::kInvalidArgument,
          "with an alpha of " + std::to_string(options.alpha) + " and a batch_bytes_max of " +
              std::to_string(options.batch_bytes_max) + ", a Promise may not fit the " +
              std::to_string(message_bytes_max) +
              " bytes of a message, and an election could fail for good: " + advice};
}

}  // namespace paxos::detail
