#include "lockservice/doors/http/server/admission.h"

#include <algorithm>

namespace lockservice::doors::http {
namespace {

// The browser sets these headers, and a page cannot. Sec-Fetch-Site comes first, since it is right
// also behind a proxy that rewrites Host. Older browsers send only Origin.
bool IsFromOtherSite(const Fields& headers) {
  if (const auto site = Find(headers, "sec-fetch-site"))
    return *site != "same-origin" && *site != "none";
  const auto origin = Find(headers, "origin");
  if (!origin) return false;
  const std::string host = LowerCase(Find(headers, "host").value_or(""));
  return *origin != "http://" + host && *origin != "https://" + host;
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

std::optional<HttpResponse> RefuseOtherSites(const HttpRequest& request, const Mount& mount) {
  if (!IsFromOtherSite(request.headers) || (mount.is_public && FollowsALink(request)))
    return std::nullopt;
  return ErrorResponse(403, "forbidden",
                       "pages of other sites may not use this port; call it from a program, or "
                       "open it in a tab of its own");
}

std::optional<HttpResponse> RefuseForeignHost(const HttpRequest& request) {
  const std::string host = LowerCase(Find(request.headers, "host").value_or(""));
  const std::string name = host.substr(0, host.find(':'));
  const bool is_address =
      name.starts_with('[') || name.find_first_not_of("0123456789.") == std::string::npos;
  if (is_address || name == "localhost") return std::nullopt;
  return ErrorResponse(403, "forbidden",
                       "without TLS this port answers only to localhost and to addresses in "
                       "numbers; a proxy in front of it must send \"Host: localhost\"");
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
  } else if (door == Door::kConsul) {
    credentials.token = Find(request.query, "token").value_or("");  // as its older clients send it
  }
  return credentials;
}

}  // namespace lockservice::doors::http
