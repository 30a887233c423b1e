// Locks without a stored key: those from below kKeysLevel, and those whose key had no room. The
// key's value is then the holder's note, and its flags are the holder's owner number. Each acquire
// and release saves these in the value of the same name (RewriteHeld), if it can.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/doors/consul/call.h"

namespace lockservice::doors::consul {

// Its value is the body of the request.
struct Acquisition {
  std::string key{};
  std::uint64_t flags = 0;
  FoundSession found{};
};

void AcquireWithoutKey(const Call& call, const Acquisition& acquire);
// For these two, `sight` shows the caller's session as the holder. The second frees the lock, and
// says that the value is not stored. Without a denial, the hold is lost.
void ReleaseWithoutKey(const Call& call, const std::string& key, const leasing::Sight& sight,
                       std::uint64_t flags);
void ReleaseUnsaved(const Call& call, const std::string& key, const leasing::Sight& sight,
                    std::optional<Denial> denial);
http::HttpResponse NotSaved(const std::string& outcome, Denial denial);

// It never frees a lock.
void DeleteSavedNote(const Call& call, const std::string& key,
                     std::optional<paxos::CommandIndex> cas);

}  // namespace lockservice::doors::consul
