// The metrics of many groups as one text.
#pragma once

#include <map>
#include <string>

#include "net/service/admin/metrics.h"

namespace paxos::service::detail {

// Prometheus wants each family once, with all its samples together. They get the label `group`.
std::string MetricsOfGroups(const std::map<std::string, ServerMetrics>& groups);

}  // namespace paxos::service::detail
