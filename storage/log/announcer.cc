#include "storage/log/announcer.h"

#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace paxos::storage {

struct Announcer::State {
  // Runs on the owner's thread.
  void Tell();

  // Whether Tell has to be posted for what is new; not if it is on its way already.
  bool MustPost() { return !is_silent && !std::exchange(is_posted, true); }

  std::mutex mutex;  // guards the six
  PersistSeq durable;
  std::optional<Status> failure;  // taken when told
  std::vector<std::function<void(StorageEvents&)>> news;
  bool has_failed = false;
  bool is_posted = false;
  bool is_silent = false;

  // The owner's thread only.
  StorageEvents* events = nullptr;
  PersistSeq told;
  bool is_over = false;  // the failure was told
};

void Announcer::State::Tell() {
  PersistSeq newest;
  std::optional<Status> why;
  std::vector<std::function<void(StorageEvents&)>> new_ones;
  {
    const std::lock_guard lock(mutex);
    is_posted = false;
    newest = durable;
    why = std::exchange(failure, std::nullopt);
    new_ones = std::exchange(news, {});
  }
  if (events != nullptr && newest > told) {
    told = newest;
    events->OnDurable(newest);
  }
  // Asked each time: the listener may have silenced the announcer.
  for (const auto& each : new_ones)
    if (events != nullptr && !is_over) each(*events);
  if (events != nullptr && why) {
    is_over = true;
    events->OnWriteFailed(*why);
  }
}

Announcer::Announcer(Post post) : state_(std::make_shared<State>()), post_(std::move(post)) {}

Announcer::~Announcer() { Silence(); }

void Announcer::Listen(StorageEvents& events) { state_->events = &events; }

bool Announcer::listening() const { return state_->events != nullptr; }

void Announcer::Silence() {
  state_->events = nullptr;
  const std::lock_guard lock(state_->mutex);
  state_->is_silent = true;
}

void Announcer::Durable(PersistSeq seq) {
  {
    const std::lock_guard lock(state_->mutex);
    if (state_->has_failed || seq <= state_->durable) return;  // a journal reports too
    state_->durable = seq;
    if (!state_->MustPost()) return;
  }
  PostTelling();
}

void Announcer::Failed(Status why) {
  {
    const std::lock_guard lock(state_->mutex);
    if (std::exchange(state_->has_failed, true)) return;
    state_->failure = std::move(why);
    if (!state_->MustPost()) return;
  }
  PostTelling();
}

void Announcer::Tell(std::function<void(StorageEvents&)> news) {
  {
    const std::lock_guard lock(state_->mutex);
    state_->news.push_back(std::move(news));
    if (!state_->MustPost()) return;
  }
  PostTelling();
}

// The function keeps the state alive only while it runs.
void Announcer::PostTelling() {
  post_([weak = std::weak_ptr<State>(state_)] {
    if (const std::shared_ptr<State> state = weak.lock()) state->Tell();
  });
}

}  // namespace paxos::storage
