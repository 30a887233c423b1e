// Makes one backup of several directories and backups, for Salvage (admin.h) and `lockd salvage`.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "service/tools/salvage.h"

namespace paxos::service::detail {

struct SalvageOrder {
  std::vector<std::string> sources{};  // directories and backups
  std::function<Result<SalvageSource>(const std::string& directory)> open{};
  SalvageOptions options{};
  std::string loss_option{};  // the user's name for `options.accepts_loss`
};

// The errors are those of Salvage.
Result<SalvageInfo> SalvageNewest(const std::string& path, const SalvageOrder& order);

// The lines that say where the state is from, and why.
std::string DescribeChoice(const SalvageInfo& info);

}  // namespace paxos::service::detail
