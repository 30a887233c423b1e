// The interface of a replicated state machine. A program that embeds the library implements it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/frozen_state.h"
#include "paxos/base/session_id.h"
#include "paxos/disk_state.h"
#include "paxos/levels.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos {

// Where in the log a command is applied. The only time a state machine may use is the log's.
struct ApplyContext {
  CommandIndex index{};
  LogTime log_time{};
  // In force here, and so the same on every node [U1]. Replies must not depend on what a program
  // understands beyond them.
  Levels levels{};
  // Within a SessionTable: the leader's clock, the same on every node. It never falls. None until
  // the log has one, which takes a Service whose members all run release 0.7 or later.
  std::optional<TimeOfDay> time_of_day{};
};

// A final reply to the request (session, seq), which may be another than the one just applied: the
// release of one client's lock answers another client's acquire.
struct SessionReply {
  SessionId session{};
  std::uint64_t seq = 0;
  std::string reply{};
  friend bool operator==(const SessionReply&, const SessionReply&) = default;
};

PAXOS_SERIALIZE(SessionReply, session, seq, reply);

// What applying a command gave: a reply to whoever proposed it (nothing yet = it waits), and
// replies that became final through it.
struct Applied {
  std::optional<std::string> reply{};
  std::vector<SessionReply> session_replies{};
  friend bool operator==(const Applied&, const Applied&) = default;
};

PAXOS_SERIALIZE(Applied, reply, session_replies);

class StateMachine;

// How a state is frozen, if not by StateMachine::Freeze.
using Freezer = std::function<std::unique_ptr<FrozenState>(const StateMachine& machine)>;

// Deterministic: the same commands in the same order give the same replies and the same snapshot
// on every node. No clock, no I/O, no chance, no address, no iteration over unordered containers.
class StateMachine {
 public:
  virtual ~StateMachine() = default;
  virtual Applied Apply(const ApplyContext& context, std::string_view command) = 0;
  // The whole state as bytes, equal on equal states.
  [[nodiscard]] virtual std::string Snapshot() const = 0;
  virtual Status Restore(std::string_view snapshot) = 0;

  // The same two as streams. A node restores only through RestoreFrom, and a forked copy of the
  // process saves through SaveTo. Override them if the bytes should not be in memory all at once.
  virtual Status SaveTo(const FrozenState::Sink& sink) const { return sink(Snapshot()); }
  virtual Status RestoreFrom(StateSource& snapshot) {
    const Result<std::string> bytes = snapshot.ReadRest();
    return bytes ? Restore(*bytes) : bytes.error();
  }

  // Not null if the state is in a database. A node then saves and restores it only through this.
  [[nodiscard]] virtual DiskState* disk_state() { return nullptr; }

  // The same state as Snapshot() gives, to be written down while commands go on. Override it if
  // Snapshot() takes longer than a heartbeat: the node does nothing else until this returns.
  [[nodiscard]] virtual std::unique_ptr<FrozenState> Freeze() const {
    return FrozenCopy(Snapshot());
  }

  // The same for Restore: an empty machine like this one, to be restored on another thread. Then
  // the two change places, which must be quick. Without one, Restore is called on this machine.
  [[nodiscard]] virtual std::unique_ptr<StateMachine> MakeEmpty() const { return nullptr; }
  // `other` came from MakeEmpty.
  virtual void Swap(StateMachine& /*other*/) {}

  // A hint: Apply is called with these commands next, and they are at most kPrefetchCommands. A
  // machine with a large state can begin to load what they touch into the processor's cache.
  static constexpr std::size_t kPrefetchCommands = 32;
  virtual void Prefetch(std::span<const Command> /*commands*/) const {}
};

}  // namespace paxos
