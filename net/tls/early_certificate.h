// A certificate may come before its time: its authority's clock is ahead, or this machine has
// booted and its clock is not set yet. That passes by itself, so it does not end a start.
//
// Internal: lockd and Service use it, and it may change in any release.
#pragma once

#include <functional>
#include <string>

namespace paxos::net {

// Blocks for as long as the certificate in `folder` is not valid yet, and tells `say` why. Files
// that are put there meanwhile count. Whatever else is wrong with them is left to the caller.
void AwaitCertificate(const std::string& folder,
                      const std::function<void(const std::string&)>& say);

}  // namespace paxos::net
