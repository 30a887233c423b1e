// What a server has to know at each start, beyond its log: the file `service` of its data
// directory. It is written once, and sealed as storage/seal.h describes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "paxos/core/configuration.h"
#include "paxos/core/genesis.h"
#include "quorate/result.h"
#include "service/common/epoch.h"
#include "storage/identity.h"

namespace paxos::service {

struct Setup {
  ClusterId cluster{};
  MemberInfo self{};
  std::uint32_t alpha = 0;
  std::vector<NodeId> founders{};
  std::vector<MemberInfo> others{};  // the members when the directory was made

  [[nodiscard]] Genesis genesis() const { return {alpha, Membership(founders)}; }
  [[nodiscard]] bool has_joined() const { return !genesis().membership.Lists(self.node); }
  // With commas.
  [[nodiscard]] std::string ClientAddressesOfOthers() const;

  friend PAXOS_SERIALIZE(Setup, cluster, self, alpha, founders, others);
};

// Makes the data directory, and those above it.
Status MakeDirectory(const std::string& directory, const Setup& setup);
// kNotFound: there is no data directory.
Result<Setup> ReadSetup(const std::string& directory);

namespace detail {
// `servers` as ParseServer reads them; `self` is the name of one.
Result<Setup> SetupOfFounderIn(const Origin& origin, const std::string& cluster,
                               const std::string& self, const std::vector<std::string>& servers,
                               std::uint32_t alpha);
// MakeDirectory with more files, as storage::detail::DiskToMake::fill adds them.
Status MakeDirectory(const std::string& directory, const Setup& setup,
                     const std::function<Status(const std::string& draft)>& fill);
// ReadSetup, also of a directory that only MakeDirectory with this setup can finish.
Result<Setup> ReadSetupEvenIfNearlyMade(const std::string& directory);
}  // namespace detail

}  // namespace paxos::service
