// Follows the events (S13) of one name for a client, by long polls at the leader. So a follower's
// clients hear of a release as soon as the leader's do.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

class Follower {
 public:
  struct Interest {
    // It is asked at the beginning, and whenever events may have been missed.
    std::function<bool(const LeaseView&)> in_state{};
    std::function<bool(const Event&)> in_event{};
  };

  struct News {
    std::size_t count = 0;  // how often the interest has said yes
    bool has_gap = false;   // any number of events may have been missed
  };

  // `on_news` may destroy the follower. The client must be admitted.
  Follower(Client& client, std::string name, Interest interest, std::function<void(News)> on_news);
  Follower(const Follower&) = delete;
  Follower& operator=(const Follower&) = delete;

 private:
  void ReadState();
  void ReadEventsAfter(EventPosition position);
  void OnRead(const paxos::Result<ReadResult>& read);

  Client& client_;
  const std::string name_;
  const Interest interest_;
  const std::function<void(News)> on_news_;
  bool has_begun_ = false;
  Pending pending_;
  std::unique_ptr<Alarm> retry_;
};

}  // namespace lockservice::doors::redis
