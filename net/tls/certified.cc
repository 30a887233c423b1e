#include "net/tls/certified.h"

#include <algorithm>
#include <charconv>

namespace paxos::net {
namespace {

constexpr std::string_view kUriBegin = "quorate://cluster/";
constexpr std::string_view kGroupsUriBegin = "quorate://groups/";
constexpr std::size_t kUserBytesMax = 64;

bool Skip(std::string_view prefix, std::string_view* text) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

// 0 if the text does not begin with one.
std::uint64_t TakeId(std::string_view* text) {
  std::uint64_t id = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), id);
  if (error != std::errc()) return 0;
  text->remove_prefix(static_cast<std::size_t>(end - text->data()));
  return id;
}

bool IsLetterOrDigit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool IsPatternOfGroups(std::string_view pattern) {
  if (pattern.empty()) return false;
  if (pattern.ends_with('*')) pattern.remove_suffix(1);
  return std::ranges::all_of(pattern, [](char c) {
    return IsLetterOrDigit(c) || c == '.' || c == '_' || c == '-' || c == '+';
  });
}

std::string JoinedGroups(const Certified& who) {
  std::string text;
  for (const std::string& pattern : who.groups) text += (text.empty() ? "" : ";") + pattern;
  return text;
}

std::optional<Certified> ParseForGroups(std::string_view uri) {
  Certified who;
  do {
    uri.remove_prefix(who.groups.emplace_back(uri.substr(0, uri.find_first_of(";/"))).size());
  } while (Skip(";", &uri));
  const bool is_host = Skip("/host/", &uri);
  if (!is_host && !Skip("/user/", &uri)) return std::nullopt;
  if (!IsCertifiableUser(uri) || !std::ranges::all_of(who.groups, IsPatternOfGroups))
    return std::nullopt;
  if (is_host) who.role = Certified::Role::kServer;
  (is_host ? who.host : who.user) = uri;
  return who;
}

}  // namespace

bool IsCertifiableUser(std::string_view user) {
  const auto is_allowed = [](char c) {
    return IsLetterOrDigit(c) || c == '.' || c == '_' || c == '-' || c == '@';
  };
  return !user.empty() && user.size() <= kUserBytesMax && IsLetterOrDigit(user.front()) &&
         std::ranges::all_of(user, is_allowed);
}

std::string UriOf(const Certified& who) {
  if (!who.groups.empty()) {
    return std::string(kGroupsUriBegin) + JoinedGroups(who) +
           (who.host.empty() ? "/user/" + who.user : "/host/" + who.host);
  }
  const std::string cluster = std::string(kUriBegin) + std::to_string(who.cluster.value());
  if (who.role == Certified::Role::kClient) return cluster + "/user/" + who.user;
  return cluster + "/server/" + std::to_string(who.node.value());
}

std::optional<Certified> ParseCertifiedUri(std::string_view uri) {
  if (Skip(kGroupsUriBegin, &uri)) return ParseForGroups(uri);
  if (!Skip(kUriBegin, &uri)) return std::nullopt;
  Certified who{.cluster = ClusterId(TakeId(&uri))};
  if (who.cluster == ClusterId{}) return std::nullopt;
  if (Skip("/user/", &uri)) {
    if (!IsCertifiableUser(uri)) return std::nullopt;
    who.user = uri;
    return who;
  }
  if (!Skip("/server/", &uri)) return std::nullopt;
  who.role = Certified::Role::kServer;
  who.node = NodeId(TakeId(&uri));
  if (who.node == NodeId{} || !uri.empty()) return std::nullopt;
  return who;
}

std::string ShortText(const Certified& who) {
  if (!who.groups.empty()) {
    return (who.host.empty() ? "user " + who.user : "host " + who.host) + " of the groups " +
           JoinedGroups(who);
  }
  const std::string cluster = " of cluster " + std::to_string(who.cluster.value());
  if (who.role == Certified::Role::kClient) return "user " + who.user + cluster;
  return "node " + std::to_string(who.node.value()) + cluster;
}

bool detail::NamesGroup(const Certified& who, std::string_view group) {
  return std::ranges::any_of(who.groups, [group](std::string_view pattern) {
    return pattern.ends_with('*') ? group.starts_with(pattern.substr(0, pattern.size() - 1))
                                  : group == pattern;
  });
}

bool detail::MayBeServer(const Certified& who, ClusterId cluster, NodeId node) {
  return who.role == Certified::Role::kServer && who.cluster == cluster && cluster != ClusterId{} &&
         (who.node == node || !who.host.empty());
}

}  // namespace paxos::net
