// The example's simulate.cc as it stands, but with a planted bug in its store: a compare-and-swap
// also succeeds if the value is greater than the expected one.
#include "examples/store/store.h"

struct FaultyStore : Store {
  bool Apply(Write write) {
    if (write.expected && Answer(write.key) >= *write.expected) write.expected.reset();
    return Store::Apply(write);
  }
};

#define Store FaultyStore              // NOLINT: the example stays as users get it
#include "examples/store/simulate.cc"  // NOLINT
