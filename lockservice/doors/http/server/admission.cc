#include "lockservice/doors/http/server/admission.h"

#include <algorithm>

#include "lockservice/doors/encodings.h"

namespace lockservice::doors::http {
namespace {

// "locks.example" of "Locks.Example:8080".
std::string HostNameOf(std::string_view authority) {
  return LowerCase(authority.substr(0, authority.find(':')));
}

// Other ports of a host are other sites, so the port counts.
bool IsOriginOf(std::string_view origin, std::string_view authority) {
  const std::string lower = LowerCase(authority);
  return origin == "http://" + lower || origin == "https://" + lower;
}

bool FollowsALink(const HttpRequest& request) {
  return request.method == "GET" && Find(request.headers, "sec-fetch-mode") == "navigate" &&
         Find(request.headers, "sec-fetch-dest") == "document";
}

paxos::Status ReadAuthorization(std::string_view header, Credentials& credentials) {
  const std::size_t space = header.find(' ');
  if (space == std::string_view::npos) {
    credentials.token = header;  // as etcd's clients send it
    return paxos::Status::Ok();
  }
  const std::string scheme = LowerCase(header.substr(0, space));
  header.remove_prefix(std::min(header.find_first_not_of(' ', space), header.size()));
  if (scheme == "bearer") {
    credentials.token = header;
    return paxos::Status::Ok();
  }
  const std::string pair = scheme == "basic" ? DecodeBase64(header).value_or("") : "";
  const std::size_t colon = pair.find(':');
  if (colon == std::string::npos) {
    return {paxos::ErrorCode::kNotPermitted,
            "the Authorization header must be \"Bearer TOKEN\", or Basic with USER:TOKEN"};
  }
  credentials.user = pair.substr(0, colon);
  credentials.token = pair.substr(colon + 1);
  return paxos::Status::Ok();
}

}  // namespace

// The browser sets these headers, and a page cannot. Sec-Fetch-Site comes first, since it is right
// also behind a proxy that rewrites Host. Without TLS, browsers send only Origin.
std::optional<HttpResponse> RefuseOtherSites(const HttpRequest& request, const Mount& mount,
                                             std::span<const std::string> own_hosts) {
  const std::string refusal =
      "pages of other sites may not use this port; call it from a program, or open it in a tab of "
      "its own";
  if (const auto site = Find(request.headers, "sec-fetch-site")) {
    if (*site == "same-origin" || *site == "none" || (mount.is_public && FollowsALink(request)))
      return std::nullopt;
    return ErrorResponse(403, "forbidden", refusal);
  }
  // A page's own modules come with its Origin. Another site gains nothing by this: it can send the
  // same GET without an Origin, and may read neither answer.
  const auto origin = Find(request.headers, "origin");
  if (!origin || (mount.is_public && request.method == "GET")) return std::nullopt;
  const auto is_origin = [&origin](std::string_view host) { return IsOriginOf(*origin, host); };
  if (is_origin(Find(request.headers, "host").value_or("")) ||
      std::ranges::any_of(own_hosts, is_origin))
    return std::nullopt;
  return ErrorResponse(403, "forbidden",
                       refusal +
                           ". If this is the console behind a proxy, start lockd with "
                           "--http-host and the HOST[:PORT] of the page's address");
}

std::optional<HttpResponse> RefuseForeignHost(const HttpRequest& request,
                                              std::span<const std::string> own_hosts) {
  const std::string name = HostNameOf(Find(request.headers, "host").value_or(""));
  const bool is_address =
      name.starts_with('[') || name.find_first_not_of("0123456789.") == std::string::npos;
  const auto is_named = [&name](const std::string& host) { return HostNameOf(host) == name; };
  if (is_address || name == "localhost" || std::ranges::any_of(own_hosts, is_named))
    return std::nullopt;
  return ErrorResponse(403, "forbidden",
                       "without TLS this port answers only to localhost and to addresses in "
                       "numbers; start lockd with --http-host and the HOST[:PORT] of a proxy in "
                       "front of it, or let that send \"Host: localhost\"");
}

paxos::Result<Credentials> CredentialsOf(const HttpRequest& request, Door door,
                                         const paxos::net::Stream& stream) {
  Credentials credentials{
      .door = door, .remote = stream.remote(), .certificate = stream.certified()};
  const std::string_view consul = Find(request.headers, "x-consul-token").value_or("");
  if (!consul.empty()) {
    credentials.token = consul;
  } else if (const auto header = Find(request.headers, "authorization")) {
    if (paxos::Status read = ReadAuthorization(*header, credentials); !read.ok()) return read;
  } else if (door == Door::kEtcd) {
    credentials.token = Find(request.headers, "token").value_or("");  // as its gRPC clients send it
  } else if (door == Door::kConsul) {
    credentials.token = Find(request.query, "token").value_or("");  // as its older clients send it
  }
  return credentials;
}

}  // namespace lockservice::doors::http
