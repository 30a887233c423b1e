// Hosts with a factory, whose groups the operator creates, moves and repairs as quoratectl does.
#pragma once

#include <string>
#include <vector>

#include "net/service/certificates.h"
#include "quorate/host.h"
#include "sim/real/machine_deployment.h"

namespace paxos::sim::real {

class Hosts : public MachineDeployment {
 public:
  // `servers` 0: as many as a group has voters, or one more.
  Hosts(World& world, MachineTest<> test, Random random, std::size_t servers = 0);

  [[nodiscard]] std::size_t servers() const override { return servers_; }
  Status Prepare() const override;
  [[nodiscard]] int Serve(Server& server) const override;
  Status RunClient(std::size_t client) const override;

  // ---- the operator
  Status Found() const override;
  Status Repair(Server& server) const override;
  std::vector<Command> CommandsOf(const Fault& fault) override;
  [[nodiscard]] bool CanKeepSurvivor() const override { return true; }
  Status FoundAgain(const Disaster& disaster) const override;

 protected:
  // No client calls a group of this name.
  static constexpr const char* kSpareGroup = "gx";

  Status Issue(service::Holder holder, const std::string& name) const;
  [[nodiscard]] Command Changing(std::string text, AdminWork work) const;

 private:
  static std::size_t NumberOf(const std::string& group) { return std::stoul(group.substr(1)); }
  [[nodiscard]] service::AdminClient::Names Names() const;
  [[nodiscard]] std::string DirectoryOf(std::size_t group) const override;
  [[nodiscard]] service::HostOptions OptionsOf(const Server& server) const;
  [[nodiscard]] Command MoveAway(std::size_t group, const std::string& from) const;
  [[nodiscard]] std::vector<Command> ShrinkAndGrow(std::size_t number,
                                                   const std::string& host) const;

  const std::size_t servers_;
  const bool has_journal_;
  const bool switches_journal_;         // each start draws it anew
  mutable std::size_t deleted_in_ = 0;  // the instance for which the groups were deleted last
};

}  // namespace paxos::sim::real
