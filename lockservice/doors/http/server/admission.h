// Whether a request may come in at all, and what it shows to say who sent it.
//
// A plain port on loopback asks for no secret, and a browser on the same machine can reach it. So a
// page of any site could take and break locks: by a request to 127.0.0.1, or by pointing a name of
// its own there (DNS rebinding). The first shows in Sec-Fetch-Site or Origin, the second in Host.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "lockservice/doors/http/exchange.h"
#include "net/streams/stream.h"

namespace lockservice::doors::http {

// The 403 for a request that a page of another site has caused. `own_hosts` are as in HttpOptions.
std::optional<HttpResponse> RefuseOtherSites(const HttpRequest& request, const Mount& mount,
                                             std::span<const std::string> own_hosts);
// The 403 for a Host that is neither an address in numbers nor localhost, nor an own one.
std::optional<HttpResponse> RefuseForeignHost(const HttpRequest& request,
                                              std::span<const std::string> own_hosts);

// kNotPermitted: the Authorization header cannot be read.
paxos::Result<Credentials> CredentialsOf(const HttpRequest& request, Door door,
                                         const paxos::net::Stream& stream);

}  // namespace lockservice::doors::http
