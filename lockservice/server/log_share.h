// Sizes in words, as the lock service's programs print them.
#pragma once

#include <cstdint>

#include "paxos/log_fill.h"

namespace lockservice {

using paxos::detail::PercentOf;
using paxos::detail::SizeText;

// For programs of earlier releases. A service::Shell warns of a log that fills by itself.
class LogShareWatch : public paxos::detail::LogFill {
 public:
  explicit LogShareWatch(std::uint64_t bytes_max) : LogFill(bytes_max, "--log-max") {}
};

}  // namespace lockservice
