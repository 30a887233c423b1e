// A client's process: the shipped SessionClient, and a user who sends what the test draws. The user
// has several calls and questions under way, loses patience with some, and now and then closes its
// session. It follows the machine's events, if there are any. After the healing it makes a last
// call, asks a last question, and closes the session.
//
// It has no user name, and `paxsim check` does not read its history. Two parts of a Service are not
// simulated: the NearPort, and the client's limit on sent bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "paxos/session/client.h"
#include "sim/clients/batches.h"
#include "sim/clients/client_host.h"
#include "sim/machine/drawing.h"
#include "sim/machine/judge.h"

namespace paxos::sim {

struct MachineLoad {
  SessionClientOptions client{};
  Duration think_mean{};  // between two things that one client does
  Duration patience_min{};
  Duration patience_max{};
  Duration ttl_min{};
  Duration ttl_max{};
  std::size_t pending_max = 1;
  std::size_t burst_max = 1;  // things that a client does in one turn
  // It only asks, and so stays with whichever server it has reached, such as a read replica.
  ClientId reader{};
};

class MachineClient final : public ClientHost {
 public:
  // What all clients of a run share. It must outlive them.
  struct Shared {
    const MachineTest<>& test;
    const MachineLoad& load;
    MachineJudge& judge;
    MachineDrawing& drawing;
  };
  MachineClient(Cluster& cluster, ClientId id, const Shared& shared);

  void WindDown() { stage_ = IsUp() ? Stage::kLastCall : Stage::kDone; }
  // After WindDown. Empty, or what it waits for.
  [[nodiscard]] std::string WhyNotDone() const;

 private:
  enum class Stage : std::uint8_t { kWorking, kLastCall, kLastQuestion, kClosing, kDone };

  // ---- ClientHost
  void OnStart(std::uint64_t seed) override;
  void OnDeath() override;
  void OnTime(Instant now) override;
  void OnWakeUp(Instant now) override { client_->OnResume(now); }
  void OnLinkUp(Instant /*now*/, LinkId link) override {
    batches_->OnConnected(line()->socket, line()->node);
    client_->OnConnectedWithTies(link);
  }
  void OnLinkDown(Instant now, LinkId link) override { client_->OnDisconnected(now, link); }
  void OnMessage(const Line& from, const std::string& bytes) override;
  [[nodiscard]] bool ReadsWholeBatches() const override { return true; }
  bool CarryOutWishes() override;
  [[nodiscard]] Instant next_wakeup() const override { return client_->next_wakeup(); }

  // ---- the user
  void ActSoon();
  void Work(Instant now);
  void Finish(Instant now);
  void Open(Instant now);
  CallId Call(Instant now, WhenLate when_late, std::optional<Duration> timeout);
  CallId Ask(Instant now, std::optional<Duration> timeout);
  void AskLocal(Instant now, Duration timeout);
  void Subscribe(Instant now);
  void OnPage(const CallEnd& end);
  void Send(const SessionRequest& request);
  void OnEnded(const EndedCall& ended);
  void OnAwaitedEnded(const CallEnd& end);

  Shared shared_;
  Random random_;
  std::optional<SessionClient> client_;
  std::optional<detail::ClientBatches> batches_;
  int burst_ = 1;  // what the user does, or did last, in one turn
  Stage stage_ = Stage::kWorking;
  std::optional<CallId> opening_or_closing_;
  std::optional<CallId> awaited_;                   // the last call, or the last question
  std::map<CallId, MachineJudge::Ticket> tickets_;  // of this life
  std::set<CallId> local_reads_;
  // Its subscription, which outlives the process, and the page that is asked for.
  std::optional<ReadEmitted> subscription_;
  std::optional<CallId> paging_;
  CommandIndex acknowledged_at_paging_{};
};

}  // namespace paxos::sim
