#include "lockservice/cluster_file/cluster_file_genesis.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <map>
#include <string_view>

#include "net/peers/reach.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Address;

namespace {

struct Column {
  const char* what;
  Address ClusterNode::*address;
};
constexpr Column kColumns[] = {{"peer address", &ClusterNode::peer},
                               {"client address", &ClusterNode::client}};

std::string DescribeColumn(const ClusterNode& node, const Column& column) {
  return "node " + node.name + ": " + column.what + " " + ShortText(node.*column.address);
}

Status InvalidGenesis(const std::string& text) { return {ErrorCode::kInvalidArgument, text}; }

// One spelling for each host, as far as can be told without looking names up.
std::string CanonicalHost(const std::string& host) {
  in6_addr bytes{};
  char text[INET6_ADDRSTRLEN] = "";
  for (const int family : {AF_INET, AF_INET6}) {
    if (inet_pton(family, host.c_str(), &bytes) == 1)
      return inet_ntop(family, &bytes, text, sizeof text);
  }
  std::string name = host;
  for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (name.ends_with('.')) name.pop_back();
  return name == "localhost" ? "127.0.0.1" : name;
}

bool IsHost(std::string_view host) {
  return std::all_of(host.begin(), host.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("-_.:%").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

Status CheckHosts(const ClusterFile& file) {
  for (const ClusterNode& node : file.nodes) {
    for (const Column& column : kColumns) {
      if (!IsHost((node.*column.address).host))
        return InvalidGenesis(DescribeColumn(node, column) +
                              ": a host has letters, digits, '-', '_' and '.', and no spaces");
    }
  }
  return Status::Ok();
}

Status CheckDistinct(const ClusterFile& file) {
  std::map<Address, std::string> seen;
  for (const ClusterNode& node : file.nodes) {
    for (const Column& column : kColumns) {
      const Address& address = node.*column.address;
      const std::string described = DescribeColumn(node, column);
      const auto [first, is_new] =
          seen.emplace(Address{CanonicalHost(address.host), address.port}, described);
      if (!is_new) return InvalidGenesis(described + " is the same as " + first->second);
    }
    const bool has_wildcard = IsWildcard(node.peer) || IsWildcard(node.client);
    if (has_wildcard && node.peer.port == node.client.port)
      return InvalidGenesis("node " + node.name + ": port " + std::to_string(node.peer.port) +
                            " can serve peers or clients, not both");
  }
  return Status::Ok();
}

std::string WhyNotEven(std::size_t nodes) {
  const std::string lost = std::to_string((nodes - 1) / 2);
  return std::to_string(nodes) + " nodes bear the loss of " + lost + ", no more than " +
         std::to_string(nodes - 1) + " do, since a majority is " + std::to_string(nodes / 2 + 1) +
         ". Make the file anew with an odd number, or add a server with `lockd join`";
}

}  // namespace

Status CheckNewCluster(const ClusterFile& file) {
  if (Status hosts = CheckHosts(file); !hosts.ok()) return hosts;
  if (Status distinct = CheckDistinct(file); !distinct.ok()) return distinct;
  std::vector<paxos::MemberInfo> founders;
  founders.reserve(file.nodes.size());
  for (const ClusterNode& node : file.nodes)
    founders.push_back({node.id, node.name, ShortText(node.peer), ShortText(node.client)});
  return paxos::net::detail::CheckFoundersReach(founders);
}

std::vector<std::string> WarningsAboutNewCluster(const ClusterFile& file) {
  std::vector<std::string> warnings;
  if (file.nodes.size() % 2 == 0) warnings.push_back(WhyNotEven(file.nodes.size()));
  for (const ClusterNode& node : file.nodes) {
    for (const Column& column : kColumns) {
      if (IsWildcard(node.*column.address))
        warnings.push_back(DescribeColumn(node, column) +
                           " is one to listen on, which only this machine reaches; name the "
                           "machine's own, and say --listen-peer and --listen-client to `run`");
    }
  }
  return warnings;
}

}  // namespace lockservice
