// Runs the store in the simulator: 200 seeds, or as --help says. See docs/embed/simulate.md.
#include "quorate/sim.h"
#include "store.h"

using Machine = quorate::Typed<Store>;

static std::string Key(quorate::Random& random) { return "k" + std::to_string(random.Below(3)); }

static std::string Draw(quorate::Random& random) {
  Write write{Key(random), std::to_string(random.Below(4))};
  if (random.Chance(1, 2)) write.expected = std::to_string(random.Below(4));
  return quorate::EncodeCall<Store>(write);
}

static std::string Ask(quorate::Random& random) {
  return quorate::EncodeQuestion<Store>(Key(random));
}

static void Check(const quorate::CheckedCall<Machine>& made) {
  const Write write = std::get<Write>(*quorate::DecodeCall<Store>(made.call));
  const bool is_written = *quorate::DecodeReply<bool>(made.reply);
  const std::string old = made.before.logic().Answer(write.key);
  const bool is_due = !write.expected || *write.expected == old;
  made.Expect(is_written == is_due, "a swap succeeds only over the expected value");
  made.Expect(made.after.logic().Answer(write.key) == (is_due ? write.value : old),
              "only ok writes");
}

static std::string Text(quorate::Payload what, std::string_view bytes) {
  if (what == quorate::Payload::kReply) return *quorate::DecodeReply<bool>(bytes) ? "ok" : "no";
  if (what != quorate::Payload::kCall) return "";
  const Write write = std::get<Write>(*quorate::DecodeCall<Store>(bytes));
  return write.key + "=" + write.value + (write.expected ? " if " + *write.expected : "");
}

int main(int argc, char** argv) {
  return quorate::SimulateMachine<Machine>(
      {.name = "store", .draw_call = Draw, .draw_question = Ask, .check = Check, .text_of = Text},
      argc, argv);
}
