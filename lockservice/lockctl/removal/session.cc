// session: the sessions and leases of all clients, and how to end them.
#include <arpa/inet.h>

#include <cstdio>
#include <memory>

#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/origin_report.h"
#include "lockservice/lockctl/removal/pages.h"
#include "lockservice/lockctl/taking/session_calls.h"
#include "lockservice/objects/leases/upkeep.h"

namespace lockservice {
namespace {

constexpr CommandHelp kSessionHelp = {
    .name = "session",
    .summary = "List or end the sessions and leases of any client",
    .usage = "ls|end [OPTION...] [ID]",
    .text =
        R"(For administrators. ID is the number that lockctl shows, and not the one of etcd or Consul. A native
session shows its user once it has asked for a lock, and one of ZooKeeper only with a certificate. The
servers have a few native sessions of their own. LOCKS counts holds and waits.
end frees a session's locks and deletes its keys, and its client is not asked. So stop that client
first; `lockctl break` is the safe way to take a lock from one that runs. A lease ends as if it had
expired, with its lock-delay, and durable locks stay. So do the values that Redis scripts keep beside
their locks, such as counters. Without --force, end keeps the sessions that have locks or keys.)",
    .examples = R"(lockctl session ls --door etcd
lockctl session end 4711
lockctl session end --door etcd --user ci      all that this user has leaked)",
    .exit_codes =
        R"(0 done; 1 there is no such ID, or some are kept; 64 usage; 69 no server answers; 75 try later;
77 no permission)",
};

using ListedSession = detail::ListSessions::Item;

const char* DoorOf(const ListedSession& session) {
  return Name(session.tenant.value_or(Tenant{}).door);
}

const std::string& UserOf(const ListedSession& session) {
  return session.tenant && !session.tenant->user.empty() ? session.tenant->user
                                                         : session.origin.user;
}

struct SessionFlags {
  std::string action{};
  std::optional<std::uint64_t> id{};
  std::string door{};
  std::optional<std::string> user{};
  std::string from{};  // an address with its colon
  bool is_forced = false;

  [[nodiscard]] bool Selects(const ListedSession& session) const {
    return (!id || *id == session.id.value()) && (door.empty() || door == DoorOf(session)) &&
           (!user || *user == UserOf(session)) && session.origin.address.starts_with(from);
  }
};

struct FoundSessions {
  std::vector<ListedSession> all{};
  paxos::LogTime now{};
};

int FindSessions(Cluster& cluster, const SessionFlags& flags, FoundSessions& found) {
  const auto add = [&](const std::vector<ListedSession>& page, paxos::LogTime now) {
    for (const ListedSession& each : page)
      if (flags.Selects(each)) found.all.push_back(each);
    found.now = now;
    return 0;
  };
  if (!flags.id) return ForEachPage(cluster, detail::ListSessions{}, add);
  const auto page = AskForPage(cluster, detail::ListSessions{paxos::SessionId{*flags.id - 1}, 1});
  if (!page.view) return page.exit_code;
  add(page.view->items, page.log_time);
  if (!found.all.empty()) return 0;
  return Fail(ExitCode::kConflict, "there is no session or lease " + std::to_string(*flags.id) +
                                       (flags.door.empty() && !flags.user && flags.from.empty()
                                            ? ""
                                            : " that fits the options"));
}

void PrintSessions(const FoundSessions& found) {
  std::vector<std::vector<std::string>> rows = {
      {"ID", "DOOR", "USER", "ENDS IN", "LOCKS", "KEYS", "FROM"}};
  for (const ListedSession& each : found.all) {
    rows.push_back(
        {std::to_string(each.id.value()), DoorOf(each),
         UserOf(each).empty() ? "-" : Printable(UserOf(each)),
         each.deadline ? HumanDuration(std::max(*each.deadline, found.now) - found.now) : "never",
         std::to_string(each.locks), std::to_string(each.keys), HumanOrigin(each.origin)});
  }
  std::fputs(Table(rows).c_str(), stdout);
}

void PrintSessionsAsJson(const FoundSessions& found) {
  boost::json::array all;
  for (const ListedSession& each : found.all) {
    boost::json::object object;
    AddId(object, "session", each.id.value());
    object["door"] = DoorOf(each);
    AddText(object, "user", UserOf(each));
    object["ends_in_ms"] = nullptr;
    if (each.deadline) object["ends_in_ms"] = WholeMs(*each.deadline - found.now);
    object["locks"] = each.locks;
    object["keys"] = each.keys;
    AddOrigin(object, each.origin);
    all.push_back(std::move(object));
  }
  PrintJson(all);
}

// Ends the selected sessions of one page.
class SessionEnder {
 public:
  SessionEnder(Cluster& cluster, const SessionFlags& flags) : cluster_(cluster), flags_(flags) {}

  int End(std::vector<ListedSession> page) {
    std::erase_if(page, [&](const auto& each) { return !flags_.Selects(each) || each.id == own_; });
    if (const int exit_code = flags_.is_forced ? 0 : RevokeIdle(page); exit_code != 0)
      return exit_code;
    if (const int exit_code = flags_.is_forced ? Expire(page) : 0; exit_code != 0) return exit_code;
    const std::chrono::milliseconds patience = cluster_.settings().patience;
    std::vector<std::pair<Cluster*, CallId>> calls;
    for (const ListedSession& each : page) {
      if (each.tenant) {
        const LeaseCall close{*each.tenant, CloseLease{each.id}};
        calls.emplace_back(&cluster_, cluster_.client().Call(paxos::net::Now(), close, patience));
      } else {
        Adopt(adopter_, each.id.value(), std::nullopt);
        calls.emplace_back(&adopter_, adopter_.client().Close(paxos::net::Now(), patience));
      }
    }
    for (const auto& [cluster, call] : calls) {
      const CallResult result = cluster->Wait(call).value_or(CallError{CallFailure::kCancelled});
      if (const auto* error = std::get_if<CallError>(&result)) return cluster->Explain(*error);
      if (!std::holds_alternative<LockError>(result)) ++ended_;  // else it had ended by itself
    }
    return 0;
  }

  [[nodiscard]] int Report() const {
    PrintOutcome(
        cluster_.settings(), {{"ended", ended_}, {"kept", kept_}},
        Counted(ended_, "session") + " ended" +
            (values_ == 0 ? "" : "; " + Counted(values_, "value") + " of Redis scripts kept"));
    if (kept_ == 0) return 0;
    return Fail(
        ExitCode::kConflict,
        Counted(kept_, "session") + " with locks or keys kept: stop the client, and add --force");
  }

 private:
  template <class Action>
  std::vector<std::pair<ListedSession, CallId>> CallForEach(const std::vector<ListedSession>& all) {
    std::vector<std::pair<ListedSession, CallId>> calls;
    calls.reserve(all.size());
    for (const ListedSession& each : all)
      calls.emplace_back(each,
                         cluster_.client().Call(paxos::net::Now(), detail::CallFor(Action{each.id}),
                                                cluster_.settings().patience));
    return calls;
  }

  // Leaves in `page` what has to be closed: native sessions, and leases before the upgrade. A
  // native session loses its locks here, since a close would look like its own in their history.
  int Expire(std::vector<ListedSession>& page) {
    std::vector<ListedSession> leases;
    for (const ListedSession& each : std::exchange(page, {}))
      (each.tenant || each.locks > 0 ? leases : page).push_back(each);
    for (const auto& [lease, call] : CallForEach<detail::ExpireLease>(leases)) {
      const CallResult result = cluster_.Wait(call).value_or(CallError{CallFailure::kCancelled});
      if (const auto* error = std::get_if<CallError>(&result)) return cluster_.Explain(*error);
      const auto* expired = std::get_if<Leased>(&result);
      if (expired == nullptr || !lease.tenant) {
        page.push_back(lease);
        continue;
      }
      ended_ += expired->count;
      if (expired->count == 0 && lease.tenant->door == Door::kRedis && lease.locks == 0)
        values_ += lease.keys;
      if (expired->count == 0 && expired->lease == lease.id) ++values_;
    }
    return 0;
  }

  // Leaves in `page` the sessions that have nothing, and can take nothing any more.
  int RevokeIdle(std::vector<ListedSession>& page) {
    kept_ += std::erase_if(page, [](const auto& each) { return each.locks + each.keys > 0; });
    for (const auto& [session, call] : CallForEach<detail::RevokeIfIdle>(std::exchange(page, {}))) {
      const CallResult result = cluster_.Wait(call).value_or(CallError{CallFailure::kCancelled});
      if (const auto* error = std::get_if<CallError>(&result)) return cluster_.Explain(*error);
      const auto* revoked = std::get_if<Leased>(&result);
      if (revoked == nullptr) return Fail(ExitCode::kConflict, std::string(kNotUpgraded));
      if (revoked->count == 0)
        ++kept_;
      else if (session.deadline)
        page.push_back(session);
      else
        ++ended_;  // a lease without a TTL ends when it is revoked
    }
    return 0;
  }

  Cluster& cluster_;
  const SessionFlags& flags_;
  const std::optional<paxos::SessionId> own_ = cluster_.client().session();
  Cluster adopter_{cluster_.settings()};  // a native session is closed from within
  std::uint64_t ended_ = 0;
  std::uint64_t kept_ = 0;
  std::uint64_t values_ = 0;  // that belong to no one client, and so stay with their leases
};

int EndSessions(Cluster& cluster, const SessionFlags& flags) {
  SessionEnder ender(cluster, flags);
  FoundSessions one;
  const auto end = [&](const auto& page, paxos::LogTime /*now*/) { return ender.End(page); };
  int exit_code = flags.id ? FindSessions(cluster, flags, one)
                           : ForEachPage(cluster, detail::ListSessions{}, end);
  if (exit_code == 0) exit_code = ender.End(one.all);
  return exit_code != 0 ? exit_code : ender.Report();
}

int UseSessions(const Settings& settings, const SessionFlags& flags) {
  if (flags.action == "end") {
    if (flags.id || flags.user || !flags.from.empty() ||
        (!flags.door.empty() && flags.door != "native"))
      return WithOwnSession(settings,
                            [&](Cluster& cluster) { return EndSessions(cluster, flags); });
    return Fail(ExitCode::kUsage,
                "session end: say an ID, --user, --from, or a --door other than native");
  }
  if (flags.is_forced) return Fail(ExitCode::kUsage, "session ls: --force is for end");
  Cluster cluster(settings);
  FoundSessions found;
  if (const int exit_code = FindSessions(cluster, flags, found); exit_code != 0) return exit_code;
  settings.format == OutputFormat::kJson ? PrintSessionsAsJson(found) : PrintSessions(found);
  return 0;
}

}  // namespace

Command SessionsCommand() {
  Command command(kSessionHelp);
  const auto flags = std::make_shared<SessionFlags>();
  command.AddOperand("ACTION", "ls or end", ChoiceInto(flags->action, {"ls", "end"}));
  command.AddOptionalOperand("ID", "Only this session or lease", [flags](const std::string& word) {
    return NumberInto(flags->id.emplace())(word);
  });
  Options& options = command.options();
  options.Add("--door", "Only those of native, redis, http, etcd, consul or zookeeper",
              ChoiceInto(flags->door, {"native", "redis", "http", "etcd", "consul", "zookeeper"}));
  options.Add("--user", "Only those of this user", [flags](const std::string& word) {
    flags->user = word;
    return word.empty() ? BadWord("is empty") : paxos::Status::Ok();
  });
  options.Add("--from", "Only those of this IP address", [flags](const std::string& word) {
    in6_addr parsed{};
    const bool is_v6 = ::inet_pton(AF_INET6, word.c_str(), &parsed) == 1;
    flags->from = (is_v6 ? "[" + word + "]" : word) + ":";
    if (is_v6 || ::inet_pton(AF_INET, word.c_str(), &parsed) == 1) return paxos::Status::Ok();
    return BadWord("is not an IP address without a port");
  });
  options.AddFlag("--force", "Also end those with locks or keys",
                  [flags] { flags->is_forced = true; });
  command.Does([flags](const Settings& settings) { return UseSessions(settings, *flags); });
  return command;
}

}  // namespace lockservice
