// Those who wait until this server has applied a command (Gateway::WhenApplied).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "lockservice/doors/gateway.h"

namespace lockservice::doors {

class AppliedWaits {
 public:
  struct Wait {
    paxos::CommandIndex index{};
    Gateway::OnApplied on_applied{};
  };

  void Add(std::uint64_t id, Wait wait) {
    by_index_.emplace(wait.index, id);
    waits_.emplace(id, std::move(wait));
  }

  // None: it was removed before.
  std::optional<Wait> Remove(std::uint64_t id) {
    auto removed = waits_.extract(id);
    if (!removed) return std::nullopt;
    by_index_.erase({removed.mapped().index, id});
    return std::move(removed.mapped());
  }

  // The ids of those that wait for `index` or less, the lowest index first.
  [[nodiscard]] std::vector<std::uint64_t> UpTo(paxos::CommandIndex index) const {
    std::vector<std::uint64_t> ids;
    for (const auto& [awaited, id] : by_index_) {
      if (awaited > index) break;
      ids.push_back(id);
    }
    return ids;
  }

 private:
  std::map<std::uint64_t, Wait> waits_;
  std::set<std::pair<paxos::CommandIndex, std::uint64_t>> by_index_;
};

}  // namespace lockservice::doors
