#include "paxos/session/client/options.h"

namespace paxos {
namespace {

Status Invalid(const char* option, const char* why) {
  return {ErrorCode::kInvalidArgument, std::string(option) + ": " + why};
}

}  // namespace

Status SessionClientOptions::Validate() const {
  if (endpoints.empty()) return Invalid("endpoints", "at least one is needed");
  if (epsilon < Duration{0}) return Invalid("epsilon", "must not be negative");
  if (wait_check_interval <= Duration{0}) return Invalid("wait_check_interval", "must be positive");
  if (connect_timeout <= Duration{0}) return Invalid("connect_timeout", "must be positive");
  if (answer_timeout <= Duration{0}) return Invalid("answer_timeout", "must be positive");
  if (backoff_min <= Duration{1}) return Invalid("backoff_min", "must be positive");
  if (backoff_max < backoff_min) return Invalid("backoff_max", "is below backoff_min");
  if (window == 0) return Invalid("window", "must be positive");
  if (calls_max == 0) return Invalid("calls_max", "must be positive");
  return Status::Ok();
}

}  // namespace paxos
