// Tells the builds of a program apart [C5].
#pragma once

#include <cstdint>

#include "quorate/machine.h"

namespace paxos::service::detail {

// A checksum of the machine's class name, and of the linker's build ids of the executable and of
// the library that defines this class. Never 0.
std::uint32_t BuildOf(const ServiceMachine& machine);

}  // namespace paxos::service::detail
