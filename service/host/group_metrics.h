// The metrics and the readiness of many groups together.
#pragma once

#include <map>
#include <string>

#include "service/monitor/metrics.h"

namespace paxos::service::detail {

struct HostMetrics {
  std::map<std::string, ServerMetrics> groups{};
  // The counters of servers that are gone. Without them a sum would fall, which Prometheus takes
  // for a restart.
  ServerMetrics past{.requests = RequestCounts{}};
  std::uint64_t failures = 0;  // of servers that had started
  std::string obstacle{};      // why the host is not ready
};
// Adds what only grows.
void AddCounters(ServerMetrics& sum, const ServerMetrics& more);

// Sums, counts of groups, and the worst of each gauge that has an alert. Its size does not depend
// on the number of groups.
std::string SummaryOfGroups(const HostMetrics& host, const std::string& directory);
// Why the host is not ready. Empty if it is. Servers that are joining or leaving do not count, nor
// do new groups beside older ones.
std::string ObstacleOfGroups(const std::map<std::string, ServerMetrics>& groups);

// Prometheus wants each family once, with all its samples together. They get the label `group`.
std::string MetricsOfGroups(const std::map<std::string, ServerMetrics>& groups);

}  // namespace paxos::service::detail
