// Does something to many groups, a few at a time, and tells the progress.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "net/service/log.h"
#include "quorate/result.h"

namespace paxos::service::detail {

inline constexpr const char* kLeaderlessRisk = "it has no leader";

struct GroupTask {
  std::string title{};
  std::function<Status()> run{};
  // Tasks that would fail for the same cause, such as one host, have the same text here. May be
  // empty.
  std::string risk{};
  bool has_succeeded = false;  // RunTasks sets it
};

// Logs the end of each task, one line at a time. Returns the first failure, with a count if there
// are more. A failure may take long to show, so after many in a row it begins no further task with
// that risk.
Status RunTasks(std::vector<GroupTask>& tasks, const Log& log);

}  // namespace paxos::service::detail
