// What people write: cluster files, rules, certificates, guard files, the words of command lines,
// and scripts.
#include "lockservice/access/rules.h"
#include "lockservice/arguments.h"
#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/guard/marks.h"
#include "lockservice/lockctl/values/script.h"
#include "net/loop/address.h"
#include "net/tls/authority.h"
#include "net/tls/x509.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

void RunClusterFile(std::string_view text) {
  const auto file = lockservice::ParseClusterFile(text);
  if (file.has_value()) PAXOS_CHECK("FUZZ", *lockservice::ParseClusterFile(ToJson(*file)) == *file);
}

Seeds ClusterFiles() {
  const std::string node = R"({"name": "n1", "id": 7, "peer": "a:1", "client": "[::1]:2"})";
  const std::string plain = R"({"format": 1, "cluster": 5, "alpha": 64, "nodes": [)" + node + "]}";
  return {plain,
          "\xef\xbb\xbf// ours\n{\"format\": 2, /* restored */ \"cluster\": 5, \"alpha\": 1,\r\n"
          "\"epoch\": 3, \"backup\": 4711, \"nodes\": [" +
              node + ",],}"};
}

Seeds RulesFiles() {
  return {
      R"({"anonymous": {"read": ["p/"]}, "users": [{"name": "ci", "tokens": ["sha256:)" +
      std::string(64, 'a') +
      R"("], "take": ["j/"], "break": [""]}, {"name": "ops", "certificate": true, "administer": true},]})"};
}

// OpenSSL reads the certificate, and we read the names in it.
void RunCertificate(std::string_view text) {
  const auto named = paxos::net::ParseCertifiedUri(text);
  PAXOS_CHECK("FUZZ", !named || paxos::net::ParseCertifiedUri(UriOf(*named)) == named);
  const auto certificates = paxos::net::ParseCertificates(text);
  if (!certificates.has_value()) return;
  static_cast<void>(paxos::net::CertifiedBy(*certificates->front()));
  static_cast<void>(paxos::net::HostsNamedBy(*certificates->front()));
  static_cast<void>(paxos::net::ExpiryOf(*certificates->front()));
}

Seeds CertificateTexts() {
  const paxos::net::Certified user{.cluster = paxos::ClusterId{7}, .user = "billing"};
  const auto issued =
      IssueCertificate(*paxos::net::MakeAuthority({}), {user, {"a.example", "::1"}});
  return {UriOf(user), "quorate://cluster/7/server/2", issued->certificate};
}

void RunGuardFile(std::string_view text) {
  static_cast<void>(lockservice::ParseGuardFile(text));
  const auto marks = lockservice::ParseGuardMarks(text);
  if (marks.has_value())
    PAXOS_CHECK("FUZZ",
                *lockservice::ParseGuardMarks(lockservice::GuardMarksText(*marks)) == *marks);
}

Seeds GuardFiles() {
  return {lockservice::GuardFileText(lockservice::Token{7}),
          ReadTreeFile("tests/lockservice/guard/format2.mark")};
}

void RunWord(std::string_view word) {
  const auto duration = lockservice::ParseDuration(word);
  PAXOS_CHECK("FUZZ", !duration.has_value() || duration->count() >= 0);
  static_cast<void>(lockservice::ParseNumber(word));
  static_cast<void>(lockservice::ParseEndpoints(word));
  const auto address = paxos::net::ParseAddress(word);
  if (address.has_value())
    PAXOS_CHECK("FUZZ", *paxos::net::ParseAddress(ShortText(*address)) == *address);
}

Seeds Words() { return {"1h30m", "1.5s", "500ms", "0x2a", "[::1]:7400", "a:1, db.example:2"}; }

void RunScript(std::string_view script) {
  lockservice::ScriptParser parser;
  for (Input lines(script); !lines.empty();) {
    const std::string_view line = lines.Take(script.find('\n'));
    lines.Take(1);
    script.remove_prefix(std::min(script.size(), line.size() + 1));
    if (!parser.Parse(line).has_value()) return;
  }
  static_cast<void>(parser.Finish());
}

Seeds Scripts() {
  return {
      "# a transfer\nbegin\nacquire a nowait\nacquire 'b c' shared\nget a\nif-version a 3\n"
      "if-held b 7\nset a \"x\\n y\"\nadd n -5\ndelete b\ncommit\nbegin\ndiscard\n"};
}

}  // namespace

std::vector<Target> TextTargets() {
  return {{"cluster_file", RunClusterFile, ClusterFiles},
          {"rules", [](std::string_view text) { static_cast<void>(lockservice::ParseRules(text)); },
           RulesFiles},
          {"certificate", RunCertificate, CertificateTexts},
          {"guard_file", RunGuardFile, GuardFiles},
          {"words", RunWord, Words},
          {"script", RunScript, Scripts}};
}

}  // namespace fuzz
