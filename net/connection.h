// A stream of frames over one socket, or over a channel of a trunk, for peers and clients alike.
//
// Out: Send queues a frame; the end of the turn, or Runtime::Flush, writes the whole queue with
// one system call. In: one system call reads whatever is there, and each whole frame in it goes to
// the handler without being copied. A stream that breaks the frame format closes.
//
// Until Admit the other side is a stranger: it has `greeting_time_max` to say a valid hello, and
// nothing but a hello of kHelloBytesMax is taken from it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/tls/certified.h"
#include "net/wire/frame_batch.h"
#include "paxos/codec/frame.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos::net {

class Connection;
class Runtime;
class SocketStream;
class Tls;
namespace detail {
class Channel;
class ChannelHandle;
}  // namespace detail

// May call anything on the connection, and destroy it.
class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  // A whole frame with a good checksum, its payload no longer than the type's cap and alive until
  // the call returns. A Status that is not ok closes the connection for that reason.
  virtual Status OnFrame(Connection& connection, const Frame& frame) = 0;
  // The last call. It comes from the loop, never from inside a call to the connection.
  // kUnavailable: the other side closed or vanished; kTimeout: it was too slow; kDamaged, kForeign:
  // it sent what may not be; kOverloaded: it does not read what it asked for; or Close's reason.
  virtual void OnClosed(Connection& connection, const Status& why) = 0;
};

enum class WhenFull : std::uint8_t {
  kDrop,   // Send refuses the frame: for messages that may get lost (peers retransmit)
  kClose,  // the connection closes: for answers that may not get lost silently
};

struct ConnectionOptions {
  // Queued bytes that the socket has not taken yet; at this bound `when_full` decides. At most one
  // frame is queued beyond it.
  std::size_t write_bytes_max = std::size_t{8} << 20;
  WhenFull when_full = WhenFull::kClose;

  // The largest payload that Send takes: what the other side's limits allow.
  std::uint32_t payload_bytes_max = kFramePayloadBytesMax;

  // From the connection's beginning to Admit.
  Duration greeting_time_max = std::chrono::seconds{10};

  // A reader that takes no byte while a queue waits for so long is closed: it hangs. One that is
  // slow is not.
  Duration write_stall_max = std::chrono::seconds{10};

  // How long sent bytes may stay unacknowledged before the kernel gives the connection up
  // (TCP_USER_TIMEOUT). Without it a link that was cut for a minute resumes only when the
  // backed-off retransmission comes round, long after the cut is mended. The kernel counts a reader
  // whose buffer stays full as silent: for slow ones, not less than `write_stall_max`.
  Duration unacknowledged_max = std::chrono::seconds{5};

  // An other side that says nothing for so long is asked by the kernel whether it is still there.
  // Shorter for whoever waits to be told something. If `unacknowledged_max` is 3 s or more, it is
  // asked after half of that at the latest, and each second until all of it has passed in silence.
  Duration probe_after = std::chrono::seconds{15};
};

class Connection {
 public:
  // Takes over `fd`, a connected stream socket. Call SetHandler in the same callback.
  Connection(Runtime& runtime, int fd, const ConnectionOptions& options);
  // Internal. `tls` is that of the channel's group, or null.
  Connection(Runtime& runtime, std::shared_ptr<detail::ChannelHandle> handle,
             std::shared_ptr<const Tls> tls, const ConnectionOptions& options);
  // Closes without a word to the handler; what is still queued is lost.
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Who is called from the next frame on, be it from inside OnFrame. It must outlive the
  // connection.
  void SetHandler(ConnectionHandler& handler);

  // The greeting is over: frames of any type, within `limits`.
  void Admit(const FrameLimits& limits);

  // Queues a frame; `payload` as in AppendFrame. False if it was not queued: the queue is full, the
  // connection closed, or the payload is too large.
  template <class Payload>
  bool Send(FrameType type, std::uint32_t group, const Payload& payload) {
    const bool is_item = sends_batches_ && detail::MayBeBatched(type);
    std::string* queue = is_item ? BeginItem(type, group) : BeginSend();
    if (queue == nullptr) return false;
    const std::size_t begin = queue->size();
    if (is_item) {
      paxos::detail::AppendToBatch(payload, queue);
      return EndItem(begin);
    }
    AppendFrame(type, group, payload, queue);
    return EndSend(*queue, begin);
  }

  // From here on, the requests or responses of a turn leave as a batch. A client calls it if the
  // server's hello shows that it reads batches. A connection that gets a batch does so by itself.
  // Handlers see only the single frames.
  void SendBatches() { sends_batches_ = true; }

  // Closes at once; OnClosed(why) follows.
  void Close(Status why);
  // The same for the handler, but what is queued still leaves: the socket closes when the other
  // side has, or after a second. Outlives this object.
  void CloseAfterFlush(Status why);

  [[nodiscard]] bool is_open() const;
  [[nodiscard]] std::size_t queued_bytes() const;
  // So far, also of frames that are not whole yet.
  [[nodiscard]] std::uint64_t received_bytes() const;
  // When this object was made. Whatever answers our hello was said later.
  [[nodiscard]] Instant began() const { return began_; }
  // "127.0.0.1:40312", for logs.
  [[nodiscard]] const std::string& remote() const;
  // These two are known from the first frame on.
  [[nodiscard]] bool is_encrypted() const;
  // None: the other side showed no certificate, or one that names nobody. Whether a client's is of
  // the right cluster is for the caller to check.
  [[nodiscard]] std::optional<Certified> certified() const;

  // For net/: who sets up TLS. Only if there is no channel.
  [[nodiscard]] SocketStream& socket() const;
  [[nodiscard]] detail::Channel* channel() const;

  // Internal. Its buffers count as a client's (net/streams/client_budget.h).
  void CountAsClient();

  // Runs when the socket is closed, which may be at once, or after this object is gone.
  void OnSocketClosed(std::function<void()> function);

 private:
  struct Frames;
  void BeginGreeting();
  std::string* BeginSend();
  bool EndSend(std::string& queue, std::size_t begin) const;
  std::string* BeginItem(FrameType type, std::uint32_t group);
  bool EndItem(std::size_t begin);

  const ConnectionOptions options_;
  const Instant began_;
  std::shared_ptr<Frames> frames_;
  bool sends_batches_ = false;
};

}  // namespace paxos::net
