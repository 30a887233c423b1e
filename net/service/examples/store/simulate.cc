// Runs the store in the simulator: 200 seeds, or as --help says. See docs/embed/simulate.md.
#include "sim/machine/machine.h"
#include "store.h"

using Machine = paxos::Typed<Store>;

static std::string Key(paxos::Random& random) { return "k" + std::to_string(random.Below(3)); }

static std::string Draw(paxos::Random& random) {
  Write write{Key(random), std::to_string(random.Below(4))};
  if (random.Chance(1, 2)) write.expected = std::to_string(random.Below(4));
  return paxos::EncodeCall<Store>(write);
}

static std::string Ask(paxos::Random& random) { return paxos::EncodeQuestion<Store>(Key(random)); }

static void Check(const paxos::sim::CheckedCall<Machine>& made) {
  const Write write = std::get<Write>(*paxos::DecodeCall<Store>(made.call));
  const bool is_written = *paxos::DecodeReply<bool>(made.reply);
  const std::string old = made.before.logic().Answer(write.key);
  const bool is_due = !write.expected || *write.expected == old;
  made.Expect(is_written == is_due, "a swap succeeds only over the expected value");
  made.Expect(made.after.logic().Answer(write.key) == (is_due ? write.value : old),
              "only ok writes");
}

static std::string Text(paxos::sim::Payload what, std::string_view bytes) {
  if (what == paxos::sim::Payload::kReply) return *paxos::DecodeReply<bool>(bytes) ? "ok" : "no";
  if (what != paxos::sim::Payload::kCall) return "";
  const Write write = std::get<Write>(*paxos::DecodeCall<Store>(bytes));
  return write.key + "=" + write.value + (write.expected ? " if " + *write.expected : "");
}

int main(int argc, char** argv) {
  return paxos::sim::SimulateMachine<Machine>(
      {.name = "store", .draw_call = Draw, .draw_question = Ask, .check = Check, .text_of = Text},
      argc, argv);
}
