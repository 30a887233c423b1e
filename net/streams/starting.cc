#include "net/streams/starting.h"

#include <sys/socket.h>
#include <unistd.h>

#include <utility>

#include "net/loop/socket.h"

namespace paxos::net::detail {
namespace {

// Dialers give up after some seconds and come again, so the oldest connections are dead.
constexpr std::size_t kHeldPerGroupMax = 16;

}  // namespace

StartingPort::StartingPort(const Address& address, std::shared_ptr<PeerTransport> transport)
    : address_(ShortText(address)) {
  if (transport == nullptr) {
    fd_ = Listen(address, SOMAXCONN).value_or(-1);
    return;
  }
  held_ = std::make_shared<StartingGroups>(kHeldPerGroupMax);
  held_->Add(ClusterId{});
  const auto hold = [held = held_](const Result<int>& socket) {
    if (socket) held->Hold(ClusterId{}, {nullptr, [fd = *socket](void*) { ::close(fd); }});
  };
  if (transport->Listen(address_, hold).ok()) transport_ = std::move(transport);
}

StartingPort::~StartingPort() {
  if (fd_ >= 0) ::close(fd_);
  if (transport_ != nullptr) transport_->StopListening(address_);
  if (held_ != nullptr) held_->Remove(ClusterId{});
}

void StartingGroups::Add(ClusterId cluster) {
  const paxos::detail::MutexLock lock(mutex_);
  groups_.try_emplace(cluster);
}

void StartingGroups::Remove(ClusterId cluster) {
  const paxos::detail::MutexLock lock(mutex_);
  if (const auto group = groups_.extract(cluster)) held_ -= group.mapped().size();
}

bool StartingGroups::Hold(ClusterId cluster, std::shared_ptr<void> connection) {
  const paxos::detail::MutexLock lock(mutex_);
  const auto group = groups_.find(cluster);
  if (group == groups_.end()) return false;
  if (group->second.size() == kHeldPerGroupMax) {
    group->second.pop_front();
    --held_;
  }
  if (held_ == held_max_) return false;
  group->second.push_back(std::move(connection));
  ++held_;
  return true;
}

}  // namespace paxos::net::detail
