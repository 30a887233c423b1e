// What reads must be answered, by the plain specification: everything is searched for from front to
// back.
#pragma once

#include <optional>

#include "lockservice/objects/query.h"
#include "sim/locks/spec/sessions.h"

namespace paxos::sim {

lockservice::QueryReply AnswerBy(const SessionSpec& spec, const lockservice::Query& query);

// All that it asks for up to `through`, also those that the servers have forgotten.
std::vector<lockservice::Event> EventsFor(const LockSpec& locks,
                                          const lockservice::ReadEvents& read,
                                          lockservice::EventPosition through);

// S05, of an exclusive lock. `newest` is the last token that was granted, `holder` who holds the
// lock; none: nobody.
lockservice::TokenStanding StandingOf(lockservice::Token token, lockservice::Token newest,
                                      const std::optional<lockservice::Holder>& holder);

}  // namespace paxos::sim
