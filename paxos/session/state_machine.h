// The interface of a state machine whose commands come through sessions. SessionTable wraps one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/session_id.h"
#include "paxos/session/events.h"
#include "paxos/state_machine.h"

namespace paxos {

// Where in the log a call is applied, and whose it is. (session, seq) never repeats (rule X1).
struct CallContext {
  CommandIndex index{};
  LogTime log_time{};
  SessionId session{};
  std::uint64_t seq = 0;
  Levels levels{};  // as in ApplyContext [U1]
  // Whom the caller's certificate names: a user, or "server:" and the id of a node or the name of a
  // host. Empty without TLS, and unless the machine NeedsUsers. The bytes last only during Apply.
  std::string_view user{};
  std::optional<TimeOfDay> time_of_day{};  // as in ApplyContext
};

// The final answer to a call that was left waiting.
struct LateReply {
  SessionId session{};
  std::uint64_t seq = 0;
  std::string payload{};
  friend bool operator==(const LateReply&, const LateReply&) = default;
};

struct CallOutcome {
  std::optional<std::string> reply{};  // none: the call waits
  std::vector<LateReply> late{};       // waiting calls of any session that this one answered
};

// Deterministic like StateMachine. What it answers late must be waiting: each waiting call is
// answered once, by a LateReply, or withdrawn by OnCancel, or goes with its session. The table
// checks that (X1); see DropsStrayReply.
class SessionStateMachine {
 public:
  virtual ~SessionStateMachine() = default;

  // A call, for the first and only time. How many of a session's calls may wait is to be bounded
  // here: the table does not count them.
  virtual CallOutcome Apply(const CallContext& context, std::string_view payload) = 0;

  // The call (context.session, target), which waits, is withdrawn; the table answers it.
  // context.seq is the Cancel's own.
  virtual std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) = 0;

  // These sessions end in this command, all of them at once: everything of theirs goes, waiting
  // calls first (the table answers those), so that none of them is given what another one leaves
  // (S07). Must not answer calls of theirs. `ended` is in order of their deadlines.
  virtual std::vector<LateReply> OnSessionsEnd(const ApplyContext& context,
                                               const std::vector<SessionId>& ended) = 0;

  // The same for sessions that were not renewed in time, for a machine that tells the two apart.
  virtual std::vector<LateReply> OnSessionsExpire(const ApplyContext& context,
                                                  const std::vector<SessionId>& ended) {
    return OnSessionsEnd(context, ended);
  }

  // Before every command of the log, also one that is only for the session table.
  virtual void BeforeCommand(const ApplyContext& /*context*/) {}

  // For timers of the machine's own: the leader proposes a Tick when log time reaches NextTickDue.
  // OnTick is called for every Tick, due or not, after the sessions that it ends.
  [[nodiscard]] virtual std::optional<LogTime> NextTickDue() const { return std::nullopt; }
  virtual std::vector<LateReply> OnTick(const ApplyContext& /*context*/) { return {}; }

  // A revoked session is renewed no more, and its calls and keep-alives get kExpired. It ends when
  // it is closed or at its deadline, and must stay revoked until then.
  [[nodiscard]] virtual bool IsRevoked(SessionId /*session*/) const { return false; }

  // How much OnSessionsEnd has to do for this session, in things of it to hand on. A Tick ends no
  // more than what it can do between two heartbeats.
  [[nodiscard]] virtual std::size_t WeightOf(SessionId /*session*/) const { return 1; }

  [[nodiscard]] virtual std::string Snapshot() const = 0;
  // On failure nothing changes.
  virtual Status Restore(std::string_view snapshot) = 0;

  // For states that take long to restore: see StateMachine.
  [[nodiscard]] virtual std::unique_ptr<SessionStateMachine> MakeEmpty() const { return nullptr; }
  virtual void Swap(SessionStateMachine& /*other*/) {}

  // The machine has given this reply to a call that does not wait. True: the reply is dropped.
  // False: a check fails, on every node and again at each start. A Service drops such replies.
  virtual bool DropsStrayReply(const LateReply& /*reply*/) { return false; }

  // Moves the events of the last command to the end of `events` [E1]. The table sets `position`.
  virtual void TakeEvents(std::vector<EmittedEvent>& /*events*/) {}

  // See StateMachine. Say StreamsState if you override the next two. Programs in which it is false
  // may not be able to read the snapshots then [U1].
  [[nodiscard]] virtual bool StreamsState() const { return false; }
  virtual Status SaveTo(const FrozenState::Sink& sink) const {
    return FrozenCopy(Snapshot())->WriteTo(sink);
  }
  virtual Status RestoreFrom(StateSource& snapshot) {
    const Result<std::string> bytes = snapshot.ReadRest();
    return bytes ? Restore(*bytes) : bytes.error();
  }
  [[nodiscard]] virtual DiskState* disk_state() { return nullptr; }

  // Say false if you do not override IsRevoked, as typed machines do. A Service then confirms
  // keep-alives also while this machine is busy, so a long call puts no session in jeopardy.
  [[nodiscard]] virtual bool MayRevoke() const { return true; }

  // ---- [U3] The *shapes* of a program describe the types of its calls, replies and state. A typed
  // machine knows them. The log has the shapes that all members have *agreed* on, and a machine
  // takes and saves nothing beyond these. Empty shapes say that nothing is known.
  // Equal in programs with equal types, whichever compiler has built them.
  [[nodiscard]] virtual std::string Shapes() const { return {}; }
  // kForeign: this program would misread what was written in the `agreed` shapes. It may run on
  // another thread than the machine's other functions, so it must not read the state.
  [[nodiscard]] virtual Status CheckShapes(std::string_view /*agreed*/) const {
    return Status::Ok();
  }
  // These shapes, which have passed the check, were in force in the state that was just restored.
  virtual void UseShapes(std::string_view /*agreed*/) {}
  // A command of the log puts these shapes, which have passed the check, in force.
  virtual void OnNewShapes(std::string_view agreed) { UseShapes(agreed); }
};

}  // namespace paxos
