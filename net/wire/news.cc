#include "net/wire/news.h"

#include <cstddef>

namespace paxos::net {
namespace {

constexpr std::size_t kTextsMax = 1000;

}  // namespace

std::string HostOf(const std::string& remote) { return remote.substr(0, remote.rfind(':')); }

bool News::Hear(Instant now, const std::string& text) {
  const auto is_old = [&](const auto& item) { return now - item.second >= memory_; };
  const auto known = heard_.find(text);
  if (known != heard_.end()) {
    const bool is_forgotten = is_old(*known);
    known->second = now;
    return is_forgotten;
  }
  if (heard_.size() >= kTextsMax) std::erase_if(heard_, is_old);
  if (heard_.size() >= kTextsMax) return false;
  heard_.emplace(text, now);
  return true;
}

}  // namespace paxos::net
