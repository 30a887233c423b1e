#include "lockservice/doors/door.h"

namespace lockservice::doors {

paxos::Result<std::unique_ptr<OpenDoor>> OpenHttpDoor(const DoorContext& /*context*/,
                                                      const HttpOptions& /*options*/) {
  return paxos::Status(paxos::ErrorCode::kInvalidArgument, "this version has no such door");
}

}  // namespace lockservice::doors
