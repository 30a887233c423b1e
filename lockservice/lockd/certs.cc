#include "lockservice/lockd/certs.h"

#include <cstdio>
#include <set>
#include <sstream>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/certs_folder.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/new_disk.h"
#include "lockservice/program.h"
#include "storage/files/file_system.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Certified;

namespace {

// A server or a user.
struct CertifiedParty {
  std::string folder{};
  Certified who{};
  std::set<std::string> hosts{};
};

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

paxos::Result<CertifiedParty> PlanServer(const CertsFlags& flags, const CertsFolder& folder,
                                         paxos::ClusterId cluster, const ClusterNode& node) {
  if (node.name == "." || node.name == "..")
    return Status(ErrorCode::kInvalidArgument, "no folder can have the name of node " + node.name);
  CertifiedParty server{
      .folder = folder.server(node.name),
      .who = {.cluster = cluster, .role = Certified::Role::kServer, .node = node.id}};
  std::vector<std::string> hosts = flags.hosts;
  hosts.insert(hosts.end(), {node.peer.host, node.client.host, "localhost", "127.0.0.1", "::1"});
  for (const std::string& host : hosts) {
    const auto named = paxos::net::CertifiableHost(host);
    if (!named) return named.error().Annotate("node " + node.name);
    server.hosts.insert(*named);
  }
  return server;
}

CertifiedParty JoinerParty(const CertsFlags& flags, const std::string& set,
                           paxos::ClusterId cluster, paxos::NodeId node) {
  CertifiedParty server{set,
                        {.cluster = cluster, .role = Certified::Role::kServer, .node = node},
                        {"localhost", "127.0.0.1", "::1"}};
  for (const std::string& host : flags.hosts)
    server.hosts.insert(*paxos::net::CertifiableHost(host));
  return server;
}

// Users and joiners of earlier runs are included, so that --renew forgets nobody.
paxos::Result<std::vector<CertifiedParty>> PlanParties(const CertsFlags& flags,
                                                       const CertsFolder& folder,
                                                       const ClusterFile& file) {
  std::vector<CertifiedParty> parties;
  for (const ClusterNode& node : file.nodes) {
    const auto server = PlanServer(flags, folder, file.cluster, node);
    if (!server) return server.error();
    parties.push_back(*server);
  }
  for (const auto& [set, node] : folder.ListJoiners())
    parties.push_back(JoinerParty(flags, set, file.cluster, node));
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
    if (!folder.IsOfAnotherAuthority(party.folder)) continue;
    return {ErrorCode::kInvalidArgument,
            party.folder + "/tls.crt was not signed by the authority in " + folder.authority() +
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
  if (Status works = folder.Check(party.folder, party.who); !works.ok())
    return {works.code(), works.message() + ". With --renew, all certificates are issued anew"};
  for (const std::string& host : CertsFolder::HostsOf(party.folder)) party.hosts.erase(host);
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
  for (const std::string& host : CertsFolder::HostsOf(party.folder)) party.hosts.insert(host);
  Status issued = folder.Issue(party.folder, {.who = party.who,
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
  CertifiedParty server = JoinerParty(flags, folder.joiner(order.name), cluster, node);
  for (const std::string& host : order.hosts)
    server.hosts.insert(*paxos::net::CertifiableHost(host));
  const bool has_joined_before = CertsFolder::IsComplete(server.folder);
  for (const std::string& host :
       CertsFolder::HostsOf(has_joined_before ? server.folder : folder.server(order.name)))
    server.hosts.insert(host);
  if (Status begun = folder.BeginJoiner(order.name, node); !begun.ok()) return begun;
  return ProvideSet(flags, folder, std::move(server));
}

// A new authority would sign certificates that the running servers refuse.
Status CheckHasAuthority(const CertsFolder& folder) {
  if (paxos::storage::Exists(folder.authority() + "/ca.crt").value_or(true)) return Status::Ok();
  return {ErrorCode::kNotFound,
          "--join: " + folder.authority() +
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

void SayWhatComesNext(const CertsFlags& flags, const CertsFolder& folder, const ClusterNode& node) {
  const std::string client =
      flags.users.empty() ? folder.trust() : folder.user(flags.users.front());
  std::printf(
      "\nNew certificates last %u days. Before they end, run this again with --renew.\n"
      "Keep %s/ca.key secret and off the servers: whoever has it can make any certificate.\n"
      "Copy each server's folder to that server, for the account that runs lockd. Then:\n"
      "  lockd run --cluster %s --dir DATA --tls %s\n"
      "Give each user that user's folder. A client without a certificate needs only %s. Then:\n"
      "  lockctl --endpoints %s --tls %s status\n",
      flags.days, folder.authority().c_str(), flags.cluster_file.c_str(),
      folder.server(node.name).c_str(), folder.trust().c_str(), ShortText(node.client).c_str(),
      client.c_str());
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
  const auto parties = PlanParties(flags, folder, *file);
  if (!parties) return Complain(parties.error());
  if (Status one = CheckOneAuthority(folder, *parties); !one.ok()) return Complain(one);
  if (Status has = flags.joiners.empty() ? Status::Ok() : CheckHasAuthority(folder); !has.ok())
    return Complain(has);
  const auto is_new = folder.Prepare();
  if (!is_new) return Complain(is_new.error());
  Report(*is_new ? "made" : "kept", folder.authority());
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
  if (flags.joiners.empty())
    SayWhatComesNext(flags, folder, file->nodes.front());
  else
    SayHowToJoin(folder, ParseJoiner(flags.joiners.front()).name);
  return ExitCode::kOk;
}

}  // namespace lockservice
