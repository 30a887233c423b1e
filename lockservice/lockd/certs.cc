#include "lockservice/lockd/certs.h"

#include <cstdio>
#include <set>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/certs_folder.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/program.h"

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

Status CheckNames(const CertsFlags& flags) {
  if (flags.out.empty())
    return {ErrorCode::kInvalidArgument, "--out is empty; is a variable unset?"};
  for (const std::string& user : flags.users) {
    if (paxos::net::IsCertifiableUser(user)) continue;
    return {ErrorCode::kInvalidArgument, "--user \"" + user +
                                             "\": a name has 1 to 64 letters, digits and the signs "
                                             ". _ - @, and begins with a letter or a digit"};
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

// Users of earlier runs are included, so that --renew forgets nobody.
paxos::Result<std::vector<CertifiedParty>> PlanParties(const CertsFlags& flags,
                                                       const CertsFolder& folder,
                                                       const ClusterFile& file) {
  std::vector<CertifiedParty> parties;
  for (const ClusterNode& node : file.nodes) {
    const auto server = PlanServer(flags, folder, file.cluster, node);
    if (!server) return server.error();
    parties.push_back(*server);
  }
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
  const auto is_new = folder.Prepare();
  if (!is_new) return Complain(is_new.error());
  Report(*is_new ? "made" : "kept", folder.authority());
  for (const CertifiedParty& party : *parties) {
    if (Status provided = ProvideSet(flags, folder, party); !provided.ok())
      return Complain(provided);
  }
  const auto had_trust = folder.ProvideTrust(flags.renew);
  if (!had_trust) return Complain(had_trust.error());
  Report(*had_trust ? "kept" : "made", folder.trust());
  SayWhatComesNext(flags, folder, file->nodes.front());
  return ExitCode::kOk;
}

}  // namespace lockservice
