#include "paxos/options.h"

#include <algorithm>
#include <string>

#include "paxos/core/genesis.h"

namespace paxos {
namespace {

Status Bad(const std::string& what) { return {ErrorCode::kInvalidArgument, what}; }

Status ValidateTimes(const ReplicaOptions& o) {
  if (o.heartbeat_interval <= Duration{0}) return Bad("heartbeat_interval must be above 0");
  if (o.election_timeout_min < 2 * o.heartbeat_interval)
    return Bad("election_timeout_min must be at least twice heartbeat_interval");
  if (o.election_timeout_max <= o.election_timeout_min)
    return Bad("election_timeout_max must be above election_timeout_min");
  if (o.election_handicap < Duration{0}) return Bad("election_handicap must not be negative");
  if (o.introductions_max < Duration{0}) return Bad("introductions_max must not be negative");
  if (o.retransmit_interval <= Duration{0}) return Bad("retransmit_interval must be above 0");
  if (o.own_disk_stall_max <= Duration{0}) return Bad("own_disk_stall_max must be above 0");
  if (o.backlog_wait_max <= Duration{0}) return Bad("backlog_wait_max must be above 0");
  const Duration gather_max = std::max(o.heartbeat_interval, ReplicaOptions{}.gather_max);
  if (o.gather_max < Duration{0} || o.gather_max > gather_max)
    return Bad("gather_max must be from 0 to heartbeat_interval");
  return Status::Ok();
}

std::string Milliseconds(Duration time) { return std::to_string(time / milliseconds{1}) + " ms"; }

Status ValidateReadLease(const ReplicaOptions& o) {
  if (o.read_lease == Duration{}) return Status::Ok();
  const Duration least = 2 * o.heartbeat_interval;
  if (o.read_lease < least) {
    return Bad("read_lease must be 0 or at least " + Milliseconds(least) +
               ", twice heartbeat_interval: a shorter one would run out between heartbeats");
  }
  const Duration most = std::min(o.election_timeout_max, kReadLeaseMax);
  if (o.read_lease > most) {
    return Bad("read_lease must be at most " + Milliseconds(most) +
               " (election_timeout_max, up to a minute): a longer one would only delay elections");
  }
  if (o.levels.core < kMembersLevel)
    return Bad("read_lease needs levels.core = kCoreLevel, and a storage with snapshots");
  return Status::Ok();
}

Status ValidateFloor(const ReplicaOptions& o) {
  if (!o.levels.Cover(o.floor))
    return Bad("floor must be at most levels, whose core is 1 on a storage without snapshots");
  if (detail::AnnouncesReadLeases(o.floor.core))
    return Bad("floor.core must be a level that a log can have: 1, 2, or an odd number");
  return Status::Ok();
}

Status ValidateBounds(const ReplicaOptions& o) {
  if (o.disk_batches_max < 1) return Bad("disk_batches_max must be above 0");
  if (o.disk_bytes_max < 1) return Bad("disk_bytes_max must be above 0");
  if (o.batch_commands_max < 1) return Bad("batch_commands_max must be above 0");
  if (o.batch_bytes_max < 128) return Bad("batch_bytes_max must be at least 128");
  if (o.window_bytes_max < o.batch_bytes_max)
    return Bad("window_bytes_max must be at least batch_bytes_max");
  if (o.pending_bytes_max < o.batch_bytes_max)
    return Bad("pending_bytes_max must be at least batch_bytes_max");
  if (o.pending_commands_max < 1) return Bad("pending_commands_max must be above 0");
  if (o.backlog_bytes_max < 1) return Bad("backlog_bytes_max must be above 0");
  if (o.reads_max < 1) return Bad("reads_max must be above 0");
  if (o.fetch_bytes_max < 1) return Bad("fetch_bytes_max must be above 0");
  if (o.commands_per_reply_check < 1) return Bad("commands_per_reply_check must be above 0");
  if (o.snapshot_log_bytes < 1) return Bad("snapshot_log_bytes must be above 0");
  if (o.checkpoint_commands < 1) return Bad("checkpoint_commands must be above 0");
  if (o.checkpoint_bytes < 1) return Bad("checkpoint_bytes must be above 0");
  if (o.snapshot_part_bytes < 1) return Bad("snapshot_part_bytes must be above 0");
  return Status::Ok();
}

}  // namespace

Genesis ReplicaOptions::genesis() const { return {alpha, membership}; }

Levels ReplicaOptions::announced_levels() const {
  if (read_lease <= Duration{}) return levels;
  return Higher({levels.core + levels.core % 2, levels.machine}, {.core = kReadLeaseLevel});
}

Status ReplicaOptions::Validate() const {
  if (self == NodeId{}) return Bad("self must name a node (not 0)");
  if (life == 0) return Bad("life must be drawn at random at each start (not 0)");
  if (levels.core < 1 || levels.machine < 1) return Bad("levels begin at 1");
  const Status common = has_joined ? genesis().ValidateForJoiner(self) : genesis().Validate(self);
  if (!common.ok()) return common;
  if (has_joined && levels.core < kMembersLevel)
    return Bad("a node that joins needs levels.core = kCoreLevel, and a storage with snapshots");
  if (Status floored = ValidateFloor(*this); !floored.ok()) return floored;
  if (Status times = ValidateTimes(*this); !times.ok()) return times;
  if (Status lease = ValidateReadLease(*this); !lease.ok()) return lease;
  return ValidateBounds(*this);
}

}  // namespace paxos
