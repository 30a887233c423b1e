// status: what each server says of itself.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <span>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/members/report.h"
#include "lockservice/lockctl/members/roster.h"
#include "lockservice/server/log_share.h"

namespace lockservice {

namespace json = boost::json;

namespace {

constexpr CommandHelp kStatusHelp = {
    .name = "status",
    .summary = "What each server says of itself",
    .usage = "",
    .text =
        R"(Asks each of the servers by itself. It succeeds if one of them leads or knows who does, so that a
server can be checked with its own address alone. Once the members of the cluster have changed,
those that the endpoints lack are shown too, below them. They do not count for the exit code.
CHOSEN is how far the server knows the log, and APPLIED the number of the last command that it has
carried out. The latter begins high in a new cluster. LOG is the log's size, and its share of
--log-max. Servers with an access file tell these numbers only to administrators. VERDICT is the
state of its health. The reason and the next step follow on stderr.)",
    .examples = R"(lockctl status
lockctl --endpoints 127.0.0.1:7201 status >/dev/null || echo "this server is not well")",
    .exit_codes =
        R"(0 there is a leader; 64 usage; 69 no server answers; 75 they answer, but have no leader;
77 no permission)",
};

constexpr paxos::Duration kStatusPatience = std::chrono::seconds{2};
constexpr const char* kWithoutMajority =
    ". Start the servers that are down. If a majority of the disks is gone for good, `lockd "
    "salvage` saves what is left for a new cluster";
constexpr const char* kNoMember = "no-member";

enum class StatusScope : std::uint8_t { kMembersIfChanged, kMembers, kEndpoints };

// One server, asked by a client that knows no other.
class Probe final : private ClientEvents {
 public:
  Probe(paxos::net::Runtime& runtime, const std::string& endpoint, const ClientIdentity& identity)
      : endpoint_(endpoint), loop_(runtime, ClientOptionsFor({endpoint}), *this, identity) {
    loop_.client().Status(paxos::net::Now(), kStatusPatience);
  }

  // One attempt tells enough of a server that cannot be reached.
  [[nodiscard]] bool is_done() const { return result_ || !loop_.last_trouble().empty(); }
  [[nodiscard]] const StatusResult* status() const {
    return result_ ? std::get_if<StatusResult>(&*result_) : nullptr;
  }
  [[nodiscard]] bool is_refused() const {
    const auto* error = result_ ? std::get_if<CallError>(&*result_) : nullptr;
    if (error != nullptr && IsForbidden(*error)) return true;
    return status() == nullptr && loop_.last_failure().code() == paxos::ErrorCode::kNotPermitted;
  }
  [[nodiscard]] bool has_leader() const {
    return status() != nullptr && (status()->role == "leader" || status()->leader.has_value());
  }

  [[nodiscard]] bool Is(const paxos::MemberInfo& member) const {
    return status() != nullptr ? status()->node == member.node : endpoint_ == member.client_address;
  }
  // What the cluster says of this server; null if it is no member.
  void Compare(const paxos::MemberInfo* member) {
    membership_ = member != nullptr ? ShortText(member->role) : kNoMember;
    if (member != nullptr) name_ = member->name;
  }

  [[nodiscard]] bool lacks_details() const { return status() != nullptr && !status()->has_details; }

  [[nodiscard]] std::vector<std::string> Row() const {
    const StatusResult* s = status();
    if (s == nullptr)
      return {Printable(endpoint_), name_.empty() ? "-" : Printable(name_),
              is_refused() ? "refused" : "unreachable",
              Printable(Trouble()) + PortHint(loop_.last_failure()) +
                  (membership_ == kNoMember ? " (no member has this address)" : "")};
    const bool is_plain = membership_.empty() || membership_ == "voter" || s->role != "follower";
    const std::string role = is_plain ? Printable(s->role) : membership_;
    const std::string leader = s->leader_address.empty() ? "none" : Printable(s->leader_address);
    const std::string verdict = s->verdict ? ShortText(s->verdict->state) : "-";
    if (!s->has_details)
      return {endpoint_, Printable(s->name), role, leader, "-", "-", "-", "-", "-", verdict};
    return {endpoint_, Printable(s->name),          role,
            leader,    ShortText(s->chosen_prefix), ShortText(s->applied),
            LogOf(*s), std::to_string(s->sessions), std::to_string(s->connections),
            verdict};
  }

  [[nodiscard]] json::value ToJson() const {
    const StatusResult* s = status();
    json::object object = {{"endpoint", endpoint_}, {"reachable", s != nullptr}};
    if (!membership_.empty()) object["membership"] = membership_;
    if (s == nullptr) {
      if (!name_.empty()) AddText(object, "name", name_);
      object["error"] = Trouble();
      return object;
    }
    AddId(object, "node", s->node.value());
    AddText(object, "name", s->name);
    AddText(object, "role", s->role);
    AddText(object, "leader_address", s->leader_address);
    if (s->verdict) object["verdict"] = VerdictToJson(*s->verdict);
    if (!s->has_details) return object;
    if (s->whole) object["fields"] = paxos::cli::FieldsToJson(*s->whole);
    object["promised_round"] = s->promised.round;
    object["chosen_prefix"] = s->chosen_prefix.value();
    object["applied"] = s->applied.value();
    object["durable"] = s->durable.value();
    object["log_bytes"] = s->log_bytes;
    object["sessions"] = s->sessions;
    object["connections"] = s->connections;
    if (s->log_bytes_max > 0) {  // a server before snapshots does not say
      object["log_bytes_max"] = s->log_bytes_max;
      object["snapshot"] = s->snapshot.value();
    }
    return object;
  }

 private:
  // "340 KiB (2 %)": of what it may take.
  [[nodiscard]] static std::string LogOf(const StatusResult& s) {
    const std::string size = std::to_string(s.log_bytes / 1024) + " KiB";
    if (s.log_bytes_max == 0) return size;
    return size + " (" + std::to_string(PercentOf(s.log_bytes, s.log_bytes_max)) + " %)";
  }

  [[nodiscard]] std::string Trouble() const {
    const auto* error = result_ ? std::get_if<CallError>(&*result_) : nullptr;
    if (error != nullptr && IsForbidden(*error)) return error->message;
    return loop_.last_trouble().empty() ? "it does not answer" : loop_.last_trouble();
  }
  void OnCompletion(const Completion& completion) override { result_ = completion.result; }

  std::string endpoint_;
  std::string name_;        // as the cluster says, if it was asked
  std::string membership_;  // the same
  std::optional<CallResult> result_;
  ClientLoop loop_;
};

using Probes = std::vector<std::unique_ptr<Probe>>;

void PrintFields(const Probes& probes) {
  for (const auto& probe : probes) {
    const StatusResult* status = probe->status();
    if (status == nullptr) continue;
    std::printf(
        "\n# %s\n%s", Printable(status->name).c_str(),
        status->whole ? StatusToText(*status->whole).c_str() : "it does not tell its fields\n");
  }
}

void Print(const Settings& settings, const Probes& probes, bool is_long) {
  if (settings.format == OutputFormat::kJson) {
    json::array servers;
    for (const auto& probe : probes) servers.push_back(probe->ToJson());
    return PrintJson(servers);
  }
  std::vector<std::vector<std::string>> rows = {{"ENDPOINT", "NAME", "ROLE", "LEADER", "CHOSEN",
                                                 "APPLIED", "LOG", "SESSIONS", "CONNECTIONS",
                                                 "VERDICT"}};
  for (const auto& probe : probes) rows.push_back(probe->Row());
  std::fputs(Table(rows).c_str(), stdout);
  if (is_long) PrintFields(probes);
  for (const auto& probe : probes) {
    const StatusResult* status = probe->status();
    if (status != nullptr && status->verdict) SayVerdict(status->name, *status->verdict);
  }
  if (std::none_of(probes.begin(), probes.end(), [](const auto& p) { return p->lacks_details(); }))
    return;
  std::fflush(stdout);
  Say("the servers tell the numbers only to a user with the right to administer; give such a "
      "user's credentials with --auth-file or --tls");
}

void AwaitProbes(paxos::net::Runtime& runtime, const Probes& probes) {
  runtime.RunUntil([&] { return std::ranges::all_of(probes, &Probe::is_done); },
                   2 * kStatusPatience);
}

// None: no server has answered, or they are too old to say, or the scope does not ask for them.
std::optional<MembersResult> MembersToShow(const Settings& settings, const Probes& probes,
                                           StatusScope scope) {
  MembersCall call = MembersCallFor(settings);
  call.patience = {};
  call.endpoints.clear();
  for (std::size_t i = 0; i < probes.size(); ++i) {
    if (probes[i]->status() != nullptr) call.endpoints.push_back(settings.endpoints[i]);
  }
  if (scope == StatusScope::kEndpoints || call.endpoints.empty()) return std::nullopt;
  const paxos::Result<MembersResult> first = AskServerForMembers(call);
  if (!first.has_value()) return std::nullopt;
  if (first->members.version == 0 && scope == StatusScope::kMembersIfChanged) return std::nullopt;
  return AskMembers(call).value_or(*first);
}

void ProbeOtherMembers(paxos::net::Runtime& runtime, ClientIdentity identity,
                       const MembersResult& cluster, Probes& probes) {
  identity.cluster = cluster.cluster;
  for (const auto& probe : probes) probe->Compare(nullptr);
  for (const paxos::MemberStatus& each : cluster.members.members) {
    const paxos::MemberInfo& member = each.member;
    const auto is_it = [&](const auto& probe) { return probe->Is(member); };
    if (std::ranges::none_of(probes, is_it) && !member.client_address.empty())
      probes.push_back(std::make_unique<Probe>(runtime, member.client_address, identity));
    for (const auto& probe : probes) {
      if (is_it(probe)) probe->Compare(&member);
    }
  }
  AwaitProbes(runtime, probes);
}

int JudgeStatus(std::span<const std::unique_ptr<Probe>> probes) {
  if (std::ranges::none_of(probes, [](const auto& p) { return p->status() != nullptr; })) {
    if (std::ranges::none_of(probes, &Probe::is_refused))
      return Fail(ExitCode::kUnreachable, std::string("no server answers") + kWithoutMajority);
    return Fail(ExitCode::kNotPermitted, "not permitted: no server admits this client");
  }
  if (std::ranges::any_of(probes, &Probe::has_leader)) return 0;
  // Older servers may be serving, so a salvage would be wrong.
  const bool is_amid_upgrade = std::ranges::any_of(probes, [](const auto& probe) {
    const StatusResult* status = probe->status();
    return status != nullptr && status->verdict &&
           status->verdict->Has(paxos::VerdictCause::kUpgrade);
  });
  return Fail(
      ExitCode::kTryLater,
      std::string("none of these servers leads or knows a leader") +
          (is_amid_upgrade ? ", since other servers run a version that is too old for them. "
                             "See their verdicts"
                           : kWithoutMajority));
}

int ShowStatus(const Settings& settings, StatusScope scope, bool is_long) {
  paxos::net::Runtime runtime;
  Probes probes;
  for (const std::string& endpoint : settings.endpoints)
    probes.push_back(std::make_unique<Probe>(runtime, endpoint, settings.identity));
  AwaitProbes(runtime, probes);
  if (const std::optional<MembersResult> cluster = MembersToShow(settings, probes, scope))
    ProbeOtherMembers(runtime, settings.identity, *cluster, probes);
  Print(settings, probes, is_long);
  return JudgeStatus(std::span(probes).first(settings.endpoints.size()));
}

}  // namespace

Command StatusCommand() {
  Command command(kStatusHelp);
  const auto scope = std::make_shared<StatusScope>(StatusScope::kMembersIfChanged);
  command.options().AddFlag("--members", "Show all members, also if they have never changed",
                            [scope] { *scope = StatusScope::kMembers; });
  command.options().AddFlag("--no-members", "Ask and show only the endpoints",
                            [scope] { *scope = StatusScope::kEndpoints; });
  const auto is_long = std::make_shared<bool>(false);
  command.options().AddFlag("--long", "Also show all fields of each server's status",
                            [is_long] { *is_long = true; });
  command.Does([scope, is_long](const Settings& settings) {
    return ShowStatus(settings, *scope, *is_long);
  });
  return command;
}

}  // namespace lockservice
