// Runs the job queue in the simulator, on real SQLite: 200 seeds, or as --help says.
#include <set>

#include "jobs.h"
#include "quorate/sim.h"

using Machine = quorate::Typed<Jobs>;

static std::string Queue(quorate::Random& random) { return "q" + std::to_string(random.Below(2)); }

static std::string Draw(quorate::Random& random) {
  const auto below = [&](std::uint64_t end) {
    return static_cast<std::int64_t>(random.Below(end));
  };
  if (random.Chance(1, 8)) return quorate::EncodeCall<Jobs>(Put{Queue(random), "work"});
  if (random.Chance(1, 3))
    return quorate::EncodeCall<Jobs>(Take{Queue(random), std::chrono::milliseconds(below(20'000))});
  return quorate::EncodeCall<Jobs>(Finish{1 + below(24), 1 + below(3)});
}

static std::string Ask(quorate::Random& random) {
  return quorate::EncodeQuestion<Jobs>(Queue(random));
}

// Each run has its own copy.
struct Check {
  void operator()(const quorate::CheckedCall<Machine>& made) {
    const Jobs::Call call = *quorate::DecodeCall<Jobs>(made.call);
    if (std::holds_alternative<Put>(call))
      made.Expect(*quorate::DecodeReply<std::int64_t>(made.reply) == ++puts,
                  "each put counts once");
    const auto* finish = std::get_if<Finish>(&call);
    if (finish != nullptr && *quorate::DecodeReply<bool>(made.reply))
      made.Expect(finished.insert(finish->id).second, "a job is finished once");
    const Counts a = made.after.logic().Answer("q0");
    const Counts b = made.after.logic().Answer("q1");
    made.Expect(a.ready + a.leased + b.ready + b.leased + std::ssize(finished) == puts,
                "no job is lost");
    made.Expect(a.ready * a.workers_waiting + b.ready * b.workers_waiting == 0,
                "no worker waits while a job is ready");
  }

  std::int64_t puts = 0;
  std::set<std::int64_t> finished{};
};

int main(int argc, char** argv) {
  return quorate::SimulateMachine<Machine>(
      {.name = "jobs", .draw_call = Draw, .draw_question = Ask, .check = Check{}}, argc, argv);
}
