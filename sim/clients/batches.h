// The class `batches`, at one process of a client with sessions. Its requests of one turn travel
// together. This follows each batch to hit the marks, and aims faults at its server. Without the
// class it does nothing.
//
// A simulated batch has no frame around it and no limit on its size. What a native lock client
// wants to send is collected after each response of a batch. Only a gateway gets the whole batch
// first.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <variant>

#include "paxos/session/requests.h"
#include "sim/clients/batch_marks.h"
#include "sim/world/cluster.h"

namespace paxos::sim::detail {

// How many things a user does in its next turn. It then rests so many times as long, which keeps
// the load the same. With a `most` of 1, nothing is drawn.
int DrawBurst(Random& random, std::size_t most);

// `marks` must outlive the run.
void MarkSharedReads(Cluster& cluster, MarkSet& marks);

class ClientBatches {
 public:
  // Both must outlive it.
  ClientBatches(Cluster& cluster, MarkSet& marks) : cluster_(cluster), marks_(marks) {}

  void OnConnected(SocketId socket, NodeId server);

  // The bodies are variants of any protocol that is built on paxos/session/protocol.h.
  template <class Call, class Body>
  void OnSent(RequestId id, const Body& body) {
    if (!is_on_) return;
    if (const auto* call = std::get_if<Call>(&body)) OnCall(id, {call->session, call->seq});
    if (const auto* cancel = std::get_if<CancelCall>(&body)) OnCancel(*cancel);
  }
  template <class Body>
  void OnAnswer(RequestId id, const Body& body) {
    if (const auto call = calls_.find(id); call != calls_.end())
      std::visit([&](const auto& answer) { On(call, answer); }, body);
  }

 private:
  struct Batch {
    std::uint64_t sent_in = 0;  // the number of an event
    NodeId server{};
    std::size_t calls = 0;
    std::uint64_t first_came_from = 0;  // `sent_in` of its first call's last batch, if any
    CommandIndex last_reply{};          // 0: no call was answered without a wait
    std::uint64_t replied_in = 0;
    MarkSet if_partly_done{};
  };
  struct SentCall {
    CallKey key{};
    std::shared_ptr<Batch> batch{};
    bool is_first = false;
    bool waits = false;
  };
  using Calls = std::map<RequestId, SentCall>;

  void OnCall(RequestId id, const CallKey& key);
  void OnCancel(const CancelCall& cancel);
  void On(Calls::iterator call, const CommandResult& result);
  void On(Calls::iterator call, const CallWaits& waits);
  void On(Calls::iterator call, const RetryReason& reason);
  void On(Calls::iterator call, const Refused& refused);
  void On(Calls::iterator /*call*/, const auto& /*other*/) {}
  void AimAtServer(std::uint64_t one_in);
  void HitIf(bool condition, BatchMark mark);
  void HitOncePartlyDone(Batch& batch, BatchMark mark);

  Cluster& cluster_;
  MarkSet& marks_;
  const bool is_on_ = cluster_.swarm().classes.Has(FaultClass::kBatches);
  NodeId server_{};
  std::shared_ptr<Batch> newest_;
  Calls calls_;  // that have no reply yet
};

}  // namespace paxos::sim::detail
