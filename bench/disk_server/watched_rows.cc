#include "bench/disk_server/watched_rows.h"

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <utility>

namespace bench {
namespace {

using paxos::Status;

struct Death {
  void At(std::string_view reached) const {
    if (reached != step) return;
    PrintEvent("dies " + step);
    std::raise(SIGKILL);
  }
  std::string step;
};

struct WatchedFrozen final : paxos::FrozenState {
  WatchedFrozen(std::unique_ptr<FrozenState> frozen, Death at)
      : state(std::move(frozen)), death(std::move(at)) {}

  Status WriteTo(const Sink& sink) override {
    PrintEvent("writing");
    death.At("write-begins");
    std::size_t bytes = 0;
    Status written = state->WriteTo([&](std::string_view piece) {
      if (bytes > 2 * 1024 * 1024) death.At("mid-write");
      bytes += piece.size();
      return sink(piece);
    });
    if (!written.ok()) return written;
    death.At("write-ends");
    PrintEvent("written");
    return written;
  }

  const std::unique_ptr<FrozenState> state;
  const Death death;
};

struct WatchedLoaded final : paxos::LoadedState {
  WatchedLoaded(std::unique_ptr<LoadedState> loaded, Death at)
      : state(std::move(loaded)), death(std::move(at)) {}

  Status Load(paxos::StateSource& snapshot) override {
    PrintEvent("loading");
    if (death.step != "mid-load") return state->Load(snapshot);
    const paxos::Result<std::string> all = snapshot.ReadRest();
    if (!all) return all.error();
    paxos::StateSource watched(all->size(), [&](std::uint64_t offset, std::size_t count) {
      if (offset > all->size() / 2) death.At("mid-load");
      return all->substr(offset, count);
    });
    return state->Load(watched);
  }

  Status Commit(std::string_view note) override {
    death.At("before-load-commit");
    Status committed = state->Commit(note);
    if (committed.ok()) death.At("after-load-commit");
    return committed;
  }

  const std::unique_ptr<LoadedState> state;
  const Death death;
};

class WatchedRows final : public Rows {
 public:
  WatchedRows(std::string server, Death death)
      : Rows(std::move(server)), death_(std::move(death)) {}

  // The note that opens a transaction comes before any count, so it is never deadly.
  Status WriteNote(std::string_view note) override {
    AtCheckpoint("before-note");
    Status written = Rows::WriteNote(note);
    if (written.ok()) AtCheckpoint("after-note");
    return written;
  }

  Status Commit() override {
    AtCheckpoint("before-commit");
    Status committed = Rows::Commit();
    if (committed.ok()) AtCheckpoint("after-commit");
    if (std::exchange(has_counted_, false)) ++checkpoints_;
    return committed;
  }

  std::unique_ptr<paxos::FrozenState> FreezeCommitted() override {
    return std::make_unique<WatchedFrozen>(Rows::FreezeCommitted(), death_);
  }

  std::unique_ptr<paxos::LoadedState> PrepareLoad() override {
    return std::make_unique<WatchedLoaded>(Rows::PrepareLoad(), death_);
  }

  Status SwitchTo(paxos::LoadedState& loaded) override {
    death_.At("before-switch");
    Status switched = Rows::SwitchTo(*dynamic_cast<WatchedLoaded&>(loaded).state);
    if (!switched.ok()) return switched;
    death_.At("after-switch");
    has_counted_ = false;
    PrintEvent("switched");
    return switched;
  }

 private:
  void OnApplied(const RowsCall& call) override {
    has_counted_ = has_counted_ || call.to_count.count > 0;
    if (call.to_make.count > 0 && call.to_make.first == 0) PrintEvent("made the first row");
  }

  void AtCheckpoint(std::string_view step) const {
    if (has_counted_ && checkpoints_ >= 2) death_.At(step);
  }

  const Death death_;
  bool has_counted_ = false;  // since the last checkpoint
  int checkpoints_ = 0;       // with new counts
};

}  // namespace

void PrintEvent(std::string_view event) {
  const std::chrono::duration<double> at = std::chrono::steady_clock::now().time_since_epoch();
  fmt::print("{{\"event\":\"{}\",\"at\":{:.6f}}}\n", event, at.count());
  std::fflush(stdout);
}

std::unique_ptr<Rows> MakeWatchedRows(std::string server, std::string_view deadly_step) {
  return std::make_unique<WatchedRows>(std::move(server), Death{std::string(deadly_step)});
}

}  // namespace bench
