#include "lockservice/doors/kit/work_queue.h"

#include <algorithm>

namespace lockservice::doors {

void WorkQueue::Add(Label label, std::function<void()> task) {
  std::uint64_t& round = last_round_of_connection_[label.connection];
  round = std::max(round, round_) + 1;
  round_of_task_.emplace(label.id, round);
  tasks_.emplace(Place{round, label.id}, Waiting{label.connection, std::move(task)});
}

bool WorkQueue::Remove(std::uint64_t id) {
  const auto found = round_of_task_.find(id);
  if (found == round_of_task_.end()) return false;
  Take({found->second, id});
  return true;
}

std::function<void()> WorkQueue::Take(Place place) {
  Waiting waiting = std::move(tasks_.extract(place).mapped());
  round_of_task_.erase(place.second);
  const auto last = last_round_of_connection_.find(waiting.connection);
  if (last != last_round_of_connection_.end() && last->second == place.first)
    last_round_of_connection_.erase(last);
  return std::move(waiting.task);
}

void WorkQueue::EndTurn() {
  if (!tasks_.empty() && platform_.Now() < rest_end_) return;
  while (!tasks_.empty() && HasTime()) {
    round_ = tasks_.begin()->first.first;
    const std::function<void()> task = Take(tasks_.begin()->first);
    Run(task);
  }
  if (spent_ > 2 * options_.slice)
    rest_end_ = platform_.Now() + std::min(spent_, options_.rest_max);
  spent_ = {};
  run_ = 0;
}

}  // namespace lockservice::doors
