// lockd's log: lines on stderr that the loop never waits for (ErrorLines). Said through spdlog.
#pragma once

#include <string>

#include "net/service/log.h"

namespace lockservice {

// `name`: the node's, in each line. `level`: the least important one that is written.
void StartLog(const std::string& name, const std::string& level);

// The paxos::service::Log of lockd.
void LogForLibrary(paxos::service::Severity severity, const std::string& line);

}  // namespace lockservice
