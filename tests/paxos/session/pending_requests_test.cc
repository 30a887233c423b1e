#include "paxos/session/pending_requests.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace paxos::pending_requests_test {
namespace {

PendingRequest CallOf(std::uint64_t client, std::uint64_t seq) {
  return {{ConnectionId{client}, RequestId{100 + seq}}, CallKey{SessionId{client}, seq}};
}

std::string Describe(const std::optional<PendingRequest>& request) {
  if (!request) return "none";
  return ShortText(request->asker.connection) + " " + ShortText(request->asker.request) +
         (request->call() != nullptr ? ToText(*request->call()) : "") +
         (request->waiting ? " waits" : "");
}

// One of the things that a server does with its requests, and all that it can see afterwards.
template <class Table>
std::multiset<std::string> Step(Table& table, Random random, const PendingRequest& request,
                                PendingId id) {
  std::multiset<std::string> seen;
  const std::uint64_t choice = random.Below(40);
  const CallKey* const call = request.call();
  if (choice < 20) {
    const auto known = call != nullptr ? table.FindCall(*call) : std::nullopt;
    seen.insert(known ? ToText(table.Reattach(*known, request.asker))
                      : ToText(table.Add(PendingRequest(request))));
  } else if (choice < 36) {
    seen.insert("taken " + Describe(table.Take(id)));
  } else if (choice == 36) {
    table.Drop(request.asker.connection);
  } else if (choice == 37 && call != nullptr) {
    seen.insert("late " + Describe(table.TakeCall(*call)));
  } else if (const PendingRequest* found = table.Find(id);
             found && found->call() && !found->waiting) {
    seen.insert(ToText(table.Park(id)));
  }
  seen.insert(std::to_string(table.size()));
  table.ForEach([&](const PendingRequest& each) { seen.insert(Describe(each)); });
  return seen;
}

TEST(PendingRequestsTest, BehavesAsARequestTable) {
  const RequestTableOptions options{.requests_max = 12, .requests_per_connection_max = 7};
  Random random(1);
  for (int run = 0; run < 200; ++run) {
    RequestTable model(options);
    detail::PendingRequests requests(options, 1);
    std::uint64_t seq = 5;
    PendingId oldest{1};
    for (int step = 0; step < 50; ++step) {
      const auto odd = [&random] { return random.Chance(1, 10) ? random.Between(1, 2) : 0; };
      PendingRequest request{{ConnectionId{1 + odd()}, RequestId{seq + odd()}},
                             CallKey{SessionId{1 + odd()}, seq - odd()}};
      if (odd() > 0) request.subject = Look{};
      while (model.size() > 0 && model.Find(oldest) == nullptr) ++oldest;
      const PendingId id(oldest.value() + odd());
      const Random same(random.Next());
      const std::size_t before = model.size();
      ASSERT_EQ(Step(requests, same, request, id), Step(model, same, request, id));
      if (model.size() > before) ++seq;
    }
    EXPECT_TRUE(std::ranges::equal(requests.TakeAll(), model.TakeAll(), {}, Describe, Describe));
  }
}

TEST(PendingRequestsTest, AClientsCallsAreOneEntryAndOnlyAWaitLeavesIt) {
  detail::PendingRequests requests({}, 1);
  for (std::uint64_t client = 1; client <= 2; ++client)
    for (std::uint64_t seq = 1; seq <= 100; ++seq) requests.Add(CallOf(client, seq));
  ASSERT_NE(requests.Find(PendingId{1}), nullptr);
  EXPECT_TRUE(requests.Park(PendingId{1}));
  EXPECT_EQ(Describe(requests.Take(PendingId{2})), Describe(CallOf(1, 2)));
  EXPECT_TRUE(requests.TakeCall({SessionId{1}, 1}).has_value());
  EXPECT_EQ(requests.batches(), 2U);
  EXPECT_EQ(requests.size(), 198U);
}

}  // namespace
}  // namespace paxos::pending_requests_test
