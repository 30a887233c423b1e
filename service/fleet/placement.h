// Which hosts get new replicas: those that have the fewest.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "quorate/admin.h"

namespace paxos::service::detail {

// How many replicas each host will have, once the moves that are under way have ended.
using Loads = std::map<std::string, std::size_t>;
// Empty `hosts` are as in AdminClient. A host that is being drained is left out.
Result<Loads> LoadsOf(const FleetSurvey& survey, AdminClient::Names hosts);
AdminClient::Names LightestFirst(const Loads& loads);
std::optional<ReplicaMove> MoveUnderWay(const FleetSurvey& survey, const std::string& name);

// How many more replicas the hosts can take, while a plan is made.
class Rooms {
 public:
  // `survey` must outlive it.
  explicit Rooms(const FleetSurvey& survey) : survey_(&survey) {}

  // kOverloaded, with what to do about it.
  [[nodiscard]] Status Check(const std::string& host) const;
  // Whether the host can take a replica of that group. What it has of the name makes way.
  [[nodiscard]] Status Check(const std::string& host, const std::string& group) const;
  void Take(const std::string& host, const std::string& group);

 private:
  const FleetSurvey* survey_;
  std::map<std::string, std::size_t> taken_;  // by host
};

// Chooses the founders of new groups, among hosts that have room.
class Placer {
 public:
  // `survey` must outlive it. Empty `hosts` are as in AdminClient.
  static Result<Placer> Make(const FleetSurvey& survey, const AdminClient::Names& hosts);

  // The `preferred` hosts, if they are as many and all can take the group. Otherwise those with the
  // fewest replicas.
  Result<std::vector<MemberInfo>> Place(const std::string& group, std::size_t replicas,
                                        const AdminClient::Names& preferred = {});

 private:
  Placer(const FleetSurvey& survey, Loads loads)
      : survey_(&survey), loads_(std::move(loads)), rooms_(survey) {}

  const FleetSurvey* survey_;
  Loads loads_;
  Rooms rooms_;
};

}  // namespace paxos::service::detail
