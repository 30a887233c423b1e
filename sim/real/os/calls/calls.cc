#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {

void ReplaceCalls() {
  LinkThreadCalls();
  LinkTimeCalls();
  LinkProcessCalls();
  LinkDescriptorCalls();
  LinkSocketCalls();
  LinkFileCalls();
  LinkNameCalls();
  ReplaceChance();
}

// The functions for condition variables also have an older version, which works differently.
void* Real(const char* name) {
  const int kept = errno;
  const bool has_versions = std::string_view(name).starts_with("pthread_cond_");
  void* real = has_versions ? ::dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2") : nullptr;
  if (real == nullptr) real = ::dlsym(RTLD_NEXT, name);
  errno = kept;
  return real;
}

}  // namespace paxos::sim::os
