#include "net/streams/socket_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "net/loop/socket.h"

namespace paxos::net {
namespace {

// A queue that once was larger than this gives its memory back when it is empty.
constexpr std::size_t kKeptQueueBytes = std::size_t{1} << 20;

// How often a socket that takes nothing is looked at before it is given up.
constexpr int kLooksAtAStall = 4;

// How long a stream whose last byte has left waits for the other side to close.
constexpr Duration kLingerMax = std::chrono::seconds{1};

constexpr Duration kBetweenLooksForEnd = std::chrono::milliseconds{100};

bool MustWait(int error) { return error == EAGAIN || error == EWOULDBLOCK; }

Status Gone(int error) { return {ErrorCode::kUnavailable, TextOf(error)}; }

Status Ended() { return {ErrorCode::kUnavailable, "closed by the other side"}; }

}  // namespace

std::shared_ptr<SocketStream> SocketStream::Open(Runtime& runtime, int fd,
                                                 const StreamOptions& options) {
  auto stream = std::make_shared<SocketStream>(runtime, options);
  stream->Begin(fd);
  return stream;
}

SocketStream::SocketStream(Runtime& runtime, const StreamOptions& options)
    : runtime_(runtime),
      options_(options),
      deadline_(runtime),
      write_timer_(runtime),
      look_for_end_(runtime) {}

void SocketStream::Begin(int fd) {
  remote_ = ShortText(RemoteOf(fd));
  TuneSocket(fd, options_.unacknowledged_max);
  ProbeSilence(fd, options_.probe_after);
  fd_ = fd;
  // The loop holds the stream: it lives while its socket is open.
  const Status watched =
      descriptor_.Watch(runtime_.descriptors(), fd,
                        [self = shared_from_this()](detail::Ready ready) { self->OnReady(ready); });
  if (!watched.ok()) return Close(watched.Annotate("socket"));
  descriptor_.Await(detail::Ready::kToRead);
}

// ---- in -------------------------------------------------------------------------------------

void SocketStream::OnReady(detail::Ready ready) {
  if (ready == detail::Ready::kToWrite) return Write();
  if (is_paused_ && stage_ == Stage::kOpen) return LookForEnd();
  Read();
}

// Asio cannot wait for an end that lies behind unread bytes.
void SocketStream::LookForEnd() {
  if (has_ended_) return;
  if (detail::HasEnded(fd_)) {
    ReadTheRest();
    return OnEnd();
  }
  look_for_end_.SetAfter(kBetweenLooksForEnd, [this] { LookForEnd(); });
}

// Once in a turn: whoever sends more than the buffer holds must leave time for others.
void SocketStream::Read() {
  if (has_ended_) return;
  descriptor_.Await(detail::Ready::kToRead);
  std::span<char> buffer = runtime_.read_buffer();
  buffer = buffer.first(std::min(buffer.size(), read_bytes_max_));
  const ssize_t got = Uninterrupted(::recv, fd_, buffer.data(), buffer.size(), 0);
  if (got < 0 && MustWait(errno)) return;
  if (got <= 0) return got < 0 ? OnGone(Gone(errno)) : OnEnd();
  const auto bytes = static_cast<std::size_t>(got);
  if (bytes == buffer.size()) descriptor_.ReadAgain();
  const std::string_view received(buffer.data(), bytes);
  if (offered_ != nullptr) OnFirstBytes(received);
  if (tls_ != nullptr) return Decrypt(received);
  Deliver(received);
}

void SocketStream::OnEnd() {
  if (!options_.reads_to_the_end || stage_ != Stage::kOpen || handler_ == nullptr || awaits_tls())
    return OnGone(Ended());
  has_ended_ = true;
  handler_->OnEnded();
}

// Of a socket that has ended or failed. The kernel's buffer bounds it.
void SocketStream::ReadTheRest() {
  const std::span<char> buffer = runtime_.read_buffer();
  while (options_.reads_to_the_end && stage_ == Stage::kOpen && !awaits_tls()) {
    const ssize_t got = Uninterrupted(::recv, fd_, buffer.data(), buffer.size(), 0);
    if (got <= 0) return;
    const std::string_view received(buffer.data(), static_cast<std::size_t>(got));
    tls_ != nullptr ? Decrypt(received) : Deliver(received);
  }
}

void SocketStream::Deliver(std::string_view bytes) {
  if (stage_ == Stage::kOpen && handler_ != nullptr) handler_->OnBytes(bytes);
}

void SocketStream::ResumeReading() {
  is_paused_ = false;
  if (!look_for_end_.is_set()) return;
  look_for_end_.Cancel();
  descriptor_.ReadAgain();
}

// ---- out ------------------------------------------------------------------------------------

void SocketStream::LimitUnsent(int bytes) const {
  ::setsockopt(fd_, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

std::string* SocketStream::BeginSend() {
  if (stage_ != Stage::kOpen) return nullptr;
  if (queued_bytes() >= options_.write_bytes_max) {
    Close({ErrorCode::kOverloaded, std::to_string(queued_bytes()) + " bytes wait to be read"});
    return nullptr;
  }
  FlushAtTurnEnd();
  return &queue_;
}

void SocketStream::FlushAtTurnEnd() {
  if (awaits_flush_ || awaits_socket_) return;
  awaits_flush_ = true;
  runtime_.FlushAtTurnEnd(shared_from_this());
}

void SocketStream::Flush() {
  awaits_flush_ = false;
  if (stage_ != Stage::kClosed && !awaits_socket_) Write();
}

// Tried at once: the socket is waited for only once it takes less than all.
void SocketStream::Write() {
  if (offered_ != nullptr && !queue_.empty()) return;
  if (tls_ != nullptr) {
    if (Status sealed = Seal(); !sealed.ok()) return Close(std::move(sealed));
  }
  std::string& out = outgoing();
  const std::size_t wanted = out.size() - written_;
  const ssize_t taken =
      wanted == 0 ? 0 : Uninterrupted(::send, fd_, out.data() + written_, wanted, MSG_NOSIGNAL);
  if (taken < 0 && !MustWait(errno)) {
    Status why = Gone(errno);
    if (!options_.reads_to_the_end || stage_ != Stage::kOpen) return OnGone(std::move(why));
    // A handler is not called at the end of a turn.
    awaits_socket_ = true;
    return runtime_.Post([self = shared_from_this(), why = std::move(why)] {
      self->ReadTheRest();
      self->OnGone(why);
    });
  }
  const std::size_t bytes = taken < 0 ? 0 : static_cast<std::size_t>(taken);
  written_ += bytes;
  if (bytes > 0 && awaits_socket_) last_progress_ = Now();
  if (bytes == wanted) return OnWritten(bytes);
  if (written_ > out.size() / 2) {
    out.erase(0, written_);
    written_ = 0;
  }
  WaitToWrite();
}

// OnDrained is posted, since what a handler does at the end of a turn would wait for the next one.
void SocketStream::OnWritten(std::size_t bytes) {
  const bool had_waited = std::exchange(awaits_socket_, false);
  written_ = 0;
  Empty(&outgoing());
  if (!queue_.empty()) return;  // it waits for the handshake
  if (stage_ == Stage::kDraining) {
    if (has_ended_) return Close(Ended());
    ::shutdown(fd_, SHUT_WR);  // the other side may be gone already
    return LingerUntil(Now() + kLingerMax);
  }
  if (!options_.tells_drained || (!had_waited && bytes < kLongQueueBytes)) return;
  runtime_.Post([self = shared_from_this()] {
    if (self->is_open() && self->handler_ != nullptr) self->handler_->OnDrained();
  });
}

void SocketStream::Empty(std::string* queue) {
  queue->clear();
  if (queue->capacity() > kKeptQueueBytes) queue->shrink_to_fit();
}

void SocketStream::Shrink() {
  outgoing().erase(0, std::exchange(written_, 0));
  for (std::string* queue : {&queue_, &sealed_}) {
    if (stage_ == Stage::kClosed) queue->clear();
    queue->shrink_to_fit();
  }
}

void SocketStream::WaitToWrite() {
  descriptor_.Await(detail::Ready::kToWrite);
  if (std::exchange(awaits_socket_, true)) return;
  last_progress_ = Now();
  if (!write_timer_.is_set()) OnWriteStall();
}

// Sets itself again while there is progress. The socket takes more only when a good part of its
// buffer is free, for which a slow reader may need longer than one may hang: so it looks at what
// the reader took.
void SocketStream::OnWriteStall() {
  if (!awaits_socket_) return;
  const Instant now = Now();
  const std::size_t untaken = UntakenBytes(fd_);
  if (untaken < std::exchange(untaken_, untaken)) last_progress_ = now;
  const Instant deadline = last_progress_ + options_.write_stall_max;
  if (now >= deadline) {
    return Close({ErrorCode::kTimeout, std::to_string(queued_bytes()) + " bytes are not taken"});
  }
  const Instant next_look = now + options_.write_stall_max / kLooksAtAStall;
  write_timer_.Set(std::min(deadline, next_look), [this] { OnWriteStall(); });
}

// ---- TLS ------------------------------------------------------------------------------------
//
//   BeginSend -> queue_ -> Encrypt -> sealed_ -> send         recv -> Decrypt -> OnBytes

void SocketStream::BeginTls(const Tls& tls, const std::string& dialed_host, ClusterId cluster) {
  tls_ = std::make_unique<TlsSession>(tls, TlsSession::End::kDialer, &sealed_);
  tls_->AskFor(dialed_host);
  tls_->AskForCluster(cluster);
  LimitHandshake();
  Decrypt({});
}

void SocketStream::OfferTls(std::shared_ptr<const Tls> tls) { offered_ = std::move(tls); }

void SocketStream::RequireTls(std::shared_ptr<const Tls> tls, std::string when_plain) {
  offered_ = std::move(tls);
  when_plain_ = std::move(when_plain);
  LimitHandshake();
}

void SocketStream::LimitHandshake() {
  if (stage_ != Stage::kOpen || deadline_.is_set()) return;
  deadline_.SetAfter(options_.handshake_time_max, [this] {
    Close({ErrorCode::kTimeout, "no TLS handshake in time"});
  });
}

// What was queued before could not leave until this is decided.
void SocketStream::OnFirstBytes(std::string_view bytes) {
  const std::shared_ptr<const Tls> tls = std::move(offered_);
  const std::optional<std::string> refusal = std::exchange(when_plain_, std::nullopt);
  if (BeginsTls(bytes)) {
    tls_ = std::make_unique<TlsSession>(*tls, TlsSession::End::kListener, &sealed_);
    return LimitHandshake();
  }
  if (refusal) queue_ = *refusal;
  if (!queue_.empty()) FlushAtTurnEnd();
  if (refusal)
    CloseAfterFlush({ErrorCode::kNotPermitted, "it came without TLS, which is required"});
}

// A stream that is being flushed finishes its handshake, since its last bytes wait for that. After
// a failure it is flushed too: the other side is owed the alert that says why.
void SocketStream::Decrypt(std::string_view bytes) {
  const bool was_shaking_hands = tls_->is_shaking_hands();
  if (stage_ != Stage::kOpen && !was_shaking_hands) return;
  std::string plain;
  const std::size_t unsent = sealed_.size();
  Status status = tls_->Decrypt(bytes, &plain);
  // TLS answers some records by itself, and no Send looks at the bound for those.
  if (sealed_.size() > unsent && unsent > options_.write_bytes_max)
    return Close({ErrorCode::kOverloaded, "it does not read what TLS answers"});
  if (was_shaking_hands && tls_->is_established() && stage_ == Stage::kOpen) deadline_.Cancel();
  if (was_shaking_hands || !sealed_.empty()) FlushAtTurnEnd();
  if (!plain.empty()) Deliver(plain);
  if (!status.ok()) CloseAfterFlush(std::move(status));
}

Status SocketStream::Seal() {
  if (tls_->is_shaking_hands()) return Status::Ok();
  Status status = tls_->is_established() ? tls_->Encrypt(queue_) : Status::Ok();
  Empty(&queue_);
  if (stage_ == Stage::kDraining) tls_->SayGoodbye();
  return status;
}

bool SocketStream::awaits_tls() const {
  return offered_ != nullptr || (tls_ != nullptr && tls_->is_shaking_hands());
}

std::optional<Certified> SocketStream::certified() const {
  return tls_ != nullptr ? tls_->certified() : std::nullopt;
}

// ---- the end --------------------------------------------------------------------------------

void SocketStream::Close(Status why) {
  if (stage_ == Stage::kClosed) return;
  const auto self = shared_from_this();  // the loop lets go of it
  stage_ = Stage::kClosed;
  deadline_.Cancel();
  write_timer_.Cancel();
  look_for_end_.Cancel();
  CloseSocket();
  if (on_closed_) std::exchange(on_closed_, {})();
  Tell(std::move(why));
}

// A port without TLS takes a handshake for garbage, and closes.
void SocketStream::OnGone(Status why) {
  Close(tls_ != nullptr && tls_->awaits_first_answer() ? NoTlsAnswer() : std::move(why));
}

void SocketStream::CloseSocket() {
  const int fd = std::exchange(fd_, -1);
  if (fd < 0) return;
  descriptor_.Forget();
  ::close(fd);
}

void SocketStream::OnSocketClosed(std::function<void()> function) {
  if (stage_ == Stage::kClosed) return function();
  on_closed_ = std::move(function);
}

std::optional<AcceptedSocket> SocketStream::Release() {
  const auto self = shared_from_this();  // the loop lets go of it
  if (stage_ == Stage::kOpen) Write();
  std::optional<AcceptedSocket> released;
  if (stage_ == Stage::kOpen && queued_bytes() == 0) {
    descriptor_.Forget();
    released = {.fd = std::exchange(fd_, -1), .on_closed = std::exchange(on_closed_, {})};
  }
  Close({ErrorCode::kUnavailable, "its socket was handed on"});
  return released;
}

// It goes on reading: closing a socket with unread bytes would discard what it has not sent yet.
void SocketStream::CloseAfterFlush(Status why) {
  if (stage_ != Stage::kOpen) return;
  stage_ = Stage::kDraining;
  ResumeReading();
  LingerUntil(Now() + (awaits_tls() ? kLingerMax : options_.flush_time_max));
  Tell(std::move(why));
  if (!awaits_flush_ && !awaits_socket_) Write();
}

void SocketStream::LingerUntil(Instant end) {
  if (end >= linger_end_) return;
  linger_end_ = end;
  deadline_.Set(end, [this] { Close({ErrorCode::kTimeout, "lingered"}); });
}

void SocketStream::Tell(Status why) {
  if (std::exchange(was_told_, true)) return;
  runtime_.Post([self = shared_from_this(), reason = std::move(why)] {
    if (self->handler_ != nullptr) self->handler_->OnClosed(reason);
  });
}

void SocketStream::Abandon() {
  handler_ = nullptr;
  if (stage_ == Stage::kOpen) Close(Status::Ok());
}

}  // namespace paxos::net
