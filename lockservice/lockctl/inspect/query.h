// What the commands that read have in common: one question, one answer of a known kind.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/command.h"

namespace lockservice {

// A query's answer of type View, or the exit code of having none.
template <class View>
struct Answer {
  std::optional<View> view{};
  paxos::LogTime log_time{};
  int exit_code = 0;
};

template <class View>
Answer<View> Ask(Cluster& cluster, const Query& query) {
  Answer<View> answer;
  const auto read = cluster.Read(query, &answer.exit_code);
  if (!read) return answer;
  if (const auto* view = std::get_if<View>(&read->reply)) {
    answer.view = *view;
    answer.log_time = read->log_time;
  } else {
    answer.exit_code = Fail(ExitCode::kForeign, "the servers gave an answer of another kind");
  }
  return answer;
}

// Command::Does, with the options --local (or --stale) and --max-age.
void DoesRead(Command& command, std::function<int(const Settings&)> action);
// The same for the check of a fencing token, which takes only --stale (S05).
void DoesCheck(Command& command, std::function<int(const Settings&)> action);
// Adds the field `stale` if the last read was.
boost::json::object WithStaleness(const Cluster& cluster, boost::json::object object);

}  // namespace lockservice
