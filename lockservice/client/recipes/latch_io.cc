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
  return detail::Mistake(name + ": the value is not a number; give the latch another name");
}

// None: the latch's name leaves no room for it.
std::optional<std::string> TallyName(const std::string& name) {
  std::string tally = name + "/.latch";
  return tally.size() <= kNameBytesMax ? std::optional(std::move(tally)) : std::nullopt;
}

// A value that CountDown has made was last written together with its tally, which is no less.
// Clients before release 0.3 keep no tally, so their latches are known only by fitting the count.
paxos::Status CheckIsLatch(const ValueView& value, const ValueView& tally, std::uint32_t count) {
  if (value.version == Version{}) return paxos::Status::Ok();
  const paxos::Result<std::int64_t> made = StepsMade(value.name, value.bytes);
  if (!made.has_value()) return made.error();
  const bool is_tallied =
      tally.version == value.version && NumberInValue(tally.bytes).value_or(-1) >= *made;
  if (is_tallied || (*made > 0 && *made <= count)) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument,
          value.name + ": the value " + value.bytes +
              " is not known to be a latch, and stays. For a latch of a client before release 0.3, "
              "give its number of steps; `lockctl value delete` deletes any value"};
}

// A refusal is committed too, without writes: a step between the two reads would look foreign.
Deniable<TransactionResult> TryReset(Session& session, const std::string& name,
                                     std::uint32_t count) {
  Transaction reset(session);
  const paxos::Result<ValueView> value = reset.Get(name);
  if (!value.has_value()) return value.error();
  const std::optional<std::string> tally_name = TallyName(name);
  paxos::Result<ValueView> tally = ValueView{};
  if (tally_name) tally = reset.Get(*tally_name);
  if (!tally.has_value()) return tally.error();
  const paxos::Status is_latch = CheckIsLatch(*value, *tally, count);
  if (is_latch.ok()) reset.Delete(name);
  if (is_latch.ok() && tally_name) reset.Delete(*tally_name);
  Deniable<TransactionResult> done = reset.Commit();
  if (done.has_value() && !is_latch.ok()) return is_latch.WithoutEffect();
  return done;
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
  Transaction down(session_);
  down.Add(name_, steps);
  if (const auto tally = TallyName(name_)) down.Add(*tally, steps);
  const Deniable<TransactionResult> done = down.Commit();
  if (!done.has_value()) return done.error();
  if (done->sums.empty()) return paxos::Status(paxos::ErrorCode::kInternal, "no sum was answered");
  return StepsLeft(count_, done->sums.front());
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
  return WaitTimedOut().Annotate(name_).WithoutEffect();
}

paxos::Status Latch::Reset() {
  for (;;) {
    const Deniable<TransactionResult> done = TryReset(session_, name_, count_);
    if (done.has_value()) return paxos::Status::Ok();
    if (!done.IsDenied(Denial::kVersionDiffers)) return done.error();
  }
}

}  // namespace lockservice
