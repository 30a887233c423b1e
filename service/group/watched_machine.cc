#include "service/group/watched_machine.h"

#include <utility>

#include "paxos/session/terms.h"

namespace paxos::service {
namespace {

constexpr const char* kDoNotWait =
    "It must not sleep, wait for a lock or do I/O: do that in the client, before or after the call";
constexpr const char* kTakeAnyBytes =
    "The command is in the log, and is applied again at each start. Mend the function so that it "
    "replies with an error instead, and start the servers again; nothing is lost";

std::string DescribeException() {
  try {
    throw;
  } catch (const std::exception& error) {
    return std::string("\"") + error.what() + "\"";
  } catch (...) {
    return "an exception";
  }
}

}  // namespace

Status detail::StatusOfException() {
  try {
    throw;
  } catch (const MachineThrew& threw) {
    return {threw.code, threw.what()};
  } catch (const paxos::detail::ShapesRefused& refused) {
    return {ErrorCode::kForeign, refused.what()};
  } catch (...) {
    return {ErrorCode::kInternal,
            "its state machine, a callback or the system threw " + DescribeException()};
  }
}

WatchedMachine::WatchedMachine(std::unique_ptr<ServiceMachine> machine, Log log,
                               detail::HangWatcher* watchers)
    : machine_(std::move(machine)),
      log_(std::move(log)),
      hangs_("the state machine", log_, watchers) {
  const auto tell = [this](const std::string& line) { log_(Severity::kError, line); };
  machine_->TellMistakesTo(tell);
  if (DiskState* database = machine_->disk_state()) database->PointOutMistakesTo(tell);
}

WatchedMachine::~WatchedMachine() = default;

template <class Body>
auto WatchedMachine::Run(const Function& function, const Body& body) const {
  const auto threw = [&](const std::string& what) {
    hangs_.End();
    const DiskState* const database = machine_->disk_state();
    const Status failure = database == nullptr ? Status::Ok() : database->failure();
    const std::string advice =
        failure.ok() ? function.if_throwing : "Its database had failed: " + failure.message();
    return MachineThrew(std::string("the state machine's ") + function.work.name + " threw " +
                        what + ". " + advice);
  };
  hangs_.Begin(function.work);
  try {
    auto result = body();
    hangs_.End();
    return result;
  } catch (...) {
    throw threw(DescribeException());
  }
}

Status WatchedMachine::Follow(detail::History& history) {
  history_ = &history;
  return history.CheckMachine(*machine_);
}

// Only the program decides which threads run its io_context.
void WatchedMachine::RefuseAnotherThread(const DiskState& database) const {
  if (opener_ == std::this_thread::get_id() || database.MayChangeThreads()) return;
  throw MachineThrew(
      "the state machine's database would be used by another thread than the one that has opened "
      "it. Call Start on the only thread that runs ServiceOptions::io, or leave `io` out. If the "
      "database does not mind, override DiskState::MayChangeThreads");
}

void WatchedMachine::BeforeCommand(const ApplyContext& context) {
  static constexpr Function kOnNewLevel{
      {"OnNewLevel", "Change only the tables there, and move many rows in calls"},
      "Mend it, and start the servers again; nothing is lost"};
  if (history_ != nullptr) history_->OnCommand(context.index);
  if (DiskState* database = machine_->disk_state()) {
    RefuseAnotherThread(*database);
    const auto tell = [&] {
      database->EnterCommand(context);
      return true;
    };
    const bool migrates = database->MigratedLevel() < context.levels.machine;
    migrates ? Run(kOnNewLevel, tell) : tell();
    if (migrates && database->failure().ok()) {
      log_(Severity::kInfo,
           "OnNewLevel has run up to machine level " + std::to_string(context.levels.machine));
    }
  }
  machine_->BeforeCommand(context);
}

CallOutcome WatchedMachine::Apply(const CallContext& context, std::string_view call) {
  static constexpr Function kApply{{"Apply", kDoNotWait}, kTakeAnyBytes};
  CallOutcome outcome = Run(kApply, [&] { return machine_->Apply(context, call); });
  const DiskState* const database = machine_->disk_state();
  if (history_ == nullptr || (database != nullptr && !database->failure().ok())) return outcome;
  const Status repeated = history_->OnCall(*machine_, context, call, outcome);
  if (repeated.ok()) return outcome;
  throw MachineThrew(repeated);  // [U2] before any reply, checkpoint or snapshot
}

const WatchedMachine::Function& WatchedMachine::Answering() {
  static constexpr Function kAnswer{{"Answer", kDoNotWait}, "It must take any bytes"};
  return kAnswer;
}

std::string WatchedMachine::AnswerAtLevels(const Levels& levels, std::string_view question) const {
  return Run(Answering(), [&] { return machine_->AnswerAtLevels(levels, question); });
}

std::string WatchedMachine::Answer(std::string_view question) const {
  return Run(Answering(), [&] { return machine_->Answer(question); });
}

const WatchedMachine::Function& WatchedMachine::Saving() {
  static constexpr Function kSnapshot{
      {"Snapshot", "Keep the state smaller, or outside a Host set forks_for_snapshots"},
      "Mend it, and start the server again"};
  return kSnapshot;
}

std::string WatchedMachine::Snapshot() const {
  return Run(Saving(), [&] { return machine_->Snapshot(); });
}

Status WatchedMachine::SaveTo(const FrozenState::Sink& sink) const {
  return Run(Saving(), [&] { return machine_->SaveTo(sink); });
}

const WatchedMachine::Function& WatchedMachine::Restoring() const {
  static constexpr const char* kReturnIt = "It should return an error instead";
  static constexpr Function kAtStart{{"Restore", nullptr}, kReturnIt};
  static constexpr Function kLater{
      {"Restore", "Override MakeEmpty and Swap, so that it runs on another thread"}, kReturnIt};
  return is_started_ ? kLater : kAtStart;
}

Status WatchedMachine::Restore(std::string_view snapshot) {
  return Run(Restoring(), [&] { return machine_->Restore(snapshot); });
}

Status WatchedMachine::RestoreFrom(StateSource& snapshot) {
  return Run(Restoring(), [&] { return machine_->RestoreFrom(snapshot); });
}

std::vector<LateReply> WatchedMachine::OnCancel(const CallContext& context, std::uint64_t target) {
  static constexpr Function kOnCancel{{"OnCancel", kDoNotWait}, kTakeAnyBytes};
  return Run(kOnCancel, [&] { return machine_->OnCancel(context, target); });
}

std::vector<LateReply> WatchedMachine::OnSessionsEnd(const ApplyContext& context,
                                                     const std::vector<SessionId>& ended) {
  static constexpr Function kOnEnd{{"OnSessionsEnd", kDoNotWait}, kTakeAnyBytes};
  return Run(kOnEnd, [&] { return machine_->OnSessionsEnd(context, ended); });
}

std::vector<LateReply> WatchedMachine::OnSessionsExpire(const ApplyContext& context,
                                                        const std::vector<SessionId>& ended) {
  static constexpr Function kOnExpire{{"OnSessionsExpire", kDoNotWait}, kTakeAnyBytes};
  return Run(kOnExpire, [&] { return machine_->OnSessionsExpire(context, ended); });
}

std::vector<LateReply> WatchedMachine::OnTick(const ApplyContext& context) {
  static constexpr Function kOnTick{{"OnTick", kDoNotWait}, kTakeAnyBytes};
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

}  // namespace paxos::service
