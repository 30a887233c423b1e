#include "lockservice/lockd/certs.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <set>
#include <sstream>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/certs_folder.h"
#include "lockservice/lockd/members/contact.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/lockd/new_disk.h"
#include "service/program/program.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Certified;
using paxos::service::detail::HostsIn;

namespace {

// A server or a user.
struct CertifiedParty {
  std::string folder{};
  Certified who{};
  std::set<std::string> hosts{};
  std::string name{};  // of a server
  bool has_joined = false;
};

// The members of today. None: no server was asked, or none has answered.
using CertifiedMembers = std::optional<std::vector<ClusterNode>>;

// "n4=10.0.0.4,n4.example"
struct JoinerOrder {
  std::string name{};
  std::vector<std::string> hosts{};
};

JoinerOrder ParseJoiner(const std::string& text) {
  std::istringstream words(text);
  JoinerOrder order;
  std::getline(words, order.name, '=');
  for (std::string host; std::getline(words, host, ',');) order.hosts.push_back(host);
  return order;
}

Status CheckJoiner(const JoinerOrder& order) {
  if (!IsNodeName(order.name) || order.name == "." || order.name == "..")
    return {ErrorCode::kInvalidArgument, "a name has 1 to 64 letters, digits, '-', '_' or '.'"};
  for (const std::string& host : order.hosts) {
    if (const auto named = paxos::net::CertifiableHost(host); !named) return named.error();
  }
  return Status::Ok();
}

Status CheckNames(const CertsFlags& flags) {
  if (flags.out.empty())
    return {ErrorCode::kInvalidArgument, "--out is empty; is a variable unset?"};
  for (const std::string& user : flags.users) {
    if (paxos::net::IsCertifiableUser(user)) continue;
    return {ErrorCode::kInvalidArgument, "--user \"" + user +
                                             "\": a name has 1 to 64 letters, digits and the signs "
                                             ". _ - @, and begins with a letter or a digit"};
  }
  for (const std::string& joiner : flags.joiners) {
    if (Status valid = CheckJoiner(ParseJoiner(joiner)); !valid.ok())
      return valid.Annotate("--join " + joiner);
  }
  for (const std::string& host : flags.hosts) {
    if (const auto named = paxos::net::CertifiableHost(host); !named)
      return named.error().Annotate("--host");
  }
  return Status::Ok();
}

paxos::Result<CertifiedMembers> AskWhoIsMember(const ContactFlags& contact,
                                               paxos::ClusterId cluster) {
  paxos::Result<MembersCall> call = CallOf(contact, std::nullopt);
  if (!call.has_value()) return call.error();
  if (call->endpoints.empty()) return CertifiedMembers();
  call->identity.cluster = cluster;
  const paxos::Result<MembersResult> listing = AskMembers(*call);
  if (!listing.has_value()) return listing.error();
  std::vector<ClusterNode> nodes = NodesOf(listing->members);
  if (nodes.size() != listing->members.members.size() || nodes.empty())
    return Status(ErrorCode::kUnavailable, "the server does not know the addresses of all members");
  return CertifiedMembers(std::move(nodes));
}

// LOCK_ENDPOINTS may be set before the cluster has ever run, or be that of another cluster.
paxos::Result<CertifiedMembers> FindMembers(const CertsFlags& flags, paxos::ClusterId cluster) {
  paxos::Result<CertifiedMembers> members = AskWhoIsMember(flags.contact, cluster);
  if (members.has_value() || !flags.contact.endpoints.empty()) return members;
  ErrorLines().Write(
      "lockd: warning: going by the cluster file and --out alone, since the members "
      "cannot be asked for at LOCK_ENDPOINTS: " +
      members.error().message());
  return CertifiedMembers();
}

Status AddHostsOf(const ClusterNode& node, CertifiedParty& server) {
  if (!IsNodeName(node.name) || node.name == "." || node.name == "..")
    return {ErrorCode::kInvalidArgument, "no folder can have the name of node " + node.name};
  for (const std::string& host : {node.peer.host, node.client.host}) {
    const auto named = paxos::net::CertifiableHost(host);
    if (!named) return named.error().Annotate("node " + node.name);
    server.hosts.insert(*named);
  }
  return Status::Ok();
}

CertifiedParty FounderParty(const CertsFlags& flags, const CertsFolder& folder,
                            paxos::ClusterId cluster, const ClusterNode& node) {
  CertifiedParty server{
      .folder = folder.server(node.name),
      .who = {.cluster = cluster, .role = Certified::Role::kServer, .node = node.id},
      .hosts = {"localhost", "127.0.0.1", "::1"},
      .name = node.name};
  for (const std::string& host : flags.hosts)
    server.hosts.insert(*paxos::net::CertifiableHost(host));
  return server;
}

// Clients that come through a load balancer must find its name at a new server too.
CertifiedParty JoinerParty(const CertsFlags& flags, const CertsFolder& folder,
                           paxos::ClusterId cluster, const ClusterNode& node) {
  CertifiedParty server = FounderParty(flags, folder, cluster, node);
  server.folder = folder.SetOfJoiner(node.name, node.id);
  server.hosts.merge(folder.SharedHosts());
  server.has_joined = true;
  return server;
}

bool IsAmong(const std::vector<ClusterNode>& nodes, paxos::NodeId node) {
  return std::ranges::find(nodes, node, &ClusterNode::id) != nodes.end();
}

// A joiner that is no member may be about to become one. A founder that is none never will.
paxos::Result<std::vector<CertifiedParty>> PlanServers(const CertsFlags& flags,
                                                       const CertsFolder& folder,
                                                       const ClusterFile& file,
                                                       const CertifiedMembers& members) {
  std::vector<CertifiedParty> servers;
  for (const ClusterNode& node : file.nodes) {
    if (members && !IsAmong(*members, node.id)) continue;
    servers.push_back(FounderParty(flags, folder, file.cluster, node));
    if (Status added = AddHostsOf(node, servers.back()); !added.ok()) return added;
  }
  for (const auto& [set, node] : folder.ListJoiners()) {
    const ClusterNode joiner{set.substr(set.rfind('/') + 1), node, {}, {}};
    servers.push_back(JoinerParty(flags, folder, file.cluster, joiner));
  }
  for (const ClusterNode& member : members.value_or(std::vector<ClusterNode>{})) {
    auto server = std::ranges::find_if(
        servers, [&](const CertifiedParty& each) { return each.who.node == member.id; });
    if (server == servers.end()) {
      CertifiedParty joiner = JoinerParty(flags, folder, file.cluster, member);
      // During a replacement, two members have one name.
      if (std::ranges::count(servers, joiner.folder, &CertifiedParty::folder) > 0)
        joiner.folder += "~" + ShortText(member.id);
      server = servers.insert(servers.end(), std::move(joiner));
    }
    if (Status added = AddHostsOf(member, *server); !added.ok()) return added;
  }
  return servers;
}

// Users and joiners of earlier runs are included, so that --renew forgets nobody.
paxos::Result<std::vector<CertifiedParty>> PlanParties(const CertsFlags& flags,
                                                       const CertsFolder& folder,
                                                       const ClusterFile& file,
                                                       const CertifiedMembers& members) {
  auto servers = PlanServers(flags, folder, file, members);
  if (!servers) return servers;
  std::vector<CertifiedParty> parties = *std::move(servers);
  std::set<std::string> users(flags.users.begin(), flags.users.end());
  for (const std::string& user : folder.ListUsers()) users.insert(user);
  for (const std::string& user : users)
    parties.push_back(
        {.folder = folder.user(user), .who = {.cluster = file.cluster, .user = user}});
  return parties;
}

// Renewing such a certificate would bring back an authority that has been replaced.
Status CheckOneAuthority(const CertsFolder& folder, const std::vector<CertifiedParty>& parties) {
  for (const CertifiedParty& party : parties) {
    if (!folder.authority().IsForeign(party.folder)) continue;
    return {ErrorCode::kInvalidArgument,
            party.folder + "/tls.crt was not signed by the authority in " +
                folder.authority().path() +
                ", so nothing was changed. If that authority has been replaced, give --out the "
                "folder of the new one, and copy the files from there. To go back to this "
                "authority, remove that tls.crt first"};
  }
  return Status::Ok();
}

void Report(const char* done, const std::string& folder) {
  std::printf("%-8s %s\n", done, folder.c_str());
}

Status KeepSet(const CertsFolder& folder, CertifiedParty party) {
  if (Status works = folder.authority().Check(party.folder, party.who); !works.ok())
    return {works.code(), works.message() + ". With --renew, all certificates are issued anew"};
  for (const std::string& host : HostsIn(party.folder)) party.hosts.erase(host);
  for (const std::string& host : party.hosts) {
    ErrorLines().Write("lockd: warning: " + party.folder + "/tls.crt does not name " + host +
                       "; add --renew to change that");
  }
  Report("kept", party.folder);
  return Status::Ok();
}

// A new certificate keeps the hosts of the old one, whose clients would otherwise refuse it.
Status ProvideSet(const CertsFlags& flags, const CertsFolder& folder, CertifiedParty party) {
  const bool is_complete = CertsFolder::IsComplete(party.folder);
  if (is_complete && !flags.renew) return KeepSet(folder, std::move(party));
  for (const std::string& host : HostsIn(party.folder)) party.hosts.insert(host);
  if (party.has_joined) {
    if (Status noted = CertsFolder::NoteNode(party.folder, party.who.node); !noted.ok())
      return noted;
  }
  Status issued =
      folder.authority().Issue(party.folder, {.who = party.who,
                                              .hosts = {party.hosts.begin(), party.hosts.end()},
                                              .life = {.end = std::chrono::days{flags.days}}});
  if (issued.ok()) Report(is_complete ? "renewed" : "made", party.folder);
  return issued;
}

// [N1] Each disk has an id of its own, so this draws one whatever is there. A server that takes the
// name of another keeps its hosts.
Status ProvideJoiner(const CertsFlags& flags, const CertsFolder& folder, paxos::ClusterId cluster,
                     const JoinerOrder& order) {
  const paxos::NodeId node(DrawId());
  CertifiedParty server = JoinerParty(flags, folder, cluster, {order.name, node, {}, {}});
  server.folder = folder.joiner(order.name);
  for (const std::string& host : order.hosts)
    server.hosts.insert(*paxos::net::CertifiableHost(host));
  const bool has_joined_before = CertsFolder::IsComplete(server.folder);
  for (const std::string& host :
       HostsIn(has_joined_before ? server.folder : folder.server(order.name)))
    server.hosts.insert(host);
  if (Status begun = folder.BeginJoiner(order.name, node); !begun.ok()) return begun;
  return ProvideSet(flags, folder, std::move(server));
}

// A new authority would sign certificates that the running servers refuse.
Status CheckHasAuthority(const CertsFolder& folder) {
  if (folder.authority().Exists()) return Status::Ok();
  return {ErrorCode::kNotFound,
          "--join: " + folder.authority().path() +
              "/ca.crt is missing; give --out the folder that has the cluster's authority"};
}

void SayHowToJoin(const CertsFolder& folder, const std::string& name) {
  std::printf(
      "\nCopy %s to the new server. It is for one disk, whose id it names. Then:\n"
      "  lockd join --dir DATA --name %s --peer HOST:PORT --client HOST:PORT --tls %s \\\n"
      "      --endpoints HOST:PORT --auth-file ADMIN_TOKEN\n"
      "In place of a member, say --replace and its name, and leave out what stays the same.\n",
      folder.joiner(name).c_str(), name.c_str(), folder.joiner(name).c_str());
}

// A server starts only with the certificate of its own node id, and a name may have had several.
void SayWhoGetsWhich(const std::vector<CertifiedParty>& parties, const CertifiedMembers& members) {
  if (std::ranges::none_of(parties, &CertifiedParty::has_joined)) return;
  std::puts("");
  for (const CertifiedParty& party : parties) {
    if (party.name.empty()) continue;
    const char* const name = party.name.c_str();
    const std::string node = ShortText(party.who.node);
    if (members && IsAmong(*members, party.who.node)) {
      std::printf("%s (node %s) gets %s\n", name, node.c_str(), party.folder.c_str());
    } else if (members) {
      std::printf("No member gets %s: node %s is still to join, or was removed\n",
                  party.folder.c_str(), node.c_str());
    } else if (party.has_joined) {
      std::printf("%s gets %s, and no other folder of its name, if it has joined as node %s\n",
                  name, party.folder.c_str(), node.c_str());
    }
  }
}

void SayWhoMayBeMissing() {
  std::puts(
      "\nIf servers have been added, replaced or moved since `lockd genesis`, run this again with\n"
      "--endpoints or LOCK_ENDPOINTS, so that each gets the certificate that it needs.");
}

void SayWhatComesNext(const CertsFlags& flags, const CertsFolder& folder, const ClusterNode& node,
                      const std::string& set) {
  const std::string client =
      flags.users.empty() ? folder.trust() : folder.user(flags.users.front());
  std::printf(
      "\nNew certificates last %u days. Before they end, run this again with --renew.\n"
      "Keep %s/ca.key secret and off the servers: whoever has it can make any certificate.\n"
      "Copy each server's folder to that server, for the account that runs lockd. Then:\n"
      "  lockd run --cluster %s --dir DATA --tls %s%s\n"
      "Give each user that user's folder. With --access, a client with a token needs only %s. "
      "Then:\n"
      "  lockctl --endpoints %s --tls %s status\n",
      flags.days, folder.authority().path().c_str(), flags.cluster_file.c_str(), set.c_str(),
      flags.users.empty() ? " --access FILE" : "", folder.trust().c_str(),
      ShortText(node.client).c_str(), client.c_str());
}

}  // namespace

ExitCode Certs(const CertsFlags& flags) {
  if (Status named = CheckNames(flags); !named.ok()) {
    Complain(named);
    return ExitCode::kUsage;
  }
  const auto file = ReadClusterFile(flags.cluster_file);
  if (!file) return Complain(file.error());
  const CertsFolder folder(flags.out.substr(0, flags.out.find_last_not_of('/') + 1));
  const auto members = FindMembers(flags, file->cluster);
  if (!members) return Complain(members.error().Annotate("ask who the members are"));
  const auto parties = PlanParties(flags, folder, *file, *members);
  if (!parties) return Complain(parties.error());
  if (Status one = CheckOneAuthority(folder, *parties); !one.ok()) return Complain(one);
  if (Status has = flags.joiners.empty() ? Status::Ok() : CheckHasAuthority(folder); !has.ok())
    return Complain(has);
  const auto is_new = folder.Prepare();
  if (!is_new) return Complain(is_new.error());
  Report(*is_new ? "made" : "kept", folder.authority().path());
  for (const CertifiedParty& party : *parties) {
    if (Status provided = ProvideSet(flags, folder, party); !provided.ok())
      return Complain(provided);
  }
  for (const std::string& joiner : flags.joiners) {
    if (Status provided = ProvideJoiner(flags, folder, file->cluster, ParseJoiner(joiner));
        !provided.ok())
      return Complain(provided);
  }
  const auto had_trust = folder.ProvideTrust(flags.renew);
  if (!had_trust) return Complain(had_trust.error());
  Report(*had_trust ? "kept" : "made", folder.trust());
  if (!flags.joiners.empty()) {
    SayHowToJoin(folder, ParseJoiner(flags.joiners.front()).name);
    return ExitCode::kOk;
  }
  SayWhoGetsWhich(*parties, *members);
  if (*is_new && !members->has_value()) SayWhoMayBeMissing();
  SayWhatComesNext(flags, folder, members->value_or(file->nodes).front(), parties->front().folder);
  return ExitCode::kOk;
}

}  // namespace lockservice
