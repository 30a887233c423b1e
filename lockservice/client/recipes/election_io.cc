#include "lockservice/client/recipes/election_io.h"

#include "lockservice/client/deadline_io.h"
#include "lockservice/objects/leader.h"

namespace lockservice {
namespace {

std::optional<Elected> ElectedIn(const LockDetail& lock) {
  const Holder* leader = detail::LeaderOf(lock);
  if (leader == nullptr) return std::nullopt;
  return Elected{leader->note.substr(0, kBusyNoteBytesMax), leader->token, leader->session};
}

bool EndsOffice(const Event& event) {
  return event.mode == Mode::kExclusive &&
         (EndsHold(event.change) || event.change == Change::kBroken ||
          event.change == Change::kLeft);
}

}  // namespace

paxos::Result<std::optional<Elected>> LeaderWatch::Next(const WaitOptions& wait) {
  for (const WaitDeadline deadline(wait); untold_.empty() || MayHaveSuccessor();) {
    // The rest of a command is there already, so it needs no wait.
    const bool reads_rest = !untold_.empty();
    const std::uint64_t cluster_changes = watch_.cluster_changes_;
    const paxos::Result<WatchUpdate> update = watch_.Next(
        reads_rest ? WaitOptions{std::chrono::milliseconds{0}, wait.cancel} : deadline.Rest());
    if (cluster_changes != watch_.cluster_changes_) {  // tokens and indexes repeat there
      if (noted_ != Token{}) noted_.reset();
      vacated_.reset();
    }
    if (update.has_value() && update->state) {
      if (paxos::Status read = HearState(*update->state, wait.cancel); !read.ok()) return read;
    } else if (update.has_value()) {
      Hear(*update);
    } else if (!reads_rest || update.error().code() != paxos::ErrorCode::kTimeout) {
      return update.error();
    }
    if (untold_.empty() && deadline.HasPassed()) return WaitTimedOut().WithoutEffect();
  }
  std::optional<Elected> next = std::move(untold_.front());
  untold_.pop_front();
  return next;
}

// Whether the next thing to tell is a vacancy, and the page has ended inside its command.
bool LeaderWatch::MayHaveSuccessor() const {
  return untold_.size() == 1 && vacated_ && *watch_.position() < EndOf(*vacated_);
}

// A state does not show how its lock is held. So this reads the lock again, and goes on from there.
paxos::Status LeaderWatch::HearState(const WatchedState& state, const std::stop_token& cancel) {
  if (state.locks.empty()) {
    Note(std::nullopt);
    return paxos::Status::Ok();
  }
  watch_.SkipToState();
  const auto lock = watch_.observer_.ReadAs<LockDetail>(DescribeLock{watch_.options_.name}, cancel);
  if (!lock.has_value()) return lock.error();
  watch_.options_.after = EndOf(lock->index);
  Note(ElectedIn(*lock));
  return paxos::Status::Ok();
}

// One command ends a leader's hold and grants the next one. That is one change of the leader.
void LeaderWatch::Hear(const WatchUpdate& update) {
  for (const Event& event : update.events) {
    // Several contenders can hold at once, and only the state says which is the oldest (S34).
    if (IsOfRecipe(event.mode)) {
      vacated_.reset();
      return watch_.SkipToState();
    }
    if (EndsOffice(event) && event.token == noted_) {
      Note(std::nullopt);
      vacated_ = event.position.index;
    } else if (event.change == Change::kGranted && event.mode == Mode::kExclusive) {
      if (std::exchange(vacated_, std::nullopt) == event.position.index) untold_.pop_back();
      Note(Elected{event.data, event.token, event.session});
    }
  }
}

void LeaderWatch::Note(const std::optional<Elected>& leader) {
  const Token generation = leader ? leader->generation : Token{};
  if (std::exchange(noted_, generation) != generation) untold_.push_back(leader);
}

paxos::Result<Lock> Election::Campaign(std::string note, const WaitOptions& wait) {
  if (auto valid = ValidateSize("the note", note, kBusyNoteBytesMax); !valid.ok())
    return valid.WithoutEffect();
  return session_.Acquire(name_, {std::move(note), wait.timeout, wait.cancel});
}

paxos::Result<std::optional<Elected>> Election::Leader() {
  const auto lock = session_.ReadAs<LockDetail>(DescribeLock{name_});
  if (!lock.has_value()) return lock.error();
  return ElectedIn(*lock);
}

}  // namespace lockservice
