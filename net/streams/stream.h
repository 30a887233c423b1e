// A stream of bytes over one socket, plain or with TLS (encryption). Frames (connection.h) and the
// protocols of other clients travel on it.
//
// Out: Send appends to a queue in memory, and the end of the turn, or Runtime::Flush, writes the
// whole queue with one system call. In: one system call in a turn reads what is there.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "net/tls/certified.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos::net {

// See StreamHandler::OnDrained.
inline constexpr std::size_t kLongQueueBytes = 16 * 1024;

// May call anything on the stream, and destroy it.
class StreamHandler {
 public:
  virtual ~StreamHandler() = default;
  // The bytes are alive until the call returns.
  virtual void OnBytes(std::string_view bytes) = 0;
  // The socket has taken the whole queue, which had to wait for it or held kLongQueueBytes or more.
  virtual void OnDrained() {}
  // With StreamOptions::reads_to_the_end: the other side sends no more, but may still read. The
  // handler closes the stream when it has answered.
  virtual void OnEnded() {}
  // The last call. It comes from the loop, never from inside a call to the stream. kUnavailable:
  // the other side closed, also halfway, or vanished; kTimeout: it took nothing for too long;
  // kOverloaded: the queue is full; kNotPermitted: TLS failed; or Close's reason.
  virtual void OnClosed(const Status& why) = 0;
};

struct StreamOptions {
  // With so many bytes queued, the next Send closes the stream.
  std::size_t write_bytes_max = std::size_t{8} << 20;
  // As in ConnectionOptions.
  Duration write_stall_max = std::chrono::seconds{10};
  Duration unacknowledged_max = std::chrono::seconds{20};
  Duration probe_after = std::chrono::seconds{15};
  // From the first byte of a TLS handshake to its end. Where plain streams are not admitted, it
  // counts from the stream's beginning.
  Duration handshake_time_max = std::chrono::seconds{10};
  // From CloseAfterFlush until the socket is closed, whatever is still queued.
  Duration flush_time_max = std::chrono::seconds{60};
  // False saves a turn of the loop after long queues, for a handler that has no OnDrained.
  bool tells_drained = true;

  // The handler gets all that the other side has sent, even while reading is paused, before it
  // hears of the end. That is OnEnded if the other side has closed.
  bool reads_to_the_end = false;
};

// Destruction closes it without a word to the handler; what is queued is lost, unless
// CloseAfterFlush was called.
class Stream {
 public:
  virtual ~Stream() = default;

  // To be called in the callback that hands the stream over. `handler` must outlive the stream.
  virtual void SetHandler(StreamHandler& handler) = 0;

  // The queue, to append to at once. Null: the stream is closed.
  virtual std::string* BeginSend() = 0;
  void Send(std::string_view bytes) {
    if (std::string* queue = BeginSend()) queue->append(bytes);
  }

  // While it is paused, bytes stay in the kernel and hold the sender back. That the other side has
  // closed is told all the same.
  virtual void PauseReading() = 0;
  virtual void ResumeReading() = 0;

  // Closes at once; OnClosed(why) follows.
  virtual void Close(Status why) = 0;
  // The same for the handler, but what is queued still leaves, also after this object is gone.
  virtual void CloseAfterFlush(Status why) = 0;

  [[nodiscard]] virtual bool is_open() const = 0;
  [[nodiscard]] virtual std::size_t queued_bytes() const = 0;
  // "127.0.0.1:40312"
  [[nodiscard]] virtual const std::string& remote() const = 0;
  // These two are known from the first OnBytes on.
  [[nodiscard]] virtual bool is_encrypted() const = 0;
  // None: the other side showed no certificate, or one that names nobody. Whether its cluster is
  // the right one is for the caller to check.
  [[nodiscard]] virtual std::optional<Certified> certified() const = 0;
};

}  // namespace paxos::net
