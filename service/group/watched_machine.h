// Stands between a node and the user's state machine, and says so when that blocks, throws, or
// answers a call that does not wait.
#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <thread>

#include "net/service/log.h"
#include "paxos/dispatch/machine_threw.h"
#include "quorate/machine.h"
#include "service/files/history.h"
#include "service/monitor/hang_watch.h"

namespace paxos::service {

namespace detail {
// Of the exception that is being handled. It need not be a MachineThrew, since the machine's small
// functions and its work in the background are not watched.
Status StatusOfException();
}  // namespace detail

class WatchedMachine final : public ServiceMachine {
 public:
  WatchedMachine(std::unique_ptr<ServiceMachine> machine, Log log,
                 detail::HangWatcher* watchers = nullptr);
  ~WatchedMachine() override;

  // From any thread: which function has been running for too long, and what to do. Empty if none.
  [[nodiscard]] std::string Complaint() const { return hangs_.Complaint(); }
  // The node serves: from here on Restore has to be quick as well.
  void OnStarted() { is_started_ = true; }
  void OnStandbyThread() { hangs_.SetEffect("Calls and questions wait meanwhile"); }

  // From here on Apply throws if it cannot repeat `history`, which must outlive its calls.
  Status Follow(detail::History& history);

  CallOutcome Apply(const CallContext& context, std::string_view call) override;
  [[nodiscard]] std::string Answer(std::string_view question) const override;
  [[nodiscard]] std::string AnswerAtLevels(const Levels& levels,
                                           std::string_view question) const override;
  [[nodiscard]] std::string Snapshot() const override;
  Status Restore(std::string_view snapshot) override;
  Status SaveTo(const FrozenState::Sink& sink) const override;
  Status RestoreFrom(StateSource& snapshot) override;
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override;
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& context,
                                       const std::vector<SessionId>& ended) override;
  std::vector<LateReply> OnSessionsExpire(const ApplyContext& context,
                                          const std::vector<SessionId>& ended) override;
  std::vector<LateReply> OnTick(const ApplyContext& context) override;
  bool DropsStrayReply(const LateReply& reply) override;

  void BeforeCommand(const ApplyContext& context) override;
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override {
    return machine_->NextTickDue();
  }
  [[nodiscard]] bool IsRevoked(SessionId session) const override {
    return machine_->IsRevoked(session);
  }
  [[nodiscard]] bool MayRevoke() const override { return machine_->MayRevoke(); }
  [[nodiscard]] std::size_t WeightOf(SessionId session) const override {
    return machine_->WeightOf(session);
  }
  [[nodiscard]] std::unique_ptr<SessionStateMachine> MakeEmpty() const override {
    return machine_->MakeEmpty();
  }
  void Swap(SessionStateMachine& other) override { machine_->Swap(other); }
  void TakeEvents(std::vector<EmittedEvent>& events) override { machine_->TakeEvents(events); }
  [[nodiscard]] bool HasEqualSnapshots() const override { return machine_->HasEqualSnapshots(); }
  [[nodiscard]] bool StreamsState() const override { return machine_->StreamsState(); }
  [[nodiscard]] DiskState* disk_state() override { return machine_->disk_state(); }
  [[nodiscard]] bool NeedsUsers(const Levels& levels) const override {
    return machine_->NeedsUsers(levels);
  }
  [[nodiscard]] std::uint32_t UnderstoodLevel() const override {
    return machine_->UnderstoodLevel();
  }
  [[nodiscard]] std::string Shapes() const override { return machine_->Shapes(); }
  [[nodiscard]] Status CheckShapes(std::string_view agreed) const override {
    return machine_->CheckShapes(agreed);
  }
  [[nodiscard]] const paxos::detail::OwnShapes* own_shapes() const override {
    return machine_->own_shapes();
  }
  void UseShapes(std::string_view agreed) override {
    if (history_ != nullptr) history_->OnShapes(agreed);
    machine_->UseShapes(agreed);
  }
  void OnNewShapes(std::string_view agreed) override {
    if (history_ != nullptr) history_->OnShapes(agreed);
    machine_->OnNewShapes(agreed);
  }

 private:
  // One of the user's functions, and what to do if it is slow or throws.
  struct Function {
    detail::HangWatch::Work work;
    const char* if_throwing;
  };

  template <class Body>
  auto Run(const Function& function, const Body& body) const;
  void RefuseAnotherThread(const DiskState& database) const;
  static const Function& Answering();
  static const Function& Saving();
  [[nodiscard]] const Function& Restoring() const;

  const std::unique_ptr<ServiceMachine> machine_;
  const Log log_;
  detail::History* history_ = nullptr;
  bool is_started_ = false;
  const std::thread::id opener_ = std::this_thread::get_id();
  std::uint64_t stray_replies_ = 0;
  std::uint64_t next_stray_logged_ = 1;
  mutable detail::HangWatch hangs_;
};

}  // namespace paxos::service
