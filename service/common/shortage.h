// An event loop or a thread throws if the process has no descriptor or thread left for it. The
// functions of services and clients that return errors return this one too.
#pragma once

#include <string>
#include <system_error>

#include "quorate/result.h"

namespace paxos::service::detail {

inline Status StatusOfShortage(const std::string& step, const std::system_error& error) {
  return {ErrorCode::kOverloaded, step + ": " + error.what()};
}

}  // namespace paxos::service::detail
