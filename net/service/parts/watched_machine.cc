#include "net/service/parts/watched_machine.h"

#include <chrono>
#include <utility>

namespace paxos::service {
namespace {

// Looks are counted, not timed, so a process that was paused blames nobody.
constexpr std::chrono::milliseconds kBetweenMachineLooks{100};
constexpr std::uint64_t kLooksTooLong = 2;
constexpr std::uint64_t kLooksBetweenWarnings = 100;

constexpr const char* kDoNotWait =
    "It must not sleep, wait for a lock or do I/O: do that in the client, before or after the call";
constexpr const char* kTakeAnyBytes =
    "The command is in the log, and is applied again at each start. Mend the function so that it "
    "replies with an error instead, and start the servers again; nothing is lost";

}  // namespace

WatchedMachine::WatchedMachine(std::unique_ptr<ServiceMachine> machine, Log log)
    : machine_(std::move(machine)), log_(std::move(log)), watcher_([this] { Watch(); }) {}

WatchedMachine::~WatchedMachine() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  wake_.notify_one();
  watcher_.join();
}

template <class Body>
auto WatchedMachine::Run(const Function& function, const Body& body) const {
  const auto threw = [&](const std::string& what) {
    running_.store(nullptr, std::memory_order_relaxed);
    return MachineThrew(std::string("the state machine's ") + function.name + " threw " + what +
                        ". " + function.if_throwing);
  };
  runs_.store(runs_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  running_.store(&function, std::memory_order_relaxed);
  try {
    auto result = body();
    running_.store(nullptr, std::memory_order_relaxed);
    return result;
  } catch (const std::exception& error) {
    throw threw(std::string("\"") + error.what() + "\"");
  } catch (...) {
    throw threw("an exception");
  }
}

CallOutcome WatchedMachine::Apply(const CallContext& context, std::string_view call) {
  static constexpr Function kApply{"Apply", kDoNotWait, kTakeAnyBytes};
  return Run(kApply, [&] { return machine_->Apply(context, call); });
}

std::string WatchedMachine::Answer(std::string_view question) const {
  static constexpr Function kAnswer{"Answer", kDoNotWait, "It must take any bytes"};
  return Run(kAnswer, [&] { return machine_->Answer(question); });
}

std::string WatchedMachine::Snapshot() const {
  static constexpr Function kSnapshot{"Snapshot",
                                      "Keep the state smaller, set forks_for_snapshots, or raise "
                                      "the election time-outs of all servers",
                                      "Mend it, and start the server again"};
  return Run(kSnapshot, [&] { return machine_->Snapshot(); });
}

Status WatchedMachine::Restore(std::string_view snapshot) {
  static constexpr const char* kReturnIt = "It should return an error instead";
  static constexpr Function kAtStart{"Restore", nullptr, kReturnIt};
  static constexpr Function kLater{
      "Restore", "Override MakeEmpty and Swap, so that it runs on another thread", kReturnIt};
  return Run(is_started_ ? kLater : kAtStart, [&] { return machine_->Restore(snapshot); });
}

std::vector<LateReply> WatchedMachine::OnCancel(const CallContext& context, std::uint64_t target) {
  static constexpr Function kOnCancel{"OnCancel", kDoNotWait, kTakeAnyBytes};
  return Run(kOnCancel, [&] { return machine_->OnCancel(context, target); });
}

std::vector<LateReply> WatchedMachine::OnSessionsEnd(const ApplyContext& context,
                                                     const std::vector<SessionId>& ended) {
  static constexpr Function kOnEnd{"OnSessionsEnd", kDoNotWait, kTakeAnyBytes};
  return Run(kOnEnd, [&] { return machine_->OnSessionsEnd(context, ended); });
}

std::vector<LateReply> WatchedMachine::OnSessionsExpire(const ApplyContext& context,
                                                        const std::vector<SessionId>& ended) {
  static constexpr Function kOnExpire{"OnSessionsExpire", kDoNotWait, kTakeAnyBytes};
  return Run(kOnExpire, [&] { return machine_->OnSessionsExpire(context, ended); });
}

std::vector<LateReply> WatchedMachine::OnTick(const ApplyContext& context) {
  static constexpr Function kOnTick{"OnTick", kDoNotWait, kTakeAnyBytes};
  return Run(kOnTick, [&] { return machine_->OnTick(context); });
}

// Logs the first, the tenth, the hundredth and so on: a start may replay very many.
bool WatchedMachine::DropsStrayReply(const LateReply& reply) {
  if (++stray_replies_ < next_stray_logged_) return true;
  next_stray_logged_ *= 10;
  log_(Severity::kWarning,
       "the state machine has answered call " + std::to_string(reply.seq) + " of session " +
           std::to_string(reply.session.value()) + ", which does not wait. The reply is dropped (" +
           std::to_string(stray_replies_) +
           " so far). Answer each waiting call once, and override OnSessionsEnd and OnCancel to "
           "forget the calls of clients that have left");
  return true;
}

std::string WatchedMachine::Complaint() const {
  const std::lock_guard lock(mutex_);
  return complaint_;
}

void WatchedMachine::Watch() {
  std::uint64_t run = 0;
  std::uint64_t looks = 0;  // that found this run again
  std::uint64_t looks_until_warning = 0;
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, kBetweenMachineLooks, [this] { return is_ending_; })) {
    const Function* function = running_.load(std::memory_order_relaxed);
    const std::uint64_t before = std::exchange(run, runs_.load(std::memory_order_relaxed));
    looks = function != nullptr && run == before ? looks + 1 : 0;
    if (looks_until_warning > 0) --looks_until_warning;
    complaint_.clear();
    if (looks < kLooksTooLong || function->if_slow == nullptr) continue;
    complaint_ = std::string("the state machine's ") + function->name + " has been running for " +
                 std::to_string(looks * kBetweenMachineLooks.count()) +
                 " ms. This server does nothing else meanwhile, and the others take it for dead. " +
                 function->if_slow;
    if (looks_until_warning > 0) continue;
    looks_until_warning = kLooksBetweenWarnings;
    const std::string line = complaint_;
    lock.unlock();
    log_(Severity::kWarning, line);
    lock.lock();
  }
}

}  // namespace paxos::service
