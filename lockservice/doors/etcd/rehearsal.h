// What a transaction would do on this server's own state, with single keys as look.h shows them.
// One that would write nothing is answered from this, so reads and polls of a lock stay out of the
// log. For one that writes, it makes the edit.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lockservice/doors/etcd/look.h"
#include "lockservice/doors/etcd/translation.h"

namespace lockservice::doors::etcd {

// It is valid until the next command is applied.
class Rehearsal {
 public:
  // `changed` are keys that have changed hands since the request came. No comparison of them is
  // met, and no delete finds them.
  Rehearsal(const Call& call, const Translation& translation, const std::set<std::string>& changed);

  // The first error of a read. kNotFound: a past revision is forgotten.
  [[nodiscard]] const paxos::Status& trouble() const { return trouble_; }
  [[nodiscard]] bool writes() const { return writes_; }
  // It goes by who holds a lock, so its edit is right only if this server has caught up.
  [[nodiscard]] bool depends_on_holds() const { return depends_on_holds_; }
  // A comparison is met by a hold that has no key, which an edit could not see.
  [[nodiscard]] bool rests_on_a_hold() const { return rests_on_a_hold_; }
  [[nodiscard]] bool claims() const {
    return translation_.claiming() && !is_skipped_.at(translation_.claiming()->put);
  }
  const KeyLook& Look(const std::string& key);

  // Of the branches, listings and deletes; once. Look at `trouble` afterwards.
  std::vector<StepResult> Results();
  // The translation's steps, behind *pins*: comparisons that single keys still have the holders
  // that were seen. Without them, an edit that is held up could free a later grant.
  [[nodiscard]] EditKeys Edit() const;

 private:
  bool AreMet(std::size_t at, const Branch& branch);
  bool IsMet(std::size_t at, const CompareKeys& compare);
  void Delete(const DeleteKeys& deletion);
  void Pin(const KeyLook& look);
  KeyPage List(const ListKeys& list, Revision at);
  KeyPage Peek(const ReadKeys& read);
  // The transaction tries for the lock of this name.
  [[nodiscard]] bool Tries(const std::string& key) const;

  const Call& call_;
  const Translation& translation_;
  const std::set<std::string>& changed_;
  std::map<std::string, KeyLook> looks_;
  std::vector<StepResult> results_;
  std::vector<bool> is_skipped_;
  std::map<std::size_t, bool> decided_;  // branches whose way the stored keys do not tell
  std::size_t work_ = 0;
  std::vector<EditStep> pins_;
  LeaseId writer_{};
  bool writes_ = false;
  bool depends_on_holds_ = false;
  bool rests_on_a_hold_ = false;
  paxos::Status trouble_;
};

}  // namespace lockservice::doors::etcd
