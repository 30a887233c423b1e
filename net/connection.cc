#include "net/connection.h"

#include <utility>

#include "net/loop/clock.h"
#include "net/runtime.h"
#include "net/streams/client_budget.h"
#include "net/streams/socket_stream.h"
#include "net/trunk/channel.h"
#include "net/wire/frame_input.h"
#include "net/wire/hello.h"

namespace paxos::net {
namespace {

// How much one read takes from a stranger.
constexpr std::size_t kGreetingReadBytes = 8 * 1024;

// How long a connection that said its last word waits for the other side to close.
constexpr Duration kLastWordTimeMax = std::chrono::seconds{1};

FrameLimits GreetingLimits() {
  FrameLimits limits;
  limits.cap.fill(0);
  return limits.SetCap(FrameType::kHello, kHelloBytesMax)
      .SetCap(FrameType::kHelloRefused, kHelloBytesMax);
}

Status UnexpectedTls() {
  return {ErrorCode::kDamaged, "the other side speaks TLS, and this port has no certificates"};
}

StreamOptions StreamOptionsOf(const ConnectionOptions& options) {
  return {.write_bytes_max = options.write_bytes_max,
          .write_stall_max = options.write_stall_max,
          .unacknowledged_max = options.unacknowledged_max,
          .probe_after = options.probe_after,
          .handshake_time_max = options.greeting_time_max,
          .flush_time_max = kLastWordTimeMax,
          .tells_drained = false};
}

}  // namespace

// Cuts what the socket brings into frames, and gathers the batch of a turn. It outlives a
// Connection that is destroyed by OnFrame.
struct Connection::Frames final : StreamHandler,
                                  FrameSink,
                                  Flushable,
                                  detail::ClientMemory::Owner,
                                  std::enable_shared_from_this<Frames> {
  Frames(Runtime& runtime, Connection& connection)
      : loop(runtime), owner(connection), greeting_end(runtime) {}

  void OnBytes(std::string_view bytes) override {
    const auto self = shared_from_this();
    const bool is_first = std::exchange(received_bytes, received_bytes + bytes.size()) == 0;
    Status fed = input.Feed(bytes, *this);
    if (fed.ok()) return NoteMemory();
    stream->Close(is_first && BeginsTls(bytes) ? UnexpectedTls() : std::move(fed));
  }

  bool TakeFrame(const Frame& frame) override {
    const bool is_batch = frame.type == FrameType::kBatch;
    if (is_batch) owner.SendBatches();
    Status status = is_batch ? detail::ReadBatchFrame(frame, input.limits(), *this)
                             : handler->OnFrame(owner, frame);
    if (!status.ok()) stream->Close(std::move(status));
    return stream->is_open();
  }

  void OnClosed(const Status& why) override { handler->OnClosed(owner, why); }

  void Flush() override {
    if (items.empty()) return;
    NoteMemory();
    if (std::string* queue = stream->BeginSend())
      detail::AppendBatchFrames(items_type, items_group, items, queue);
    items.clear();
    // One client may have a channel to each of a thousand groups.
    const std::size_t batches_kept = channel != nullptr ? 1 : 4;
    if (items.capacity() > batches_kept * paxos::detail::kBatchBytesMax) items.shrink_to_fit();
    NoteMemory();
  }

  void NoteMemory() {
    if (!memory) return;
    const std::size_t out = channel != nullptr ? channel->held_bytes() : socket->held_bytes();
    memory->Note(out + items.capacity() + input.held_bytes(),
                 stream->queued_bytes() + input.buffered_bytes());
  }

  void Shrink() override {
    input.Shrink();
    items.shrink_to_fit();
    channel != nullptr ? channel->Shrink() : socket->Shrink();
    NoteMemory();
  }

  // The handler may be reading a frame of the input, and a caller may be adding to the items.
  bool Drop(const Status& why) override {
    if (!stream->is_open()) return false;
    stream->Close(why);
    channel != nullptr ? channel->Shrink() : socket->Shrink();
    NoteMemory();
    return true;
  }

  Runtime& loop;
  Connection& owner;
  ConnectionHandler* handler = nullptr;
  std::shared_ptr<SocketStream> socket{};
  std::shared_ptr<detail::Channel> channel{};
  Stream* stream = nullptr;  // one of these two
  Timer greeting_end;
  FrameInput input{GreetingLimits()};
  std::uint64_t received_bytes = 0;
  std::string items{};  // they follow all that the socket has queued
  FrameType items_type{};
  std::uint32_t items_group = 0;
  std::optional<detail::ClientMemory> memory{};
};

Connection::Connection(Runtime& runtime, int fd, const ConnectionOptions& options)
    : options_(options), began_(Now()), frames_(std::make_shared<Frames>(runtime, *this)) {
  frames_->socket = SocketStream::Open(runtime, fd, StreamOptionsOf(options));
  frames_->stream = frames_->socket.get();
  socket().LimitReads(kGreetingReadBytes);
  BeginGreeting();
}

Connection::Connection(Runtime& runtime, std::shared_ptr<detail::ChannelHandle> handle,
                       std::shared_ptr<const Tls> tls, const ConnectionOptions& options)
    : options_(options), began_(Now()), frames_(std::make_shared<Frames>(runtime, *this)) {
  frames_->channel = std::make_shared<detail::Channel>(runtime, std::move(handle), std::move(tls),
                                                       StreamOptionsOf(options));
  frames_->stream = frames_->channel.get();
  BeginGreeting();
}

void Connection::BeginGreeting() {
  frames_->stream->SetHandler(*frames_);
  frames_->greeting_end.SetAfter(options_.greeting_time_max, [this] {
    if (is_open())
      Close(Status(ErrorCode::kTimeout, "no hello in time").WithReason(ErrorReason::kNoAnswer));
  });
}

Connection::~Connection() {
  frames_->greeting_end.Cancel();
  channel() != nullptr ? channel()->Abandon() : socket().Abandon();
}

void Connection::Admit(const FrameLimits& limits) {
  frames_->greeting_end.Cancel();
  frames_->input.SetLimits(limits);
  if (channel() == nullptr) socket().LimitReads(SocketStream::kUnlimited);
}

std::string* Connection::BeginSend() {
  frames_->Flush();
  frames_->NoteMemory();
  const bool is_full = frames_->stream->queued_bytes() >= options_.write_bytes_max;
  if (is_full && options_.when_full == WhenFull::kDrop) return nullptr;
  return frames_->stream->BeginSend();
}

// A receiver would close the connection over a frame beyond its cap.
bool Connection::EndSend(std::string& queue, std::size_t begin) const {
  const bool fits = queue.size() - begin <= kFrameHeaderBytes + options_.payload_bytes_max;
  if (!fits) queue.resize(begin);
  frames_->NoteMemory();
  return fits;
}

std::string* Connection::BeginItem(FrameType type, std::uint32_t group) {
  Frames& frames = *frames_;
  if (!is_open() || (queued_bytes() >= options_.write_bytes_max && BeginSend() == nullptr))
    return nullptr;
  if (type != frames.items_type || group != frames.items_group) frames.Flush();
  if (frames.items.empty()) frames.loop.FlushAtTurnEnd(frames_);
  frames.items_type = type;
  frames.items_group = group;
  return &frames.items;
}

bool Connection::EndItem(std::size_t begin) {
  std::string& items = frames_->items;
  const bool fits =
      items.size() - begin <= paxos::detail::kItemHeaderBytes + options_.payload_bytes_max;
  if (!fits) items.resize(begin);
  if (items.size() >= paxos::detail::kBatchBytesMax) frames_->Flush();
  return fits;
}

void Connection::CloseAfterFlush(Status why) {
  frames_->Flush();
  frames_->stream->CloseAfterFlush(std::move(why));
}

SocketStream& Connection::socket() const { return *frames_->socket; }
detail::Channel* Connection::channel() const { return frames_->channel.get(); }
void Connection::SetHandler(ConnectionHandler& handler) { frames_->handler = &handler; }
void Connection::Close(Status why) { frames_->stream->Close(std::move(why)); }
bool Connection::is_open() const { return frames_->stream->is_open(); }
std::size_t Connection::queued_bytes() const {
  return frames_->stream->queued_bytes() + frames_->items.size();
}
std::uint64_t Connection::received_bytes() const { return frames_->received_bytes; }
const std::string& Connection::remote() const { return frames_->stream->remote(); }
bool Connection::is_encrypted() const { return frames_->stream->is_encrypted(); }
std::optional<Certified> Connection::certified() const { return frames_->stream->certified(); }

void Connection::CountAsClient() { frames_->memory.emplace(frames_->loop, *frames_); }

void Connection::OnSocketClosed(std::function<void()> function) {
  socket().OnSocketClosed(std::move(function));
}

}  // namespace paxos::net
