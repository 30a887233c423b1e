// Carries out an ActTogether or a ScriptCommit (S37). What it expects and the room that it needs
// are judged first, so one that was planned on the expected state never stops halfway.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/leases/lease_actions.h"
#include "lockservice/objects/leases/script_commit.h"

namespace lockservice::detail {

class JointAction {
 public:
  // The commit must be valid.
  JointAction(LeaseActions& actions, ScriptCommit commit)
      : actions_(actions), commit_(std::move(commit)) {}

  OperationReply Apply();

 private:
  [[nodiscard]] std::optional<Denied> FindChange() const;
  [[nodiscard]] std::vector<std::string> FindCounters() const;
  [[nodiscard]] std::optional<Denied> JudgeCompanions() const;
  [[nodiscard]] bool HasRoomForLocks() const;

  // False: it has done nothing, and the rest is left out.
  bool Do(ActTogether::Step& step);
  bool Do(NewNote& change);
  void Do(const CompanionWrite& write);
  bool DrawToken(const std::string& name);
  void Guard(const std::string& counter);

  LeaseActions& actions_;
  ScriptCommit commit_;
  Leased done_;

  LeaseSet& set_ = actions_.set_;
  LockSet& locks_ = actions_.locks_;
  ValueStore* const values_ = actions_.values_;  // null only for an ActTogether
  const Tenant& tenant_ = actions_.tenant_;
};

}  // namespace lockservice::detail
