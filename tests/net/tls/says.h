#pragma once

#include <gtest/gtest.h>

#include <string_view>

#include "quorate/result.h"

namespace paxos::net {

// Whether `status` has this code, and these words in its message.
inline testing::AssertionResult StatusSays(const Status& status, ErrorCode code,
                                           std::string_view words) {
  if (status.code() == code && status.message().find(words) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << "it says: " << status.ToString();
}

}  // namespace paxos::net
