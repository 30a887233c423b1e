// Judges a server's verdict against the truth (tag VERDICT): one that says it is ready serves a new
// client. The operator bars a healthy server's entrance, compares the two, and opens it again.
// That a healthy cluster warns of nothing is a part of Deployment::CheckReady.
//
// A server whose clock is behind need only warn of an expired certificate.
#pragma once

#include "sim/real/deployment.h"

namespace paxos::sim::real {

// In a run with World::has_small_ports, a server's port takes about so many clients.
inline constexpr std::size_t kClientsOfASmallPort = 128;

// In a process of the operator, after the faults and the clients have ended. With TLS, the server's
// certificate expires or is renewed for the wrong groups. Otherwise a crowd fills its port, if that
// is small.
Status JudgeVerdict(World& world, const Deployment& deployment);

}  // namespace paxos::sim::real
