#include "net/service/server/call_size.h"

#include <algorithm>

#include "net/service/protocol.h"
#include "net/tcp_transport.h"
#include "paxos/core/promise_size.h"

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

Status CheckCallSize(const ServiceOptions& options) {
  return CheckWantedCallBytes(options.tuning.replica);
}

std::size_t CallBytesMax(const ServiceOptions& options, std::uint32_t alpha) {
  ReplicaOptions replica = options.tuning.replica;
  replica.alpha = alpha;
  return CheckWantedCallBytes(replica).ok() ? WantedCallBytes(replica) : kRequestBytesMax;
}

}  // namespace paxos::service::detail
