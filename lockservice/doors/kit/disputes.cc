#include "lockservice/doors/kit/disputes.h"

#include <fmt/format.h>

#include "lockservice/doors/door.h"

namespace lockservice::doors {

void Disputes::Report(const DoorContext& context, Door door, const std::string& lock) {
  constexpr std::size_t kNamedMax = 100;
  ++counts_[door];
  if (const paxos::Instant now = context.platform.Now();
      now - named_since_ > std::chrono::hours{1}) {
    named_.clear();
    named_since_ = now;
  }
  if (named_.size() < kNamedMax) named_.insert(lock);
  context.warn(
      fmt::format("a client of the {} door was {} to free or change {} without showing that it is "
                  "the holder. It may be an earlier holder that comes late (--disputes{})",
                  Name(door), refuses_ ? "not allowed" : "allowed",
                  named_.contains(lock) ? "the disputed lock " + lock : "a further disputed lock",
                  door == Door::kRedis ? ", --redis-del user" : ""));
}

}  // namespace lockservice::doors
