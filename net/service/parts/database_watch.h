// Runs the background check of a machine's database, at the pace of the log's check [K4]. Damage
// shows in DiskState::failure, which ends the server.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>

#include "net/runtime.h"
#include "paxos/disk_state.h"
#include "paxos/storage.h"

namespace paxos::service::detail {

class DatabaseWatch {
 public:
  // All must outlive it. `pause` comes before each pass.
  DatabaseWatch(net::Runtime& runtime, DiskState& database, Storage& worker, Duration pause)
      : database_(database), worker_(worker), pause_(pause), timer_(runtime) {
    timer_.SetAfter(pause_, [this] { GoOn(); });
  }

 private:
  static constexpr Duration kBetweenSteps = std::chrono::milliseconds{250};

  struct Pass {
    std::function<Result<bool>()> step;  // null once it is over
    std::atomic<bool> is_busy = false;
  };

  void GoOn() {
    if (pass_ == nullptr) {
      pass_ = std::make_shared<Pass>();
      pass_->step = database_.BeginDatabaseCheck();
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
    timer_.SetAfter(pass_ != nullptr ? std::min(kBetweenSteps, pause_) : pause_,
                    [this] { GoOn(); });
  }

  DiskState& database_;
  Storage& worker_;
  const Duration pause_;
  std::shared_ptr<Pass> pass_;
  net::Timer timer_;
};

}  // namespace paxos::service::detail
