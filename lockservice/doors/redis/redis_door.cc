#include "lockservice/doors/door.h"

namespace lockservice::doors {

paxos::Result<std::unique_ptr<OpenDoor>> OpenRedisDoor(const DoorContext& /*context*/,
                                                       const RedisOptions& /*options*/) {
  return paxos::Status(paxos::ErrorCode::kInvalidArgument, "this version has no such door");
}

}  // namespace lockservice::doors
