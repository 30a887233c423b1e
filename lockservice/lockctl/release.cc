// release: an acquired lock is free again.
#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/session_calls.h"

namespace lockservice {
namespace {

constexpr CommandHelp kReleaseHelp = {
    .name = "release",
    .summary = "Give an acquired lock back",
    .usage = "[--session N] [--token N] NAME",
    .text =
        R"(Gives back what `lockctl acquire` and `lockctl run` took, not a program's lock. The session and the
token are those that `acquire` printed.)",
    .examples = R"(lockctl release --session $LOCK_SESSION --token $LOCK_TOKEN deploy
export LOCK_SESSION LOCK_TOKEN; lockctl release deploy)",
    .exit_codes =
        R"(0 released; 1 it is not held any more, or not by this session and token; 64 usage; 69 no server answers;
75 the session ended just now, and its locks with it)",
};

struct ReleaseFlags {
  std::string name{};
  std::uint64_t session = 0;
  std::uint64_t token = 0;
};

// Seqs of a session must not repeat, and its processes do not know of each other: the calendar,
// with chance below its microseconds, orders them well enough. An earlier process's clock that was
// ahead makes the servers refuse, which is said.
std::uint64_t FreshSeq() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(now).count();
  return static_cast<std::uint64_t>(us) << 10 | (paxos::net::DrawFromSystem() & 0x3ff);
}

// A call in a session bars whoever made calls in it before. So none is made in vain, nor in the
// session of a program, whose locks have other owners. None: nothing speaks against it.
std::optional<LockError> WhyNotReleasable(const std::optional<Holder>& holder,
                                          const ReleaseFlags& flags) {
  if (!holder) return LockError::kNotHeld;
  const bool is_owner =
      holder->session.value() == flags.session && holder->owner == kCommandLineOwner;
  if (!is_owner) return LockError::kNotOwner;
  if (holder->token != Token(flags.token)) return LockError::kStaleToken;
  return std::nullopt;
}

int Refuse(const ReleaseFlags& flags, LockError why) {
  const char* const hint = why == LockError::kNotHeld
                               ? " (released before, or lost when its session ended)"
                               : " (if it was yours: it was lost, and somebody else holds it)";
  return Fail(ExitCode::kConflict,
              Printable(flags.name) + ": not released: " + std::string(Name(why)) + hint);
}

void PrintReleased(const Settings& settings, const std::string& name, std::uint32_t count) {
  if (settings.format == OutputFormat::kHuman) {
    std::printf("%s released\n", Printable(name).c_str());
    return;
  }
  boost::json::object object;
  AddText(object, "name", name);
  object["count"] = count;
  PrintJson(object);
}

int ReleaseLock(const Settings& settings, const ReleaseFlags& flags) {
  Cluster cluster(settings);
  int exit_code = 0;
  const auto found = cluster.Read(GetLock{flags.name}, &exit_code);
  if (!found) return exit_code;
  if (const auto why = WhyNotReleasable(std::get<LockView>(found->reply).holder, flags))
    return Refuse(flags, *why);
  Adopt(cluster, flags.session, FreshSeq());
  const auto result = cluster.Wait(cluster.client().Release(
      paxos::net::Now(),
      ReleaseOptions{flags.name, kCommandLineOwner, Token(flags.token), settings.patience}));
  if (const auto* error = std::get_if<CallError>(&*result))
    return ExplainInSession(cluster, *error, flags.session);
  if (const auto* refused = std::get_if<LockError>(&*result)) return Refuse(flags, *refused);
  PrintReleased(settings, flags.name, std::get<Released>(*result).count);
  return 0;
}

}  // namespace

Command ReleaseCommand() {
  Command command(kReleaseHelp);
  const auto flags = std::make_shared<ReleaseFlags>();
  command.AddOperand("NAME", "The lock", LockNameInto(flags->name));
  command.options().AddIdentifier("--session", "LOCK_SESSION", "The session that acquire printed",
                                  NumberInto(flags->session));
  command.options().AddIdentifier("--token", "LOCK_TOKEN", "The fencing token that it printed",
                                  TokenInto(flags->token));
  command.Does([flags](const Settings& settings) { return ReleaseLock(settings, *flags); });
  return command;
}

}  // namespace lockservice
