// What three Services get done on far and narrow links, tried on the real programs.
#include <thread>

#include "tests/realsim/trio.h"

namespace paxos::sim::os::links_in_time_test {
namespace {

using namespace std::chrono_literals;

// A kernel's buffers grow to some megabytes on a far link.
const Trio::Options kServices{.kind = Trio::Kind::kService, .network = {.buffer_bytes = 4 << 20}};

// The links from and to `server`.
void Shape(const Trio& trio, std::size_t server, Duration round_trip,
           std::uint64_t bytes_per_second) {
  const Machine& one = *trio.machines[server];
  for (const Machine* other : trio.machines) {
    if (other == &one) continue;
    for (Link* link :
         {&kernel().network.LinkOf(one, *other), &kernel().network.LinkOf(*other, one)}) {
      link->extra_delay = round_trip / 2;
      link->bytes_per_second = bytes_per_second;
    }
  }
}

void ShapeAll(const Trio& trio, Duration round_trip, std::uint64_t bytes_per_second) {
  for (std::size_t i = 0; i < Trio::kServers; ++i) Shape(trio, i, round_trip, bytes_per_second);
}

// It calls at a steady rate, whether it is answered or not.
Served& StartFlood(const Trio& trio, std::size_t call_bytes, std::uint64_t bytes_per_second) {
  Served& served = *new Served;
  kernel().processes.Start(*trio.clients, "flood", [=, &trio, &served]() -> int {
    const auto client = trio.MakeClient();
    for (;; std::this_thread::sleep_for(Duration{1s} * call_bytes / bytes_per_second)) {
      client->Call(std::string(call_bytes, 'x'), [&served](const Result<std::string>& reply) {
        if (reply) served.Note();
      });
    }
  });
  return served;
}

Served& StartModestCaller(const Trio& trio, std::size_t call_bytes) {
  Served& served = *new Served;
  kernel().processes.Start(*trio.clients, "client", [=, &trio, &served]() -> int {
    for (const auto client = trio.MakeClient();;)
      if (client->Call(std::string(call_bytes, 'x')).get()) served.Note();
  });
  return served;
}

void Overload(Trio& trio, std::size_t call_bytes, std::uint64_t link_bytes) {
  ShapeAll(trio, 2ms, link_bytes);
  Served& flood = StartFlood(trio, call_bytes, 2 * link_bytes);
  Served& modest = StartModestCaller(trio, call_bytes);
  Pass(6s);
  flood.Reset();
  modest.Reset();
  Pass(10s);
  PAXOS_CHECK("TRIO", modest.LongestGap() < 1500ms, modest.LongestGap());
  const std::uint64_t committed =
      static_cast<std::uint64_t>(flood.count + modest.count) * call_bytes;
  PAXOS_CHECK("TRIO", committed > 8 * link_bytes, committed, link_bytes);
  PAXOS_CHECK("TRIO", trio.leads == 0, trio.leads);
}

TEST(LinksInTimeTest, AFloodOfLargeCallsFillsTheLinksAndLetsOthersIn) {
  WithTrio(kServices, [](Trio& trio) { Overload(trio, 16'000, 500'000); });
}

TEST(LinksInTimeTest, AFloodOfSmallCallsFillsTheLinksAndLetsOthersIn) {
  WithTrio(kServices, [](Trio& trio) { Overload(trio, 900, 150'000); });
}

// The leader has measured nothing yet. Its links would need 16 s for all of it.
TEST(LinksInTimeTest, ABurstAtAnIdleLeaderHoldsUpOthersOnlyBriefly) {
  WithTrio(kServices, [](Trio& trio) {
    ShapeAll(trio, 2ms, 500'000);
    Served& modest = StartModestCaller(trio, 10);
    for (int i = 0; i < 2; ++i) {
      kernel().processes.Start(*trio.clients, "burst", [&trio]() -> int {
        const auto client = trio.MakeClient();
        for (int call = 0; call < 250; ++call)
          client->Call(std::string(16'000, 'x'), [](const Result<std::string>& /*reply*/) {});
        for (;;) std::this_thread::sleep_for(1h);
      });
    }
    Pass(10s);
    PAXOS_CHECK("TRIO", modest.LongestGap() < 2500ms, modest.LongestGap());
  });
}

// The Promises are as large as the window was.
TEST(LinksInTimeTest, ServersThatAreFarApartElectALeaderUnderLoad) {
  WithTrio(kServices, [](Trio& trio) {
    ShapeAll(trio, 200ms, 8'000'000);
    Served& flood = StartFlood(trio, 60'000, 4'000'000);
    Pass(3s);
    flood.Reset();
    kernel().scheduler.Freeze(*trio.processes[trio.leader]);
    Pass(5s);
    PAXOS_CHECK("TRIO", flood.LongestGap() < 4s, flood.LongestGap());
  });
}

TEST(LinksInTimeTest, ServersThatAreFarApartCommitAllThatIsOffered) {
  WithTrio(kServices, [](Trio& trio) {
    ShapeAll(trio, 200ms, 0);
    Served& flood = StartFlood(trio, 60'000, 6'000'000);
    Pass(3s);
    flood.Reset();
    Pass(2s);
    PAXOS_CHECK("TRIO", flood.count >= 190, flood.count);
  });
}

// It has closed its gap if the leader can do without the near follower.
TEST(LinksInTimeTest, ADistantVoterClosesItsGapUnderLoad) {
  WithTrio(kServices, [](Trio& trio) {
    const std::size_t distant = trio.follower();
    const std::size_t near = trio.third();
    Shape(trio, distant, 200ms, 0);
    Served& flood = StartFlood(trio, 60'000, 3'000'000);
    kernel().scheduler.Freeze(*trio.processes[distant]);
    Pass(4s);
    kernel().scheduler.Thaw(*trio.processes[distant]);
    Pass(6s);
    kernel().scheduler.Freeze(*trio.processes[near]);
    flood.Reset();
    Pass(2s);
    PAXOS_CHECK("TRIO", flood.LongestGap() < 600ms, flood.LongestGap());
  });
}

}  // namespace
}  // namespace paxos::sim::os::links_in_time_test
