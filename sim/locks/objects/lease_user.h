// The clients behind the doors of one server, as a part of an ObjectUser, whose sessions carry
// their calls. Those of Redis try, and keep and free by a note. Those of HTTP wait, and keep and
// free by a token. Those of etcd and Consul open a lease first, and take several locks in it.
//
// They remember their leases when the session ends or the process dies. They believe in a grant as
// long as objects/lease.h says that its lease is surely alive (INV-15).
#pragma once

#include <map>
#include <string>

#include "sim/locks/client.h"
#include "sim/locks/objects/operations.h"

namespace paxos::sim {

class LeaseUser {
 public:
  // All must outlive it. It trusts its clock as far as `options` say.
  LeaseUser(LockJudge& judge, Random& random, ObjectOperations& operations,
            const lockservice::ClientOptions& options)
      : judge_(judge), random_(random), operations_(operations), options_(options) {}
  void Attach(const LockClient& client) { client_ = &client; }

  struct Asking {
    lockservice::LeaseCall call{};
    lockservice::LeaseId about{};  // 0: none of its own
    Instant at{};
    std::uint64_t clock_epoch = 0;
  };
  // What to ask next, at once.
  Asking Next();
  Asking NextEdit();
  void OnCompletion(const Asking& asked, const lockservice::Completion& completion);

  [[nodiscard]] bool Believes(lockservice::LeaseId lease, const std::string& name,
                              lockservice::Token token) const;

 private:
  struct Known {
    lockservice::Tenant tenant{};
    std::map<lockservice::Token, lockservice::Take> grants{};
    // ---- of the last call that renewed it
    CommandIndex renewed{};
    Instant trusted_until = Instant::min();
    std::uint64_t clock_epoch = 0;
  };

  lockservice::LeaseCall Open();
  lockservice::LeaseAction Tend(lockservice::LeaseId id, Known& lease);
  lockservice::LeaseAction KeepOrFree(lockservice::LeaseId id, Known& lease);
  void Trust(Known& lease, const Asking& asked, std::chrono::milliseconds ttl) const;
  void CheckBeliefs(lockservice::LeaseId id) const;

  LockJudge& judge_;
  Random& random_;
  ObjectOperations& operations_;
  const lockservice::ClientOptions& options_;
  const LockClient* client_ = nullptr;
  std::map<lockservice::LeaseId, Known> leases_;
};

}  // namespace paxos::sim
