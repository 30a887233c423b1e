// A channel of a trunk, as a Stream on the loop of its group. It stands in for the socket of a
// Connection. Of StreamOptions, it has `write_bytes_max` and `write_stall_max`. It never tells
// OnDrained, and while reading is paused, it tells nothing.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/streams/stream.h"
#include "net/tls/tls.h"
#include "net/trunk/trunk.h"

namespace paxos::net::detail {

class Channel final : public Stream,
                      public Flushable,
                      public std::enable_shared_from_this<Channel> {
 public:
  // `tls` is the group's, or null. The owner calls Abandon before it lets go.
  Channel(Runtime& runtime, std::shared_ptr<ChannelHandle> handle, std::shared_ptr<const Tls> tls,
          const StreamOptions& options);

  void SetHandler(StreamHandler& handler) override;
  // The handler is not called any more, and the channel closes.
  void Abandon();
  // `tell` is called at once, and at each change until the channel is closed.
  void WatchPings(std::function<void(Pings)> tell);

  // Whether a message of `bytes` may be built (room.h). After a no, a turn follows when it may be
  // yes. Ask again in each turn: a grant is kept only for as long as it is wanted.
  bool HasRoom(std::size_t bytes);
  // Such a message is sent in this turn.
  void TakeRoom();
  [[nodiscard]] bool IsOverfull(std::size_t bytes) const {
    return is_open() && handle_->IsOverfull(bytes);
  }

  std::string* BeginSend() override;
  void Flush() override;
  void PauseReading() override { is_paused_ = true; }
  void ResumeReading() override;
  void Close(Status why) override;
  void CloseAfterFlush(Status why) override;

  [[nodiscard]] bool is_open() const override { return handle_ != nullptr; }
  [[nodiscard]] std::size_t queued_bytes() const override;
  [[nodiscard]] const std::string& remote() const override { return other_.remote; }
  [[nodiscard]] bool is_encrypted() const override { return other_.is_encrypted; }
  [[nodiscard]] std::optional<Certified> certified() const override;
  // These two are as in SocketStream.
  [[nodiscard]] std::size_t held_bytes() const {
    return queue_.capacity() + queued_bytes() - queue_.size();
  }
  void Shrink();

 private:
  void Read();
  void WatchForStall();

  Runtime& runtime_;
  std::shared_ptr<ChannelHandle> handle_;
  const std::shared_ptr<const Tls> tls_;
  const StreamOptions options_;
  const std::shared_ptr<Bell> bell_ = std::make_shared<Bell>(runtime_, [this] { Read(); });
  StreamHandler* handler_ = nullptr;
  Trunk::OtherSide other_;
  Pings pings_ = Pings::kHeard;
  std::function<void(Pings)> on_pings_;
  bool is_paused_ = false;
  bool has_grant_ = false;       // which the next Flush gives back,
  bool wants_room_ = false;      // unless it is wanted
  bool has_taken_room_ = false;  // which the trunk does not know yet

  std::string queue_;  // of this turn
  std::uint64_t written_ = 0;
  bool is_backed_up_ = false;  // less is not worth the trunk's mutex to count
  Timer stall_{runtime_};
};

}  // namespace paxos::net::detail
