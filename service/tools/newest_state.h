// Which of the states that have survived a cluster a restore takes. `lockd salvage`, Salvage and
// AdminClient::Restore all go by this rule:
//
//   1. A state that may be wrong is left out: one that has differed, forked or been condemned.
//   2. So is each state of a cluster that another was restored from, unless the restored one
//      has never run and its backup is older. All others must be of one cluster.
//   3. So is a state that ends before a slot that another knows to be chosen. If that leaves none,
//      the one that ends last is taken.
//   4. Of the rest, the highest ballot wins, and then the highest command. The command alone would
//      favor a deposed leader's long tail, which was never chosen. The ballot is the first one of
//      the last entry [V1], since a later leader may have repeated only a part of a log.
//   5. The choice is refused if a source that is damaged, or was left out in step 1, may have had
//      calls that the winner lacks.
//
// The winner's last calls may never have been acknowledged.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "service/tools/state_facts.h"

namespace paxos::service::detail {

struct ChoiceOptions {
  bool accepts_loss = false;  // skips step 5
  // For messages: the user's name for `accepts_loss`, and how to take a state against the rule.
  std::string loss_option{};
  std::string how_to_pick{};
};

struct StateChoice {
  std::size_t taken = 0;
  std::vector<std::string> reasons{};   // against each of the others
  std::vector<std::string> warnings{};  // what the choice may have lost
};

// Of equals it takes the first. kConflict: they are of different clusters. kDamaged: none is sound,
// or it takes `accepts_loss`.
Result<StateChoice> ChooseNewest(const std::vector<StateCandidate>& candidates,
                                 const ChoiceOptions& options);

}  // namespace paxos::service::detail
