// The guide's least test of the store, for either simulator: SIMULATE names its function.
#include "quorate/sim.h"
#include "store.h"
using quorate::EncodeCall, quorate::EncodeQuestion, quorate::Random, quorate::Typed;

int main(int argc, char** argv) {
  const auto word = [](Random& random) { return std::to_string(random.Below(3)); };
  const auto call = [=](Random& r) { return EncodeCall<Store>(Write{word(r), word(r)}); };
  const auto question = [=](Random& r) { return EncodeQuestion<Store>(word(r)); };
  const quorate::MachineTest<Typed<Store>> test{.draw_call = call, .draw_question = question};
  return quorate::SIMULATE(test, argc, argv);
}
