// One life of a server: the user's machine behind the shipped Dispatcher. Requests and responses
// travel as the bytes that a socket would carry.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/dispatch/dispatcher.h"
#include "sim/machine/answer_judge.h"
#include "sim/machine/drawing.h"
#include "sim/machine/guarded_machine.h"
#include "sim/machine/judged_scheduler.h"
#include "sim/machine/local_read_judge.h"
#include "sim/program.h"

namespace paxos::sim {

class MachineServer final : public Program, private service::detail::DispatcherOwner {
 public:
  // `drawing` must outlive it.
  MachineServer(const Seams& seams, const SessionServerOptions& options,
                std::unique_ptr<ServiceMachine> machine, MachineDrawing& drawing,
                const detail::Slicing& slicing = {});

  [[nodiscard]] Node& node() override { return server_.node(); }
  [[nodiscard]] const Node& node() const override { return server_.node(); }
  Status Start(Instant now) override;
  void OnTime(Instant now) override { server_.OnTime(now_ = now); }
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
  Instant Now() override { return now_; }
  void Send(ConnectionId to, const std::string& response) override;
  [[nodiscard]] bool HasRoom(ConnectionId /*connection*/) const override { return true; }
  // All sessions have one owner, but no call names a user.
  [[nodiscard]] std::string_view UserOf(ConnectionId /*connection*/) const override {
    return is_opening_ ? "user" : "";
  }
  void OnServerInquiry(const Asker& asker, const service::Inquiry& inquiry, bool is_admin) override;
  void OnAnswer(const Asker& asker, const ServerAnswer& answer) override;
  void OnTurnedAway(SessionId session) override;

  void NoteRequest(const Asker& asker, const SessionRequestBody& body);

  NodeId self_;
  std::function<void(SocketId, std::string)> send_;
  MachineDrawing& drawing_;
  std::unique_ptr<ServiceMachine> machine_;
  MachineJudge* plain_;
  const bool is_admin_;  // of all clients in this life. Otherwise the gate checks each connection.
  detail::SliceJudge slices_{self_, *machine_, plain_};
  detail::GuardedMachine guarded_{*machine_, slices_};
  detail::AnswerJudge answers_;
  detail::LocalReadJudge local_reads_{plain_};
  service::detail::Dispatcher dispatcher_;
  SessionServer& server_ = dispatcher_.sessions();
  detail::JudgedScheduler apply_;
  Instant now_{};
  const SessionTable& table_ = server_.sessions();  // judges may look while it is lent
  bool shows_state_ = true;
  bool is_opening_ = false;                                      // the request that is being taken
  std::vector<std::pair<ConnectionId, std::string>> responses_;  // of this turn
};

}  // namespace paxos::sim
