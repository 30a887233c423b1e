// Two clients with a session each.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/lockservice/doors/zookeeper/door_rig.h"

namespace lockservice::doors::zookeeper {

using namespace std::chrono_literals;
using Texts = std::vector<std::string>;

class ZooKeeperTest : public testing::Test {
 protected:
  [[nodiscard]] bool HasWarned(const std::string& words) const {
    return std::ranges::any_of(rig.warnings, [&](const std::string& line) {
      return line.find(words) != std::string::npos;
    });
  }
  // Whether a native client gets the lock at once.
  bool TryNatively(const std::string& name) {
    return std::holds_alternative<Taken>(
        *rig.gateway.Native(Take{{Claim{name}}, {}, Queueing::kTry}));
  }

  DoorRig rig;
  DoorRig::Client& one = rig.Connect();
  DoorRig::Client& other = rig.Connect();
};

}  // namespace lockservice::doors::zookeeper
