// Sizes in words, as the lock service's programs print them.
#pragma once

#include "paxos/status/log_fill.h"

namespace lockservice {

using paxos::detail::PercentOf;
using paxos::detail::SizeText;

}  // namespace lockservice
