// The guide's least test of the store, for either simulator: SIMULATE names its function.
#include "quorate/sim.h"
#include "store.h"
using namespace quorate;

int main(int argc, char** argv) {
  const auto word = [](Random& random) { return std::to_string(random.Below(3)); };
  const MachineTest<Typed<Store>> test{
      .draw_call =
          [=](Random& r) {
            return EncodeCall<Store>(Write{word(r), word(r)});
          },
      .draw_question = [=](Random& r) { return EncodeQuestion<Store>(word(r)); }};
  return SIMULATE(test, argc, argv);
}
