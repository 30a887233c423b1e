// Runs the job queue on three real servers in virtual time: 50 seeds, or as --help says.
#include "jobs.h"
#include "quorate/sim.h"

int main(int argc, char** argv) {
  const auto call = [](quorate::Random& random) {
    if (random.Chance(1, 3)) return quorate::EncodeCall<Jobs>(Put{"mail", "work"});
    if (random.Chance(1, 2))
      return quorate::EncodeCall<Jobs>(Take{"mail", std::chrono::seconds{2}});
    return quorate::EncodeCall<Jobs>(Finish{static_cast<std::int64_t>(random.Below(100)), 1});
  };
  const auto question = [](quorate::Random&) { return quorate::EncodeQuestion<Jobs>("mail"); };
  return quorate::SimulateRealServers<quorate::Typed<Jobs>>(
      {.name = "jobs", .draw_call = call, .draw_question = question}, argc, argv);
}
