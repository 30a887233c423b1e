// Runs the job queue on three real servers in virtual time: 50 seeds, or as --help says.
#include "jobs.h"
#include "sim/real/real_servers.h"

int main(int argc, char** argv) {
  const auto call = [](paxos::Random& random) {
    if (random.Chance(1, 3)) return paxos::EncodeCall<Jobs>(Put{"mail", "work"});
    if (random.Chance(1, 2)) return paxos::EncodeCall<Jobs>(Take{"mail", std::chrono::seconds{2}});
    return paxos::EncodeCall<Jobs>(Finish{static_cast<std::int64_t>(random.Below(100)), 1});
  };
  const auto question = [](paxos::Random&) { return paxos::EncodeQuestion<Jobs>("mail"); };
  return paxos::sim::SimulateRealServers<paxos::Typed<Jobs>>(
      {.name = "jobs", .draw_call = call, .draw_question = question}, argc, argv);
}
