// Rule N1 across restarts. A server refuses a peer whose disk holds less than it was seen to hold,
// or has another serial number, but the core and the transport keep what they have seen in memory.
// After a power failure, a second disk of a node would pass for the first. So each server also
// writes down what it has seen, in the file `witnessed` of its directory.
//
// It does so when it first hears that a disk holds anything, whenever that has doubled, once a
// second while it grows, and at its end. The file never claims more than is true.
//
// Internal: lockd and Service use it, and it may change in any release.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <string>

#include "paxos/base/named.h"
#include "paxos/time.h"
#include "paxos/types.h"
#include "quorate/result.h"
#include "storage/files/replace_file.h"

namespace paxos {
class Node;
}

namespace paxos::storage {

class Worker;

struct Witnessed {
  static constexpr const char* kName = "Witnessed";
  std::map<NodeId, PersistSeq> durable{};
  std::map<NodeId, std::uint32_t> serials{};
};

PAXOS_SERIALIZE(Witnessed, durable, serials);

// Empty if there is no such file. One that is damaged counts for nothing, and is written anew.
Witnessed ReadWitnessed(const std::string& directory);

class Witness {
 public:
  using Warn = std::function<void(const std::string& line)>;

  // `writer`, if any, must outlive it.
  Witness(const std::string& directory, Warn warn, Worker* writer = nullptr);
  // Writes what is new, and waits for that unless the disk hangs.
  ~Witness();
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;

  // What the file held, and what was noted since.
  [[nodiscard]] const Witnessed& seen() const { return seen_; }
  // Why the file could not be read for now, as for a lack of descriptors. A node must not run then,
  // since it would forget what it has seen [N1].
  [[nodiscard]] const Status& failure() const { return failure_; }

  // Unless it is null, `put` gets the file instead.
  void WriteThrough(detail::PutFile put) { put_ = std::move(put); }

  // In each turn. It tells `node` what earlier processes have seen, and notes what is new. It
  // writes on another thread, so that a slow disk does not stop the loop. `serials` are those
  // that the transport has seen.
  void Follow(Node& node, const std::map<NodeId, std::uint32_t>& serials, Instant now);
  // When Follow has something to write. kNever: all is written, or being written.
  [[nodiscard]] Instant NextWrite(Instant now) const;

 private:
  void CompareDurable(Node& node, NodeId peer);
  void BeginWrite();
  void EndWrite(const Status& written, Instant now);

  const std::string directory_;
  const Warn warn_;
  Worker* const writer_;
  detail::PutFile put_;
  Witnessed seen_;
  Status failure_;
  bool has_news_ = false;  // that no write has taken yet
  bool is_urgent_ = false;
  Instant next_lazy_write_{};
  std::future<Status> write_;
  Instant next_write_{};  // after one that failed
};

}  // namespace paxos::storage
