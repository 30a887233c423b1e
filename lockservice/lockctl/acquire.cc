// acquire: a lock that outlives the command, for scripts.
#include <unistd.h>

#include <cstdio>
#include <memory>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/taking/lock_options.h"
#include "lockservice/lockctl/taking/take_lock.h"

namespace lockservice {

using paxos::net::Now;

namespace {

constexpr CommandHelp kAcquireHelp = {
    .name = "acquire",
    .summary = "Take a lock for a script, until it is released",
    .usage = "[OPTION...] NAME",
    .text =
        R"(Takes a lock that outlives this command: until `lockctl release`, or until --ttl has passed without
`lockctl renew`. Prints LOCK_NAME, LOCK_SESSION, LOCK_TOKEN and LOCK_TTL_MS for a shell;
if anything goes wrong, text that fails in `eval`. With -E 0 a script goes on without the lock, and
LOCK_TOKEN is empty. For work of unknown length take `lockctl run`, which renews. With -s or
--permits it also prints LOCK_MODE and LOCK_MODE_TOKEN, with --permits LOCK_PLACES and LOCK_ALSO,
and with --durable LOCK_TAKEN_OVER.)",
    .examples = R"(l=$(lockctl acquire --ttl 5m deploy) || exit; eval "$l"
l=$(lockctl acquire -w 30 --note "$USER" deploy) || exit; eval "$l"
lockctl release --session $LOCK_SESSION --token $LOCK_TOKEN deploy)",
    .exit_codes =
        R"(0 the lock is held; 1 it is not free (-E); 64 usage; 69 no server answers; 74 the output could not
be written, and the lock is released; 75 try later; 128 + signal)",
};

std::string Quoted(const std::string& name) {
  return isatty(STDOUT_FILENO) == 0 ? ShellQuoted(name) : ShellQuotedForTerminal(name);
}

void PrintAcquired(const Settings& settings, const AcquireFlags& flags, const Client& client,
                   const Taken& taken) {
  const std::vector<std::uint32_t> places = PlacesOf(taken);
  const std::uint64_t session = client.session()->value();
  const auto ttl = client.ttl().count();
  if (settings.format == OutputFormat::kJson) {
    boost::json::object object;
    AddText(object, "name", flags.name);
    AddId(object, "session", session);
    AddId(object, "token", taken.token.value());
    object["ttl_ms"] = ttl;
    object["mode"] = ModeWord(flags.kind.mode);
    if (!places.empty()) object["places"] = boost::json::array(places.begin(), places.end());
    if (flags.is_durable) object["taken_over"] = taken.taken_over;
    return PrintJson(object);
  }
  std::printf("LOCK_NAME=%s\nLOCK_SESSION=%s\nLOCK_TOKEN=%s\nLOCK_TTL_MS=%s\n",
              Quoted(flags.name).c_str(), std::to_string(session).c_str(),
              ShortText(taken.token).c_str(), std::to_string(ttl).c_str());
  if (flags.kind.mode != Mode::kExclusive)
    std::printf("LOCK_MODE=%s\nLOCK_MODE_TOKEN=%s\n", ModeWord(flags.kind.mode),
                ShortText(taken.token).c_str());
  if (!places.empty())
    std::printf("LOCK_PLACES=%s\nLOCK_ALSO=%s\n", PlacesText(places).c_str(),
                flags.also.empty() ? "" : std::to_string(flags.also.size()).c_str());
  if (flags.is_durable) std::printf("LOCK_TAKEN_OVER=%s\n", taken.taken_over ? "1" : "");
}

// The session of who had to wait was last renewed on the way, up to a third of its TTL ago. The
// script is told when it has the whole TTL before it. The exit code, if it has not.
int BeginTtl(Cluster& cluster) {
  Client& client = cluster.client();
  if (client.valid_until() > Now() + client.ttl() * 9 / 10) return 0;
  const auto renewed = cluster.Wait(client.Touch(Now(), cluster.settings().patience));
  const auto* error = std::get_if<CallError>(&*renewed);
  return error == nullptr ? 0 : cluster.Explain(*error);
}

int AcquireLock(const Settings& settings, const AcquireFlags& flags) {
  Cluster cluster(settings);
  const SignalDesk desk(cluster.runtime());
  const Acquisition acquisition = OpenAndTakeLock(cluster, flags, desk);
  if (!acquisition.granted) {
    // A script that goes on must not take an earlier lock's token for this one's.
    const bool goes_on = acquisition.exit_code == 0 && settings.format == OutputFormat::kHuman;
    if (goes_on) std::printf("LOCK_SESSION=\nLOCK_TOKEN=\n");
    return acquisition.exit_code;
  }
  if (const int exit_code = BeginTtl(cluster); exit_code != 0) {
    AbandonGrant(cluster, flags, *acquisition.granted);
    return exit_code;
  }
  PrintAcquired(settings, flags, cluster.client(), *acquisition.granted);
  if (std::fflush(stdout) == 0) return 0;
  AbandonGrant(cluster, flags, *acquisition.granted);  // nobody would know how to release it
  return Fail(ExitCode::kDisk,
              std::string("the lock's session and token could not be printed: it ") +
                  (acquisition.granted->taken_over ? "stays with its --owner" : "is released"));
}

}  // namespace

Command AcquireCommand() {
  Command command(kAcquireHelp);
  const auto flags = std::make_shared<AcquireFlags>();
  flags->ttl = std::chrono::seconds{60};
  AddLockWords(command, *flags);
  AddKindWords(command, *flags);
  command.Does([flags](const Settings& settings) { return AcquireLock(settings, *flags); });
  return command;
}

}  // namespace lockservice
