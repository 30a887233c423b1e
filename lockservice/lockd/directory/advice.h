// The commands that lockd names when a directory is of no use, written so that they can be pasted.
#pragma once

#include <string>
#include <vector>

#include "lockservice/cluster_file/cluster_file.h"
#include "quorate/result.h"

namespace lockservice {

// `text` as one word of a shell, in quotes if it needs them.
std::string ShellWord(const std::string& text);

// The client addresses of all but `self`, between them commas; "HOST:PORT" if there are none.
std::string EndpointsOf(const std::vector<ClusterNode>& nodes, paxos::NodeId self);

// A server whose disk may have to be replaced.
struct Patient {
  std::string directory{};
  std::string name = "NAME";
  std::string endpoints = "HOST:PORT";
};

// "lockd join --dir data --replace n3 --endpoints 10.0.0.1:7201"
std::string ReplaceCommand(const Patient& patient);

// `why` with lockd's own words (help/own_words.h). If it says that the disk is lost, damaged or
// rolled back, it also says what to do then.
paxos::Status WithAdvice(const paxos::Status& why, const Patient& patient);

// Why a server that was removed does not run.
std::string RemovedText(const std::string& directory);

}  // namespace lockservice
