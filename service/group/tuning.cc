#include "service/group/tuning.h"

#include <algorithm>
#include <string>

#include "net/tcp_transport.h"
#include "paxos/core/promise_size.h"
#include "service/common/protocol.h"

namespace paxos::service::detail {
namespace {

std::size_t WantedCallBytes(const ReplicaOptions& replica) {
  return std::clamp(replica.batch_bytes_max / 2, kRequestBytesMax, kReplyBytesMax);
}

Status CheckWantedCallBytes(const ReplicaOptions& replica) {
  if (WantedCallBytes(replica) == kRequestBytesMax) return Status::Ok();
  return paxos::detail::CheckPromiseFits(replica, net::TcpTransportOptions{}.message_bytes_max);
}

}  // namespace

SessionServerOptions TuningOf(const ServiceOptions& options) {
  SessionServerOptions tuning = options.tuning;
  ReplicaOptions& replica = tuning.replica;
  if (options.read_lease != Duration{}) replica.read_lease = options.read_lease;
  if (const Duration timeout = options.election_timeout; timeout != Duration{}) {
    replica.election_timeout_min = timeout;
    replica.election_timeout_max = 2 * timeout;
    replica.heartbeat_interval = timeout / 5;
    replica.retransmit_interval = 2 * replica.heartbeat_interval;
  }
  if (options.call_bytes_max == 0) return tuning;
  replica.batch_bytes_max =
      2 * std::clamp(options.call_bytes_max, kRequestBytesMax, kReplyBytesMax);
  replica.window_bytes_max = std::max(replica.window_bytes_max, replica.batch_bytes_max);
  while (replica.alpha > 1 && !CheckWantedCallBytes(replica).ok()) --replica.alpha;
  return tuning;
}

Status CheckFlatFields(const ServiceOptions& options) {
  using std::chrono::hours;
  const Duration timeout = options.election_timeout;
  if (timeout != Duration{} && (timeout < milliseconds{5} || timeout > hours{1})) {
    return {ErrorCode::kInvalidArgument,
            "ServiceOptions::election_timeout must be from 5 ms to an hour"};
  }
  if (options.call_bytes_max <= kReplyBytesMax) return Status::Ok();
  return {ErrorCode::kInvalidArgument, "ServiceOptions::call_bytes_max must be at most 4 MiB"};
}

Status CheckCallSize(const ServiceOptions& options) {
  return CheckWantedCallBytes(TuningOf(options).replica);
}

Status CheckCallsFit(const ServiceOptions& options, std::uint32_t alpha) {
  if (options.call_bytes_max <= CallBytesMax(options, alpha)) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "this cluster was founded for smaller calls than " +
              std::to_string(options.call_bytes_max) +
              " bytes. Lower ServiceOptions::call_bytes_max, or restore a backup with it"};
}

std::size_t CallBytesMax(const ServiceOptions& options, std::uint32_t alpha) {
  ReplicaOptions replica = TuningOf(options).replica;
  replica.alpha = alpha;
  return CheckWantedCallBytes(replica).ok() ? WantedCallBytes(replica) : kRequestBytesMax;
}

}  // namespace paxos::service::detail
