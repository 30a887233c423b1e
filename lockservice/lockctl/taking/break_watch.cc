#include "lockservice/lockctl/taking/break_watch.h"

#include <algorithm>

namespace lockservice {

using paxos::Instant;

namespace {

// Before each question. So a short command costs the servers nothing, and the holders of a busy
// name do not all ask again for each of its events.
constexpr paxos::Duration kWatchPause = std::chrono::milliseconds{200};
// Servers that have no watches may be upgraded while a command runs.
constexpr paxos::Duration kPauseAfterRefusal = std::chrono::seconds{5};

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
  Instant wakeup = paxos::kNever;
  for (Reading& reading : readings_) {
    if (reading.call) TakeAnswer(now, reading);
    if (reading.call || found_) continue;
    // The client has had its part of this turn, so a question needs another turn to leave.
    wakeup = std::min(wakeup, reading.ask_at);
    if (now >= reading.ask_at) reading.call = cluster_.client().Read(now, reading.next);
  }
  return wakeup;
}

void BreakWatch::TakeAnswer(Instant now, Reading& reading) {
  const std::optional<CallResult> result = cluster_.TakeResult(*reading.call);
  if (!result) return;
  reading.call.reset();
  reading.ask_at = now + kPauseAfterRefusal;
  const auto* read = std::get_if<ReadResult>(&*result);
  const auto* page = read == nullptr ? nullptr : std::get_if<EventPage>(&read->reply);
  if (page == nullptr) return;
  NoteBreakage(*page, session_, found_);
  reading.next.after = page->through;
  reading.ask_at = page->more ? now : now + kWatchPause;
}

}  // namespace lockservice
