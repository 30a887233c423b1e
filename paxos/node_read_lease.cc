// What a node's disk must say about read leases [L1]: never less than a grant in force may last.
#include <algorithm>

#include "paxos/node.h"

namespace paxos {

// [D1] Before the replica exists, which grants no more than `durable` says.
Status Node::RaiseStoredLease(Duration wanted, DurableState& durable) {
  is_stored_lease_too_long_ = durable.read_lease > wanted && storage_.KeepsReadLease();
  if (wanted <= durable.read_lease) return Status::Ok();
  if (!storage_.KeepsReadLease()) {
    return {ErrorCode::kInvalidArgument,
            "this storage cannot keep a read lease: set read_lease to 0, or give the storage "
            "KeepsReadLease and StoreReadLease"};
  }
  const Status stored = storage_.StoreReadLease(wanted);
  if (stored.ok()) durable.read_lease = wanted;
  return stored.Annotate("store the read lease");
}

Instant Node::NextLeaseLowering() const {
  if (!is_stored_lease_too_long_) return kNever;
  return std::max(now_, replica_->read_lease_grants().waited_out_at());
}

// Later starts need not wait so long, and with 0 older programs can use the disk again.
void Node::LowerStoredLeaseIfDue() {
  if (now_ < NextLeaseLowering()) return;
  is_stored_lease_too_long_ = false;
  const Status stored = storage_.StoreReadLease(options().read_lease);
  if (!stored.ok()) Fail(stored.Annotate("store the read lease"));  // [D2]
}

}  // namespace paxos
