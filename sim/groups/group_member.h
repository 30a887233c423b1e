// One group's Node on one machine, with its log on the machine's journal and its links on the
// machine's trunks. Its state machine counts commands, and shows each to the group's judge.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "paxos/node.h"
#include "sim/groups/channel_transport.h"
#include "sim/groups/group_judge.h"
#include "sim/world/shared_journal.h"

namespace paxos::sim::detail {

class GroupMember final : private Storage,
                          private Transport,
                          private StateMachine,
                          private NodeEvents {
 public:
  struct Surroundings {
    EventQueue& queue;
    Random& random;
    GroupJudge& judge;
    TrunkSite& site;
    SharedJournal::Group& disk;
    std::function<void(storage::NumberedBatch)> write;
    std::function<TrunkEnd*(NodeId peer)> trunk_to;
    NodeId direct;  // see ChannelTransport
  };

  GroupMember(ReplicaOptions options, Surroundings around);

  // The database must have all that was written.
  void Start();
  void Stop();
  // It takes no turn until Resume, while its machine goes on.
  void Hang() { hangs_ = true; }
  void Resume();
  // Asks for a turn.
  void Wake() { WakeAt(around_.queue.now()); }
  void OnSync();

  // ---- these wait for the next turn
  void Propose(std::size_t padding_bytes);
  void Read();
  void Resign();

  [[nodiscard]] bool IsUp() const { return node_.has_value(); }
  [[nodiscard]] bool IsAwake() const { return IsUp() && !hangs_ && !around_.site.is_frozen; }
  [[nodiscard]] bool IsLeading() const { return IsAwake() && node_->replica().IsLeading(); }
  [[nodiscard]] NodeId id() const { return options_.self; }
  [[nodiscard]] std::size_t applied() const { return applied_; }

 private:
  [[nodiscard]] Instant now() const;
  void Ask(std::function<void()> input);
  void WakeAt(Time when);
  void Turn();

  // ---- Storage. A leader rests only at a level that has snapshots, but no log here gets so long.
  Result<DurableState> Recover() override { return around_.disk.database.ToDurableState(); }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last,
                                              std::size_t bytes_max) override;
  void Write(std::vector<Record> batch, PersistSeq seq) override;
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  [[nodiscard]] bool KeepsReadLease() const override { return true; }
  Status StoreReadLease(Duration lease) override;
  // ---- Transport
  void Send(Envelope envelope) override;
  // ---- StateMachine
  Applied Apply(const ApplyContext& context, std::string_view command) override;
  [[nodiscard]] std::string Snapshot() const override { return std::to_string(applied_); }
  Status Restore(std::string_view snapshot) override;
  // ---- NodeEvents
  void OnProposal(const Done& outcome, const std::optional<std::string>& reply) override;
  void OnRead(const Done& outcome) override;
  void OnRole() override { around_.judge.OnRole(); }
  void OnFailed(const Status& why) override;

  ReplicaOptions options_;
  Surroundings around_;
  ChannelTransport links_;
  std::optional<Node> node_;
  std::vector<std::function<void()>> inputs_;
  std::size_t applied_ = 0;
  Time next_turn_ = kEndOfTime;
  bool hangs_ = false;
};

}  // namespace paxos::sim::detail
