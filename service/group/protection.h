// Where a server may listen, and what it shows to others: as a server, and as their client.
#pragma once

#include <memory>
#include <string>

#include "net/loop/address.h"
#include "net/tls/tls.h"
#include "quorate/options.h"
#include "service/files/setup.h"
#include "service/group/launch_options.h"

namespace paxos::service {

// The certificates that `options` name, if they are those of this server; null if it names none.
Result<std::shared_ptr<net::Tls>> LoadTlsOf(const detail::LaunchOptions& options,
                                            const Setup& setup);
// Whether the server may listen where it would.
Status CheckAddresses(const ServiceOptions& options, const MemberInfo& self);

namespace detail {
// `given` by an option, or else `known` to the members.
Result<net::Address> ListenAddress(const std::string& given, const std::string& known);
// Logs it if other machines cannot reach the server. CheckAddresses has passed.
void WarnIfOutOfReach(const ServiceOptions& options, const MemberInfo& self);
// For the option stops_at_signals, which only one server or host of a process can have.
Status CheckSignalsAreFree();
// What a server needs to call the others. The caller adds their addresses.
ClientOptions OwnClientOptions(const detail::LaunchOptions& options);
}  // namespace detail

}  // namespace paxos::service
