// Finds a fleet's hosts from a few addresses. Each round asks the members of the groups that the
// last one has told of, and the hosts on which the register expects a group that is not found.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/service/survey.h"

namespace paxos::service::detail {

// A register, without the groups that the certificate of its host does not name.
struct ToldRegister {
  Register known{};
  net::Certified holder{};
  std::set<InstanceId> ids{};  // also of the groups that are left out
};
// The instance ids that have been drawn.
std::set<InstanceId> InstanceIdsIn(const Register& known);

struct HostAnswer {
  HostInfo host{};
  std::shared_ptr<const ToldRegister> told{};  // null: it keeps none, or an empty one
};

class Search {
 public:
  struct Wanted {
    MemberInfo member{};
    std::set<std::string> groups{};  // that list it
  };
  using Round = std::vector<std::pair<std::string, Wanted>>;  // by address

  // `cluster` is the group to ask for at servers that cannot list theirs. `also` must outlive it.
  Search(const std::vector<std::string>& given, const std::string& cluster, const Register& also);

  // Whom to ask next. Empty: the search is over.
  Round TakeRound();
  void OnAnswers(const Round& round, std::vector<HostAnswer> answers);
  [[nodiscard]] FleetSurvey Conclude() const;
  // For FleetSurvey::fleets.
  [[nodiscard]] std::vector<Fleet> FindFleets() const;

 private:
  [[nodiscard]] bool IsStranger(const HostAnswer& answer, const MemberInfo& wanted) const;
  [[nodiscard]] Register MergeRegisters() const;
  void LookForHomes(const std::string& group, const FleetSurvey& so_far);
  void LookFor(const MemberInfo& member, const std::string& group, const FleetSurvey& so_far);

  const Register& also_;
  std::map<std::string, Wanted> wanted_;
  std::map<std::string, HostAnswer> answers_;
  std::set<std::pair<std::string, std::string>> asked_;  // addresses and groups
  bool goes_by_register_ = false;  // since the groups' members lead to no further host
  // Members at whose addresses another host answers, by name.
  std::map<std::string, HostInfo> displaced_;
};

}  // namespace paxos::service::detail
