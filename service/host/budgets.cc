#include "service/host/budgets.h"

#include <algorithm>
#include <bit>

namespace paxos::service::detail {

void FitToBudgets(const HostOptions& host, ServiceOptions& group) {
  constexpr std::size_t kGroupBufferBytesMin = std::size_t{256} << 10;
  constexpr std::uint64_t kGroupLogBytesMin = std::uint64_t{1} << 20;
  ReplicaOptions& replica = group.tuning.replica;
  const std::size_t share =
      std::max(host.write_buffers_bytes / host.groups_max, kGroupBufferBytesMin);
  storage::StorageOptions& disk = group.storage;
  disk.write_buffer_bytes = std::min(disk.write_buffer_bytes, share);
  disk.log_step_bytes = std::min<std::uint64_t>(disk.log_step_bytes, std::bit_floor(share / 4));
  disk.free_bytes_min = host.free_bytes_min;
  replica.tail_bytes_max = std::min(replica.tail_bytes_max, share);

  const std::uint64_t log = std::max(host.logs_bytes / host.groups_max, kGroupLogBytesMin);
  replica.snapshot_log_bytes = std::min(replica.snapshot_log_bytes, log - log / 5);
  replica.covered_log_bytes = std::min(replica.covered_log_bytes, log / 5);
}

}  // namespace paxos::service::detail
