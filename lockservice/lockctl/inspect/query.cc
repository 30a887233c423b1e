#include "lockservice/lockctl/inspect/query.h"

#include <memory>

#include "lockservice/lockctl/format.h"

namespace lockservice {

void DoesRead(Command& command, std::function<int(const Settings&)> action) {
  const auto is_stale = std::make_shared<bool>(false);
  command.options().AddFlag(
      "--stale", "Read from any server, even without a majority; says the answer's index and age",
      [is_stale] { *is_stale = true; });
  command.Does([is_stale, action = std::move(action)](Settings settings) {
    settings.reads_stale = *is_stale;
    settings.offers_stale = true;
    return action(settings);
  });
}

boost::json::object WithStaleness(const Cluster& cluster, boost::json::object object) {
  const std::optional<Staleness>& staleness = cluster.staleness();
  if (!staleness) return object;
  boost::json::object& stale = object["stale"].emplace_object();
  AddId(stale, "index", staleness->index.value());
  stale["age_ms"] = nullptr;
  if (staleness->age) stale["age_ms"] = WholeMs(*staleness->age);
  return object;
}

}  // namespace lockservice
