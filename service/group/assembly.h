// What the parts of a Group are given, as it follows from its ServiceOptions and its Setup.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "net/service/shell.h"
#include "quorate/machine.h"
#include "quorate/options.h"
#include "service/files/setup.h"
#include "service/group/launch_options.h"

namespace paxos::service::detail {

SessionServerOptions SessionOptionsOf(const ServiceOptions& options, const Setup& setup,
                                      const ServiceMachine& machine);
paxos::detail::OwnTerms OwnTermsOf(const ServiceOptions& options, const ServiceMachine& machine);
ShellOptions ShellOptionsOf(const ServiceOptions& options, const Setup& setup,
                            std::shared_ptr<net::Tls> tls,
                            const std::function<void(Ending, const Status&)>& on_end);
// Logs it if `members` have other addresses of the server than those at which it listens.
void WarnIfLeftBehind(const LaunchOptions& options, const MemberInfo& self,
                      const Configuration& members);

// The machine level that the program understands [U1].
std::uint32_t LevelOf(const ServiceOptions& options, const ServiceMachine& machine);
// Gives a machine on disk its folder in the data directory, which is made if it is missing. With
// the `log` of a server, the database may be replaced (DiskState::OpenToServe).
Status OpenDatabase(ServiceMachine& machine, const std::string& directory, const Log& log = {});

// The members that ServiceOptions::moved names, and whether the log has the same addresses.
std::map<NodeId, bool> MovesGivenTo(const Replica& replica);

}  // namespace paxos::service::detail
