// Snapshots of the lock service, taken while a run goes on.
//
// INV-9: what one restores to is the same again; a damaged one is refused and changes nothing, or
// is that of another state; and the restored tables have the specification's locks, and go on as
// the original does, reply by reply.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/server/server.h"
#include "sim/locks/spec/sessions.h"
#include "sim/world/cluster.h"
#include "sim/world/observer.h"

namespace paxos::sim {

class SnapshotProbe final : public Observer {
 public:
  SnapshotProbe(const lockservice::ServerOptions& options, const SessionSpec& spec)
      : options_(options), spec_(spec) {}

  // Looks at one node after the other from now on. The cluster must outlive the probe.
  void Begin(Cluster& cluster);

  void OnApply(NodeId node, const ApplyContext& context, const Applied& applied) override;

 private:
  struct Tables {
    explicit Tables(const lockservice::ServerOptions& options)
        : locks(options.locks), sessions(options.sessions, locks) {}
    lockservice::LockTable locks;
    SessionTable sessions;
    CommandIndex applied{};
  };

  void LookAtNext();
  void LookAt(NodeId node);
  void AskRestored() const;
  void LookAtDamaged(const std::string& snapshot) const;

  const lockservice::ServerOptions& options_;
  const SessionSpec& spec_;
  Cluster* cluster_ = nullptr;
  std::uint64_t looks_ = 0;
  std::optional<Tables> restored_{};
};

}  // namespace paxos::sim
