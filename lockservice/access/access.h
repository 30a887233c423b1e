// Decides who a client is, and what it may do. The native port and every door ask the same object.
#pragma once

#include <string_view>

#include "lockservice/access/caller.h"
#include "lockservice/objects/query.h"

namespace lockservice {

// Errors are kNotPermitted. An Access without rules admits everybody, and permits everything.
class Access {
 public:
  paxos::Result<Caller> Admit(const Credentials& credentials) {
    return Caller{credentials.door, credentials.remote};
  }
  paxos::Status Permit(const Caller& /*caller*/, Right /*right*/, std::string_view /*prefix*/) {
    return paxos::Status::Ok();
  }
  paxos::Status Permit(const Caller& /*caller*/, const Operation& /*operation*/) {
    return paxos::Status::Ok();
  }
  paxos::Status Permit(const Caller& /*caller*/, const Query& /*query*/) {
    return paxos::Status::Ok();
  }
};

}  // namespace lockservice
