#include "lockservice/server/inventory.h"

#include <algorithm>
#include <concepts>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/lock_table_parts.h"

namespace lockservice::detail {
namespace {

// With the longest names and origins, they stay below kAnswerBytesMax.
constexpr std::size_t kInventoryItemsMax = 500;

}  // namespace

InventoryPage<ListSessions::Item> Inventory::Answer(const ListSessions& list) const {
  InventoryPage<ListSessions::Item> page;
  const std::map<LeaseId, LeaseFacts>& leases = table_.leases.all();
  for (paxos::SessionId last = list.after;; last = page.items.back().id) {
    const auto lease = leases.upper_bound(last);
    const std::optional<paxos::SessionId> session = sessions_.FirstAfter(last);
    page.more = session || lease != leases.end();
    if (!page.more || page.items.size() == std::min<std::size_t>(list.limit, kInventoryItemsMax))
      return page;
    ListSessions::Item& item = page.items.emplace_back();
    if (session && (lease == leases.end() || *session < lease->first))
      item = {*session, std::nullopt, sessions_.deadline(*session)};
    else
      item = {lease->first, lease->second.tenant, lease->second.deadline};
    item.locks = table_.locks.WeightOf(item.id) + table_.leases.WeightOf(item.id);
    item.keys = table_.values.CountOf(item.id);
    item.origin = table_.locks.origins().Of(item.id);
  }
}

// The store sorts by depth, which is 0 in the flat space and 1 for the root of the tree.
InventoryPage<ListKeySizes::Item> Inventory::Answer(const ListKeySizes& list) const {
  InventoryPage<ListKeySizes::Item> page;
  const auto& records = table_.values.keys().records();
  const bool is_tree = list.space == KeySpace::kTree;
  std::size_t depth = is_tree && !records.empty() ? records.rbegin()->first.first : 0;
  if (is_tree && !list.after.empty())
    depth = 1 + static_cast<std::size_t>(std::ranges::count(list.after, '/'));
  for (std::string_view from = std::max(list.prefix, list.after); !is_tree || depth > 1; --depth) {
    for (auto at = records.lower_bound({depth, from}); at != records.end(); ++at) {
      const KeyRecord& key = *at->second;
      if (at->first.first != depth || !key.name.starts_with(list.prefix)) break;
      if (key.name == list.after) continue;
      page.more = page.items.size() == kInventoryItemsMax;
      if (page.more) return page;
      page.items.push_back(
          {key.name, key.name.size() + key.bytes.size(), key.tie || key.lease != LeaseId{}});
    }
    if (!is_tree) break;
    from = list.prefix;
  }
  return page;
}

std::vector<std::string> Inventory::LocksOf(paxos::SessionId session) const {
  std::vector<std::string> names = table_.locks.NamesHeldBy(session);
  if (names.size() == table_.locks.WeightOf(session)) return names;
  const SessionView view = table_.locks.Answer(GetSession{session});
  for (const AwaitedLock& lock : view.waits) names.push_back(lock.name);
  return names;
}

std::set<LeaseId> Inventory::LeasesRenewedBy(const LeaseCall& call) const {
  std::set<LeaseId> renewed;
  const auto add_holders = [&](const KeepHeld& keep) {
    const Token token = keep.proof.token;
    for (const std::string& name : keep.names) {
      const LockState& lock = table_.locks.Look(name);
      if (const auto hold = token == Token{} ? lock.FindExclusive() : lock.FindGranted(token))
        renewed.insert((*hold)->holder.session);
    }
  };
  const auto add = [&](const auto& action) {
    if (const auto* renew = std::get_if<RenewLease>(&action)) renewed.insert(renew->lease);
    if (const auto* retime = std::get_if<RetimeHeld>(&action)) add_holders(retime->keep);
  };
  add(call.action);
  if (const auto* keep = std::get_if<KeepHeld>(&call.action)) add_holders(*keep);
  if (const std::optional<ScriptCommit> commit = AsScriptCommit(call.action)) {
    for (const ActTogether::Step& step : commit->together.steps) add(step);
  }
  std::erase_if(renewed, [&](LeaseId id) {
    const auto lease = table_.leases.all().find(id);
    return lease == table_.leases.all().end() || lease->second.tenant != call.tenant;
  });
  return renewed;
}

}  // namespace lockservice::detail
