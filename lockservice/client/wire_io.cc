#include "lockservice/client/wire_io.h"

#include "paxos/codec/archive.h"

namespace lockservice::detail {

paxos::net::detail::ClientProtocol ProtocolFor(const ClientIdentity& identity,
                                               paxos::ClusterId cluster,
                                               std::uint32_t response_bytes_max) {
  paxos::net::DialOptions dial{.lookup_time_max = kLookupTimeMax};
  SetTls(identity, dial);
  return {paxos::net::detail::GreetingOfClient(
              cluster, {{paxos::FrameType::kClientResponse, response_bytes_max}}),
          dial};
}

paxos::Result<Response> ResponseIn(const paxos::Frame& frame) {
  if (frame.type != paxos::FrameType::kClientResponse)
    return paxos::Status(paxos::ErrorCode::kDamaged, "a frame that is no response");
  auto response = paxos::Decode<Response>(frame.payload, VersionFor(frame.group));
  if (!response.has_value()) return response.error().Annotate("response");
  return response;
}

}  // namespace lockservice::detail
