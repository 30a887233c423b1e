#include "lockservice/client/stop_sources_io.h"

#include <utility>

namespace lockservice {

std::stop_source StoppedSource() {
  std::stop_source stopped;
  stopped.request_stop();
  return stopped;
}

std::stop_source StopSources::Lend() {
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return StoppedSource();
  while (!idle_.empty() && idle_.back().stop_requested()) idle_.pop_back();
  if (idle_.empty()) return all_.emplace_back();
  std::stop_source source = std::move(idle_.back());
  idle_.pop_back();
  return source;
}

void StopSources::TakeBack(std::stop_source source) {
  const std::lock_guard lock(mutex_);
  if (!source.stop_requested()) idle_.push_back(std::move(source));
}

void StopSources::Stop(std::stop_source source) {
  source.request_stop();
  const std::lock_guard lock(mutex_);
  std::erase(all_, source);
}

void StopSources::StopAll() {
  std::unique_lock lock(mutex_);
  is_stopped_ = true;
  idle_.clear();
  std::vector<std::stop_source> sources = std::exchange(all_, {});
  lock.unlock();
  for (std::stop_source& source : sources) source.request_stop();
}

void StopSources::Resume() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = false;
}

}  // namespace lockservice
