// Runs the store in the simulator: 200 seeds, or as --help says. See docs/embed/simulate.md.
#include "sim/machine/machine.h"
#include "store.h"

static std::string Key(paxos::Random& random) { return "k" + std::to_string(random.Below(3)); }

static std::string Draw(paxos::Random& random) {
  Write write{Key(random), std::to_string(random.Below(4))};
  if (random.Chance(1, 2)) write.expected = std::to_string(random.Below(4));
  return paxos::Encode(write);
}

static void Check(const paxos::sim::CheckedCall<Store>& made) {
  const Write write = *paxos::Decode<Write>(made.call);
  const std::string old = made.before.Answer(write.key);
  const bool is_due = !write.expected || *write.expected == old;
  made.Expect((made.reply == "ok") == is_due, "a swap succeeds only over the expected value");
  made.Expect(made.after.Answer(write.key) == (is_due ? write.value : old), "only ok writes");
}

static std::string Text(paxos::sim::Payload what, std::string_view bytes) {
  return what == paxos::sim::Payload::kCall ? paxos::ToText(*paxos::Decode<Write>(bytes)) : "";
}

int main(int argc, char** argv) {
  return paxos::sim::SimulateMachine<Store>(
      {.name = "store", .draw_call = Draw, .draw_question = Key, .check = Check, .text_of = Text},
      argc, argv);
}
