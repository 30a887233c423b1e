#include "net/clients/lookout.h"

#include <algorithm>
#include <utility>

#include "net/clients/port_protocol.h"

namespace paxos::net::detail {
namespace {

// So a client whose calls wait now and then does not connect each time.
constexpr Duration kKeptUnwanted = std::chrono::seconds{10};
// An election takes less, so the server is cut off, or does not admit the client.
constexpr Duration kLeaderlessMax = std::chrono::seconds{2};
constexpr Duration kBetweenRoundsMin = std::chrono::milliseconds{100};
constexpr std::uint32_t kPauseDoublingsMax = 7;
constexpr std::uint32_t kPatienceDoublingsMax = 4;

}  // namespace

Lookout::Lookout(Runtime& runtime, const ClientAccess& access, Events events)
    : access_(access),
      events_(std::move(events)),
      connection_(runtime, *this),
      next_step_(runtime),
      stop_(runtime) {}

void Lookout::Want(Duration patience) {
  patience_ = patience;
  if (stop_.is_set()) stop_.Cancel();
  if (!std::exchange(is_running_, true)) TryNext();
}

void Lookout::Spare() {
  if (is_running_ && !stop_.is_set()) stop_.SetAfter(kKeptUnwanted, [this] { Stop(); });
}

void Lookout::Check() {
  if (connection_.is_connected() && !next_step_.is_set()) Ask();
}

void Lookout::Reconsider() {
  if (connection_.is_connected() && !events_.is_of_use(server_)) Leave();
}

void Lookout::Leave() {
  tried_ = candidates_.size();
  MoveOn();
}

std::string Lookout::WhoNames(const std::string& leader) const {
  return connection_.is_connected() && leader == leader_ ? candidates_[tried_ - 1] : "";
}

void Lookout::Stop() {
  connection_.Close();
  next_step_.Cancel();
  is_running_ = false;
  candidates_.clear();
  tried_ = rounds_ = 0;
}

// The first candidate may be the very server that hangs, under another name. So each has only a
// short time at first.
void Lookout::TryNext() {
  if (stop_.is_set()) return Stop();  // nobody wants it enough to connect again
  if (tried_ == candidates_.size()) {
    candidates_ = events_.candidates();
    tried_ = 0;
    if (candidates_.empty()) return MoveOn();
  }
  const Duration patience = patience_ * (1 << std::min(rounds_, kPatienceDoublingsMax));
  next_step_.SetAfter(patience, [this] { MoveOn(); });
  const std::string& endpoint = candidates_[tried_++];
  // A balancer may pass one dial after the other to the server that hangs, so all redials must fit.
  ClientProtocol protocol = access_.protocol_at(endpoint);
  protocol.redial_after = std::min(protocol.redial_after, patience / (kRedialsMax + 1));
  connection_.Open(endpoint, protocol);
}

void Lookout::MoveOn() {
  connection_.Close();
  const Duration pause = tried_ < candidates_.size()
                             ? Duration{}
                             : kBetweenRoundsMin * (1 << std::min(rounds_++, kPauseDoublingsMax));
  next_step_.SetAfter(pause, [this] { TryNext(); });
}

void Lookout::Ask() {
  connection_.Send(FrameType::kLeaderNews, 0, kNoPayload);
  if (!next_step_.is_set()) next_step_.SetAfter(patience_, [this] { MoveOn(); });
}

Status Lookout::OnConnected(Connection& connection, const Hello& theirs) {
  if (!CheckRelease(theirs).ok() || !events_.is_of_use(theirs))
    return {ErrorCode::kNotFound, "this server is of no use as a lookout"};
  if (Status admitted = access_.LogIn(connection, theirs); !admitted.ok()) return admitted;
  server_ = theirs;
  leader_.clear();
  has_answered_ = false;
  Ask();
  return Status::Ok();
}

Status Lookout::OnFrame(const Frame& frame) {
  if (frame.type != FrameType::kLeaderNews) return Status::Ok();  // a Service tells of its members
  const auto news = Decode<paxos::detail::LeaderNews>(frame.payload);
  if (!news) return news.error();
  leader_ = news->address;
  const bool is_first_answer = !std::exchange(has_answered_, true);
  if (news->leader == NodeId{}) {
    const bool asks_another = is_first_answer && rounds_ == 0 && tried_ < candidates_.size();
    next_step_.SetAfter(asks_another ? Duration{} : kLeaderlessMax, [this] { MoveOn(); });
    return Status::Ok();
  }
  next_step_.Cancel();
  rounds_ = 0;
  events_.on_news(*news, candidates_[tried_ - 1]);
  return Status::Ok();
}

}  // namespace paxos::net::detail
