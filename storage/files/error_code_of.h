#pragma once

#include <cerrno>

#include "quorate/result.h"

namespace paxos::storage {

// What errno says of a file or directory. Who may not use it has no failed disk (kIo).
constexpr ErrorCode ErrorCodeOf(int error) {
  switch (error) {
    case ENOENT:
      return ErrorCode::kNotFound;
    case EACCES:
    case EPERM:
      return ErrorCode::kNotPermitted;
    case EISDIR:
    case ENOTDIR:
    case ELOOP:
    case ENAMETOOLONG:
      return ErrorCode::kInvalidArgument;
    default:
      return ErrorCode::kIo;
  }
}

}  // namespace paxos::storage
