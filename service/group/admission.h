// How a server gets its data directory: as a founder, or from a running cluster.
#pragma once

#include "quorate/machine.h"
#include "quorate/options.h"
#include "service/files/setup.h"
#include "service/group/launch_options.h"

namespace paxos::service {

Status Found(const detail::LaunchOptions& options, const Founding& founding);

// Makes the directory, or reads the one that an earlier attempt made. `self.replaces` of the result
// is the member whose place it takes.
Result<Setup> PrepareToJoin(const detail::LaunchOptions& options, const Joining& joining);

namespace detail {
Status CheckGiven(const ServiceOptions& options);
// Whether a read replica may join while another read replica has its name.
enum class Namesake : std::uint8_t {
  kIsRefused,
  kIsLost,  // the caller removes it, before the new one asks to be added
};
// The member whose place a joiner takes: a voter, or a read replica's lost namesake. 0: none.
NodeId PredecessorOf(const Setup& setup);
// PrepareToJoin, and the new directory inherits a member's history [U2]. kForeign: the cluster has
// begun with another database than `machine` would.
Result<Setup> PrepareToJoinWith(const detail::LaunchOptions& options, const Joining& joining,
                                ServiceMachine& machine, Namesake namesake = Namesake::kIsRefused);
// The checks before a founder's directory is made.
Result<Setup> PrepareToFound(const detail::LaunchOptions& options, const Founding& founding,
                             const Origin& origin = {});
}  // namespace detail

}  // namespace paxos::service
