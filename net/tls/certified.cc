#include "net/tls/certified.h"

#include <algorithm>
#include <charconv>

namespace paxos::net {
namespace {

constexpr std::string_view kUriBegin = "quorate://cluster/";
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

}  // namespace

bool IsCertifiableUser(std::string_view user) {
  const auto is_allowed = [](char c) {
    return IsLetterOrDigit(c) || c == '.' || c == '_' || c == '-' || c == '@';
  };
  return !user.empty() && user.size() <= kUserBytesMax && IsLetterOrDigit(user.front()) &&
         std::ranges::all_of(user, is_allowed);
}

std::string UriOf(const Certified& who) {
  const std::string cluster = std::string(kUriBegin) + std::to_string(who.cluster.value());
  if (who.role == Certified::Role::kClient) return cluster + "/user/" + who.user;
  return cluster + "/server/" + std::to_string(who.node.value());
}

std::optional<Certified> ParseCertifiedUri(std::string_view uri) {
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
  const std::string cluster = " of cluster " + std::to_string(who.cluster.value());
  if (who.role == Certified::Role::kClient) return "user " + who.user + cluster;
  return "node " + std::to_string(who.node.value()) + cluster;
}

}  // namespace paxos::net
