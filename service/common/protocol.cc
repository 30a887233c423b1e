#include "service/common/protocol.h"

namespace paxos::service {

net::Greeting GreetingOf(const net::Hello& ours) {
  const bool is_client = ours.role == net::Role::kClient;
  net::HelloExpectations expected{.role = is_client ? net::Role::kPeer : net::Role::kClient};
  if (ours.cluster != ClusterId{}) expected.cluster = ours.cluster;
  FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kBatch, paxos::detail::kBatchBytesMax);
  if (is_client) {
    limits.SetCap(FrameType::kClientResponse, kReplyBytesMax + kFrameMargin);
  } else {
    limits.SetCap(FrameType::kClientRequest, kRequestBytesMax + kFrameMargin);
    limits.SetCap(FrameType::kBackupRequest, kFrameMargin);
    limits.SetCap(FrameType::kComparisonRequest, kFrameMargin);
  }
  return {.ours = [ours] { return ours; },
          .check = [expected](const net::Hello& theirs) { return CheckHello(theirs, expected); },
          .limits = limits};
}

net::ConnectionOptions ClientConnectionOptions() {
  return {.write_bytes_max = 16 * kReplyBytesMax,
          .payload_bytes_max = kReplyBytesMax + kFrameMargin};
}

}  // namespace paxos::service
