// status: what each server says of itself.
#include <algorithm>
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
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
server can be checked with its own address alone.
CHOSEN is how far the server knows the log, and APPLIED the number of the last command that it has
carried out. After a restore, these numbers begin high. LOG is the log's size, and its share of
--log-max. Servers with an access file tell these numbers only to administrators.)",
    .examples = R"(lockctl status
lockctl --endpoints 127.0.0.1:7201 status >/dev/null || echo "this server is not well")",
    .exit_codes =
        R"(0 there is a leader; 64 usage; 69 no server answers; 75 they answer, but have no leader;
77 no permission)",
};

constexpr paxos::Duration kStatusPatience = std::chrono::seconds{2};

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
    return status() == nullptr && Trouble().find(kForbidden) != std::string::npos;
  }
  [[nodiscard]] bool has_leader() const {
    return status() != nullptr && (status()->role == "leader" || status()->leader.has_value());
  }

  [[nodiscard]] bool lacks_details() const { return status() != nullptr && !status()->has_details; }

  [[nodiscard]] std::vector<std::string> Row() const {
    const StatusResult* s = status();
    if (s == nullptr)
      return {endpoint_, "-", is_refused() ? "refused" : "unreachable",
              Printable(Trouble()) + PortHint(Trouble())};
    const std::string leader = s->leader_address.empty() ? "none" : Printable(s->leader_address);
    if (!s->has_details)
      return {endpoint_, Printable(s->name), Printable(s->role), leader, "-", "-", "-", "-", "-"};
    return {endpoint_, Printable(s->name),          Printable(s->role),
            leader,    ShortText(s->chosen_prefix), ShortText(s->applied),
            LogOf(*s), std::to_string(s->sessions), std::to_string(s->connections)};
  }

  [[nodiscard]] json::value ToJson() const {
    const StatusResult* s = status();
    if (s == nullptr)
      return json::object{{"endpoint", endpoint_}, {"reachable", false}, {"error", Trouble()}};
    json::object object = {{"endpoint", endpoint_}, {"reachable", true}};
    AddId(object, "node", s->node.value());
    AddText(object, "name", s->name);
    AddText(object, "role", s->role);
    AddText(object, "leader_address", s->leader_address);
    if (!s->has_details) return object;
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
  std::optional<CallResult> result_;
  ClientLoop loop_;
};

using Probes = std::vector<std::unique_ptr<Probe>>;

void Print(const Settings& settings, const Probes& probes) {
  if (settings.format == OutputFormat::kJson) {
    json::array servers;
    for (const auto& probe : probes) servers.push_back(probe->ToJson());
    return PrintJson(servers);
  }
  std::vector<std::vector<std::string>> rows = {{"ENDPOINT", "NAME", "ROLE", "LEADER", "CHOSEN",
                                                 "APPLIED", "LOG", "SESSIONS", "CONNECTIONS"}};
  for (const auto& probe : probes) rows.push_back(probe->Row());
  std::fputs(Table(rows).c_str(), stdout);
  if (std::none_of(probes.begin(), probes.end(), [](const auto& p) { return p->lacks_details(); }))
    return;
  std::fflush(stdout);
  Say("the servers tell the numbers only to a user with the right to administer; give such a "
      "user's credentials with --auth-file or --tls");
}

int ShowStatus(const Settings& settings) {
  paxos::net::Runtime runtime;
  Probes probes;
  for (const std::string& endpoint : settings.endpoints)
    probes.push_back(std::make_unique<Probe>(runtime, endpoint, settings.identity));
  const auto all = [&probes](auto predicate) {
    return std::all_of(probes.begin(), probes.end(),
                       [&](const auto& probe) { return predicate(*probe); });
  };
  runtime.RunUntil([&] { return all([](const Probe& p) { return p.is_done(); }); },
                   2 * kStatusPatience);
  Print(settings, probes);
  if (all([](const Probe& p) { return p.status() == nullptr; })) {
    if (all([](const Probe& p) { return !p.is_refused(); }))
      return Fail(ExitCode::kUnreachable, "no server answers");
    return Fail(ExitCode::kNotPermitted, "not permitted: no server admits this client");
  }
  if (all([](const Probe& p) { return !p.has_leader(); }))
    return Fail(ExitCode::kTryLater, "none of these servers leads or knows a leader");
  return 0;
}

}  // namespace

Command StatusCommand() {
  Command command(kStatusHelp);
  command.Does(ShowStatus);
  return command;
}

}  // namespace lockservice
