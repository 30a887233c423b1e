#include "lockservice/client/recipes/barrier_io.h"

#include <algorithm>
#include <set>
#include <vector>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/client/recipes/watch_io.h"
#include "lockservice/client/session_thread_io.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

// The command that opens a round names each party twice, and must fit a request.
constexpr std::size_t kPartyBytesBesideName = 60;
constexpr std::size_t kRoundBytesMax = 40'000;

// Those that wait for so many parties, the oldest first. The oldest of all says how many are right.
paxos::Result<std::vector<ValueView>> WaitingParties(Session& session, const std::string& prefix,
                                                     std::uint32_t parties) {
  auto all = ReadAllValues(session, prefix);
  if (!all.has_value()) return all;
  std::erase_if(*all, [&](const ValueView& party) {
    return party.bytes == "0" || party.name.find('/', prefix.size()) != std::string::npos;
  });
  std::sort(all->begin(), all->end(),
            [](const auto& a, const auto& b) { return a.version < b.version; });
  const auto differs = [&](const ValueView& party) {
    return party.bytes != std::to_string(parties);
  };
  if (!all->empty() && differs(all->front()))
    return Status(ErrorCode::kInvalidArgument,
                  "others wait for " + all->front().bytes + " parties; ask with the same number");
  std::erase_if(*all, differs);
  return all;
}

// Keeps `inside` the names of the round's parties that have not left.
void FollowRound(Version round, const WatchUpdate& update, std::set<std::string>& inside) {
  if (update.state) {
    inside.clear();
    for (const ValueView& party : update.state->values) {
      if (party.version == round) inside.insert(party.name);
    }
  }
  for (const Event& event : update.events) {
    if (IsOfValue(event.change)) inside.erase(event.name);
  }
}

Status PartyIsGone() {
  return Status(
             ErrorCode::kUnavailable,
             "the party's value has ended with its session, or was deleted; open another session")
      .WithReason(paxos::ErrorReason::kSessionEnded);
}

}  // namespace

paxos::Result<Version> Barrier::Wait(const WaitOptions& wait) {
  return DoubleBarrier(session_, name_, parties_).Enter(wait);
}

DoubleBarrier::DoubleBarrier(Session& session, std::string name, std::uint32_t parties)
    : session_(session), name_(std::move(name)), prefix_(name_ + "/party/"), parties_(parties) {}

DoubleBarrier::~DoubleBarrier() { static_cast<void>(RemoveOwn()); }

// ---- entering -------------------------------------------------------------------------------

paxos::Result<Version> DoubleBarrier::Enter(const WaitOptions& wait) {
  if (const Status valid = ValidateEntry(); !valid.ok())
    return valid.Annotate(name_).WithoutEffect();
  round_ = {};
  if (const Status removed = RemoveOwn(); !removed.ok()) return removed.Annotate(name_);
  // A delete of the name before may still be on its way.
  own_ = prefix_ + ShortText(session_.id()) + "-" + ShortText(session_.NewOwner());
  const paxos::Result<Version> round = Arrive(wait);
  if (round.has_value()) return round_ = *round;
  static_cast<void>(RemoveOwn());
  return round.error().Annotate(name_);
}

Status DoubleBarrier::ValidateEntry() const {
  if (has_value_ && round_ != Version{})
    return {ErrorCode::kInvalidArgument, "leave before you enter again"};
  if (name_.empty()) return ValidateName(name_);
  const std::size_t most =
      std::min<std::size_t>(kPartiesMax, kRoundBytesMax / (name_.size() + kPartyBytesBesideName));
  if (parties_ == 0 || parties_ > most)
    return {ErrorCode::kInvalidArgument,
            "a barrier with a name of this length has 1 to " + std::to_string(most) + " parties"};
  return ValidateSize("the name", name_, kNameBytesMax - kPartyBytesBesideName);
}

paxos::Result<Version> DoubleBarrier::Arrive(const WaitOptions& wait) {
  const WaitDeadline deadline(wait);
  const paxos::Result<Version> arrival = PutOwn();
  if (!arrival.has_value()) return arrival.error();
  if (const Status opened = OpenIfComplete(*arrival); !opened.ok())
    return Withdraw(*arrival, opened);
  const paxos::Result<Version> round = AwaitRound(*arrival, deadline.Rest());
  return round.has_value() ? round : Withdraw(*arrival, round.error());
}

paxos::Result<Version> DoubleBarrier::PutOwn() {
  const Transact put{.owner = session_.NewOwner(),
                     .writes = {PutValue{own_, std::to_string(parties_), true}}};
  const auto done =
      ReplyAs<Committed>(session_.thread_->Perform(put, {}, {.undo = DeletionOfOwn()}));
  if (!done.has_value()) return done.error();
  has_value_ = true;
  return done->version;
}

// The last of any N parties sees them all. So nobody else has to look again while it waits.
Status DoubleBarrier::OpenIfComplete(Version arrival) {
  for (;;) {
    auto waiting = WaitingParties(session_, prefix_, parties_);
    if (!waiting.has_value()) return waiting.error();
    if (waiting->size() < parties_ || waiting->front().version > arrival) return Status::Ok();
    waiting->resize(parties_);
    // A Put would take the value from its party's session, and an Add does not.
    Transaction opening(session_);
    for (const ValueView& party : *waiting)
      opening.IfVersion(party.name, party.version).Add(party.name, -std::int64_t{parties_});
    const auto done = opening.Commit();
    if (!done.has_value() && !done.IsDenied(Denial::kVersionDiffers)) return done.error();
  }
}

paxos::Result<Version> DoubleBarrier::AwaitRound(Version arrival, const WaitOptions& wait) {
  const WaitDeadline deadline(wait);
  for (Watch watch(session_, {.name = own_, .after = EndOf(arrival)});;) {
    if (const auto update = watch.Next(deadline.Rest()); !update.has_value()) return update.error();
    const auto own = Value(session_, own_).Get();
    if (!own.has_value()) return own.error();
    if (own->version == Version{}) return PartyIsGone();
    if (own->version != arrival) return own->version;
  }
}

// The log decides what came first. If it was the opening, the party has passed after all.
paxos::Result<Version> DoubleBarrier::Withdraw(Version arrival, const Status& why) {
  const Deniable<Version> deleted = Value(session_, own_).Delete(arrival);
  if (deleted.has_value()) {
    has_value_ = false;
    return why;
  }
  if (!deleted.IsDenied(Denial::kVersionDiffers)) return deleted.error().WithUnknownEffect();
  if (deleted.denied()->version == Version{}) return PartyIsGone();
  return deleted.denied()->version;
}

// ---- leaving --------------------------------------------------------------------------------

Status DoubleBarrier::Leave(const WaitOptions& wait) {
  if (round_ == Version{}) return detail::Mistake(name_ + ": enter before you leave");
  const WaitDeadline deadline(wait);
  if (const Status removed = RemoveOwn(); !removed.ok()) return removed.Annotate(name_);
  Watch watch(session_, {.name = prefix_, .is_prefix = true});
  const std::uint64_t cluster_changes = session_.cluster_changes();
  std::set<std::string> inside;
  do {
    const paxos::Result<WatchUpdate> update = watch.Next(deadline.Rest());
    if (!update.has_value()) return update.error().Annotate(name_).WithUnknownEffect();
    if (session_.cluster_changes() != cluster_changes) return PartyIsGone();
    FollowRound(round_, *update, inside);
  } while (!inside.empty() && !deadline.HasPassed());
  return inside.empty() ? Status::Ok() : WaitTimedOut().Annotate(name_);
}

Transact DoubleBarrier::DeletionOfOwn() const {
  return {.owner = session_.NewOwner(), .writes = {DeleteValue{own_}}};
}

// A delete that no server has answered goes on by itself.
Status DoubleBarrier::RemoveOwn() {
  if (!has_value_) return Status::Ok();
  const auto deleted =
      ReplyAs<Committed>(session_.thread_->Perform(DeletionOfOwn(), {}, {.is_always_made = true}));
  has_value_ = !deleted.has_value() && deleted.error().reason() != paxos::ErrorReason::kNoAnswer;
  return deleted.has_value() ? Status::Ok() : deleted.error();
}

}  // namespace lockservice
