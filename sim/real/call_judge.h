// The judge of one group's calls, for any state machine. It sees what clients ask and are told, and
// what each copy of the state machine is given (observed_machine.h).
//
//   LOST      Two copies get different commands at one index of the log, or a client is told of a
//             call that no copy has applied.
//   DOUBLED   A call is applied at two indexes, or although its client was told that it had no
//             effect.
//   DIFFERS   Two copies reply differently to one command, or a client is told another reply.
//   STALE     No state between a question and its answer gives that answer, or only a state that is
//             older than one that an earlier question has seen. A local answer may be as old as it
//             says, and no older [R2].
//   CHECK     MachineTest::check finds a rule broken.
//   THROWS    The machine throws at a command.
//   U3        The time of day falls or differs, or a new call is refused after the upgrade.
//   THREAD    A lone service calls its machine on a second thread.
//   STOP      A lone service replays a call that it had applied before an orderly stop [U2].
//   FORGOT    A cluster is restored without a call that its backup or its survivors must have.
//
// With two versions of the machine, copies that reply differently end no run. That is noted in the
// world, and FindContradiction says at the end whether the servers have let it reach a client.
//
// A call is applied after it was sent and before it is acknowledged, and the log only grows. So the
// order of the log is an order in time, and these rules make the history linearizable.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/service/local_answer.h"
#include "quorate/admin.h"
#include "sim/judges/acknowledgements.h"
#include "sim/machine/machine.h"
#include "sim/machine/time_of_day_judge.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

// A call of one function of a state machine, as part of a command.
struct Input {
  std::uint64_t hash = 0;  // of the function and its arguments
  std::function<CallOutcome(SessionStateMachine&)> give{};
  // Of Apply and OnCancel: the call that they are about.
  std::optional<std::pair<SessionId, std::uint64_t>> call{};
  std::optional<std::uint64_t> request{};  // of Apply: what OnSent has returned
  std::optional<std::string> shapes{};     // of OnNewShapes
};

// It is in the shared heap. Its functions enter Mode::kKernel themselves.
class CallJudge {
 public:
  using Id = std::uint64_t;

  CallJudge(World& world, std::size_t group, const MachineTest<>& test)
      : world_(world), group_(group), test_(test) {}

  // ---- of clients. A bool says whether the group has served the request.
  Id OnSent(Payload what, std::string_view bytes);
  bool OnReply(Id call, const Result<std::string>& reply);
  bool OnAnswer(Id question, const Result<std::string>& answer);
  // Only in a plain world.
  void OnLocalAnswer(Id question, std::optional<Duration> max_age,
                     const service::LocalAnswer& answer);

  // ---- of copies of the state machine
  // Before the copy gets the `number`-th input of that command.
  void OnInput(const ApplyContext& command, std::size_t number, const Input& input);
  void OnOutput(CommandIndex index, std::size_t number, const CallOutcome& outcome);
  void OnThrown(CommandIndex index, std::size_t number, const std::string& exception);
  void OnAnotherThread() const;
  // Such events may push the ids of calls out of what the servers keep.
  void OnOwnEvents() { has_own_events_ = true; }
  [[nodiscard]] bool has_own_events() const { return has_own_events_; }
  // The log has shapes, or the machine knows none.
  void OnShapes() { world_.groups[group_].has_shapes = true; }
  // The copy, which understands that level, goes on to a command with its own shapes in force.
  void OnOwnShapes(const Levels& levels, std::uint32_t understood);

  // The group is lost, and will be restored with the state after command `saved`. What came later,
  // or is under way, is forgotten. The old group's copies are no longer watched beyond `saved`, so
  // a call that they acknowledge from here on is LOST.
  void OnLost(CommandIndex saved);

  // ---- of disasters. A file's `tag` is that of BackupInfo, and `last` is its last command.
  void OnBackup(const std::string& tag, CommandIndex last);
  // A copy begins to replay a directory, whose log may end in commands that were never chosen. What
  // it is given is only noted, until the file of the last such copy is there, or has failed.
  void OnSalvaging();
  void OnSalvaged(const Result<service::BackupInfo>& file);
  // No copy runs any more, and the next instance begins with that file, or empty. It must have the
  // calls that were acknowledged before `keeps_until`.
  void OnReplaced(const std::optional<std::string>& tag, Time keeps_until);
  // Empty, or why the event of `call` is not the next one for a subscriber. That has got the event
  // of `last` before, or else was given its position at `since`.
  [[nodiscard]] std::string CheckFollows(Id call, std::optional<Id> last, Time since) const;

  // ---- at the end. The machines of `test` are ready for use.
  // Gives the whole log to a new machine, and asks it each question.
  void Replay(const MachineTest<>& test) const;
  // [U3] Ok if one machine explains all that clients were told: it has the former version up to
  // some command, and goes on from that state with the new one.
  [[nodiscard]] Status FindContradiction(const MachineTest<>& test) const;

 private:
  struct Request {
    Payload what{};
    std::string bytes{};
    Time sent{};
    std::optional<Time> answered{};
    std::optional<std::string> told{};  // of a call: what the machine has replied
    // Of a call: where it was applied, and where it got its reply. Of a question: the first and the
    // last state that it may see.
    CommandIndex first{};
    CommandIndex last{};
    bool is_refused = false;
    bool is_local = false;
    std::optional<std::string> heard{};  // by the client of a call
    std::optional<Id> follows{};         // the call before it in the log
    Time applied{};
  };
  struct Step {
    Input input{};
    std::optional<CallOutcome> output{};
    std::string server{};  // that gave it first
  };
  struct LoggedCommand {
    Levels levels{};
    std::vector<Step> steps{};
  };
  using Log = std::map<CommandIndex, LoggedCommand>;
  // What has led to the state in a file.
  struct Past {
    Log log{};
    detail::TimeOfDayJudge times_of_day{};
  };

  struct Contradiction {
    CommandIndex at{};
    std::string what{};
  };

  [[nodiscard]] Past PastUpTo(CommandIndex last) const;
  void CheckKeeps(const Log& next, Time until) const;
  [[nodiscard]] bool IsBeyondBackup(CommandIndex index) const;
  void Fail(std::string_view tag, const std::string& what) const;
  [[nodiscard]] std::string TextOf(const Request& request) const;
  [[nodiscard]] std::string TextOf(CommandIndex index, const Step& step) const;
  [[nodiscard]] std::string TextOf(const CallOutcome& outcome) const;
  void OnFirstOutput(CommandIndex index, const Step& step);
  void OnApplied(Request& call, CommandIndex index);
  void CheckSame(CommandIndex index, const Step& step, const std::string& who,
                 const CallOutcome& outcome) const;
  [[nodiscard]] bool MayAnswer(ServiceMachine& machine, Levels levels,
                               const Request& question) const;
  [[nodiscard]] std::vector<const Request*> AnsweredQuestions() const;
  // Empty, or which question no state explains.
  [[nodiscard]] std::string AskDue(std::vector<const Request*>& open, ServiceMachine& machine,
                                   CommandIndex index, const Levels& levels) const;
  [[nodiscard]] std::optional<Contradiction> UpgradeAfter(CommandIndex last_of_former,
                                                          const MachineTest<>& test) const;
  // As Fail, unless an upgrade may be the cause.
  void FailOrNote(std::string_view tag, const std::string& what) const;
  [[nodiscard]] Server* CallingServer() const;
  void CheckIsNotReplayed(CommandIndex index) const;
  [[nodiscard]] std::string NameOfCopy() const;

  World& world_;
  const std::size_t group_;
  const MachineTest<>& test_;
  std::deque<Request> requests_;
  Log log_;
  std::optional<Id> last_call_;                                // in it
  std::optional<Log> salvaged_;                                // while a directory is replayed
  std::map<std::string, Past> files_;                          // by their tags
  std::map<std::pair<SessionId, std::uint64_t>, Id> waiting_;  // calls, by session and seq
  detail::TimeOfDayJudge times_of_day_;
  std::vector<CommandIndex> restored_from_;
  Time excused_until_{};         // requests sent before this may have reached a group that is lost
  CommandIndex acknowledged_{};  // the highest index of a call whose client was told
  Acknowledgements acknowledgements_;  // when that rose
  bool has_own_events_ = false;
};

}  // namespace paxos::sim::real
