// The control groups (version 2) that limit this process.
#pragma once

#include <fstream>
#include <string>
#include <string_view>
#include <vector>

namespace paxos::net::detail {

// The folder of its own group, and those above it. `root` is for tests.
inline std::vector<std::string> FoldersOfControlGroups(const std::string& root = {}) {
  constexpr std::string_view kUnified = "0::";
  std::ifstream groups(root + "/proc/self/cgroup");
  std::string group;
  while (std::getline(groups, group) && !group.starts_with(kUnified)) {
  }
  if (!groups) return {};
  std::vector<std::string> folders;
  for (group.erase(0, kUnified.size());; group.resize(group.rfind('/'))) {
    folders.emplace_back(root).append("/sys/fs/cgroup").append(group);
    if (group.find('/') == std::string::npos) return folders;
  }
}

}  // namespace paxos::net::detail
