// certs: issues and renews certificates.
#include "net/service/certificates.h"

#include <map>
#include <memory>
#include <utility>

#include "cli/quoratectl/quoratectl.h"
#include "net/tls/certified.h"
#include "service/files/authority_folder.h"

namespace paxos::cli {
namespace {

constexpr CommandHelp kCertsHelp = {
    .name = "certs",
    .summary = "Issue or renew certificates",
    .usage = "host|user|founder|joiner NAME... --dir DIR (--groups LIST | --cluster NAME)",
    .text =
        R"(Writes the folder DIR/NAME for each name, to be given as the option tls. The first call makes
the authority, whose key must stay off the servers. The user admin may use this tool. Hosts and
their users take --groups. The founders, joiners and users of a lone service take --cluster. A
certificate is valid for two years, and the same command renews it. No server is asked.)",
    .examples = R"(quoratectl certs host a b c --dir tls --groups 'shard-*'
quoratectl certs user admin shop --dir tls --groups 'shard-*'
quoratectl certs founder a b c --dir tls --cluster shop)",
    .exit_codes =
        R"(0 issued; 1 the folder or the name is taken; 64 usage; 74 a file cannot be written; 78 wrong
name)",
};

struct CertificateWords {
  std::string holder{};
  std::vector<std::string> names{};
  std::string folder{};
  service::CertificateRequest request{};
};

int IssueAll(const Words& words, const CertificateWords& given) {
  using enum service::Holder;
  const std::map<std::string, service::Holder> holders{
      {"host", kHost}, {"user", kUser}, {"founder", kFounder}, {"joiner", kJoiner}};
  service::CertificateRequest request = given.request;
  request.holder = holders.at(given.holder);
  if (request.groups.empty() == request.cluster.empty())
    return Fail(ExitCode::kUsage,
                "certs: say either --groups, for hosts and their users, or --cluster");
  if (request.authority.empty()) request.authority = given.folder + "/authority";
  for (const std::string& name : given.names) {
    if (name == "authority" || name.starts_with('.') || name.find('/') != std::string::npos)
      return Fail(ExitCode::kConfig,
                  "\"" + name + "\" cannot be the name of a folder beside the authority");
    const bool is_in_certificate = request.holder == kHost || request.holder == kUser;
    if (is_in_certificate && !net::IsCertifiableUser(name))
      return Fail(ExitCode::kConfig, "no certificate can name \"" + Printable(name) +
                                         "\": a name has up to 64 letters, digits and . _ - @, and "
                                         "begins with a letter or a digit");
  }
  bool is_authority_new = !service::detail::IsThere(request.authority + "/ca.crt");
  boost::json::array all;
  std::string text;
  for (const std::string& name : given.names) {
    request.name = name;
    request.folder = given.folder + "/" + name;
    if (const Status issued = IssueCertificate(request); !issued.ok()) return FailWith(issued);
    if (std::exchange(is_authority_new, false)) Say("made a new authority in " + request.authority);
    all.push_back(boost::json::object{{"name", AsUtf8(name)}, {"folder", AsUtf8(request.folder)}});
    text += "issued " + Printable(request.folder) + "\n";
  }
  return Print(words, boost::json::object{{"certificates", all}}, text);
}

}  // namespace

void AddCertificateCommand(AdminCommands& commands) {
  const auto given = std::make_shared<CertificateWords>();
  AdminCommand& command = commands.emplace_back(kCertsHelp);
  command.AddOperand("KIND", "host, user, founder or joiner",
                     ChoiceInto(given->holder, {"host", "user", "founder", "joiner"}));
  command.AddOperand("NAME", "Of the host, user or server", NamesInto(given->names));
  command.RepeatsLastOperand();
  Options& options = command.options();
  options.AddRequired("--dir", "Where the folders go", NameInto(given->folder));
  options.Add("--groups", "Names of groups, or their beginnings and a star, with commas",
              NamesInto(given->request.groups));
  options.Add("--cluster", "The name of a lone service's cluster",
              NameInto(given->request.cluster));
  options.Add("--authority", "The authority's folder (default DIR/authority)",
              NameInto(given->request.authority));
  command.Does([given](const Words& words) { return IssueAll(words, *given); });
}

}  // namespace paxos::cli
