#include "paxos/session/subscriptions.h"

#include <algorithm>
#include <utility>

#include "paxos/session/founding.h"

namespace paxos::detail {
namespace {

constexpr std::chrono::milliseconds kEventWaitMax{5000};
// A page ends with the event that reaches it.
constexpr std::size_t kEventPageBytes = 256 * 1024;
// After a failover, all subscribers come back at once with old positions. To look through the
// events for all of them in one turn would cost the new leader its heartbeats.
constexpr std::size_t kEventSearchBytesPerTurn = 16 * 1024 * 1024;

QuestionAnswered AsShown(EmittedPage page, const Numbering& numbering) {
  const EventPosition begin = page.events.empty() ? page.through : page.events.front().position;
  if ((page.more || !page.events.empty()) && numbering.IsInherited(begin))
    page = {.through = page.through, .compacted = true};
  for (EmittedEvent& event : page.events) event.position = numbering.Shown(event.position);
  page.through = numbering.Shown(page.through);
  return {Encode(page)};
}

}  // namespace

Subscriptions::Subscriptions(SessionServer& calls, const ApplyScheduler& apply,
                             const RequestTableOptions& bounds, Tell tell, HasRoom has_room)
    : calls_(calls),
      apply_(apply),
      tell_(std::move(tell)),
      has_room_(std::move(has_room)),
      watchers_(bounds) {}

// Each page begins as a linearizable read, so a subscriber does not stay with a server that is cut
// off.
void Subscriptions::OnRequest(Instant now, const Asker& asker, ReadEmitted read) {
  now_ = now;
  calls_.Read(now, asker, [this, read = std::move(read)](const Asker& to) mutable {
    const Numbering numbering = calls_.sessions().terms().numbering();
    const Replica& replica = calls_.node().replica();
    if ((numbering.first != 0 || BeginsWithBackup(replica)) && AwaitsNumbering(replica, numbering))
      return tell_(to, RetryReason::kOverloaded);  // it would repeat the old cluster's positions
    const auto after = read.is_from_now ? EndOf(calls_.applied()) : numbering.Own(read.after);
    if (!after)
      return tell_(to, QuestionAnswered{Encode(EmittedPage{{}, read.after, false, true})});
    read.after = *after;
    if (read.after.index <= calls_.applied()) return Answer(to, std::move(read));
    tell_(to, Refused{"the log has not reached that position: it is of another cluster, or of the "
                      "time before a backup was restored"});
  });
}

void Subscriptions::Answer(const Asker& asker, ReadEmitted read) {
  if (calls_.HasDatabaseFailed()) return tell_(asker, NotLeader{});  // [K3]
  // [E1] A node that fails while its machine is lent has events beyond applied(). A page with those
  // would end before them, and the subscriber would get them again.
  if (calls_.node().failed()) return tell_(asker, NotLeader{});
  if (calls_.node().replica().Differs()) return tell_(asker, NotLeader{});  // [C5]
  const KeptEvents& events = apply_.TryAccess().value().sessions.events();
  if (searched_bytes_ >= kEventSearchBytesPerTurn || !has_room_(asker.connection))
    return tell_(asker, RetryReason::kOverloaded);
  searched_bytes_ += events.CostBehind(read.after);
  EmittedPage page;
  std::size_t bytes = 0;
  const std::uint32_t level = level_of_ ? level_of_(asker.connection) : UINT32_MAX;
  events.FillPage(read, calls_.applied(), page, [&](std::string_view event) {
    if (std::exchange(bytes, bytes + event.size()) >= kEventPageBytes) return false;
    EmittedEvent& added = page.events.emplace_back(*DecodeKeptEvent<EmittedEvent>(event));
    added.data = added.DataAt(level);
    return true;
  });
  if (!page.events.empty() || page.more || page.compacted || read.wait.count() <= 0)
    return tell_(asker, AsShown(std::move(page), calls_.sessions().terms().numbering()));
  const Instant until = now_ + std::min(std::exchange(read.wait, {}), kEventWaitMax);
  read.after = page.through;
  if (!watchers_.Add({asker, std::move(read), until}, events))
    return tell_(asker, RetryReason::kOverloaded);
  tell_(asker, CallWaits{});
}

void Subscriptions::EndTurn(Instant now) {
  now_ = now;
  const auto access = apply_.TryAccess();
  if (!access) return;
  for (auto& due : watchers_.TakeDue(now, access->sessions.events()))
    Answer(due.asker, std::move(due.read));
  searched_bytes_ = 0;
}

}  // namespace paxos::detail
