#include "net/trunk/channel.h"

#include <utility>

namespace paxos::net::detail {

Channel::Channel(Runtime& runtime, std::shared_ptr<ChannelHandle> handle,
                 std::shared_ptr<const Tls> tls, const StreamOptions& options)
    : runtime_(runtime), handle_(std::move(handle)), tls_(std::move(tls)), options_(options) {
  handle_->Watch(bell_);
}

void Channel::SetHandler(StreamHandler& handler) {
  handler_ = &handler;
  bell_->Ring();
}

void Channel::WatchPings(std::function<void(Pings)> tell) {
  on_pings_ = std::move(tell);
  on_pings_(pings_);
}

std::optional<Certified> Channel::certified() const {
  return tls_ != nullptr ? tls_->InGroup(other_.certified) : std::nullopt;
}

void Channel::Read() {
  if (is_paused_) return;
  const auto self = shared_from_this();
  ChannelHandle::Input input = handle_->Read();
  if (input.has_grant) {
    has_grant_ = true;
    wants_room_ = false;
    runtime_.FlushAtTurnEnd(self);
  }
  if (other_.remote.empty()) other_ = handle_->other_side();
  if (std::exchange(pings_, input.pings) != input.pings && on_pings_) on_pings_(pings_);
  if (is_open() && !input.bytes.empty()) handler_->OnBytes(input.bytes);
  if (!input.end.ok()) Close(std::move(input.end));
}

void Channel::ResumeReading() {
  is_paused_ = false;
  bell_->Ring();
}

bool Channel::HasRoom(std::size_t bytes) {
  if (has_taken_room_) Flush();
  wants_room_ = true;
  return is_open() && handle_->AskForRoom(bytes);
}

void Channel::TakeRoom() {
  has_taken_room_ = true;
  wants_room_ = false;
}

std::string* Channel::BeginSend() {
  if (const std::size_t bytes = queued_bytes(); bytes >= options_.write_bytes_max)
    Close({ErrorCode::kOverloaded, std::to_string(bytes) + " bytes wait to be read"});
  if (!is_open()) return nullptr;
  if (queue_.empty()) runtime_.FlushAtTurnEnd(shared_from_this());
  return &queue_;
}

std::size_t Channel::queued_bytes() const {
  return queue_.size() + (is_backed_up_ && is_open() ? handle_->unsent() : 0);
}

void Channel::Flush() {
  has_taken_room_ = false;
  if (!is_open() || (!std::exchange(has_grant_, false) && queue_.empty())) return;
  is_backed_up_ = handle_->Write(queue_, std::exchange(wants_room_, false)) >= kLongQueueBytes;
  written_ += queue_.size();
  queue_.clear();
  if (queue_.capacity() > 2 * kLongQueueBytes) queue_.shrink_to_fit();
  if (is_backed_up_ && !stall_.is_set()) WatchForStall();
}

void Channel::Shrink() {
  if (!is_open()) queue_.clear();
  queue_.shrink_to_fit();
}

void Channel::WatchForStall() {
  const std::size_t unsent = handle_->unsent();
  if (unsent == 0) return;
  stall_.SetAfter(options_.write_stall_max, [this, taken = written_ - unsent] {
    if (written_ - handle_->unsent() > taken) return WatchForStall();
    Close({ErrorCode::kTimeout, std::to_string(queued_bytes()) + " bytes are not taken"});
  });
}

void Channel::Close(Status why) {
  if (!is_open()) return;
  bell_->TurnOff();
  stall_.Cancel();
  handle_.reset();
  if (handler_ == nullptr) return;
  runtime_.Post([self = shared_from_this(), reason = std::move(why)] {
    if (self->handler_ != nullptr) self->handler_->OnClosed(reason);
  });
}

void Channel::CloseAfterFlush(Status why) {
  Flush();
  Close(std::move(why));
}

void Channel::Abandon() {
  handler_ = nullptr;
  Close(Status::Ok());
}

}  // namespace paxos::net::detail
