// Edits and reads of keys, as chance has them: what the doors send for their recipes, and any steps
// in any order. Claims are on the names of ObjectOperations, so they meet locks of every kind.
#pragma once

#include <string>

#include "sim/locks/objects/operations.h"

namespace paxos::sim {

class KeyOperations {
 public:
  // It keeps nothing between calls. All must outlive it.
  KeyOperations(Random& random, const LockSpec& spec, ObjectOperations& objects)
      : random_(random), spec_(spec), objects_(objects) {}

  // Mostly an edit; otherwise it opens or resumes a lease for edits.
  lockservice::LeaseCall Call();
  lockservice::ReadKeys Read();

 private:
  using Steps = std::vector<lockservice::EditStep>;

  void Contend(Steps& steps);
  [[nodiscard]] std::optional<lockservice::LeaseCall> MoveOfAHold() const;
  void Release(Steps& steps);
  void AddAnyStep(Steps& steps, std::uint64_t depth);
  lockservice::PutKey Put();
  lockservice::KeyClaim ClaimFor(const std::string& name);
  lockservice::CompareKeys Compare(const lockservice::KeySpan& span);
  lockservice::ListKeys List();
  lockservice::KeySpan Span();
  std::string Name();
  std::string Bytes();
  // Null: there is none.
  const LockSpec::Key* AnyKey();
  lockservice::Revision SomeRevision();
  [[nodiscard]] bool IsInTree() const { return space_ == lockservice::KeySpace::kTree; }
  bool In16(std::uint64_t times) { return random_.Chance(times, 16); }

  Random& random_;
  const LockSpec& spec_;
  ObjectOperations& objects_;
  // ---- of the call that is being made
  lockservice::KeySpace space_{};
  lockservice::LeaseFacts lease_{};
};

}  // namespace paxos::sim
