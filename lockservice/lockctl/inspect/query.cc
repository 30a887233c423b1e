#include "lockservice/lockctl/inspect/query.h"

#include <memory>

#include "lockservice/lockctl/format.h"

namespace lockservice {

void DoesRead(Command& command, std::function<int(const Settings&)> action) {
  struct Flags {
    bool is_local = false;
    std::optional<std::chrono::milliseconds> max_age{};
  };
  const auto flags = std::make_shared<Flags>();
  command.options().AddFlag("--local,--stale",
                            "Read one server's own state, even without a majority, and say its age",
                            [flags] { flags->is_local = true; });
  command.options().Add("--max-age",
                        "As --local, but ask a majority if the state may be this old, such as 5s",
                        DurationInto(flags->max_age));
  command.Does([flags, action = std::move(action)](Settings settings) {
    settings.reads_stale = flags->is_local || flags->max_age.has_value();
    settings.offers_stale = true;
    settings.max_age = flags->max_age;
    return action(settings);
  });
}

void DoesCheck(Command& command, std::function<int(const Settings&)> action) {
  const auto is_stale = std::make_shared<bool>(false);
  command.options().AddFlag(
      "--stale", "Read from any server, even without a majority; never use this for fencing",
      [is_stale] { *is_stale = true; });
  command.options().Refuse("--local,--max-age",
                           "is not for check, since an old state can call a lost token valid; "
                           "`lockctl get --local NAME` shows who held the lock");
  command.Does([is_stale, action = std::move(action)](Settings settings) {
    settings.reads_stale = *is_stale;
    return action(settings);
  });
}

boost::json::object WithStaleness(const Cluster& cluster, boost::json::object object) {
  const std::optional<Staleness>& staleness = cluster.staleness();
  if (!staleness) return object;
  boost::json::object& stale = object["stale"].emplace_object();
  AddId(stale, "index", staleness->index.value());
  stale["age_ms"] = nullptr;
  if (staleness->age)
    stale["age_ms"] = std::chrono::ceil<std::chrono::milliseconds>(*staleness->age).count();
  return object;
}

}  // namespace lockservice
