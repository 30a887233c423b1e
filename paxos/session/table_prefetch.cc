// How a SessionTable gets the sessions of the next commands into the processor's cache.
#include <algorithm>
#include <array>

#include "paxos/session/table.h"

namespace paxos {

// A call touches its place in the index, its session, and the session's last reply. Each address is
// known only from the one before, so Apply would wait for memory three times. Here the waits of all
// the commands overlap.
void SessionTable::Prefetch(std::span<const Command> commands) const {
  std::array<SessionId, kPrefetchCommands> ids{};
  std::size_t calls = 0;
  for (const std::string_view command : commands.first(std::min(commands.size(), ids.size()))) {
    if (!BeginsAs<SessionCall, SessionCommand>(command)) continue;
    BinaryReader(command.substr(1)).Read(ids[calls]);
    by_id_.Prefetch(ids[calls++]);
  }
  std::array<const Session*, kPrefetchCommands> sessions{};
  for (std::size_t i = 0; i < calls; ++i) {
    sessions[i] = Find(ids[i]);
    if (sessions[i] == nullptr) continue;
    __builtin_prefetch(&sessions[i]->ttl);
    __builtin_prefetch(&sessions[i]->calls);
    __builtin_prefetch(&sessions[i]->indexed_at);
  }
  for (const Session* session : std::span(sessions).first(calls)) {
    if (session != nullptr && !session->calls.empty()) __builtin_prefetch(&*session->calls.begin());
  }
}

}  // namespace paxos
