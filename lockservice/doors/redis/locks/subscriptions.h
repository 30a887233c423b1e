// How waiting clients are woken. The door is no message bus: nobody can publish, and the only
// channels are those that it writes to by itself.
//
//   Redisson's channels of locks and semaphores    when a try may succeed
//   Sentinel's, such as +sdown            +switch-master
//   CLIENT TRACKING, for rueidislock               when a key that was read or tried changes
//
// A client may be woken in vain.
#pragma once

#include <list>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/locks/follower.h"
#include "lockservice/doors/redis/locks/outcome.h"

namespace lockservice::doors::redis {

class Subscriptions {
 public:
  // Channels and patterns, and as many tracked keys.
  static constexpr std::size_t kSubscriptionsMax = 1024;

  explicit Subscriptions(Client& client) : client_(client) {}
  ~Subscriptions() { client_.commons.topology.StopListening(client_.id); }
  Subscriptions(const Subscriptions&) = delete;
  Subscriptions& operator=(const Subscriptions&) = delete;

  // Also with a P in front.
  void Subscribe(Words words);
  void Unsubscribe(Words words);
  // A subscriber's PING has an answer of its own in RESP2. False: this is none.
  bool Pong(Words words);

  // After a request was answered.
  void Track(const LockRequest& request, const LockOutcome& outcome);

 private:
  using Table = std::map<std::string, std::list<Follower>, std::less<>>;

  [[nodiscard]] paxos::Status Check(std::string_view channel) const;
  void Follow(const std::string& channel, std::list<Follower>& followers);
  void ListenToTopology();
  void Publish(std::string_view channel, std::string_view message);
  void Confirm(const std::string& command, const std::string* channel);
  void Invalidate(std::string name);

  Client& client_;
  Table channels_;
  Table patterns_;  // without followers: they get only Sentinel's messages
  std::map<std::string, Follower> tracked_;
};

// BLPOP of "lock-signal:NAME", by which python-redis-lock waits until "lock:NAME" is free.
void AwaitSignal(Client& client, Words words);

}  // namespace lockservice::doors::redis
