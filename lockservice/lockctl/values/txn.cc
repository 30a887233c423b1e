// txn: a script of locks, checks and writes that take effect together (S29, S30).
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/recipes/transaction_io.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/events.h"
#include "lockservice/lockctl/recipes/blocking.h"
#include "lockservice/lockctl/taking/breakage.h"
#include "lockservice/lockctl/taking/obstacle.h"
#include "lockservice/lockctl/taking/session_calls.h"
#include "lockservice/lockctl/taking/take_lock.h"
#include "lockservice/lockctl/values/input.h"
#include "lockservice/lockctl/values/script.h"

namespace lockservice {
namespace {

constexpr CommandHelp kTxnHelp = {
    .name = "txn",
    .summary = "Change several values, all or none, under locks",
    .usage = "[OPTION...] FILE",
    .text =
        R"(Runs a script, and stops at the first statement that fails. Each line has one of these:
  begin                                   may be left out
  acquire NAME [shared] [tree] [nowait]   holds the lock until commit or discard
  get NAME                                prints the value with the writes so far; commit checks
                                          that nobody else has changed it
  if-version NAME VERSION | if-absent NAME | if-held NAME TOKEN
  set NAME VALUE | delete NAME | add NAME NUMBER
  commit                                  checks, writes and releases in one step
  discard                                 releases, and writes nothing
Words with spaces need quotes, and # begins a comment. A file's syntax is checked before anything is
done. Lines from a pipe or a terminal are carried out as they come. -w is for each statement.)",
    .examples = R"(lockctl txn transfer.txn
printf 'add ann -5\nadd bob 5\ncommit\n' | lockctl txn -)",
    .exit_codes =
        R"(0 done; 1 a check failed, a lock is not free, or a deadlock; 64 usage, or a wrong line; 66 no such
file; 69 no server answers; 74 output not written; 75 a lock was broken, or try later;
77 no permission; 128 + signal)",
};

struct TxnFlags {
  std::string file{};
  std::string note{};
  WaitFlags wait{};
};

// So long a question about a lock that is in the way may take.
constexpr std::chrono::seconds kObstaclePatience{2};

bool HasExpired(Cluster& cluster, paxos::SessionId session, const std::string& name) {
  const auto past = AskForPast(cluster, EventsSince(session, name), 1, [&](const Event& event) {
    return event.session == session && event.change == Change::kExpired;
  });
  return past.view && !past.view->events.empty();
}

// Says why the session has ended, if the history of the transaction's locks shows that. A commit
// releases them, so none has come before their break or expiry, and none can follow (S30). A broken
// session would keep its other locks until its TTL is over, so this closes it.
std::optional<int> ExplainLostLocks(const Settings& settings, paxos::SessionId session,
                                    const std::vector<std::string>& names) {
  Cluster cluster(settings);
  const auto [breakage, is_unsure] = AskForBreakage(cluster, session, names);
  Adopt(cluster, session.value(), std::nullopt);
  CloseSession(cluster);
  if (breakage)
    return Fail(ExitCode::kTryLater,
                "nothing was written: " + Printable(breakage->name) + ' ' + WasBroken(*breakage));
  if (is_unsure || !HasExpired(cluster, session, names.front())) return std::nullopt;
  return Fail(ExitCode::kTryLater,
              "nothing was written: the session has expired, and its locks with it");
}

// What is known of the open transaction, beyond what Transaction shows.
struct OpenParts {
  std::vector<std::string> held{};
  std::multimap<std::string, std::int64_t> added{};  // Transaction::Get does not show these
  std::set<std::string> set{};     // an empty one of these looks like an absent value
  std::set<std::string> absent{};  // of if-absent
};

// Its functions return exit codes.
class ScriptRun {
 public:
  ScriptRun(const Settings& settings, Session& session, const TxnFlags& flags,
            std::stop_token cancel)
      : settings_(settings),
        session_(session.id()),
        transaction_(session),
        note_(flags.note),
        wait_{flags.wait.wait, std::move(cancel)} {}

  int Perform(const Statement& statement) {
    if (wait_.cancel.stop_requested()) return Fail(ExitCode::kConflict, "interrupted");
    const auto& [verb, name, bytes, number, amount, lock] = statement;
    if (verb == Verb::kAcquire) return Hold(name, lock);
    if (verb == Verb::kGet) return Get(name);
    if (verb == Verb::kCommit) return Commit();
    if (verb == Verb::kDiscard) return Discard();
    if (verb == Verb::kIfVersion) transaction_.IfVersion(name, Version(number));
    if (verb == Verb::kIfHeld) transaction_.IfHeld(name, Token(number));
    if (verb == Verb::kSet) transaction_.Put(name, bytes);
    if (verb == Verb::kDelete) transaction_.Delete(name);
    if (verb == Verb::kSet || verb == Verb::kDelete) open_.added.erase(name);
    if (verb == Verb::kSet) open_.set.insert(name);
    if (verb == Verb::kDelete) open_.set.erase(name);
    if (verb == Verb::kIfVersion && number == 0) open_.absent.insert(name);
    if (verb == Verb::kAdd) Add(name, amount);
    return 0;
  }

 private:
  // Keeps a call of the transaction within -w.
  template <class Call>
  auto InTime(const std::string& what, Call call) const {
    const TimeLimit limit(settings_, wait_.timeout, what);
    return call();
  }

  [[nodiscard]] std::optional<int> ExplainLoss(const paxos::Status& why,
                                               const OpenParts& parts) const {
    if (why.code() != paxos::ErrorCode::kUnavailable || parts.held.empty()) return std::nullopt;
    return ExplainLostLocks(settings_, session_, parts.held);
  }

  [[nodiscard]] int FailIn(const OpenParts& parts, const paxos::Status& why) const {
    const std::optional<int> exit_code = ExplainLoss(why, parts);
    return exit_code ? *exit_code : FailWith(settings_, why);
  }

  void Add(const std::string& name, std::int64_t amount) {
    transaction_.Add(name, amount);
    open_.added.emplace(name, amount);
  }

  // It tries first, so that it can say what it is going to wait for.
  int Hold(const std::string& name, LockOptions lock) {
    constexpr std::chrono::milliseconds kAtOnce{0};
    const auto timeout = lock.timeout ? lock.timeout : wait_.timeout;
    lock = {.note = note_,
            .timeout = kAtOnce,
            .cancel = wait_.cancel,
            .mode = lock.mode,
            .tree = lock.tree};
    const WaitDeadline deadline({timeout});
    const std::string ungranted = Printable(name) + " is not granted";
    const auto tried = InTime(ungranted, [&] { return transaction_.Acquire(name, lock); });
    if (!tried.IsDenied(Denial::kBusy) || timeout == kAtOnce) return ReportHold(name, lock, tried);
    const Obstacle obstacle = ObstacleTo(name, lock);
    if (obstacle.is_held_for_this_process)
      return Fail(ExitCode::kConflict,
                  "not granted: " + obstacle.text +
                      "; it would wait for itself: say if-held with LOCK_TOKEN");
    Say("waiting: " + obstacle.text);
    lock.timeout.reset();
    if (timeout) lock.timeout = std::max(deadline.left(), std::chrono::milliseconds{1});
    const auto token = [&] {
      const TimeLimit limit(settings_, lock.timeout, ungranted);
      return transaction_.Acquire(name, lock);
    }();
    return ReportHold(name, lock, token);
  }

  int ReportHold(const std::string& name, const LockOptions& lock, const Deniable<Token>& token) {
    if (!token.has_value()) {
      if (!token.IsDenied(Denial::kBusy) && token.error().code() != paxos::ErrorCode::kTimeout)
        return FailIn(open_, token.error());
      return Fail(ExitCode::kConflict, "not granted: " + ObstacleTo(name, lock).text);
    }
    open_.held.push_back(name);
    boost::json::object object;
    AddText(object, "name", name);
    AddId(object, "token", token->value());
    return Report("acquired", object, ' ' + Printable(name) + " token " + ShortText(*token));
  }

  [[nodiscard]] Obstacle ObstacleTo(const std::string& name, const LockOptions& lock) const {
    Cluster cluster(settings_);
    const auto claims = Flatten({{.name = name, .mode = lock.mode, .tree = lock.tree}});
    return AskForObstacle(cluster, *claims,
                          std::min<paxos::Duration>(settings_.patience, kObstaclePatience))
        .value_or(Obstacle{Printable(name) + " is not free"});
  }

  int Get(const std::string& name) {
    auto value = InTime(Printable(name) + " is not read", [&] { return transaction_.Get(name); });
    if (value.has_value() && open_.added.contains(name)) value = WithAdds(*value);
    if (!value.has_value()) return FailIn(open_, value.error());
    const bool exists =
        value->version != Version{} || !value->bytes.empty() || open_.set.contains(name);
    boost::json::object object = ValueToJson(*value);
    object["exists"] = exists;
    if (!exists) return Report("got", object, ' ' + Printable(name) + " version 0, no such value");
    return Report("got", object,
                  ' ' + Printable(name) + " version " + std::to_string(value->version.value()) +
                      ", value: " + Printable(value->bytes));
  }

  // The commit checks the version that was read, so it comes to the same sum. What is not written
  // yet has version 0.
  [[nodiscard]] paxos::Result<ValueView> WithAdds(const ValueView& value) const {
    const bool is_absent = value.version == Version{} && value.bytes.empty();
    std::optional<std::int64_t> sum = is_absent ? 0 : NumberInValue(value.bytes);
    for (auto [each, end] = open_.added.equal_range(value.name); each != end; ++each)
      if (sum && __builtin_add_overflow(*sum, each->second, &*sum)) sum.reset();
    if (!sum) return BadWord(Explain(Denied{{}, 0, Denial::kNotANumber, value.name}));
    return ValueView{value.name, std::to_string(*sum)};
  }

  [[nodiscard]] int FailCommit(const OpenParts& parts, const paxos::Status& why,
                               const std::optional<Denied>& denied) const {
    if (const auto exit_code = ExplainLoss(why, parts)) return *exit_code;
    const bool differs = denied && denied->why == Denial::kVersionDiffers;
    if (differs && denied->version != Version{} && parts.absent.contains(denied->name))
      return Fail(ExitCode::kConflict, "nothing was written: " + Printable(denied->name) +
                                           ": the value exists, with version " +
                                           ShortText(denied->version));
    return FailToCommit(settings_, why, denied);
  }

  int Commit() {
    const OpenParts parts = std::exchange(open_, {});
    const auto done =
        InTime("it may or may not have been written", [&] { return transaction_.Commit(); });
    if (!done.has_value()) return FailCommit(parts, done.error(), done.denied());
    boost::json::object object;
    AddId(object, "version", done->version.value());
    object["sums"] = boost::json::array(done->sums.begin(), done->sums.end());
    std::string rest = " version " + std::to_string(done->version.value());
    for (const std::int64_t sum : done->sums) rest += ", sum " + std::to_string(sum);
    return Report("committed", object, rest);
  }

  int Discard() {
    const OpenParts parts = std::exchange(open_, {});
    const paxos::Status status =
        InTime("its locks end with --ttl", [&] { return transaction_.Discard(); });
    return status.ok() ? Report("discarded", {}, "") : FailIn(parts, status);
  }

  // Whoever writes the next line may be waiting for this one.
  int Report(const std::string& result, boost::json::object object, const std::string& rest) {
    object["result"] = result;
    PrintOutcome(settings_, object, result + rest);
    if (std::fflush(stdout) == 0) return 0;
    return Fail(ExitCode::kDisk,
                "the output could not be written; the script ends after: " + result + rest);
  }

  const Settings& settings_;
  paxos::SessionId session_;
  Transaction transaction_;
  std::string note_;
  WaitOptions wait_;
  OpenParts open_;
};

int ForEachStatement(InputFile& input, const std::stop_token& cancel,
                     const std::function<int(const Statement&)>& take) {
  ScriptParser parser;
  while (const auto line = input.ReadLine(cancel)) {
    const auto statement = parser.Parse(*line);
    if (!statement.has_value())
      return Fail(ExitCode::kUsage, input.Where() + ": " + statement.error().message());
    if (const int exit_code = take(*statement); exit_code != 0) return exit_code;
  }
  if (!input.status().ok()) return input.Explain();
  const paxos::Status whole = parser.Finish();
  return whole.ok() ? 0 : Fail(ExitCode::kUsage, whole.message());
}

int RunWholeFile(const Settings& settings, const TxnFlags& flags, InputFile& input) {
  std::vector<Statement> script;
  const int unread = ForEachStatement(input, {}, [&](const Statement& statement) {
    if (statement.verb != Verb::kNone) script.push_back(statement);
    return 0;
  });
  if (unread != 0) return unread;
  return InSession(settings, flags.wait, [&](Session& session, const WaitOptions& wait) {
    ScriptRun run(settings, session, flags, wait.cancel);
    for (const Statement& statement : script)
      if (const int exit_code = run.Perform(statement); exit_code != 0) return exit_code;
    return 0;
  });
}

int RunScript(const Settings& settings, const TxnFlags& flags) {
  InputFile input(flags.file);
  if (!input.status().ok()) return input.Explain();
  if (input.IsRegular()) return RunWholeFile(settings, flags, input);
  return InSession(settings, flags.wait, [&](Session& session, const WaitOptions& wait) {
    ScriptRun run(settings, session, flags, wait.cancel);
    return ForEachStatement(input, wait.cancel,
                            [&](const Statement& each) { return run.Perform(each); });
  });
}

}  // namespace

Command TxnCommand() {
  Command command(kTxnHelp);
  const auto flags = std::make_shared<TxnFlags>();
  command.AddOperand("FILE", "The script; - is standard input", FileInto(flags->file));
  AddWaitWords(command.options(), flags->wait);
  command.options().Add("--note", "Who and why, for whoever asks about its locks",
                        NoteInto(flags->note));
  command.Does([flags](const Settings& settings) { return RunScript(settings, *flags); });
  return command;
}

}  // namespace lockservice
