// LockSpec: values (S27), transactions (S29) and events (S13).
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <limits>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {
namespace {

std::optional<std::int64_t> Plus(const std::string& digits, std::int64_t amount) {
  const std::size_t sign = digits.starts_with('-') ? 1 : 0;
  if (digits.size() == sign || digits.find_first_not_of("0123456789", sign) != std::string::npos)
    return std::nullopt;
  errno = 0;
  const std::int64_t number = std::strtoll(digits.c_str(), nullptr, 10);
  using Range = std::numeric_limits<std::int64_t>;
  const bool fits = amount > 0 ? number <= Range::max() - amount : number >= Range::min() - amount;
  return errno == 0 && fits ? std::optional(number + amount) : std::nullopt;
}

}  // namespace

std::optional<LockSpec::Reply> LockSpec::Failure(const lockservice::Condition& check) const {
  if (const auto* held = std::get_if<lockservice::HeldWith>(&check)) {
    if (Find(held->name, held->token) != nullptr) return std::nullopt;
    return Deny(Denial::kNotHolder, held->name);
  }
  const auto& [name, version] = std::get<lockservice::VersionIs>(check);
  lockservice::Denied denied = Deny(Denial::kVersionDiffers, name);
  if (values_.contains(name)) denied.version = values_.at(name).version;
  return denied.version == version ? std::nullopt : std::optional<Reply>(denied);
}

std::optional<LockSpec::Reply> LockSpec::WriteInto(Values& after, SessionId session,
                                                   const lockservice::Transact& transact) const {
  for (const lockservice::ValueWrite& write : transact.writes) {
    const std::string& name = NameOf(write);
    std::set<Owner> shown;
    for (const lockservice::Condition& check : transact.checks) {
      const auto* held = std::get_if<lockservice::HeldWith>(&check);
      if (held == nullptr || held->name != name) continue;
      const lockservice::Holder& holder = Find(name, held->token)->holder;
      shown.emplace(holder.session, holder.owner);
    }
    for (const Hold* hold : HoldsOn(name)) {
      const bool may = hold->owner() == Owner{session, transact.owner} ||
                       shown.contains({hold->holder.session, hold->holder.owner});
      if (hold->mode == Mode::kExclusive && hold->IsGranted() && !may)
        return Deny(Denial::kWriteLocked, name);
    }
    if (const auto* put = std::get_if<lockservice::PutValue>(&write)) {
      after[name] = {name, put->bytes, now_.index, put->ends_with_session ? session : SessionId{}};
    } else if (const auto* add = std::get_if<lockservice::AddToValue>(&write)) {
      const auto sum = Plus(after.contains(name) ? after[name].bytes : "0", add->amount);
      if (!sum) return Deny(Denial::kNotANumber, name);
      after[name] = {name, std::to_string(*sum), now_.index, after[name].session};
    } else {
      after.erase(name);
    }
  }
  if (IsWithinBounds(after, session)) return std::nullopt;
  return Deny(Denial::kFull, NameOf(transact.writes.front()));
}

bool LockSpec::IsWithinBounds(const Values& values, SessionId writer) const {
  std::size_t own = 0;
  std::size_t bytes = 0;
  for (const auto& [name, value] : values) {
    own += value.session == writer ? 1U : 0U;
    bytes += name.size() + value.bytes.size();
  }
  return values.size() <= limits_.values_max && own <= limits_.values_per_session_max &&
         bytes <= limits_.value_bytes_max;
}

void LockSpec::EndValuesOf(SessionId session) {
  for (const auto& [name, value] : Values(values_)) {
    if (value.session != session) continue;
    values_.erase(name);
    Record({.name = name, .change = Change::kDeleted, .session = session});
  }
}

std::optional<lockservice::SavedNote> LockSpec::NoteOf(const std::string& name) const {
  if (!notes_.contains(name) || !values_.contains(name)) return std::nullopt;
  const lockservice::SavedNote& last = notes_.at(name);
  return last.version == values_.at(name).version ? std::optional(last) : std::nullopt;
}

LockSpec::Reply LockSpec::Do(const Call& call, const lockservice::Transact& transact) {
  for (const lockservice::Condition& check : transact.checks) {
    if (const auto failure = Failure(check)) return *failure;
  }
  Values after = values_;
  if (const auto failure = WriteInto(after, call.session, transact)) return *failure;
  Wait wait = WaitFor(call, transact.take.value_or(lockservice::Take{}));
  wait.take.queueing = lockservice::Queueing::kTry;
  if (const auto failure = transact.take ? WhyNot(wait) : std::nullopt) return *failure;
  std::vector<const Hold*> given;
  for (const lockservice::Give& give : transact.gives) {
    for (const Claim& claim : AllClaimsOf(give.claims)) {
      const Hold* hold = given.emplace_back(Find(claim.name, give.token, claim.mode));
      if (hold == nullptr || hold->owner() != Owner{call.session, give.owner} ||
          std::count(given.begin(), given.end(), hold) > hold->holder.count)
        return Deny(Denial::kNotHolder, claim.name);
    }
  }

  lockservice::Committed committed{{}, now_.index};
  for (const lockservice::ValueWrite& write : transact.writes) {
    const std::string& name = NameOf(write);
    if (std::holds_alternative<lockservice::AddToValue>(write))
      committed.sums.push_back(std::stoll(after.at(name).bytes));
    if (after.contains(name)) {
      Record({.name = name,
              .change = Change::kPut,
              .session = call.session,
              .data = after.at(name).bytes});
    } else if (values_.contains(name)) {
      Record({.name = name, .change = Change::kDeleted, .session = call.session});
    }
  }
  values_ = after;
  if (transact.take) committed.taken = std::get<lockservice::Taken>(*Ask(wait));
  for (const lockservice::Give& give : transact.gives) Do(call.session, give);
  return committed;
}

// ---- events ---------------------------------------------------------------------------------

void LockSpec::Record(const Hold& hold, Change change, const std::string& data) {
  Record({.name = hold.claim.name,
          .change = change,
          .session = hold.holder.session,
          .data = data.substr(0, 1024),
          .token = hold.holder.token,
          .mode = hold.mode,
          .held = std::chrono::duration_cast<std::chrono::milliseconds>(now_.log_time -
                                                                        hold.holder.since)});
}

void LockSpec::Record(lockservice::Event event) {
  if (!events_begin_) return;
  event.time = now_.log_time;
  event.position.index = now_.index;
  if (!events_.empty() && events_.back().position.index == now_.index)
    event.position.number = events_.back().position.number + 1;
  listener_.OnChange(event);
  event_bytes_ += Encode(events_.emplace_back(std::move(event))).size();
  while (events_.size() - events_forgotten_ > limits_.events_max ||
         event_bytes_ > limits_.event_bytes_max)
    event_bytes_ -= Encode(events_[events_forgotten_++]).size();
}

lockservice::EventPosition LockSpec::forgotten() const {
  if (events_forgotten_ > 0) return events_[events_forgotten_ - 1].position;
  return events_begin_.value_or(lockservice::EventPosition{});
}

}  // namespace paxos::sim
