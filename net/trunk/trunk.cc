#include "net/trunk/trunk.h"

namespace paxos::net::detail {
namespace {

Status StatusOfChannel(ChannelEnd end) {
  switch (end) {
    case ChannelEnd::kNoSuchGroup:
      return Status(ErrorCode::kUnavailable,
                    "this host runs no such group: start the group there, or check its name")
          .WithReason(ErrorReason::kNoSuchGroup);
    case ChannelEnd::kOverloaded:
      return {ErrorCode::kOverloaded,
              "this host takes no more channels for the group: see HostOptions::clients_max"};
    case ChannelEnd::kDialDirectly:
      return NoTrunkThere();
    case ChannelEnd::kDialAnew:  // on a trunk with a new handshake
      return Status(ErrorCode::kUnavailable, "the certificates of the trunk have changed")
          .WithReason(ErrorReason::kOutdatedTrunk);
    default:
      return {ErrorCode::kUnavailable, "closed by the other side"};
  }
}

}  // namespace

using paxos::detail::MutexLock;

Status NoTrunkThere() {
  return Status(ErrorCode::kUnavailable, "the group is not on a trunk there")
      .WithReason(ErrorReason::kNoTrunk);
}

std::optional<ChannelId> Trunk::Open(ClusterId cluster) {
  const MutexLock lock(mutex_);
  return channels_.Open(cluster);
}

void Trunk::OnConnected(OtherSide other, std::shared_ptr<Bell> output) {
  MutexLock lock(mutex_);
  other_ = std::move(other);
  output_ = std::move(output);
  lock.unlock();
  RingAll();
}

Status Trunk::OnFrame(std::string_view payload, std::vector<Multiplexer::News>* opened) {
  std::vector<Multiplexer::News> news;
  std::vector<std::shared_ptr<Bell>> due;
  MutexLock lock(mutex_);
  Status status = channels_.OnFrame(payload, &news);
  for (const Multiplexer::News& each : news) {
    if (each.opened_for != ClusterId{}) opened->push_back(each);
    if (const auto found = bells_.find(each.channel); found != bells_.end())
      due.push_back(found->second);
  }
  UnlockAndRing(lock);
  for (const auto& bell : due) bell->Ring();
  return status;
}

bool Trunk::has_output() const {
  const MutexLock lock(mutex_);
  return channels_.has_output();
}

void Trunk::TakeFrame(std::string* out) {
  const MutexLock lock(mutex_);
  channels_.TakeFrame(out);
}

void Trunk::OnPings(Pings pings) {
  MutexLock lock(mutex_);
  pings_ = pings;
  lock.unlock();
  RingAll();
}

void Trunk::Fail(const Status& why) {
  MutexLock lock(mutex_);
  if (!failure_.ok()) return;
  failure_ = why;
  lock.unlock();
  RingAll();
}

std::size_t Trunk::channels() const {
  const MutexLock lock(mutex_);
  return channels_.channels();
}

void Trunk::RingAll() {
  MutexLock lock(mutex_);
  const auto all = bells_;
  lock.unlock();
  for (const auto& [id, bell] : all) bell->Ring();
}

// The bell for output is set once, and lives as long as the trunk.
void Trunk::UnlockAndRing(std::unique_lock<std::mutex>& lock) {
  Bell* const output = channels_.has_output() ? output_.get() : nullptr;
  lock.unlock();
  if (output != nullptr) output->Ring();
}

// ---- ChannelHandle --------------------------------------------------------------------------

ChannelHandle::~ChannelHandle() {
  MutexLock lock(trunk_->mutex_);
  trunk_->bells_.erase(id_);
  trunk_->channels_.Close(id_, end_);
  trunk_->UnlockAndRing(lock);
}

void ChannelHandle::Watch(std::shared_ptr<Bell> bell) {
  const MutexLock lock(trunk_->mutex_);
  trunk_->bells_[id_] = std::move(bell);
}

bool ChannelHandle::awaits_trunk() const {
  const MutexLock lock(trunk_->mutex_);
  return trunk_->output_ == nullptr && trunk_->failure_.ok();
}

ChannelHandle::Input ChannelHandle::Read() {
  MutexLock lock(trunk_->mutex_);
  auto [bytes, end] = trunk_->channels_.Read(id_);
  if (end == ChannelEnd::kDialAnew) trunk_->Retire();
  Input input{std::move(bytes), end == ChannelEnd::kNone ? trunk_->failure_ : StatusOfChannel(end),
              trunk_->pings_};
  trunk_->UnlockAndRing(lock);
  return input;
}

std::size_t ChannelHandle::Write(std::string_view bytes) {
  MutexLock lock(trunk_->mutex_);
  trunk_->channels_.Write(id_, bytes);
  const std::size_t waiting = trunk_->channels_.unsent(id_);
  trunk_->UnlockAndRing(lock);
  return waiting;
}

std::size_t ChannelHandle::unsent() const {
  const MutexLock lock(trunk_->mutex_);
  return trunk_->channels_.unsent(id_);
}

Trunk::OtherSide ChannelHandle::other_side() const {
  const MutexLock lock(trunk_->mutex_);
  return trunk_->other_;
}

}  // namespace paxos::net::detail
