#include "net/service/host/group_metrics.h"

#include <sstream>

namespace paxos::service::detail {

std::string MetricsOfGroups(const std::map<std::string, ServerMetrics>& groups) {
  std::map<std::string, std::string> families;  // the samples, by the lines HELP and TYPE
  for (const auto& [name, metrics] : groups) {
    const std::string label = "{" + Label("group", name);
    std::istringstream lines(metrics.Text());
    std::string head;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("# HELP ")) head.clear();
      line += '\n';
      if (line.starts_with('#')) {
        head += line;
      } else {
        const std::size_t end = line.find_first_of("{ ");
        families[head] += line.replace(end, 1, label + (line[end] == '{' ? "," : "} "));
      }
    }
  }
  std::string text;
  for (const auto& [head, samples] : families) text.append(head).append(samples);
  return text;
}

}  // namespace paxos::service::detail
