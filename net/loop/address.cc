#include "net/loop/address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>

#include <charconv>

namespace paxos::net {
namespace {

Status Bad(std::string_view text, const std::string& why) {
  return {ErrorCode::kInvalidArgument, "address \"" + std::string(text) + "\": " + why};
}

bool ParsePort(std::string_view text, std::uint16_t* port) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *port);
  return error == std::errc() && end == text.data() + text.size();
}

// A zone may follow it, as in fe80::1%eth0.
bool IsIpv6(std::string_view host) {
  in6_addr address{};
  return ::inet_pton(AF_INET6, std::string(host.substr(0, host.find('%'))).c_str(), &address) == 1;
}

// "http://db1:7400/x": "db1:7400".
std::string_view HostAndPortIn(std::string_view url) {
  const std::size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  return url.substr(0, url.find('/'));
}

// A text that has one, not at its end, and does not say where the host ends.
bool HasBareIpv6(std::string_view text) {
  if (text.starts_with('['))
    return text.find("]:") == std::string_view::npos && !text.ends_with(']');
  return text.find_first_of("[]") != std::string_view::npos || text.find(':') != text.rfind(':');
}

}  // namespace

Result<Address> ParseAddress(std::string_view text) {
  if (text.find('/') != std::string_view::npos)
    return Bad(text, "is a URL; say " + std::string(HostAndPortIn(text)));
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return Bad(text, "has no port, as in 127.0.0.1:7400");
  if (text.ends_with(']')) return Bad(text, "has no port, as in [::1]:7400");
  if (HasBareIpv6(text)) return Bad(text, "an IPv6 host stands in brackets, as in [::1]:7400");
  Address address;
  if (!ParsePort(text.substr(colon + 1), &address.port)) {
    return Bad(text, "its port is not a number in 0..65535");
  }
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  if (host.empty()) return Bad(text, "has no host, as in 127.0.0.1:7400");
  if (host.find_first_of(":[]") != std::string_view::npos && !IsIpv6(host))
    return Bad(text, std::string(host) + " is no IPv6 address");
  address.host = host;
  return address;
}

std::string ShortText(const Address& address) {
  const bool is_v6 = address.host.find(':') != std::string::npos;
  const std::string host = is_v6 ? "[" + address.host + "]" : address.host;
  return host + ":" + std::to_string(address.port);
}

bool IsNumeric(const Address& address) {
  in_addr v4{};
  return ::inet_pton(AF_INET, address.host.c_str(), &v4) == 1 || IsIpv6(address.host);
}

bool IsLoopback(const Address& address) {
  if (address.host == "localhost") return true;
  in_addr v4{};
  if (::inet_pton(AF_INET, address.host.c_str(), &v4) == 1) return ntohl(v4.s_addr) >> 24 == 127;
  in6_addr v6{};
  if (::inet_pton(AF_INET6, address.host.c_str(), &v6) != 1) return false;
  // A socket that listens on [::] shows 127.0.0.1 as ::ffff:127.0.0.1.
  return IN6_IS_ADDR_LOOPBACK(&v6) || (IN6_IS_ADDR_V4MAPPED(&v6) && v6.s6_addr[12] == 127);
}

bool IsWildcard(const Address& address) {
  in6_addr v6{};
  return address.host == "0.0.0.0" ||
         (::inet_pton(AF_INET6, address.host.c_str(), &v6) == 1 && IN6_IS_ADDR_UNSPECIFIED(&v6));
}

Result<std::vector<Address>> Resolve(const Address& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int error = ::getaddrinfo(address.host.c_str(), nullptr, &hints, &list);
  if (error != 0) return Status(ErrorCode::kNotFound, ::gai_strerror(error));
  std::vector<Address> found;
  for (const addrinfo* each = list; each != nullptr; each = each->ai_next) {
    char host[NI_MAXHOST] = "";
    const int failed = ::getnameinfo(each->ai_addr, each->ai_addrlen, host, sizeof host, nullptr, 0,
                                     NI_NUMERICHOST);
    if (failed == 0) found.push_back({.host = host, .port = address.port});
  }
  ::freeaddrinfo(list);
  if (found.empty()) return Status(ErrorCode::kNotFound, "no address that can be written");
  return found;
}

}  // namespace paxos::net
