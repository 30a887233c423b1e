// Asks nodes for reads that nobody needs, most of all around a change of leader and of whoever may
// not know of it yet, and judges what they may be served at (INV-20, R1): a read that is ready must
// find everything applied that was applied anywhere when it was asked. A stale read needs a new
// leader at the right moment, so the cause is judged too: a majority must have confirmed the lead
// since the question.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "paxos/core/message.h"
#include "paxos/output.h"
#include "sim/judges/global_log.h"
#include "sim/members/member_log.h"
#include "sim/world/chance.h"
#include "sim/world/event_queue.h"

namespace paxos::sim {

// Where probes go.
class ReadTargets {
 public:
  virtual ~ReadTargets() = default;
  [[nodiscard]] virtual std::size_t size() const = 0;
  virtual void AskRead(NodeId node, ReadId read) = 0;
  virtual void AskReadsInOneTurn(NodeId node, const std::vector<ReadId>& reads) {
    for (const ReadId read : reads) AskRead(node, read);
  }
};

class ReadProbes {
 public:
  // `span`: about how long a deposed leader may not know it.
  ReadProbes(EventQueue& queue, const Chance& chance, Duration span, const GlobalLog& log,
             ReadTargets& targets);

  // Now and then, for ever.
  void Begin();
  // Every node, some times within the span.
  void OnLead();
  // The outcome of any read of the node; those of others are ignored.
  void OnRead(NodeId node, const Done& outcome);
  // A stale read is no violation, but adds to `count`, which must outlive the run.
  void CountStaleReadsIn(std::uint64_t& count) { stale_reads_ = &count; }
  // For runs in which no lease stands for the voters' answers: by most voters of the slot after
  // the read's [M1] [M2]. `members` must outlive the run.
  void ExpectConfirmationByVoters(const MemberLog& members) { members_ = &members; }
  void OnSend(const Envelope& envelope);
  // From here on, a node is often asked several reads in one turn.
  void AskInBursts() { has_bursts_ = true; }
  // `tell` is called for a read that is ready by the question that an earlier read has sent.
  void TellSharedReadsTo(std::function<void()> tell) { on_shared_read_ = std::move(tell); }

 private:
  struct Probe {
    CommandIndex must_see{};
    Time asked{};
    ReadId first_of_turn{};
    bool shares_question = false;
  };

  void AskSoon();
  void Ask(NodeId node);
  [[nodiscard]] bool IsConfirmed(const Probe& probe, Slot slot) const;

  EventQueue& queue_;
  Random random_;
  Duration span_;
  const GlobalLog& log_;
  ReadTargets& targets_;
  ReadId last_id_;
  std::map<ReadId, Probe> probes_;
  const MemberLog* members_ = nullptr;
  std::map<NodeId, Time> confirmed_;  // when each last sent a heartbeat, or answered one
  std::uint64_t* stale_reads_ = nullptr;
  bool has_bursts_ = false;
  std::function<void()> on_shared_read_;
};

}  // namespace paxos::sim
