// A group's share of its host's memory, disk and time. The shares are fixed while it runs, so no
// group can take another one's.
#pragma once

#include "quorate/host.h"

namespace paxos::service::detail {

// A host without HostOptions::groups_max begins with room for so many.
inline constexpr std::size_t kFirstGroups = 128;

// HostOptions::groups_max, or its default.
std::size_t GroupsMaxOf(const HostOptions& host);
// For how many groups a host plans that has `groups`.
std::size_t PlannedGroups(const HostOptions& host, std::size_t groups);
// Lowers the group's bounds to its share, and gives it the host's reserve on the disk.
void FitToBudgets(const HostOptions& host, std::size_t groups, ServiceOptions& group);

}  // namespace paxos::service::detail
