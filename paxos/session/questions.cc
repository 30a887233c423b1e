#include "paxos/session/questions.h"

#include <algorithm>
#include <utility>

namespace paxos::detail {
namespace {

constexpr std::size_t kQuestionOverheadBytes = 1024;
constexpr std::size_t kQuestionBytesMax = std::size_t{64} << 20;
constexpr std::size_t kQuestionBytesPerConnectionMax = kQuestionBytesMax / 8;
constexpr std::size_t kQuestionsPerSliceMax = 1024;
// A slice ends with the answer that reaches it. Each group of a host may add so much to a trunk.
constexpr std::size_t kAnswerBytesPerSlice = std::size_t{256} << 10;

}  // namespace

bool Questions::Expect(ConnectionId connection, std::size_t bytes) {
  if (expected_bytes_ >= kQuestionBytesMax) return false;
  std::size_t& own = expected_[connection];
  if (own >= kQuestionBytesPerConnectionMax) return false;
  own += bytes + kQuestionOverheadBytes;
  expected_bytes_ += bytes + kQuestionOverheadBytes;
  return true;
}

void Questions::ForgetExpected() {
  expected_.clear();
  expected_bytes_ = 0;
}

bool Questions::Add(Instant now, const Asker& asker, std::size_t bytes,
                    std::function<SessionAnswer()> work) {
  if (bytes_ >= kQuestionBytesMax) return false;
  Line& line = lines_[asker.connection];
  if (line.bytes >= kQuestionBytesPerConnectionMax) return false;
  Waiting& added = line.waiting.emplace_back();
  added.asker = asker;
  added.bytes = bytes + kQuestionOverheadBytes;
  added.since = now;
  added.work = std::move(work);
  line.bytes += added.bytes;
  bytes_ += added.bytes;
  return true;
}

void Questions::Drop(ConnectionId connection) {
  auto line = lines_.extract(connection);
  if (line.empty()) return;
  bytes_ -= line.mapped().bytes;
  if (slice_.empty() || !line.mapped().has_been_in_slice) return;
  for (Waiting& each : line.mapped().waiting) each.is_dropped = true;
  dropped_.push_back(std::move(line));
}

// The first question of each connection, then the second of each, and so on.
void Questions::BeginSlice() {
  using Place = std::deque<Waiting>::iterator;
  std::vector<std::pair<Place, Place>> rests;
  for (auto line = lines_.upper_bound(last_served_);
       rests.size() < std::min(lines_.size(), kQuestionsPerSliceMax); ++line) {
    if (line == lines_.end()) line = lines_.begin();
    line->second.has_been_in_slice = true;
    rests.emplace_back(line->second.waiting.begin(), line->second.waiting.end());
  }
  running_ = 0;
  while (!rests.empty() && slice_.size() < kQuestionsPerSliceMax) {
    for (auto& [next, end] : rests) slice_.push_back(&*next++);
    std::erase_if(rests, [](const auto& rest) { return rest.first == rest.second; });
  }
}

void Questions::Work(const std::function<bool()>& is_over) {
  std::size_t bytes = 0;
  for (std::size_t place = 0; place < slice_.size() && bytes < kAnswerBytesPerSlice; ++place) {
    Waiting& question = *slice_[place];
    if (question.is_dropped) continue;
    if (is_over()) return;
    running_.store(place, std::memory_order_relaxed);
    question.answer = question.work();
    if (const auto* answered = std::get_if<QuestionAnswered>(&*question.answer))
      bytes += answered->payload.size();
  }
}

std::optional<Asker> Questions::GiveUpRunning() {
  Waiting& question = *slice_[running_];
  if (std::exchange(question.is_given_up, true) || question.is_dropped) return std::nullopt;
  return question.asker;
}

void Questions::EndSlice(const std::function<void(const Asker&, SessionAnswer)>& tell) {
  for (Waiting* const question : slice_) {
    if (!question->answer || question->is_dropped) continue;
    last_served_ = question->asker.connection;
    Line& line = lines_.at(last_served_);
    line.bytes -= question->bytes;
    bytes_ -= question->bytes;
    if (!question->is_given_up) tell(question->asker, *std::move(question->answer));
    line.waiting.pop_front();
    if (line.waiting.empty()) lines_.erase(last_served_);
  }
  slice_.clear();
  dropped_.clear();
}

std::vector<ConnectionId> Questions::WaitingSince(Instant time) const {
  std::vector<ConnectionId> connections;
  for (const auto& [connection, line] : lines_)
    if (line.waiting.front().since <= time) connections.push_back(connection);
  return connections;
}

}  // namespace paxos::detail
