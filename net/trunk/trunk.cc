#include "net/trunk/trunk.h"

namespace paxos::net::detail {
namespace {

// As TcpTransportOptions::queue_bytes_max.
constexpr std::size_t kTrunkBytesMax = std::size_t{8} << 20;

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
    if (each.opened_for != ClusterId{} || each.channel == kCrowdMark) opened->push_back(each);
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

bool Trunk::TakeFrame(std::string* out, bool was_full) {
  MutexLock lock(mutex_);
  const std::size_t before = out->size();
  // On a narrow link, a mark that waits for a full socket would come after the first time-outs.
  const bool has_much = channels_.backlog().much > 2 * channels_.limits().turn_bytes;
  const bool is_crowded = was_full || has_much || room_.has_line();
  if (is_crowded) Multiplexer::AppendCrowdMark(out);
  // The first mark leaves alone, since a frame counts only when all of it has come.
  if (std::exchange(was_crowded_, is_crowded) || !is_crowded) channels_.TakeFrame(out);
  room_.OnSent(out->size() - before);
  UnlockAndGrant(lock);
  return is_crowded;
}

void Trunk::OnTick() {
  MutexLock lock(mutex_);
  room_.OnTick();
  UnlockAndGrant(lock);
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
  UnlockAndGrant(lock);
  if (output != nullptr) output->Ring();
}

void Trunk::UnlockAndGrant(std::unique_lock<std::mutex>& lock) {
  const Multiplexer::Backlog& backlog = channels_.backlog();
  holds_too_much_.store(backlog.little + backlog.much + backlog.blocked > kTrunkBytesMax,
                        std::memory_order_relaxed);
  std::vector<std::shared_ptr<Bell>> due;
  for (const ChannelId id : room_.Grant())
    if (const auto found = bells_.find(id); found != bells_.end()) due.push_back(found->second);
  lock.unlock();
  for (const auto& bell : due) bell->Ring();
}

// ---- ChannelHandle --------------------------------------------------------------------------

ChannelHandle::~ChannelHandle() {
  MutexLock lock(trunk_->mutex_);
  trunk_->bells_.erase(id_);
  trunk_->room_.OnClosed(id_);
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
              trunk_->pings_, trunk_->room_.HasGrant(id_)};
  trunk_->UnlockAndRing(lock);
  return input;
}

bool ChannelHandle::AskForRoom(std::size_t bytes) {
  const MutexLock lock(trunk_->mutex_);
  return trunk_->room_.Ask(id_, bytes);
}

// Readers that hang must not cost the other channels their messages.
bool ChannelHandle::IsOverfull(std::size_t bytes) const {
  if (!trunk_->holds_too_much_.load(std::memory_order_relaxed)) return false;
  const MutexLock lock(trunk_->mutex_);
  if (trunk_->room_.HasGrant(id_) || trunk_->room_.IsLittle(id_, bytes)) return false;
  const Multiplexer::Backlog& backlog = trunk_->channels_.backlog();
  return trunk_->channels_.IsBlocked(id_) || backlog.little + backlog.much > kTrunkBytesMax;
}

std::size_t ChannelHandle::Write(std::string_view bytes, bool keeps_grants) {
  MutexLock lock(trunk_->mutex_);
  trunk_->channels_.Write(id_, bytes);
  trunk_->room_.OnWritten(id_, bytes.size(), keeps_grants);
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
