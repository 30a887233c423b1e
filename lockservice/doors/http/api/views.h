// Holders, waiters and events as JSON.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/http/api/parameters.h"
#include "lockservice/doors/http/exchange.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http {

// In the order of Mode.
inline constexpr std::array<std::string_view, kAllModes.size()> kModeWords{
    "intent_shared", "intent_exclusive", "shared",      "shared_intent_exclusive",
    "exclusive",     "permits",          "etcd_recipe", "zookeeper_recipe"};
constexpr std::string_view WordFor(Mode mode) {
  return kModeWords.at(static_cast<std::size_t>(mode));
}

// A page of a list ends when its JSON has grown so far.
inline constexpr std::size_t kPageBytesMax = 512 * 1024;
// Of a note or a key's value in a list.
inline constexpr std::size_t kListedBytesMax = 256;

// From `since` to `now`, and 0 if that is less.
paxos::Duration TimeBetween(paxos::LogTime since, paxos::LogTime now);

// Whose a session or a lease is, and when it ends unless it is renewed.
void AddSessionFields(JsonObject& json, const Exchange& exchange, paxos::SessionId session,
                      paxos::LogTime now);

// Adds nothing if the origin is not known.
void AddOrigin(JsonObject& json, const Origin& origin);
// Adds the lock-delay, the min-hold and the max-hold, each only if there is one.
void AddTerms(JsonObject& json, const Terms& terms);
// As JsonObject::Bytes. Beyond `most` bytes it cuts them, and sets `key`_is_cut.
void AddCutBytes(JsonObject& json, std::string_view key, std::string_view bytes, std::size_t most);

// These look the lease up in this server's state. The first is for lists, and cuts the note.
std::string HolderJson(const Exchange& exchange, const std::string& name, const Holder& holder,
                       const Origin& origin, HoldState state, paxos::LogTime now);
// For a holder whose state is not known, and that this server may not have heard of yet.
std::string OldestHolderJson(const Exchange& exchange, const std::string& name,
                             const Holder& holder, paxos::LogTime now, std::size_t note_bytes_max);
std::string HoldJson(const Exchange& exchange, const std::string& name, const HoldView& hold,
                     paxos::LogTime now);
std::string WaiterJson(const Exchange& exchange, const WaitView& wait, paxos::LogTime now);
// Adds `holder`, if the denial has one that the caller may see.
void AddHolderInTheWay(JsonObject& json, const Exchange& exchange, const Denied& denied);

std::string EventJson(const Exchange& exchange, const Event& event, paxos::LogTime now);

// "812-0", or "812" for the place behind all events of that command.
std::string EventId(EventPosition position);
// `what` names it in the mistake.
EventPosition ReadEventId(Parameters& given, std::string_view what, std::string_view id);
// From `name` or `prefix`.
ReadEvents SelectedEvents(Parameters& given);
// A cheap query that needs the same right.
Query ProbeFor(const ReadEvents& events);

}  // namespace lockservice::doors::http
