// What a node tells the code that saves its state machine: who must be able to read the snapshot,
// and whether its bytes will be compared.
//
// It is a scope on the saving thread, and no argument, since the released SaveTo, Freeze and
// FreezeCommitted have none for it, and users' machines wrap ours. A forked copy inherits it.
#pragma once

#include <cstdint>

#include "paxos/levels.h"

namespace paxos::detail {

struct SavePurpose {
  std::uint32_t core_level = kCoreLevel;     // of the log at the snapshot's mark
  bool is_compared = false;                  // [C4]
  std::uint32_t machine_level = UINT32_MAX;  // of the log at the snapshot's mark

  // [U1] Every member reads the forms of kExactStateLevel. The earlier forms are still written: a
  // log stays below that level until all its founders have run, or while a leader of 0.6 waits for
  // a member. Servers of 0.6 write those forms then, and all snapshots of a slot must be equal
  // [C4].
  [[nodiscard]] bool AllowsExactForms() const { return core_level >= kExactStateLevel; }
};

// Outside any SavingFor it is the default, which asks for the newest forms.
SavePurpose CurrentSavePurpose();

// The outermost one counts, so a simulator can have all its nodes and judges write one form.
class SavingFor {
 public:
  explicit SavingFor(const SavePurpose& purpose);
  ~SavingFor();
  SavingFor(const SavingFor&) = delete;
  SavingFor& operator=(const SavingFor&) = delete;
};

}  // namespace paxos::detail
