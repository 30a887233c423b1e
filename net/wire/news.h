// Tells what is new from what happens again and again, so that a log has one line for it and not
// one for each attempt.
#pragma once

#include <map>
#include <string>

#include "paxos/time.h"

namespace paxos::net {

// Where a connection comes from ("10.0.0.7" of "10.0.0.7:40312"): its port is another one each
// time.
std::string HostOf(const std::string& remote);

class News {
 public:
  explicit News(Duration memory) : memory_(memory) {}

  // Whether `text` is news: it was not heard for as long as the memory goes back. What is heard
  // again and again stays old. With a thousand texts in memory, nothing more is news.
  bool Hear(Instant now, const std::string& text);
  void Forget() { heard_.clear(); }

 private:
  const Duration memory_;
  std::map<std::string, Instant> heard_;  // when last
};

}  // namespace paxos::net
