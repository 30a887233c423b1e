#include "sim/real/os/socket.h"

#include <algorithm>
#include <cerrno>

#include "sim/real/os/kernel.h"

namespace paxos::sim::os {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Linux's defaults.
constexpr Duration kFirstResending = milliseconds{200};
constexpr Duration kFirstResendingOfSyn = seconds{1};
constexpr Duration kResendingMax = seconds{120};
constexpr Duration kDialingMax = seconds{127};
constexpr Duration kOrphanMax = seconds{102};
constexpr Duration kUnacknowledgedMax = seconds{924};
constexpr std::uint16_t kFirstFreePort = 32'768;

constexpr std::uint32_t kAllEvents = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP;

Network& TheNetwork() { return kernel().network; }
Time TrueNow() { return kernel().scheduler.now(); }

std::uint16_t FreePort(std::uint64_t connection) {
  return static_cast<std::uint16_t>(kFirstFreePort + connection / 2 % 28'000);
}

}  // namespace

// ---- beginning ----------------------------------------------------------------------------------

int Socket::Bind(Endpoint local) {
  if (local.address != 0 && !IsLoopback(local.address) &&
      TheNetwork().OwnerOf(local.address) != &machine_)
    return -EADDRNOTAVAIL;
  if (local.port == 0) local.port = FreePort(TheNetwork().NewConnection());
  local_ = local;
  return 0;
}

int Socket::Listen(int backlog) {
  if (state_ == State::kNew && !TheNetwork().SetListener(machine_, local_.port, this))
    return -EADDRINUSE;
  state_ = State::kListening;
  backlog_ = static_cast<std::size_t>(std::max(backlog, 1));
  return 0;
}

bool Socket::ListensAt(std::uint32_t address) const {
  return local_.address == 0 || local_.address == address;
}

int Socket::Connect(Endpoint remote) {
  if (state_ != State::kNew) return state_ == State::kDialing ? -EALREADY : -EISCONN;
  if (const Machine* to = TheNetwork().OwnerOf(remote.address)) {
    const Link& link = TheNetwork().LinkOf(machine_, *to);
    if (link.cuts > 0 && link.rejects) return -ECONNREFUSED;
  }
  number_ = TheNetwork().NewConnection();
  remote_ = remote;
  local_ = {IsLoopback(remote.address) ? remote.address : machine_.address, FreePort(number_)};
  state_ = State::kDialing;
  waits_since_ = TrueNow();
  TheNetwork().Add(number_, std::static_pointer_cast<Socket>(shared_from_this()));
  Transmit();
  return -EINPROGRESS;
}

void Socket::OnDial(const Packet& packet) {
  if (accepted_.size() > backlog_) return;
  const auto partner = std::make_shared<Socket>(machine_);
  partner->options_ = options_;
  partner->state_ = State::kAnswering;
  partner->local_ = packet.to;
  partner->remote_ = packet.from;
  partner->number_ = packet.socket;
  partner->listener_ = weak_from_this();
  partner->waits_since_ = TrueNow();
  TheNetwork().Add(packet.socket, partner);
  partner->Transmit();
}

std::shared_ptr<Socket> Socket::Accept() {
  if (accepted_.empty()) return nullptr;
  std::shared_ptr<Socket> first = std::move(accepted_.front());
  accepted_.pop_front();
  return first;
}

void Socket::SetOptions(const SocketOptions& options) {
  options_ = options;
  Arm();
}

// ---- reading and writing ------------------------------------------------------------------------

std::size_t Socket::Room() const {
  const std::uint64_t written = acknowledged_ + out_.size();
  const bool is_backed_up = written > sent_ && written - sent_ >= options_.unsent_bytes_max;
  return is_backed_up ? 0 : TheNetwork().options().buffer_bytes - out_.size();
}

std::uint32_t Socket::Events() const {
  if (state_ == State::kListening) return accepted_.empty() ? 0 : EPOLLIN + 0;
  if (state_ == State::kOver) return error_ != 0 ? kAllEvents | EPOLLERR : kAllEvents;
  std::uint32_t events = 0;
  if (!in_.empty()) events |= EPOLLIN;
  if (has_input_ended_) events |= EPOLLIN | EPOLLRDHUP;
  if (has_input_ended_ && has_ended_writing_) events |= EPOLLHUP;
  if (state_ == State::kOpen && Room() > 0) events |= EPOLLOUT;
  return events;
}

long Socket::Peek(std::span<char> into) {
  if (!in_.empty()) return static_cast<long>(in_.copy(into.data(), into.size()));
  if (has_input_ended_) return 0;
  if (state_ == State::kOver) return -TakeError();
  return state_ == State::kNew || state_ == State::kListening ? -ENOTCONN : -EAGAIN;
}

long Socket::Read(std::span<char> into) {
  const long count = Peek(into);
  if (count <= 0) return count;
  in_.erase(0, static_cast<std::size_t>(count));
  const std::size_t half = TheNetwork().options().buffer_bytes / 2;
  if (state_ == State::kOpen && offered_until_ < received_ + half && in_.size() < half) Send({});
  return count;
}

long Socket::Write(std::string_view bytes) {
  if (error_ != 0) return -TakeError();
  if (state_ == State::kDialing) return -EAGAIN;
  if (state_ != State::kOpen || has_ended_writing_) return -EPIPE;
  std::size_t count = std::min(bytes.size(), Room());
  if (count == 0 && !bytes.empty()) return -EAGAIN;
  if (holds_reset_) return static_cast<long>(count);
  if (machine_.before_send) machine_.before_send();
  Random& random = TheNetwork().random();
  if (count > 1 && TheNetwork().options().has_short_writes && random.Chance(1, 16))
    count = random.Between(1, count - 1);
  if (!AwaitsAnswer()) waits_since_ = TrueNow();
  out_.append(bytes.substr(0, count));
  Transmit();
  if (count < bytes.size() && Room() > 0) Notify(EPOLLOUT);
  return static_cast<long>(count);
}

int Socket::EndWriting() {
  if (state_ != State::kOpen) return -ENOTCONN;
  if (!AwaitsAnswer()) waits_since_ = TrueNow();
  has_ended_writing_ = true;
  if (!holds_reset_) Transmit();
  return 0;
}

// ---- packets ------------------------------------------------------------------------------------

std::uint64_t Socket::EndOfOutput() const {
  return acknowledged_ + out_.size() + (has_ended_writing_ && !is_end_acknowledged_ ? 1 : 0);
}

bool Socket::AwaitsAnswer() const {
  return state_ == State::kDialing || state_ == State::kAnswering || acknowledged_ < EndOfOutput();
}

void Socket::Send(Packet packet) {
  const std::size_t buffer = TheNetwork().options().buffer_bytes;
  offered_until_ = std::max(offered_until_, received_ + buffer - std::min(buffer, in_.size()));
  packet.from = local_;
  packet.to = remote_;
  packet.socket = number_ ^ 1;
  packet.received = received_;
  packet.room_until = offered_until_;
  const bool is_timed = packet.wants_answer && AwaitsAnswer() && resends_at_ == kEndOfTime;
  const Time arrival = TheNetwork().Send(machine_, std::move(packet));
  if (!is_timed) return;
  const Duration first = state_ == State::kOpen ? kFirstResending : kFirstResendingOfSyn;
  const Duration backed_off = first * (1 << std::min(resendings_, 10));
  resends_at_ = arrival + 2 * (arrival - TrueNow()) + std::min(backed_off, kResendingMax);
}

void Socket::Transmit() {
  if (state_ != State::kOpen) {
    Send({.kind = state_ == State::kDialing ? Packet::Kind::kSyn : Packet::Kind::kSynAck,
          .wants_answer = true});
    return Arm();
  }
  const std::uint64_t written = acknowledged_ + out_.size();
  while (sent_ < std::min(written, room_until_)) {
    const std::size_t count =
        std::min(std::min(written, room_until_) - sent_, TheNetwork().options().packet_bytes);
    Send({.position = sent_,
          .bytes = out_.substr(sent_ - acknowledged_, count),
          .wants_answer = true});
    sent_ += count;
  }
  if (sent_ == written && written < EndOfOutput())
    Send({.position = sent_++, .is_last = true, .wants_answer = true});
  // The other end has no room, and is asked when it will.
  if (AwaitsAnswer() && resends_at_ == kEndOfTime) Send({.position = sent_, .wants_answer = true});
  Arm();
}

void Socket::OnPacket(const Packet& packet) {
  if (packet.kind == Packet::Kind::kReset) return OnReset();
  heard_at_ = TrueNow();
  probes_ = 0;
  if (packet.kind == Packet::Kind::kSyn) return state_ == State::kOpen ? void() : Transmit();
  if (state_ == State::kAnswering) {
    const auto listener = std::static_pointer_cast<Socket>(listener_.lock());
    if (listener == nullptr || listener->state_ != State::kListening) return Abort();
    listener->accepted_.push_back(std::static_pointer_cast<Socket>(shared_from_this()));
    listener->Notify(EPOLLIN);
  }
  OnAcknowledged(packet);
  if (state_ == State::kOpen) OnBytes(packet);
}

void Socket::OnAcknowledged(const Packet& packet) {
  const bool was_open = std::exchange(state_, State::kOpen) == State::kOpen;
  const bool had_room = was_open && Room() > 0;
  const bool is_news = packet.received > acknowledged_ || packet.room_until > room_until_;
  // Without a limit of the program's own, Linux waits for room as long as the other end answers.
  if (is_news || (options_.user_timeout == Duration{} && acknowledged_ == room_until_))
    waits_since_ = TrueNow();
  if (!is_news) return;
  if (packet.received > acknowledged_) {
    is_end_acknowledged_ = packet.received > acknowledged_ + out_.size();
    out_.erase(0, packet.received - acknowledged_);
    acknowledged_ = packet.received;
    sent_ = std::max(sent_, acknowledged_);
  }
  room_until_ = std::max(room_until_, packet.room_until);
  resendings_ = 0;
  resends_at_ = kEndOfTime;
  if (is_orphan_ && is_end_acknowledged_) {
    if (packet.wants_answer) OnBytes(packet);
    return Finish(0);
  }
  Transmit();
  if (!had_room && Room() > 0) Notify(EPOLLOUT);
}

void Socket::OnBytes(const Packet& packet) {
  const std::uint64_t end = packet.position + packet.bytes.size() + (packet.is_last ? 1 : 0);
  if (packet.position <= received_ && received_ < end) {
    if (is_orphan_ && !packet.bytes.empty()) return Abort();
    const std::string_view news =
        std::string_view(packet.bytes).substr(received_ - packet.position);
    received_ = end;
    (is_held_ ? held_ : in_).append(news);
    if (packet.is_last) (is_held_ ? holds_end_ : has_input_ended_) = true;
    if (!is_held_) Notify(packet.is_last ? kAllEvents : EPOLLIN + 0);
  }
  if (packet.wants_answer) Send({});
}

// ---- ending -------------------------------------------------------------------------------------

void Socket::OnReset() {
  if (!is_held_ || is_orphan_ || state_ != State::kOpen) return Reset();
  holds_reset_ = true;
  acknowledged_ = sent_ = acknowledged_ + out_.size();
  out_.clear();
  Notify(EPOLLOUT);
}

void Socket::Release() {
  if (!std::exchange(is_held_, false) || state_ == State::kOver) return;
  in_.append(std::exchange(held_, {}));
  has_input_ended_ = has_input_ended_ || holds_end_ || holds_reset_;
  Notify(kAllEvents);
}

void Socket::Reset() {
  if (state_ == State::kDialing) return Finish(ECONNREFUSED);
  Finish(has_input_ended_ ? EPIPE : ECONNRESET);
}

void Socket::OnClose() {
  is_orphan_ = true;
  if (state_ == State::kListening) TheNetwork().SetListener(machine_, local_.port, nullptr);
  for (const std::shared_ptr<Socket>& waiting : std::exchange(accepted_, {})) waiting->Abort();
  if (state_ != State::kOpen || holds_reset_ || is_end_acknowledged_) return Finish(0);
  if (in_.empty())
    EndWriting();
  else
    Abort();
}

void Socket::Abort() {
  if (state_ != State::kOver) Send({.kind = Packet::Kind::kReset});
  Finish(ECONNRESET);
}

void Socket::Finish(int error) {
  if (std::exchange(state_, State::kOver) == State::kOver) return;
  error_ = error;
  out_.clear();
  Notify(kAllEvents);
  TheNetwork().Remove(number_);
}

bool Socket::Touches(const Machine& machine) const {
  return &machine_ == &machine || remote_.address == machine.address;
}

// ---- time-outs ----------------------------------------------------------------------------------

Time Socket::GivesUpAt() const {
  if (options_.user_timeout > Duration{}) return waits_since_ + options_.user_timeout;
  if (state_ != State::kOpen) return waits_since_ + kDialingMax;
  return waits_since_ + (is_orphan_ ? kOrphanMax : kUnacknowledgedMax);
}

Time Socket::NextTimeOut() const {
  if (state_ == State::kOver || state_ == State::kListening || holds_reset_) return kEndOfTime;
  if (AwaitsAnswer()) return std::min(resends_at_, GivesUpAt());
  if (state_ != State::kOpen || !options_.keeps_alive) return kEndOfTime;
  return heard_at_ + options_.keep_idle + probes_ * options_.keep_interval;
}

// A time-out that has moved to a later time needs no further event: the earlier event looks again.
void Socket::Arm() {
  const Time when = NextTimeOut();
  if (when >= armed_for_) return;
  armed_for_ = when;
  kernel().scheduler.At(when, [this, kept = shared_from_this(), when] {
    if (when != armed_for_) return;
    armed_for_ = kEndOfTime;
    if (NextTimeOut() <= TrueNow()) OnTimeOut();
    Arm();
  });
}

void Socket::OnTimeOut() {
  if (AwaitsAnswer()) {
    if (TrueNow() >= GivesUpAt()) return Finish(ETIMEDOUT);
    ++resendings_;
    resends_at_ = kEndOfTime;
    sent_ = acknowledged_;
    return Transmit();
  }
  const bool is_dead = options_.user_timeout > Duration{}
                           ? probes_ > 0 && TrueNow() >= heard_at_ + options_.user_timeout
                           : probes_ >= options_.keep_count;
  if (is_dead) {
    Send({.kind = Packet::Kind::kReset});
    return Finish(ETIMEDOUT);
  }
  ++probes_;
  Send({.position = sent_, .wants_answer = true});
}

}  // namespace paxos::sim::os
