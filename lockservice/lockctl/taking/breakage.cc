#include "lockservice/lockctl/taking/breakage.h"

#include <utility>

#include "lockservice/lockctl/lockctl.h"
#include "lockservice/objects/force.h"

namespace lockservice {
namespace {

constexpr std::chrono::seconds kHistoryPatience{2};
constexpr int kPagesOfAllNamesMax = 16;

// A break that ends a min-hold or a lock-delay takes nothing from the former holder.
bool IsClearedByBreak(const std::vector<Event>& events, std::size_t broken) {
  if (broken + 1 == events.size()) return false;
  const Event& next = events[broken + 1];
  return next.change == Change::kCleared && next.token == events[broken].token;
}

// False: no server answers.
bool SearchEvents(Cluster& cluster, paxos::SessionId session, ReadEvents read,
                  BreakageAnswer& answer) {
  for (int pages = 0; !read.is_prefix || pages < kPagesOfAllNamesMax; ++pages) {
    const auto result = cluster.Peek(read, kHistoryPatience);
    const auto* error = result ? std::get_if<CallError>(&*result) : nullptr;
    if (error != nullptr && IsForbidden(*error)) break;
    if (!result || !std::holds_alternative<ReadResult>(*result)) return false;
    const auto& page = std::get<EventPage>(std::get<ReadResult>(*result).reply);
    NoteBreakage(page, session, answer.found);
    if (!page.more) return true;
    read.after = page.through;
  }
  answer.is_unsure = true;
  return true;
}

}  // namespace

// A session is numbered by the command that opened it.
ReadEvents EventsSince(paxos::SessionId session, std::string name) {
  return {.name = std::move(name), .after = EndOf(paxos::CommandIndex(session.value()))};
}

void NoteBreakage(const EventPage& page, paxos::SessionId session, std::optional<Breakage>& found) {
  for (std::size_t i = 0; i < page.events.size(); ++i) {
    const Event& event = page.events[i];
    if (event.session != session) continue;
    if (event.change == Change::kBroken && !found && !IsClearedByBreak(page.events, i))
      found = {event.name, std::string(detail::SplitReason(event.data).reason)};
    if (event.change == Change::kRemoved && found) found->is_at_once = true;
  }
}

BreakageAnswer AskForBreakage(Cluster& cluster, paxos::SessionId session,
                              const std::vector<std::string>& names) {
  BreakageAnswer answer;
  for (const std::string& name : names.empty() ? std::vector<std::string>{""} : names) {
    ReadEvents read = EventsSince(session, name);
    read.is_prefix = name.empty();
    if (!SearchEvents(cluster, session, std::move(read), answer)) return {answer.found, true};
  }
  return answer;
}

std::string WasBroken(const Breakage& breakage) {
  return "was broken (" + Printable(breakage.reason) + ")";
}

}  // namespace lockservice
