#include "net/peers/handshake_permit.h"

#include <map>
#include <mutex>
#include <utility>
#include <vector>

namespace paxos::net::detail {

struct HandshakePermit::Queues {
  struct Queue {
    std::vector<HandshakePermit*> granted;
    std::vector<HandshakePermit*> waiting;
  };

  // Never destroyed, since a client may be a global.
  static Queues& All() {
    static auto* const all = new Queues;
    return *all;
  }

  // Applies `change` to the queue of that address, and grants the permits that are free then.
  void Update(const std::string& address, const std::function<void(Queue&)>& change) {
    const std::lock_guard lock(mutex);
    Queue& queue = by_address[address];
    change(queue);
    const Instant now = Now();
    std::erase_if(queue.granted, [now](const auto* each) { return each->ends_at_ <= now; });
    while (queue.granted.size() < kAtOnceMax && !queue.waiting.empty()) {
      HandshakePermit& next = *queue.granted.emplace_back(queue.waiting.back());
      queue.waiting.pop_back();
      next.ends_at_ = now + next.term_;
      next.runtime_.Post([weak = std::weak_ptr(next.begin_)] {
        if (const auto begin = weak.lock()) (*begin)();
      });
    }
    if (queue.granted.empty()) by_address.erase(address);
  }

  std::mutex mutex;
  std::map<std::string, Queue> by_address;
};

HandshakePermit::HandshakePermit(Runtime& runtime, std::string address, std::function<void()> begin,
                                 Duration term)
    : runtime_(runtime),
      address_(std::move(address)),
      term_(term),
      begin_(std::make_shared<std::function<void()>>(std::move(begin))) {
  Queues::All().Update(address_, [this](auto& queue) { queue.waiting.push_back(this); });
  AskAgainLater();
}

HandshakePermit::~HandshakePermit() {
  Queues::All().Update(address_, [this](auto& queue) {
    std::erase(queue.granted, this);
    std::erase(queue.waiting, this);
  });
}

void HandshakePermit::AskAgainLater() {
  next_asking_.SetAfter(term_, [this] {
    Queues::All().Update(address_, [](auto& /*queue*/) {});
    AskAgainLater();
  });
}

}  // namespace paxos::net::detail
