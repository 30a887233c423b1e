// Sessions for any state machine. They make commands take effect exactly once (rule X1), and notice
// when a client dies (rule T1). The table is itself a state machine, wrapped around yours.
//
//   Open(nonce, ttl)  -> SessionId          a repeated Open finds the same session by its nonce
//   Call(session, seq, answered_below, payload)
//                     -> the user's Apply   once for each (session, seq); later the stored reply
//   Cancel(session, seq, answered_below, target)
//                     -> withdraws a waiting call, or forbids one that has not come yet
//   Renew(sessions)   -> one entry for many keep-alives
//   Close(session)    -> ends it as expiry would
//   Tick              -> ends the sessions whose deadline the log's time has passed
//
// Two more commands set the terms of the log (terms.h).
//
// The answer to a command with (session, seq) depends on what the table knows of this seq:
//
//   its final reply is stored               the same reply again
//   it waits                                no reply: the caller goes on waiting
//   unseen, below answered_below            kAnswered
//   unseen, answered_below + window or up   kSeqTooFar
//   unseen                                  it is executed, and its reply, if any, is stored
//
// A waiting call gets its final reply later: from another command, from a Cancel, or kExpired when
// its session ends. It comes in Applied::session_replies, and is stored like any other. A reply is
// dropped only once the client says that it has it (SessionCall::answered_below, which only grows).
//
// A session's deadline is the log time of its last renewal + TTL (1 + rho). Open, Renew, and the
// first execution of a Call or Cancel renew it. A repeated or refused command does not. Only Close
// and Tick end sessions. A Tick ends at most `ends_per_tick_max`, the earliest deadlines first, so
// that others need not wait when many clients die at once (S26). Sessions that end in one command
// end together: first all their waiting calls are answered with kExpired, and then the user's state
// machine gives away what they held (S07).
//
// A command costs at most O(log n) for n sessions, plus the work for the sessions that it ends.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/base/hash_index.h"
#include "paxos/session/call_view.h"
#include "paxos/session/command.h"
#include "paxos/session/kept_events.h"
#include "paxos/session/seen_calls.h"
#include "paxos/session/server_options.h"
#include "paxos/session/state_machine.h"
#include "paxos/session/terms.h"
#include "paxos/time.h"

namespace paxos {

namespace detail {
class LivingSessions;
class TableOnDisk;
}  // namespace detail

class SessionTable final : public StateMachine {
 public:
  // `inner` must outlive the table and be told nothing by anyone else.
  SessionTable(const SessionTableOptions& options, SessionStateMachine& inner);
  SessionTable(const SessionTable&) = delete;
  SessionTable& operator=(const SessionTable&) = delete;

  Applied Apply(const ApplyContext& context, std::string_view command) override;
  void Prefetch(std::span<const Command> commands) const override;
  // Of the table and of the machine inside.
  [[nodiscard]] std::string Snapshot() const override;
  // On failure nothing changes.
  Status Restore(std::string_view snapshot) override;
  Status SaveTo(const FrozenState::Sink& sink) const override;
  Status RestoreFrom(StateSource& snapshot) override;
  // If the machine inside is on disk, the table is kept in its notes (table_on_disk.h).
  [[nodiscard]] DiskState* disk_state() override { return disk_.get(); }
  [[nodiscard]] std::unique_ptr<FrozenState> Freeze() const override;
  // In place of a copy, which takes long if there is much state.
  void FreezeBy(Freezer freezer) { freezer_ = std::move(freezer); }

  [[nodiscard]] std::unique_ptr<StateMachine> MakeEmpty() const override;
  void Swap(StateMachine& other) override;

  // For the leader, which proposes a Tick when its log time has passed it.
  [[nodiscard]] std::optional<LogTime> earliest_deadline() const;
  // The same if it is before `horizon`, and else `horizon`. This costs less. Both bring an index up
  // to date, so two threads must not call them at once.
  [[nodiscard]] LogTime EarliestDeadlineBefore(LogTime horizon) const;
  [[nodiscard]] std::optional<LogTime> inner_tick_due() const { return inner_.NextTickDue(); }
  // The log's time at the last command, whatever it was.
  [[nodiscard]] LogTime log_time() const { return log_time_; }
  // The shortest TTL of the sessions that live (for the renewal period).
  [[nodiscard]] std::optional<std::chrono::milliseconds> shortest_ttl() const;
  [[nodiscard]] std::optional<std::chrono::milliseconds> longest_ttl() const;
  // When the log's time ends it unless it is renewed; none if it does not live.
  [[nodiscard]] std::optional<LogTime> deadline(SessionId session) const;
  [[nodiscard]] bool IsAlive(SessionId session) const;
  // The living session with the next higher id, for listing them.
  [[nodiscard]] std::optional<SessionId> FirstAfter(SessionId session) const;
  // With which it was opened; none if it does not live.
  [[nodiscard]] std::optional<Nonce> nonce(SessionId session) const;
  // Whether the call would be executed if it came now: the session lives, and the call was neither
  // executed nor answered before.
  [[nodiscard]] bool IsUnseen(SessionId session, std::uint64_t seq) const;
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }
  // The newest that the machine inside has emitted.
  [[nodiscard]] const detail::KeptEvents& events() const { return events_; }
  [[nodiscard]] const detail::Terms& terms() const { return terms_; }

 private:
  friend class detail::LivingSessions;
  friend class detail::TableOnDisk;

  using SeenCall = detail::SeenCalls::Reply;

  // A session may stand here with a deadline that it had up to a quarter of its TTL ago, so that a
  // busy one need not move with each call. Whoever looks at the entry moves it then.
  using ByDeadline = std::set<std::pair<LogTime, SessionId>>;

  struct Session {
    Nonce nonce{};
    std::chrono::milliseconds ttl{};
    LogTime deadline{};
    Duration lengthened_ttl{};  // by the drift, which takes two divisions
    std::uint64_t answered_below = 1;
    std::size_t reply_bytes = 0;  // of `calls`
    detail::SeenCalls calls{};
    ByDeadline::iterator indexed{};  // where it stands in by_deadline_,
    LogTime indexed_at{};            // and with which deadline

    friend PAXOS_SERIALIZE(Session, nonce, ttl, deadline, answered_below, calls);
  };
  using Sessions = std::map<SessionId, Session>;

  // All of the state but the machine inside.
  struct Own {
    LogTime log_time{};
    Sessions sessions{};
    detail::KeptEvents events{};
    detail::Terms terms{};
  };

  Applied Execute(const ApplyContext& context, std::string_view command);
  Applied On(const ApplyContext& context, const OpenSession& open);
  Applied On(const ApplyContext& context, const detail::CallView& call, std::string_view user);
  Applied On(const ApplyContext& context, const CancelCall& cancel);
  Applied On(const ApplyContext& context, const RenewSessions& renew);
  Applied On(const ApplyContext& context, const CloseSession& close);
  Applied On(const ApplyContext& context, const Tick& tick);

  // ---- the terms
  void ReadClock(const ApplyContext& context, std::string_view time);
  Applied Agree(std::string_view agreement);
  void FollowOptions();

  // ---- one session
  [[nodiscard]] Session* Find(SessionId id) const;
  template <class Command>
  void DropAnswered(Session& session, const Command& command);
  [[nodiscard]] bool MayKeepMore(const Session& session) const;
  [[nodiscard]] std::optional<Applied> WithoutExecuting(const Session& session, std::uint64_t seq,
                                                        std::uint64_t window) const;
  void Keep(Session& session, SeenCall& call, const std::string& reply);
  std::string CancelTarget(const CallContext& context, Session& session, std::uint64_t target,
                           Applied& applied);
  void Renew(Session& session, LogTime log_time);

  // ---- many sessions
  void MoveToDeadline(Session& session) const;
  [[nodiscard]] ByDeadline::iterator FirstDueFrom(ByDeadline::iterator at, LogTime horizon) const;
  void AnswerLate(std::vector<LateReply> late, Applied& applied);
  void Remove(const std::vector<SessionId>& ended, Applied& applied);
  void AddToIndexes(SessionId id, Session& session);
  void RemoveFromIndexes(const Session& session);
  void RebuildIndexes();

  // ---- saving
  [[nodiscard]] bool IsSavedAsStream() const;
  [[nodiscard]] std::string EncodeOwn() const {
    return EncodeOwn(log_time_, sessions_, events_, terms_);
  }
  static std::string EncodeOwn(LogTime log_time, const Sessions& sessions,
                               const detail::KeptEvents& events, const detail::Terms& terms);
  // kForeign: `machine` would misread the state that follows.
  static Result<Own> DecodeOwn(std::string_view bytes, const SessionStateMachine& machine);
  static Status WriteHead(const FrozenState::Sink& sink, std::string_view own);
  // Reads the table's part of a snapshot, and gives the rest to `restore_inner`.
  static Result<Own> ReadSnapshot(StateSource& snapshot, const SessionStateMachine& machine,
                                  const std::function<Status(StateSource&)>& restore_inner);
  static Result<Own> ReadWhole(std::string_view snapshot, std::string_view& inner);
  void Adopt(Own own);

  const SessionTableOptions given_;
  SessionTableOptions options_;  // in force
  Freezer freezer_;
  std::unique_ptr<SessionStateMachine> owned_;  // by a table that MakeEmpty made
  SessionStateMachine& inner_;
  std::unique_ptr<DiskState> disk_;
  LogTime log_time_{};
  Sessions sessions_;
  detail::KeptEvents events_;
  detail::Terms terms_;
  // ---- derived from sessions_
  std::map<Nonce, SessionId> by_nonce_;
  HashIndex<SessionId, Session*> by_id_;
  mutable ByDeadline by_deadline_;
  std::map<std::chrono::milliseconds, std::size_t> ttls_;  // how many sessions have it
  std::size_t reply_bytes_ = 0;                            // of all sessions
  // The sessions whose entry in by_deadline_ has changed since LivingSessions last looked. None:
  // nobody looks, or all may have changed.
  mutable std::optional<std::vector<SessionId>> changed_;
  // ---- kept from one command to the next, to save allocations
  std::vector<EmittedEvent> emitted_;
};

}  // namespace paxos
