// Who leads an election (client/recipes/election_io.h), for all its observers.
#pragma once

#include "lockservice/objects/lock.h"

namespace lockservice::detail {

// The exclusive holder, or the oldest contender of a recipe. Null: nobody leads, since the lock is
// free or shared, or its holder is broken or has no session.
inline const Holder* LeaderOf(const LockDetail& lock) {
  for (const HoldView& hold : lock.holds) {
    if (!IsGranted(hold.state) || (hold.mode != Mode::kExclusive && !IsOfRecipe(hold.mode)))
      continue;
    const bool leads = hold.state == HoldState::kHeld || hold.state == HoldState::kConfirmed;
    return leads ? &hold.holder : nullptr;
  }
  return nullptr;
}

}  // namespace lockservice::detail
