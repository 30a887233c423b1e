#include "net/loop/lookup.h"

#include <optional>
#include <system_error>
#include <utility>

#include "paxos/base/threads.h"

namespace paxos::net {

Lookup::Lookup(Runtime& runtime, const Address& address, std::function<void(const Found&)> done) {
  const auto found = std::make_shared<std::optional<Found>>();
  bell_ = std::make_shared<detail::Bell>(runtime,
                                         [found, done = std::move(done)] { done(found->value()); });
  const auto tell = [found, bell = bell_](Found result) {
    found->emplace(std::move(result));
    bell->Ring();
  };
  try {
    paxos::detail::StartThread("q-lookup", [tell, address] { tell(Resolve(address)); }).detach();
  } catch (const std::system_error& error) {
    tell(Status(ErrorCode::kUnavailable, error.what()));
  }
}

}  // namespace paxos::net
