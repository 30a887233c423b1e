// One call of Lock or Campaign, until it holds its name. In etcd it puts a key below the name, and
// waits for all older keys there. Here it waits for X without a key, so that the revision of its
// key is its token. The lock's queue orders it with other such calls and with clientv3's recipes.
// Any other key below the name is a *rival*, whose client may believe that it is first:
//
//   wait until there is no rival --> wait for X --> put the owner key --> no older rival: it holds
//        ^                                                    | one has come meanwhile
//        '------------- delete the owner key, if that rival is still there
//
// Rivals that keep coming would starve it so. Therefore it waits without a key only for those that
// it has found at first. It then keeps its key while it waits for the rest, as in etcd.
#pragma once

#include <optional>
#include <string>

#include "lockservice/doors/etcd/call.h"

namespace lockservice::doors::etcd {

class Contender {
 public:
  // It has the lock with its key if there is a token and no fault.
  struct Outcome {
    LeaseId lease{};
    std::optional<Taken> taken{};
    EditFault fault = EditFault::kNone;
    Revision created{};  // of its key
  };

  // The request must have a lease. The exchange must keep it.
  Contender(const Call& call, LockRequest request, std::string note, Then<Outcome> then);
  Contender(const Contender&) = delete;
  Contender& operator=(const Contender&) = delete;
  // A call that ends while it waits with a key deletes that key.
  ~Contender();
  void Begin();

 private:
  [[nodiscard]] const KeyRecord* OwnKey() const;
  // None: all keys of locks below the name are rivals.
  [[nodiscard]] std::optional<Version> DeeperLocksCountUpTo() const;
  [[nodiscard]] const KeyRecord* FindRival() const;
  void LookForRivals();
  void WaitFor(const KeyRecord& rival, Then<> then);
  [[nodiscard]] bool MayWaitWith(const KeyRecord& own) const;
  void GiveUp(const paxos::Status& why);
  void WatchLease();
  void Take();
  void PutOwnerKey(const Taken& taken);
  void FailWithoutKey(const Taken& taken, const paxos::Status& why);
  void YieldToRivals(const Outcome& outcome);

  const Call call_;
  Gateway& gateway_ = call_.gateway();  // the destructor cannot ask the exchange
  const LockRequest request_;
  const std::string note_;
  const Then<Outcome> then_;
  const LeaseId lease_ = call_.LeaseOf(request_.lease);
  const std::string key_ = OwnerKey{request_.name, request_.lease}.Text();
  const KeySpan below_ = KeySpan::OfPrefix(request_.name + '/');
  leasing::KeyFollower::Ticket ticket_;
  Pending stop_;
  std::optional<Version> asked_;  // when it first looked for rivals, after catching up
  std::optional<Version> found_;  // the rivals after it do not keep it from taking the lock
  std::optional<Caller> keeper_;  // while it waits with its key
  bool watches_lease_ = false;
};

// Of a request that names no lease.
inline constexpr std::chrono::seconds kTtlWithoutLease{60};

}  // namespace lockservice::doors::etcd
