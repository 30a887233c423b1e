// Whole servers in one thread, with instant disks and wires and their real time-outs. For what a
// change of members looks like from outside.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "paxos/session/server.h"
#include "tests/paxos/members/listing.h"
#include "tests/paxos/parking.h"
#include "tests/paxos/scenario_disk.h"

namespace paxos::values {

// One life of a server, and what it has told its owner.
struct Life final : Storage, NodeEvents, SessionServerEvents {
  Life(const SessionServerOptions& options, scenario::Disk& own_disk, Transport& transport)
      : disk(own_disk), server(options, machine, *this, transport, *this, this) {}

  Result<DurableState> Recover() override { return disk.Recover(); }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last, std::size_t bytes) override {
    return disk.ReadChosen(first, last, bytes);
  }
  void Write(std::vector<Record> batch, PersistSeq seq) override {
    disk.Write(std::move(batch), seq);
  }
  // No log here grows long enough for one.
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }

  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnMembers() override { versions.push_back(server.node().members({}).version); }
  void OnRemoved() override { ++removals; }
  void OnFailed(const Status& why) override { failure = why; }
  void OnAnswer(const Asker& /*asker*/, ServerAnswer answer) override {
    const auto* elsewhere = std::get_if<NotLeader>(&answer);
    if (elsewhere != nullptr) sent_elsewhere.push_back(*elsewhere);
    if (std::holds_alternative<EncodedResult>(answer)) ++results;
  }

  scenario::Disk& disk;
  Parking machine;
  SessionServer server;
  std::vector<std::uint64_t> versions;
  int removals = 0;
  Status failure;
  std::vector<NotLeader> sent_elsewhere;
  int results = 0;
};

class ClusterTest : public testing::Test, private Transport {
 protected:
  static SessionServerOptions OptionsOf(NodeId node, std::uint32_t level = kMembersLevel);

  // Starts the three founders, those that do not run yet, and n1 leads.
  void Found();
  void Start(const SessionServerOptions& options);
  void Stop(NodeId node);

  // Until nothing is left to do, while time stands still.
  void Settle();
  void Pass(Duration time);
  // Whether it became true within a minute.
  bool PassUntil(const std::function<bool()>& is_so);
  // Asks whoever leads, again and again. The last answer.
  std::string Change(const MemberChange& change);
  // A client's command.
  void Submit(NodeId node, ConnectionId connection = ConnectionId{1});

  [[nodiscard]] NodeId Leader() const;
  Life& LifeOf(NodeId node) { return *lives_.at(node); }
  Node& NodeAt(NodeId node) { return LifeOf(node).server.node(); }

  Instant now_ = At(1h);
  std::function<bool(const Envelope&)> is_lost_;
  NodeId hanging_disk_;  // of this node, which finishes no write

 private:
  void Send(Envelope envelope) override { wire_.push_back(std::move(envelope)); }
  void Connect(NodeId node, NodeId peer);
  void Drain(Life& life);

  std::map<NodeId, scenario::Disk> disks_;
  std::map<NodeId, std::unique_ptr<Life>> lives_;
  std::deque<Envelope> wire_;
  std::uint64_t requests_ = 0;
};

}  // namespace paxos::values
