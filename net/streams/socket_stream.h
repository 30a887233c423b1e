// A socket and its queue: what a Stream and a Connection are made of. Its calls are those of Stream
// (net/streams/stream.h). It outlives its owner while the last bytes are still on their way.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/loop/descriptors.h"
#include "net/runtime.h"
#include "net/streams/listening_socket.h"
#include "net/streams/stream.h"
#include "net/tls/session.h"

namespace paxos::net {

class SocketStream final : public Stream,
                           public Flushable,
                           public std::enable_shared_from_this<SocketStream> {
 public:
  static constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();

  // Takes over `fd`, a connected stream socket. The owner calls Abandon before it lets go.
  static std::shared_ptr<SocketStream> Open(Runtime& runtime, int fd, const StreamOptions& options);
  SocketStream(Runtime& runtime, const StreamOptions& options);
  ~SocketStream() override { CloseSocket(); }
  SocketStream(const SocketStream&) = delete;
  SocketStream& operator=(const SocketStream&) = delete;

  void SetHandler(StreamHandler& handler) override { handler_ = &handler; }
  // The handler is not called any more, and the stream closes unless it is being flushed.
  void Abandon();
  // Runs when the socket is closed, which may be at once.
  void OnSocketClosed(std::function<void()> function);
  // Writes what is queued, and closes the stream but not its socket. That goes to the caller, with
  // the function of OnSocketClosed. None: the socket has not taken all, and is closed.
  std::optional<AcceptedSocket> Release();
  // Its bytes come from `origin`, through the other side. See detail::RelayedRemote.
  void SetRelayed(const Address& origin) { remote_ = detail::RelayedRemote(origin); }

  // One of these may be called right after Open. The first is for a dialer. After the others, the
  // first byte that comes decides; with RequireTls, a plain stream is sent `when_plain` and closed.
  void BeginTls(const Tls& tls, const std::string& dialed_host = {}, ClusterId cluster = {});
  void OfferTls(std::shared_ptr<const Tls> tls);
  void RequireTls(std::shared_ptr<const Tls> tls, std::string when_plain);

  // How much one read takes at most.
  void LimitReads(std::size_t bytes) { read_bytes_max_ = bytes; }
  // The kernel takes no more while it has so much that it has not sent.
  void LimitUnsent(int bytes) const;
  // It does not wait in line behind a crowd of other sockets (Descriptor::Prefer).
  void Prefer() { descriptor_.Prefer(); }
  void PauseReading() override { is_paused_ = true; }
  void ResumeReading() override;

  std::string* BeginSend() override;
  void Flush() override;

  void Close(Status why) override;
  void CloseAfterFlush(Status why) override;

  [[nodiscard]] bool is_open() const override { return stage_ == Stage::kOpen; }
  [[nodiscard]] std::size_t queued_bytes() const override {
    return queue_.size() + sealed_.size() - written_;
  }
  [[nodiscard]] const std::string& remote() const override { return remote_; }
  [[nodiscard]] bool is_encrypted() const override { return tls_ != nullptr; }
  [[nodiscard]] std::optional<Certified> certified() const override;
  [[nodiscard]] std::size_t held_bytes() const { return queue_.capacity() + sealed_.capacity(); }
  // Frees what the queue does not use, and all of it once the stream is closed.
  void Shrink();
  [[nodiscard]] bool IsTlsOutdated() const { return tls_ != nullptr && tls_->IsOutdated(); }

 private:
  // kDraining: the handler was told the end; queued bytes still leave, what comes in is thrown
  // away.
  enum class Stage : std::uint8_t { kOpen, kDraining, kClosed };

  void Begin(int fd);
  void OnReady(detail::Ready ready);
  void Read();
  void LookForEnd();
  void OnEnd();
  void ReadTheRest();
  void Deliver(std::string_view bytes);
  void FlushAtTurnEnd();
  void Write();
  void WaitToWrite();
  void OnWriteStall();
  void OnWritten(std::size_t bytes);
  void LingerUntil(Instant end);
  void CloseSocket();
  void OnGone(Status why);
  void Tell(Status why);
  static void Empty(std::string* queue);

  void LimitHandshake();
  void OnFirstBytes(std::string_view bytes);
  void Decrypt(std::string_view bytes);
  Status Seal();
  // Nothing of `queue_` can leave yet.
  [[nodiscard]] bool awaits_tls() const;
  // What is written to the socket.
  std::string& outgoing() { return tls_ != nullptr ? sealed_ : queue_; }

  Runtime& runtime_;
  StreamHandler* handler_ = nullptr;
  const StreamOptions options_;
  int fd_ = -1;
  detail::Descriptor descriptor_;
  Timer deadline_;  // of the TLS handshake, or of the linger
  Timer write_timer_;
  std::string remote_{};
  std::function<void()> on_closed_{};
  Stage stage_ = Stage::kOpen;
  bool was_told_ = false;
  Instant linger_end_ = kNever;

  std::size_t read_bytes_max_ = kUnlimited;
  bool is_paused_ = false;
  bool has_ended_ = false;  // the handler was told so
  Timer look_for_end_;      // set while bytes wait for the end of a pause

  std::string queue_{};
  std::string sealed_{};     // encrypted
  std::size_t written_ = 0;  // of outgoing()
  bool awaits_flush_ = false;
  bool awaits_socket_ = false;  // it took less than all; it will say when it takes more
  std::size_t untaken_ = 0;     // by the other side, when last looked at
  Instant last_progress_{};

  std::shared_ptr<const Tls> offered_{};  // until the first byte has come
  std::optional<std::string> when_plain_{};
  std::unique_ptr<TlsSession> tls_{};
};

}  // namespace paxos::net
