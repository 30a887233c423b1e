#include "lockservice/client/recipes/latch_io.h"

#include <algorithm>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/client/recipes/watch_io.h"

namespace lockservice {
namespace {

std::uint32_t StepsLeft(std::uint32_t count, std::int64_t made) {
  return count - static_cast<std::uint32_t>(std::clamp<std::int64_t>(made, 0, count));
}

paxos::Result<std::int64_t> StepsMade(const std::string& name, const std::string& bytes) {
  if (const std::optional<std::int64_t> made = NumberInValue(bytes)) return *made;
  return paxos::Status(paxos::ErrorCode::kInvalidArgument,
                       name + ": the value is not a number; give the latch another name");
}

// Each content that the value had. So a reset hides no opening from those who wait.
std::vector<std::string> ContentsIn(const WatchUpdate& update) {
  std::vector<std::string> contents;
  if (update.state)
    contents.push_back(update.state->values.empty() ? "0" : update.state->values.front().bytes);
  for (const Event& event : update.events) {
    if (event.change == Change::kPut) contents.push_back(event.data);
  }
  return contents;
}

}  // namespace

paxos::Result<std::uint32_t> Latch::CountDown(std::uint32_t steps) {
  const Deniable<std::int64_t> made = Value(session_, name_).Add(steps);
  if (!made.has_value()) return made.error();
  return StepsLeft(count_, *made);
}

paxos::Result<std::uint32_t> Latch::Remaining() {
  const auto value = Value(session_, name_).Get();
  if (!value.has_value()) return value.error();
  if (value->version == Version{}) return count_;
  const paxos::Result<std::int64_t> made = StepsMade(name_, value->bytes);
  if (!made.has_value()) return made.error();
  return StepsLeft(count_, *made);
}

paxos::Status Latch::Wait(const WaitOptions& wait) {
  const WaitDeadline deadline(wait);
  Watch watch(session_, {name_});
  do {
    const paxos::Result<WatchUpdate> update = watch.Next(deadline.Rest());
    if (!update.has_value()) return update.error().Annotate(name_);
    for (const std::string& bytes : ContentsIn(*update)) {
      const paxos::Result<std::int64_t> made = StepsMade(name_, bytes);
      if (!made.has_value()) return made.error();
      if (*made >= count_) return paxos::Status::Ok();
    }
  } while (!deadline.HasPassed());
  return WaitTimedOut().Annotate(name_);
}

paxos::Status Latch::Reset() {
  if (const auto left = Remaining(); !left.has_value()) return left.error();
  const Deniable<Version> deleted = Value(session_, name_).Delete();
  return deleted.has_value() ? paxos::Status::Ok() : deleted.error();
}

}  // namespace lockservice
