// net/service/program/line_writer.h, under the names that the lock service has released.
#pragma once

#include "net/service/program/line_writer.h"

namespace lockservice {

using paxos::cli::LineWriter;

}  // namespace lockservice
