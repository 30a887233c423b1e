// Rule N1 across restarts. A server refuses a peer whose disk holds less than it was seen to hold,
// but the core keeps what it has seen in memory. After a power failure, a second, empty disk of a
// node would pass for the first, whichever of `init`, `restore` and `join` has made it. So each
// server also writes down what it has seen, in the file `witnessed` of its directory.
//
// It does so when it first hears that a disk holds anything, and whenever that has doubled. So the
// file is written a few dozen times for each peer, and never claims more than is true.
#pragma once

#include <future>
#include <map>
#include <string>

#include "paxos/result.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos {
class Replica;
}

namespace lockservice {

using Witnessed = std::map<paxos::NodeId, paxos::PersistSeq>;

// Empty if there is no such file. One that is damaged counts for nothing, and is written anew.
Witnessed ReadWitnessed(const std::string& directory);

class Witness {
 public:
  explicit Witness(const std::string& directory);
  // Waits for a write that is under way, unless the disk hangs.
  ~Witness();
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;

  // In each turn. It writes on a thread of its own, so that a slow disk does not stop the loop.
  void Follow(const paxos::Replica& replica, paxos::Instant now);

 private:
  void BeginWrite();
  void EndWrite(const paxos::Status& written, paxos::Instant now);

  const std::string directory_;
  Witnessed seen_;
  bool has_news_ = false;  // that no write has taken yet
  std::future<paxos::Status> write_;
  paxos::Instant next_write_{};  // after one that failed
};

}  // namespace lockservice
