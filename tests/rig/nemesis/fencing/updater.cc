#include "tests/rig/nemesis/fencing/updater.h"

#include <unistd.h>

#include <csignal>
#include <functional>

#include "lockservice/client/session_io.h"
#include "lockservice/guard/guard.h"
#include "tests/rig/nemesis/fencing/store.h"

namespace rig {
namespace {

class Updater {
 public:
  Updater(const UpdaterOptions& options, Store& store, std::size_t counter)
      : options_(options),
        store_(store),
        counter_(counter),
        name_("counter-" + std::to_string(counter)) {}

  // Until the session or the run is over.
  paxos::Status RunIn(lockservice::Session& session) {
    while (!store_.is_over) {
      const auto lock = session.Acquire(name_);
      if (!lock) break;
      paxos::Status status = Update(*lock);
      if (status.ok()) continue;
      if (status.code() != paxos::ErrorCode::kConflict) return status;
      ++store_.refused;
    }
    return paxos::Status::Ok();
  }

 private:
  paxos::Status Update(const lockservice::Lock& lock) {
    std::uint64_t value = 0;
    paxos::Status read = Access(lock, [&] { value = store_.counters[counter_]; });
    if (!read.ok() || !lock.valid()) return read;
    if (store_.wants_stop.exchange(false)) StandStill();
    return Access(lock, [&] {
      store_.counters[counter_] = value + 1;
      ++store_.written;
    });
  }

  paxos::Status Access(const lockservice::Lock& lock, const std::function<void()>& access) const {
    if (!options_.is_fenced) {
      access();
      return paxos::Status::Ok();
    }
    const std::string file = options_.directory + "/" + name_ + ".guard";
    const auto guard = lockservice::Guard::Enter(file, lock.token());
    if (!guard) return guard.error();
    access();
    return paxos::Status::Ok();
  }

  // A signal from outside would seldom hit the microseconds between the check and the write.
  void StandStill() {
    store_.stopped_counter = counter_;
    store_.stopped = ::getpid();
    std::raise(SIGSTOP);
    store_.stopped = 0;
  }

  const UpdaterOptions& options_;
  Store& store_;
  const std::size_t counter_;
  const std::string name_;
};

}  // namespace

paxos::Status RunUpdater(const UpdaterOptions& options, std::uint32_t number) {
  const auto store = MapStore(options.directory + "/store");
  if (!store) return store.error();
  Updater updater(options, **store, number % kCounters);
  while (!(*store)->is_over) {
    const auto session = lockservice::Session::Open(
        {.client = {.endpoints = options.endpoints}, .ttl = options.ttl});
    if (!session) continue;
    if (paxos::Status status = updater.RunIn(**session); !status.ok()) return status;
  }
  return paxos::Status::Ok();
}

}  // namespace rig
