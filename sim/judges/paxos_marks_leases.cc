// The coverage marks of read leases (paxos_marks_table.h).
#include "sim/judges/paxos_marks.h"

namespace paxos::sim {

void ReadLeaseMarks::OnTurnEnd(NodeId id, const Node& node) {
  const Replica& replica = node.replica();
  HitIf(replica.reads_by_lease() > 0, PaxosMark::kReadByLease);
  HitIf(replica.configurations().IsChanging() &&
            replica.HoldsReadLease(cluster().host(id).clock().Read(now())),
        PaxosMark::kLeaseWithinChange);
  const ReadLeaseGrants& grants = replica.read_lease_grants();
  if (!grants.held_back()) return;
  const bool is_of_earlier_life = grants.next_due() == grants.waited_out_at();
  HitIf(!is_of_earlier_life, PaxosMark::kPromiseHeldBack);
  if (!is_of_earlier_life || cluster().host(id).lives() == 1) return;
  HitIf(true, PaxosMark::kLeaseWaitedOut);
  HitIf(replica.options().read_lease < cluster().host(id).disk().image().read_lease(),
        PaxosMark::kLongerLeaseWaitedOut);
}

void ReadLeaseMarks::OnArrive(const Envelope& envelope) {
  if (!std::holds_alternative<ReadLeaseEnd>(envelope.message)) return;
  HitIf(ReplicaOf(envelope.to)->read_lease_grants().held_back().has_value(),
        PaxosMark::kLeaseEndedEarly);
}

}  // namespace paxos::sim
