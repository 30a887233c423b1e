// Random numbers, all from the seed.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/rand.h>
#include <sys/random.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <random>

#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {
namespace {

void Fill(void* into, std::size_t count) {
  for (char& each : std::span(static_cast<char*>(into), count))
    each = static_cast<char>(kernel().entropy.Next());
}

class RandomDevice final : public Description {
 public:
  long Read(std::span<char> into) override {
    Fill(into.data(), into.size());
    return static_cast<long>(into.size());
  }
};

}  // namespace

// OpenSSL's own generator mixes in addresses, which differ from run to run.
void ReplaceChance() {
  static RAND_METHOD method{};
  method.bytes = method.pseudorand = [](unsigned char* into, int count) {
    Fill(into, static_cast<std::size_t>(count));
    return 1;
  };
  method.status = [] { return 1; };
  RAND_set_rand_method(&method);
}

std::shared_ptr<Description> OpenChance() { return std::make_shared<RandomDevice>(); }

void DrawName(char* pattern) {
  for (char& each : std::span(pattern, std::strlen(pattern)).last(6))
    each = static_cast<char>('a' + kernel().entropy.Below(26));
}

extern "C" {

ssize_t getrandom(void* into, size_t count, unsigned flags) {
  PAXOS_UNLESS_SIMULATED(getrandom, into, count, flags);
  Fill(into, count);
  return static_cast<ssize_t>(count);
}

int getentropy(void* into, size_t count) { return getrandom(into, count, 0) < 0 ? -1 : 0; }

}  // extern "C"
}  // namespace paxos::sim::os

#ifdef __GLIBCXX__
// The standard library's own asks the processor.
std::random_device::result_type std::random_device::_M_getval() {
  result_type drawn = 0;
  PAXOS_CHECK("RANDOM", ::getentropy(&drawn, sizeof drawn) == 0, errno);
  return drawn;
}
#endif
