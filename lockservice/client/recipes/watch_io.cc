#include "lockservice/client/recipes/watch_io.h"

#include <algorithm>

#include "lockservice/client/deadline_io.h"

namespace lockservice {
namespace {

// Appends the `listed` of each page to `all`. Returns the index of the first page.
template <class List, class Page, class View>
paxos::Result<paxos::CommandIndex> ReadPages(Observer& observer, List list,
                                             std::vector<View> Page::*listed,
                                             std::vector<View>& all,
                                             const std::stop_token& cancel) {
  for (paxos::CommandIndex first;; list.after = all.back().name) {
    paxos::Result<Indexed<Page>> page = observer.ReadAs<Page>(list, cancel);
    if (!page.has_value()) return page.error();
    if (list.after.empty()) first = page->index;
    for (View& view : (*page).*listed) all.push_back(std::move(view));
    if (!page->more || all.empty()) return first;
  }
}

paxos::Result<WatchedState> StateOfPrefix(Observer& observer, const std::string& prefix,
                                          const std::stop_token& cancel) {
  std::vector<LockView> locks;
  const auto index = ReadPages(observer, ListLocks{prefix}, &LockViews::locks, locks, cancel);
  if (!index.has_value()) return index.error();
  auto values = ReadAllValues(observer, prefix, cancel);
  if (!values.has_value()) return values.error();
  return WatchedState{*index, std::move(locks), std::move(*values)};
}

paxos::Result<WatchedState> StateOfName(Observer& observer, const std::string& name,
                                        const std::stop_token& cancel) {
  const auto lock = observer.ReadAs<LockView>(GetLock{name}, cancel);
  if (!lock.has_value()) return lock.error();
  const auto value = observer.ReadAs<ValueView>(GetValue{name}, cancel);
  if (!value.has_value()) return value.error();
  WatchedState state{lock->index};
  if (lock->holder) state.locks.push_back(*lock);
  if (value->version != Version{}) state.values.push_back(*value);
  return state;
}

}  // namespace

paxos::Result<WatchUpdate> Watch::Next(const WaitOptions& wait) {
  const bool is_of_all = options_.is_prefix && options_.name.empty();
  if (!is_of_all && !IsName(options_.name)) return ValidateName(options_.name).WithoutEffect();
  if (!options_.after) return StartOver(wait.cancel);
  for (const WaitDeadline deadline(wait); !wait.cancel.stop_requested();) {
    const ReadEvents read{options_.name, options_.is_prefix, *options_.after,
                          std::min(deadline.left(), kWatchWaitMax)};
    auto page = observer_.ReadAs<EventPage>(read, wait.cancel);
    if (!page.has_value()) return page.error();
    if (page->compacted || cluster_changes_ != observer_.cluster_changes())
      return StartOver(wait.cancel);
    options_.after = page->through;
    if (!page->events.empty()) return WatchUpdate{.events = std::move(page->events)};
    if (!page->more && deadline.HasPassed()) return WaitTimedOut().WithoutEffect();
  }
  return FailureOf(CallError{CallFailure::kCancelled});
}

paxos::Result<WatchUpdate> Watch::StartOver(const std::stop_token& cancel) {
  const std::uint64_t changes = observer_.cluster_changes();
  auto state = options_.is_prefix ? StateOfPrefix(observer_, options_.name, cancel)
                                  : StateOfName(observer_, options_.name, cancel);
  if (!state.has_value()) return state.error();
  if (changes != observer_.cluster_changes()) return StartOver(cancel);  // its pages may be mixed
  cluster_changes_ = changes;
  const bool compacted = options_.after.has_value();
  options_.after = EndOf(state->index);
  return WatchUpdate{std::move(*state), compacted};
}

paxos::Result<std::vector<ValueView>> ReadAllValues(Observer& observer, const std::string& prefix,
                                                    const std::stop_token& cancel) {
  std::vector<ValueView> values;
  const auto index = ReadPages(observer, ListValues{prefix}, &ValueViews::values, values, cancel);
  if (!index.has_value()) return index.error();
  return values;
}

}  // namespace lockservice
