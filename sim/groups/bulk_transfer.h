// Both sides of a channel whose writer always has more to send, as for a large snapshot.
#pragma once

#include <optional>

#include "paxos/random.h"
#include "sim/groups/trunk.h"

namespace paxos::sim::detail {

class BulkTransfer {
 public:
  struct Options {
    ClusterId cluster{};  // that nobody else uses
    Multiplexer::Side writer{};
    std::size_t write_bytes = 0;  // at least a window, since only credit wakes the writer
    bool reader_hangs = false;    // until Finish
  };

  // It may not move, and must live as long as the queue runs.
  BulkTransfer(EventQueue& queue, const Options& options, TrunkEnd& dialer, TrunkSite& listener);

  // The writer closes the channel, and the reader reads to its end.
  void Finish();
  [[nodiscard]] std::size_t received() const { return received_; }

 private:
  void Adopt(Multiplexer::Side side, TrunkChannel channel);
  void Wake();
  void Write();
  void Read();

  EventQueue& queue_;
  Options options_;
  Random random_{options_.cluster.value()};
  std::optional<TrunkChannel> writer_;
  std::optional<TrunkChannel> reader_;
  std::size_t received_ = 0;
  bool is_finished_ = false;
};

}  // namespace paxos::sim::detail
