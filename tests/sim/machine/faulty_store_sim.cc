// The example's simulate.cc as it stands, but with a planted bug in its store: a compare-and-swap
// also succeeds if the value is greater than the expected one.
#include "net/service/examples/store/store.h"

class FaultyStore : public Store {
 public:
  paxos::CallOutcome Apply(const paxos::CallContext& context, std::string_view call) override {
    paxos::Result<Write> write = paxos::Decode<Write>(call);
    if (!write || !write->expected || Answer(write->key) < *write->expected)
      return Store::Apply(context, call);
    write->expected.reset();
    return Store::Apply(context, paxos::Encode(*write));
  }
};

#define Store FaultyStore                          // NOLINT: the example stays as users get it
#include "net/service/examples/store/simulate.cc"  // NOLINT
