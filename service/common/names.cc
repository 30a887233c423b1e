#include "service/common/names.h"

#include <algorithm>

#include "net/loop/address.h"
#include "net/runtime.h"
#include "net/wire/encodings.h"
#include "paxos/base/random.h"

namespace paxos::service {
namespace {

// Never 0, and small enough for a number of JSON.
std::uint64_t AsId(std::uint64_t bits) { return bits % ((std::uint64_t{1} << 53) - 1) + 1; }

std::uint64_t HashOf(std::string_view text, std::uint64_t hash) {
  for (const char byte : text) hash = Mix(hash, static_cast<unsigned char>(byte));
  return hash;
}

bool IsName(std::string_view name) {
  const auto is_visible = [](unsigned char byte) { return byte > ' ' && byte != 0x7f; };
  return !name.empty() && name.size() <= kMemberNameBytesMax &&
         std::ranges::all_of(name, is_visible);
}

Result<std::vector<std::string>> ParseEachAddress(const std::vector<std::string_view>& words) {
  std::vector<std::string> addresses;
  for (std::string_view one : words) {
    while (one.starts_with(' ')) one.remove_prefix(1);
    while (one.ends_with(' ')) one.remove_suffix(1);
    if (one.find(' ') != std::string_view::npos)
      return Status(ErrorCode::kInvalidArgument, "put commas between the addresses");
    const Result<net::Address> address = net::ParseAddress(one);
    if (!address) return address.error();
    if (address->port == 0)
      return Status(ErrorCode::kInvalidArgument, std::string(one) + " needs a port above 0");
    addresses.push_back(ShortText(*address));
  }
  return addresses;
}

}  // namespace

Result<std::vector<std::string>> ParseAddresses(std::string_view text) {
  return ParseEachAddress(detail::SplitAtCommas(text));
}

Result<MemberInfo> ParseServer(std::string_view text) {
  const auto wrong = [&](const std::string& why) {
    return Status(ErrorCode::kInvalidArgument,
                  "the server \"" + std::string(text) + "\": " + why +
                      ". Write NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS, as in "
                      "a=10.0.0.1:7101,10.0.0.1:7201");
  };
  const auto [name, words] = detail::SplitServer(text);
  if (!IsName(name)) return wrong("it needs a name of at most 255 bytes, without spaces");
  const auto addresses = ParseEachAddress(words);
  if (!addresses) return wrong(addresses.error().message());
  if (addresses->size() != 2 || addresses->front() == addresses->back())
    return wrong("it needs two different addresses");
  return MemberInfo{.name = std::string(name),
                    .peer_address = addresses->front(),
                    .client_address = addresses->back()};
}

Status detail::CheckNewName(std::string_view name) {
  const std::string shown = net::detail::EscapeControls(name);
  if (shown == name) return Status::Ok();
  return Status(ErrorCode::kInvalidArgument,
                "the name \"" + shown + "\" must be UTF-8, without characters that cannot be seen")
      .WithoutEffect();
}

ClusterId ClusterIdOf(std::string_view cluster) { return ClusterId{AsId(HashOf(cluster, 0))}; }

NodeId FounderIdOf(std::string_view cluster, std::string_view name) {
  return NodeId{AsId(HashOf(name, ClusterIdOf(cluster).value()))};
}

NodeId DrawNodeId() { return NodeId{AsId(net::DrawFromSystem())}; }

}  // namespace paxos::service
