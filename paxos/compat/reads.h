// For programs written against release 0.1 or 0.2: the rounds of reads/read_rounds.h, with a member
// list of their own, and for one leadership after another. The library does not use this class.
#pragma once

#include <vector>

#include "paxos/reads/read_rounds.h"

namespace paxos {

class Reads : public detail::ReadRounds {
 public:
  explicit Reads(const ReplicaOptions& options)
      : ReadRounds(options), members_(options.membership) {}

  using ReadRounds::TakeConfirmed;
  using ReadRounds::WantsRound;
  // These count by the members that the options named.
  [[nodiscard]] bool WantsRound() const { return WantsRound(members_); }
  std::vector<ReadAsked> TakeConfirmed(bool may_serve) {
    return TakeConfirmed(members_, may_serve);
  }

  // The leadership has ended. Returns all reads that still wait.
  std::vector<ReadAsked> Abandon() {
    ForgetAcks();
    return TakeAll();
  }

  friend bool operator==(const Reads&, const Reads&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Reads& r, unsigned version) {
    serialize(ar, static_cast<ReadRounds&>(r), version);
  }

 private:
  Membership members_;
};

}  // namespace paxos
