// One life of a server: the user's machine behind the shipped SessionServer. Requests and responses
// travel as the bytes that a socket would carry.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/session/gate.h"
#include "paxos/session/server.h"
#include "paxos/session/subscriptions.h"
#include "sim/machine/answer_judge.h"
#include "sim/machine/drawing.h"
#include "sim/machine/guarded_machine.h"
#include "sim/machine/judged_scheduler.h"
#include "sim/program.h"

namespace paxos::sim {

class MachineServer final : public Program, private SessionServerEvents {
 public:
  // `drawing` must outlive it.
  MachineServer(const Seams& seams, const SessionServerOptions& options,
                std::unique_ptr<ServiceMachine> machine, MachineDrawing& drawing,
                const detail::Slicing& slicing = {});

  [[nodiscard]] Node& node() override { return server_.node(); }
  [[nodiscard]] const Node& node() const override { return server_.node(); }
  Status Start(Instant now) override;
  void OnTime(Instant now) override { server_.OnTime(now); }
  void Drain(Instant now) override;
  [[nodiscard]] Instant next_wakeup() const override;
  bool LendMachine(detail::SlowMachine& pace) override;
  [[nodiscard]] std::string Snapshot() const override {
    return shows_state_ ? slices_.SnapshotOf(table_) : "";
  }
  // [U3] Before Start. Without it, the server is one of a release before the terms.
  void KeepTerms(paxos::detail::OwnTerms own) { server_.KeepTerms(std::move(own)); }
  [[nodiscard]] paxos::detail::TermsKeeper& terms() { return *server_.terms(); }
  // For a machine whose equal states may give different snapshots.
  void HideState() { shows_state_ = false; }
  [[nodiscard]] std::size_t owed() const override { return server_.pending(); }

  void OnBytes(Instant now, SocketId from, std::string_view bytes) override;
  void OnClosed(SocketId socket) override;

  // Internal.
  [[nodiscard]] detail::JudgedScheduler& scheduler() { return apply_; }

 private:
  void OnAnswer(const Asker& asker, ServerAnswer answer) override;
  void Serve(const Asker& asker, const SessionRequestBody& request);
  void Tell(const Asker& to, SessionAnswer answer);
  template <class Command>
  void On(Instant now, const Asker& asker, const Command& command) {
    server_.Submit(now, asker, command);
  }
  void On(Instant now, const Asker& asker, const SessionCall& call);
  void On(Instant now, const Asker& asker, const KeepAlive& keep_alive);
  void On(Instant now, const Asker& asker, const Question& question);

  NodeId self_;
  std::function<void(SocketId, std::string)> send_;
  MachineDrawing& drawing_;
  std::unique_ptr<ServiceMachine> machine_;
  MachineJudge* plain_;
  detail::SliceJudge slices_{self_, *machine_, plain_};
  detail::GuardedMachine guarded_{*machine_, slices_};
  detail::AnswerJudge answers_;
  SessionServer server_;
  detail::JudgedScheduler apply_;
  paxos::detail::SessionGate gate_{server_, *this};
  Instant now_{};
  paxos::detail::Subscriptions subscriptions_;
  const SessionTable& table_ = server_.sessions();  // judges may look while it is lent
  bool shows_state_ = true;
  std::vector<std::pair<ConnectionId, std::string>> responses_;  // of this turn
};

}  // namespace paxos::sim
