// Takes the state machine's work out of a SessionServer's turns, so that one long call, question,
// commit or snapshot delays only those who wait for the machine. It starts no thread: the owner
// runs Work wherever it likes, and may run turns meanwhile.
//
//   loop     ... Drain  Lend | Drain Watch | Drain Watch | TakeBack  Drain  Lend | ...
//   worker                   | Work .................... |                       | Work ...
//
// From Lend to TakeBack the loop touches neither the machine nor its session table, so neither
// needs a lock. It goes on voting and leading, renews sessions, and tells waiting clients why they
// wait. Slices of commands and slices of questions alternate. A restore is never lent.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "paxos/apply/loan.h"
#include "paxos/session/living_sessions.h"
#include "paxos/session/questions.h"
#include "paxos/session/server.h"

namespace paxos::detail {

class Worker {
 public:
  // It must not call the worker. See BusyNoticeIn for what request 0 is told.
  using Tell = std::function<void(const Asker& to, SessionAnswer answer)>;

  // After the Start of `calls`, which must outlive it and get no turn without it. `stall_max` is
  // SessionServerOptions::machine_stall_max.
  Worker(SessionServer& calls, Duration stall_max, Tell tell);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Before a question becomes a read. While the machine is lent, reads pile up, and would take the
  // room of keep-alives. False: refuse it.
  bool Admit(ConnectionId connection, std::size_t bytes) {
    return !loan_.is_out || questions_.Expect(connection, bytes);
  }
  // From the `look` of a read. `work` runs in a slice, and holds about `bytes` until then.
  void Ask(const Asker& asker, std::size_t bytes, std::function<SessionAnswer()> work);
  void OnDisconnect(ConnectionId connection) { questions_.Drop(connection); }

  // Its call was refused for overload. It is told what is slow, as if the call waited here.
  void OnPushedBack(ConnectionId connection) { pushed_back_.insert(connection); }

  // As SessionTable::nonce, but also while the table is lent, and while the Open is in the backlog.
  // A keep-alive must not wait for the machine [T1]. The session may have ended meanwhile.
  [[nodiscard]] std::optional<Nonce> NonceOf(SessionId session) const;

  // Right after a Drain. False: there is nothing to do, or the machine is lent already.
  bool Lend(Instant now);
  // `is_over` is asked before each command and question. What the machine throws comes out.
  void Work(const std::function<bool()>& is_over);
  void TakeBack();

  // In each turn, after Drain.
  void Watch(Instant now);
  [[nodiscard]] Instant next_wakeup() const;

 private:
  [[nodiscard]] bool MayLend() const;
  [[nodiscard]] bool HasBacklog() const {
    return node_.backlog_.NextDelivery() != nullptr || node_.IsStepDue();
  }
  void ChooseWork(Instant now);
  void HandOver(Instant now);
  void ConfirmRenewals();
  void TellWhoWaits(Instant now);
  [[nodiscard]] std::string WhatIsSlow(Instant now, ConnectionId connection) const;

  SessionServer& calls_;
  Node& node_;
  const Duration stall_max_;
  const Tell tell_;
  Loan loan_;
  Questions questions_;
  bool answers_questions_ = false;                   // in this slice, or the last one
  std::optional<Duration> last_slice_ = Duration{};  // none: it is not measured yet
  Instant switch_at_{};
  Instant next_notice_{};
  Instant next_foresight_{};
  std::set<ConnectionId> pushed_back_;  // since the last notice
  LivingSessions living_;
  Slot foreseen_;
};

}  // namespace paxos::detail
