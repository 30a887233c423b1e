// Goes through a list of the servers' inventory. Each page is read on its own, so what is made or
// removed meanwhile may be missed or shown.
#pragma once

#include "lockservice/lockctl/inspect/query.h"
#include "lockservice/server/inventory.h"

namespace lockservice {

template <class List>
Answer<detail::InventoryPage<typename List::Item>> AskForPage(Cluster& cluster, const List& list) {
  const detail::OpaqueQuery query{paxos::Encode(detail::InventoryQuery{list})};
  const Answer<ValueView> answer = Ask<ValueView>(cluster, query);
  if (!answer.view) return {.exit_code = answer.exit_code};
  auto page = paxos::Decode<detail::InventoryPage<typename List::Item>>(answer.view->bytes);
  if (!page) return {.exit_code = Fail(ExitCode::kForeign, "the servers' list cannot be read")};
  return {*std::move(page), answer.log_time};
}

// `each` gets the items of a page and the log's time. An exit code other than 0 ends the walk.
template <class List, class Each>
int ForEachPage(Cluster& cluster, List list, const Each& each) {
  for (;;) {
    const auto page = AskForPage(cluster, list);
    if (!page.view) return page.exit_code;
    const auto& items = page.view->items;
    const int exit_code = each(items, page.log_time);
    if (exit_code != 0 || !page.view->more || items.empty()) return exit_code;
    if constexpr (requires { items.back().id; })
      list.after = items.back().id;
    else
      list.after = items.back().name;
  }
}

// Calls `work` with a cluster in which it can make calls, and returns its exit code.
template <class Work>
int WithOwnSession(const Settings& settings, const Work& work) {
  Cluster cluster(settings);
  int exit_code = 0;
  if (!cluster.Open(std::chrono::minutes{1}, settings.patience, &exit_code)) return exit_code;
  exit_code = work(cluster);
  cluster.Wait(cluster.client().Close(paxos::net::Now()), std::chrono::seconds{1});
  return exit_code;
}

}  // namespace lockservice
