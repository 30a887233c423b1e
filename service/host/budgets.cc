#include "service/host/budgets.h"

#include <algorithm>
#include <bit>

namespace paxos::service::detail {

std::size_t GroupsMaxOf(const HostOptions& host) {
  return host.groups_max > 0 ? host.groups_max : 4096;
}

std::size_t PlannedGroups(const HostOptions& host, std::size_t groups) {
  return host.groups_max > 0 ? host.groups_max : std::max(kFirstGroups, std::bit_ceil(groups));
}

void FitToBudgets(const HostOptions& host, std::size_t groups, ServiceOptions& group) {
  const std::size_t planned = PlannedGroups(host, groups);
  constexpr std::size_t kGroupBufferBytesMin = std::size_t{256} << 10;
  constexpr std::uint64_t kGroupLogBytesMin = std::uint64_t{1} << 20;
  ReplicaOptions& replica = group.tuning.replica;
  const std::size_t share = std::max(host.write_buffers_bytes / planned, kGroupBufferBytesMin);
  storage::StorageOptions& disk = group.storage;
  disk.write_buffer_bytes = std::min(disk.write_buffer_bytes, share);
  disk.log_step_bytes = std::min<std::uint64_t>(disk.log_step_bytes, std::bit_floor(share / 4));
  disk.free_bytes_min = host.free_bytes_min;
  replica.tail_bytes_max = std::min(replica.tail_bytes_max, share);

  const std::uint64_t log = std::max(host.logs_bytes / planned, kGroupLogBytesMin);
  replica.snapshot_log_bytes = std::min(replica.snapshot_log_bytes, log - log / 5);
  replica.covered_log_bytes = std::min(replica.covered_log_bytes, log / 5);

  // These checks are most of an idle group's work.
  constexpr long kStretchMax = 32;
  std::optional<Duration>& check = group.tuning.age_check_interval;
  if (check == SessionServerOptions{}.age_check_interval)
    *check *= std::clamp(static_cast<long>(std::bit_ceil(groups) / kFirstGroups), 1L, kStretchMax);
}

}  // namespace paxos::service::detail
