#include "lockservice/access/renewals.h"

#include "lockservice/objects/keys/key_store.h"
#include "lockservice/server/inventory.h"

namespace lockservice::detail {

// Only the audit log gets the name, since the caller may not be allowed to read it.
paxos::Status PermitKeeping(Access& access, const Caller& caller, const Server& server,
                            paxos::SessionId session) {
  const Rights& rights = access.RightsOf(caller);
  if (LiesWithin("", rights.take)) return paxos::Status::Ok();
  const auto refuse = [&](const Need& need) {
    return access.Refuse(caller, {"renew", Audited::kNever, {need}},
                         "the caller may no longer take a name that it holds or waits for");
  };
  // Trees and recipes hold "db" with the right to "db/".
  for (const std::string& lock : Inventory(server.locks(), server.sessions()).LocksOf(session)) {
    if (const Need need{Right::kTake, Reach::kRoot, lock}; !IsMet(need, rights))
      return refuse(need);
  }
  for (const KeyRecord* key : server.locks().key_store().OfLease(session)) {
    const Need need{Right::kTake, Reach::kName, key->name};
    if (key->kind != KeyKind::kPlaceholder && !IsMet(need, rights)) return refuse(need);
  }
  return paxos::Status::Ok();
}

paxos::Status PermitRenewals(Access& access, const Caller& caller, const Server& server,
                             const Operation& operation) {
  const auto* call = std::get_if<LeaseCall>(&operation);
  if (call == nullptr || !access.Restricts(caller)) return paxos::Status::Ok();
  for (const LeaseId lease : Inventory(server.locks(), server.sessions()).LeasesRenewedBy(*call)) {
    if (paxos::Status may = PermitKeeping(access, caller, server, lease); !may.ok()) return may;
  }
  return paxos::Status::Ok();
}

}  // namespace lockservice::detail
