#include "net/loop/lookup.h"

#include <mutex>
#include <system_error>
#include <utility>

#include "net/runtime.h"
#include "paxos/base/threads.h"

namespace paxos::net {

struct Lookup::Shared {
  std::mutex mutex;            // guards `runtime`
  Runtime* runtime = nullptr;  // null: nobody wants to know any more
  std::function<void(const Found&)> done{};

  // Under the lock, so that the runtime is there until the function is posted.
  void Tell(const std::shared_ptr<Shared>& self, Found found) {
    const std::lock_guard lock(mutex);
    if (runtime == nullptr) return;
    runtime->Post([self, found = std::move(found)] {
      if (const auto tell = std::exchange(self->done, nullptr)) tell(found);
    });
  }
};

Lookup::Lookup(Runtime& runtime, const Address& address, std::function<void(const Found&)> done)
    : shared_(std::make_shared<Shared>()) {
  shared_->runtime = &runtime;
  shared_->done = std::move(done);
  try {
    paxos::detail::StartThread("q-lookup", [shared = shared_, address] {
      shared->Tell(shared, Resolve(address));
    }).detach();
  } catch (const std::system_error& error) {
    shared_->Tell(shared_, Status(ErrorCode::kUnavailable, error.what()));
  }
}

Lookup::~Lookup() {
  const std::lock_guard lock(shared_->mutex);
  shared_->runtime = nullptr;
  shared_->done = nullptr;
}

}  // namespace paxos::net
