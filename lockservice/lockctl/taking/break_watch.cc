#include "lockservice/lockctl/taking/break_watch.h"

#include <algorithm>

namespace lockservice {

using paxos::Instant;

namespace {

// Before each question. So a short command costs the servers nothing, and the holders of a busy
// name do not all ask again for each of its events.
constexpr paxos::Duration kWatchPause = std::chrono::milliseconds{200};
// After a refusal, since a log that has no events yet may be raised while a command runs. Also
// after a slow answer, and after a question that was withdrawn.
constexpr paxos::Duration kLongPause = std::chrono::seconds{5};
constexpr paxos::Duration kSlowAnswer = kWatchWaitMax + std::chrono::milliseconds{500};

// A healthy session is renewed after a third of its TTL. A read that is answered too late ends the
// connection, and with it the keep-alive on its way, so a session in need has no reads beside it.
bool NeedsRenewal(const Client& client, Instant now) {
  return client.valid_until() < now + client.ttl() / 2;
}

bool ShowsRelease(const EventPage& page, paxos::SessionId session) {
  return std::any_of(page.events.begin(), page.events.end(), [&](const Event& event) {
    return event.session == session && event.change == Change::kReleased;
  });
}

}  // namespace

BreakWatch::BreakWatch(Cluster& cluster, const std::vector<std::string>& names)
    : cluster_(cluster), session_(*cluster.client().session()) {
  for (const std::string& name : names) {
    readings_.push_back({EventsSince(session_, name), paxos::net::Now() + kWatchPause});
    readings_.back().next.wait = kWatchWaitMax;
  }
  cluster_.runtime().AddTurnHandler(*this);
}

BreakWatch::~BreakWatch() {
  cluster_.runtime().RemoveTurnHandler(*this);
  for (const Reading& reading : readings_)
    if (reading.call) cluster_.client().StopReading(paxos::net::Now(), *reading.call);
}

Instant BreakWatch::OnTurn(Instant now) {
  Client& client = cluster_.client();
  const bool needs_renewal = NeedsRenewal(client, now);
  Instant wakeup = paxos::kNever;
  for (Reading& reading : readings_) {
    if (reading.call) TakeAnswer(now, reading);
    if (reading.call && needs_renewal) {
      client.StopReading(now, *reading.call);
      wakeup = now;  // to take its completion
    }
    if (reading.call || found_ || needs_renewal) continue;
    // The client has had its part of this turn, so a question needs another turn to leave.
    wakeup = std::min(wakeup, reading.ask_at);
    if (now < reading.ask_at) continue;
    reading.ask_at = now;
    reading.call = client.Read(now, reading.next);
  }
  return wakeup;
}

void BreakWatch::TakeAnswer(Instant now, Reading& reading) {
  const std::optional<CallResult> result = cluster_.TakeResult(*reading.call);
  if (!result) return;
  reading.call.reset();
  const bool is_slow = now - reading.ask_at > kSlowAnswer;
  reading.ask_at = now + kLongPause;
  const auto* read = std::get_if<ReadResult>(&*result);
  const auto* page = read == nullptr ? nullptr : std::get_if<EventPage>(&read->reply);
  if (page == nullptr) return;
  NoteBreakage(*page, session_, found_);
  reading.next.after = page->through;
  if (!is_slow) reading.ask_at = page->more ? now : now + kWatchPause;
  if (ShowsRelease(*page, session_)) reading.ask_at = paxos::kNever;
}

}  // namespace lockservice
