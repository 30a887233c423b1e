// net/service/program/roff.h, under the names that the lock service has released.
#pragma once

#include "net/service/program/roff.h"

namespace lockservice {

using paxos::cli::RoffItem;
using paxos::cli::RoffText;

}  // namespace lockservice
