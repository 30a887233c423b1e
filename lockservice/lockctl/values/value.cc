// value: bytes under a name, with a version that never repeats (S27).
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "lockservice/client/recipes/transaction_io.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/query.h"
#include "lockservice/lockctl/recipes/blocking.h"
#include "lockservice/lockctl/values/input.h"
#include "lockservice/lockctl/values/script.h"

namespace lockservice {
namespace {

constexpr CommandHelp kValueHelp = {
    .name = "value",
    .summary = "Read, write, count or list small values",
    .usage = "get|set|delete|add|ls [OPTION...] NAME [VALUE]",
    .text =
        R"(get prints the value: exactly, unless to a terminal; -o json adds its version. set prints the new
version, and add the sum. Versions never repeat, not even after a delete. While the lock of the same
name is held exclusively, a write needs its --token. A delete that finds no value says so, and ends
with 0.)",
    .examples = R"(lockctl value set --if-version 0 config blue         only if there is none
lockctl value add stock -1
lockctl run config -c 'lockctl value set --token $LOCK_TOKEN config green'
lockctl value ls services/)",
    .exit_codes =
        R"(0 done; 1 get finds no value, the version differs, or the token does not hold the lock; 64 usage,
or add finds no number; 66 no such file; 69 no server answers; 75 try later)",
};

struct ValueFlags {
  std::string action{};
  std::string name{};
  std::optional<std::string> bytes{};
  std::string file{};
  std::optional<std::uint64_t> if_version{};
  std::uint64_t token = 0;
  std::string lock{};
  std::int64_t amount = 1;
};

int ShowValue(const Settings& settings, const std::string& name) {
  Cluster cluster(settings);
  const auto value = Ask<ValueView>(cluster, GetValue{name});
  if (!value.view) return value.exit_code;
  const bool is_json = settings.format == OutputFormat::kJson;
  if (is_json) PrintJson(WithStaleness(cluster, ValueToJson(*value.view)));
  if (value.view->version == Version{})
    return Fail(ExitCode::kConflict, "there is no value " + Printable(name));
  const std::string shown =
      isatty(STDOUT_FILENO) == 0 ? value.view->bytes : Printable(value.view->bytes) + '\n';
  if (!is_json) std::fwrite(shown.data(), 1, shown.size(), stdout);
  return 0;
}

int ListAllValues(const Settings& settings, ListValues list) {
  Cluster cluster(settings);
  std::vector<std::vector<std::string>> rows = {{"NAME", "VERSION", "SESSION", "VALUE"}};
  boost::json::array values;
  for (bool more = true; more;) {
    const auto page = Ask<ValueViews>(cluster, list);
    if (!page.view) return page.exit_code;
    for (const ValueView& value : page.view->values) {
      rows.push_back({Printable(value.name), std::to_string(value.version.value()),
                      value.session == paxos::SessionId{} ? "-" : ShortText(value.session),
                      Printable(value.bytes)});
      values.push_back(WithStaleness(cluster, ValueToJson(value)));
      list.after = value.name;
    }
    more = page.view->more && !page.view->values.empty();
  }
  if (settings.format == OutputFormat::kJson)
    PrintJson(values);
  else
    std::fputs(Table(rows).c_str(), stdout);
  return 0;
}

Deniable<TransactionResult> CommitValue(Session& session, const ValueFlags& flags) {
  Transaction write(session);
  if (flags.token != 0)
    write.IfHeld(flags.lock.empty() ? flags.name : flags.lock, Token(flags.token));
  if (flags.if_version) write.IfVersion(flags.name, Version(*flags.if_version));
  if (flags.action == "set") write.Put(flags.name, *flags.bytes);
  if (flags.action == "delete") write.Delete(flags.name);
  if (flags.action == "add") write.Add(flags.name, flags.amount);
  return write.Commit();
}

// Only the delete of a value that exists leaves an event.
int ReportDelete(const Settings& settings, Session& session, const std::string& name,
                 Version version) {
  const auto page = session.ReadAs<EventPage>(
      ReadEvents{.name = name, .after = EndOf(Version(version.value() - 1))});
  const auto is_it = [&](const Event& event) { return event.position.index == version; };
  const bool was_absent = page.has_value() && !page->compacted &&
                          std::none_of(page->events.begin(), page->events.end(), is_it);
  boost::json::object object;
  AddText(object, "name", name);
  object["deleted"] = !was_absent;
  return PrintOutcome(
      settings, object,
      was_absent ? "there was no value " + Printable(name) : Printable(name) + " deleted");
}

int WriteValue(const Settings& settings, const ValueFlags& flags) {
  return InSession(settings, {}, [&](Session& session, const WaitOptions&) {
    const auto done = CommitValue(session, flags);
    if (!done.has_value()) return FailToCommit(settings, done.error(), done.denied());
    if (flags.action == "delete") return ReportDelete(settings, session, flags.name, done->version);
    boost::json::object object;
    AddText(object, "name", flags.name);
    AddId(object, "version", done->version.value());
    if (done->sums.empty())
      return PrintOutcome(settings, object, std::to_string(done->version.value()));
    object["sum"] = done->sums.front();
    return PrintOutcome(settings, object, std::to_string(done->sums.front()));
  });
}

paxos::Status CheckValueWords(const Settings& settings, ValueFlags& flags) {
  const bool reads = flags.action == "get" || flags.action == "ls";
  if (reads && (flags.if_version || flags.token != 0))
    return BadWord("--if-version and --token are for set, delete and add");
  if (!reads && settings.reads_stale)
    return BadWord("--local, --stale and --max-age are for get and ls");
  if (!flags.lock.empty() && flags.token == 0) return BadWord("--lock needs --token");
  if (flags.action != "ls" && !IsName(flags.name)) return BadWord("say a NAME of 1 to 512 bytes");
  if (flags.action == "set")
    return flags.bytes.has_value() == flags.file.empty() ? paxos::Status::Ok()
                                                         : BadWord("say either VALUE or --file");
  if (!flags.file.empty()) return BadWord("--file is for set");
  if (!flags.bytes) return paxos::Status::Ok();
  return flags.action == "add" ? AmountInto(flags.amount)(*flags.bytes)
                               : BadWord("takes no VALUE; a name with spaces needs quotes");
}

int UseValue(const Settings& settings, ValueFlags flags) {
  if (const auto valid = CheckValueWords(settings, flags); !valid.ok())
    return FailWith(settings, valid.Annotate("value " + flags.action));
  if (flags.action == "get") return ShowValue(settings, flags.name);
  if (flags.action == "ls") return ListAllValues(settings, {flags.name});
  if (!flags.file.empty()) {
    InputFile input(flags.file);
    flags.bytes = input.ReadRest(kValueBytesMax);
    if (!input.status().ok()) return input.Explain();
  }
  if (flags.bytes && flags.bytes->size() > kValueBytesMax)
    return Fail(ExitCode::kUsage,
                "value set: a value has at most " + Counted(kValueBytesMax, "byte"));
  return WriteValue(settings, flags);
}

}  // namespace

Command ValueCommand() {
  Command command(kValueHelp);
  const auto flags = std::make_shared<ValueFlags>();
  command.AddOperand("ACTION", "get, set, delete, add or ls",
                     ChoiceInto(flags->action, {"get", "set", "delete", "add", "ls"}));
  command.AddOptionalOperand("NAME", "The value; for ls a prefix, or nothing",
                             TextInto(flags->name));
  command.AddOptionalOperand(
      "VALUE", "For set: up to 64 KiB. For add: a whole number (default 1)",
      [flags](const std::string& word) { return TextInto(flags->bytes.emplace())(word); });
  command.TakesNegativeNumbers();
  Options& options = command.options();
  options.Add("--file", "Take VALUE from this file; - is standard input", FileInto(flags->file));
  options.Add(
      "--if-version", "Write only if the value has this version; 0: if there is none",
      [flags](const std::string& word) { return NumberInto(flags->if_version.emplace())(word); });
  options.Add("--token", "Write only if this token holds the lock", TokenInto(flags->token));
  options.Add("--lock", "The lock that --token is of (default: NAME)", LockNameInto(flags->lock));
  DoesRead(command, [flags](const Settings& settings) { return UseValue(settings, *flags); });
  return command;
}

}  // namespace lockservice
