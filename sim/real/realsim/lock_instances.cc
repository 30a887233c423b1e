#include "sim/real/realsim/lock_instances.h"

#include <algorithm>
#include <set>

#include "sim/real/os/memory.h"

namespace paxos::sim::real {
namespace {

constexpr const char* kLeasedLock = "leased";

lockservice::CallResult CallOf(lockservice::Session& session, lockservice::Operation operation) {
  return session.Call(std::move(operation), {.timeout = seconds{3}});
}

lockservice::CallResult AsDoor(lockservice::Session& session, lockservice::LeaseAction action) {
  return CallOf(session, lockservice::LeaseCall{{lockservice::Door::kHttp}, std::move(action)});
}

}  // namespace

void LockInstances::OnGranted(lockservice::Session& session, std::size_t instance,
                              lockservice::Token token) {
  tokens_.OnGiven(instance, "the token", token.value());
  Write(session, instance, "value/" + std::to_string(instance) + "/" + ShortText(token));
  TakeLease(session, instance);
  Watch(session);
}

// A read needs no session, so it is the newest instance that answers.
void LockInstances::Watch(lockservice::Observer& observer) {
  const std::optional<Watched> from = watched_;
  const EventPosition after = from ? from->position : EventPosition{};
  const auto page = observer.ReadAs<lockservice::EventPage>(
      lockservice::ReadEvents{.is_prefix = true, .after = after});
  // A log that keeps no events yet leaves the watcher where it is.
  if (!page || (page->through == after && !page->compacted)) return;
  watched_ = {page->through, world_.instance()};
  if (!from) return;
  const bool is_old = from->instance != world_.instance();
  if (is_old) world_.Hit(RealMark::kOldPosition);
  if (page->compacted == is_old) return;
  world_.Fail("EVENTS", "a watcher with a position of instance " + std::to_string(from->instance) +
                            " is " + (is_old ? "not " : "") + "told by instance " +
                            std::to_string(world_.instance()) + " that events are forgotten");
}

void LockInstances::Write(lockservice::Session& session, std::size_t instance,
                          const std::string& name) {
  const lockservice::CallResult put =
      CallOf(session, lockservice::Transact{.writes = {lockservice::PutValue{name, "1"}}});
  if (!std::holds_alternative<lockservice::Committed>(put)) return;
  const os::InKernel in_kernel;
  values_.push_back({name, instance, World::now()});
}

// While this one holds the lock, an old one is tried. The first of an instance meets the first of
// all, and so on, since their numbers are the most likely to be equal.
void LockInstances::TakeLease(lockservice::Session& session, std::size_t instance) {
  const lockservice::Take take{.claims = {{kLeasedLock}}, .queueing = lockservice::Queueing::kTry};
  const lockservice::CallResult opened =
      AsDoor(session, lockservice::OpenLease{.ttl = seconds{2}, .take = take});
  const auto* const leased = std::get_if<lockservice::Leased>(&opened);
  if (leased == nullptr || !leased->taken) return;
  tokens_.OnGiven(instance, "the token", leased->taken->token.value());
  const auto place = std::ranges::count(leases_, instance, &Lease::instance);
  {
    const os::InKernel in_kernel;
    leases_.push_back({leased->lease, leased->taken->token, instance});
  }
  const Lease old = leases_[static_cast<std::size_t>(place)];
  if (old.instance < instance) TryOld(session, old);
}

void LockInstances::TryOld(lockservice::Session& session, const Lease& old) {
  const auto fail = [&](const std::string& what) {
    world_.Fail("OUTLIVED", "the grant " + ShortText(old.token) + " of instance " +
                                std::to_string(old.instance) + " is " + what + " in a later one");
  };
  const lockservice::KeepHeld keep{.names = {kLeasedLock}, .proof = {.token = old.token}};
  if (std::holds_alternative<lockservice::Leased>(AsDoor(session, keep)) ||
      std::holds_alternative<lockservice::Leased>(AsDoor(session, lockservice::RenewLease{old.id})))
    fail("renewed");
  const auto read = session.Read(lockservice::Check{kLeasedLock, old.token});
  const auto* const standing = read ? std::get_if<lockservice::TokenStanding>(&*read) : nullptr;
  if (standing == nullptr) return;
  world_.Hit(RealMark::kOldGrantChecked);
  if (*standing == lockservice::TokenStanding::kValid) fail("valid");
}

Status LockInstances::CheckValues(lockservice::Observer& observer, Time keeps_until) {
  std::set<std::string> kept;
  for (bool more = true; more;) {
    const auto page = observer.ReadAs<lockservice::ValueViews>(
        lockservice::ListValues{.after = kept.empty() ? "" : *kept.rbegin()});
    if (!page) return page.error();
    for (const lockservice::ValueView& each : page->values) kept.insert(each.name);
    more = page->more;
  }
  const os::InKernel in_kernel;
  std::erase_if(values_, [&](const Value& each) {
    const bool is_lost = each.instance < world_.instance() && !kept.contains(each.name);
    if (is_lost && each.acknowledged < keeps_until)
      world_.Fail("FORGOT", each.name + " was acknowledged, and is not restored");
    return is_lost;
  });
  return Status::Ok();
}

}  // namespace paxos::sim::real
