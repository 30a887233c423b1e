// Runs the background check of a machine's database, at the pace of the log's check [K4]. Damage
// shows in DiskState::failure, which ends the server, or checkpoints remove it.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "net/service/log.h"
#include "paxos/disk_state.h"
#include "paxos/node.h"
#include "paxos/storage.h"

namespace paxos::service::detail {

class DatabaseWatch {
 public:
  // All must outlive it. `pause` comes before each pass.
  DatabaseWatch(Instant now, Node& node, Storage& worker, Duration pause, Log log)
      : node_(node),
        worker_(worker),
        pause_(pause),
        log_(std::move(log)),
        next_step_(now + pause) {}

  // Returns when it wants the next turn.
  Instant OnTurn(Instant now, DiskState& database) {
    if (now >= next_step_) GoOn(now, database);
    if (now >= next_checkpoint_) AskForCheckpoint(now, database);
    return std::min(next_step_, next_checkpoint_);
  }

 private:
  static constexpr Duration kBetweenSteps = std::chrono::milliseconds{250};

  struct Pass {
    std::function<Result<bool>()> step;  // null once it is over
    std::atomic<bool> is_busy = false;
  };

  void GoOn(Instant now, DiskState& database) {
    if (next_checkpoint_ == kNever && database.WantsCheckpoint()) {
      log_(Severity::kWarning,
           "the database is damaged where nothing reads it, and checkpoints replace that part. "
           "Check the disk");
      next_checkpoint_ = now;
      between_checkpoints_ = std::chrono::seconds{1};
    }
    if (pass_ == nullptr) {
      pass_ = std::make_shared<Pass>();
      pass_->step = database.BeginDatabaseCheck();
    }
    const bool is_idle = !pass_->is_busy.exchange(true);
    if (is_idle && !pass_->step) {
      pass_ = nullptr;
    } else if (is_idle) {
      worker_.DoInBackground([pass = pass_] {
        if (!pass->step().value_or(false)) pass->step = nullptr;
        pass->is_busy = false;
      });
    }
    next_step_ = now + (pass_ != nullptr ? std::min(kBetweenSteps, pause_) : pause_);
  }

  // A reader can keep the damaged part in use for long, and each checkpoint takes room meanwhile.
  void AskForCheckpoint(Instant now, DiskState& database) {
    next_checkpoint_ = kNever;
    if (!database.WantsCheckpoint())
      return log_(Severity::kInfo, "the damaged part of the database is replaced");
    node_.AskForCheckpoint();
    next_checkpoint_ = now + between_checkpoints_;
    between_checkpoints_ = std::min<Duration>(2 * between_checkpoints_, std::chrono::minutes{10});
  }

  Node& node_;
  Storage& worker_;
  const Duration pause_;
  const Log log_;
  std::shared_ptr<Pass> pass_;
  Instant next_step_;
  Instant next_checkpoint_ = kNever;
  Duration between_checkpoints_{};
};

}  // namespace paxos::service::detail
