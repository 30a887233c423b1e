// What clients have made, page by page, so that an administrator can find what to remove: sessions,
// the leases of all doors, and the keys of both spaces. `lockctl session` and `lockctl keys` ask.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "lockservice/objects/lock_table.h"
#include "paxos/session/table.h"

namespace lockservice::detail {

template <class Item>
struct InventoryPage {
  std::vector<Item> items{};
  bool more = false;
  friend PAXOS_SERIALIZE(InventoryPage, items, more);
};

// Sessions and leases, by their ids.
struct ListSessions {
  struct Item {
    paxos::SessionId id{};
    std::optional<Tenant> tenant{};  // none: a native session
    std::optional<paxos::LogTime> deadline{};
    std::uint64_t locks = 0;  // holds and waits
    std::uint64_t keys = 0;
    Origin origin{};
    friend PAXOS_SERIALIZE(Item, id, tenant, deadline, locks, keys, origin);
  };

  paxos::SessionId after{};
  std::uint32_t limit = UINT32_MAX;
  friend PAXOS_SERIALIZE(ListSessions, after, limit);
};

// The keys whose names begin with `prefix`. In the tree the deepest come first, so that they can be
// deleted in this order.
struct ListKeySizes {
  struct Item {
    std::string name{};
    std::uint64_t bytes = 0;  // of its name and value
    bool is_held = false;     // by a session, a lease or a lock
    friend PAXOS_SERIALIZE(Item, name, bytes, is_held);
  };

  KeySpace space = KeySpace::kFlat;
  std::string prefix{};
  std::string after{};  // the last name of the page before
  friend PAXOS_SERIALIZE(ListKeySizes, space, prefix, after);
};

// The bytes of an OpaqueQuery. Each is answered by an InventoryPage of its items.
using InventoryQuery = std::variant<ListSessions, ListKeySizes>;

class Inventory {
 public:
  Inventory(const LockTable& table, const paxos::SessionTable& sessions)
      : table_(*table.parts_), sessions_(sessions) {}

  [[nodiscard]] InventoryPage<ListSessions::Item> Answer(const ListSessions& list) const;
  [[nodiscard]] InventoryPage<ListKeySizes::Item> Answer(const ListKeySizes& list) const;

  // The locks that a session or a lease holds or waits for.
  [[nodiscard]] std::vector<std::string> LocksOf(paxos::SessionId session) const;
  // The leases of the call's tenant that it asks to renew, by their ids or by their holds.
  [[nodiscard]] std::set<LeaseId> LeasesRenewedBy(const LeaseCall& call) const;

 private:
  LockTableParts& table_;
  const paxos::SessionTable& sessions_;
};

}  // namespace lockservice::detail
