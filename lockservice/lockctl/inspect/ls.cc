// ls: the locks that are held.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/origin_report.h"
#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {
namespace {

constexpr CommandHelp kLsHelp = {
    .name = "ls",
    .summary = "The locks that are held",
    .usage = "[--all] [--from] [PREFIX]",
    .text =
        "Lists the locks that are held, in order of their names. Of several holders it shows the "
        "oldest;\n`lockctl why` shows all. If some lock is not exclusive, the column MODE says how "
        "it is held:\n"
        "shared(2) by two readers, or permits(3/5) at three of five places. The column STATE marks "
        "a lock\n"
        "that is durable, left (durable, and without a session) or broken, and with --all one that "
        "is\n"
        "lingering (in a min-hold or lock-delay) or reserved (by a request that waits). On a "
        "terminal, or "
        "with\n"
        "--from, the column FROM says where the holder is from, as `lockctl get` does.",
    .examples =
        "lockctl ls jobs/\n"
        "lockctl -o json ls | jq -r '.[] | select(.waiting > 0) | .name'",
    .exit_codes = "0 answered; 64 usage; 69 no server answers",
};

constexpr std::ptrdiff_t kModeColumn = 5;
constexpr std::ptrdiff_t kStateColumn = 6;
constexpr std::ptrdiff_t kFromColumn = 7;

// One word, such as "shared(2)" or "permits(3/5)". It is empty for an exclusive lock, so that a
// script which splits lines at blanks finds the note of such a lock in the sixth field.
std::string ModeCell(const Occupancy& occupancy) {
  if (occupancy.mode == Mode::kExclusive) return "";
  const std::string count =
      occupancy.mode == Mode::kPermits
          ? std::to_string(occupancy.places) + '/' + std::to_string(occupancy.limit)
          : std::to_string(occupancy.holds);
  return ModeWord(occupancy.mode) + ('(' + count + ')');
}

// Likewise empty for a lock that is simply held.
std::string StateCell(const Occupancy& occupancy) {
  return occupancy.state == HoldState::kHeld ? "" : Name(occupancy.state);
}

std::vector<std::string> RowOfLock(const LockView& lock, const Occupancy& occupancy,
                                   const Origin& origin, paxos::LogTime now) {
  if (!lock.holder)
    return {Printable(lock.name), "-", "-", "-", std::to_string(lock.waiting), "",
            StateCell(occupancy), "",  ""};
  const Holder& holder = *lock.holder;
  return {Printable(lock.name),         ShortText(holder.session),
          ShortText(holder.token),      HumanDuration(now - holder.since),
          std::to_string(lock.waiting), ModeCell(occupancy),
          StateCell(occupancy),         HumanOrigin(origin),
          Printable(holder.note)};
}

boost::json::object ListedToJson(const LockView& lock, const Occupancy& occupancy,
                                 const Origin& origin, paxos::LogTime now) {
  boost::json::object object = ToJson(lock, now);
  if (lock.holder) AddOrigin(object["holder"].as_object(), origin);
  object["mode"] = lock.holder ? boost::json::value(ModeWord(occupancy.mode)) : nullptr;
  object["granted"] = occupancy.holds;
  object["places_taken"] = occupancy.places;
  object["limit"] = occupancy.limit;
  object["state"] = Name(occupancy.state);
  return object;
}

std::string LockTableText(std::vector<std::vector<std::string>> rows) {
  for (const std::ptrdiff_t column : {kFromColumn, kStateColumn, kModeColumn}) {
    const auto is_blank = [column](const auto& row) { return row.begin()[column].empty(); };
    if (std::all_of(rows.begin() + 1, rows.end(), is_blank))
      for (auto& row : rows) row.erase(row.begin() + column);
  }
  return Table(rows);
}

struct LsFlags {
  ListModes list{};
  // Not in a pipe unless it is asked for, since it moves the note.
  bool shows_origins = isatty(STDOUT_FILENO) == 1;
};

int ListAllLocks(const Settings& settings, const LsFlags& flags) {
  ListModes list = flags.list;
  Cluster cluster(settings);
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "SESSION", "TOKEN", "HELD", "WAITING", "MODE", "STATE", "FROM", "NOTE"}};
  boost::json::array locks;
  for (bool more = true; more;) {
    const auto [page, now, exit_code] = Ask<LockModes>(cluster, list);
    if (!page) return exit_code;
    for (std::size_t i = 0; i < page->locks.size(); ++i) {
      const LockView& lock = page->locks[i];
      const Origin& origin = page->origins[i];
      rows.push_back(
          RowOfLock(lock, page->occupancies[i], flags.shows_origins ? origin : Origin{}, now));
      locks.push_back(
          WithStaleness(cluster, ListedToJson(lock, page->occupancies[i], origin, now)));
      list.after = lock.name;
    }
    more = page->more && !page->locks.empty();
  }
  if (settings.format == OutputFormat::kJson)
    PrintJson(locks);
  else
    std::fputs(LockTableText(std::move(rows)).c_str(), stdout);
  return 0;
}

}  // namespace

Command ListCommand() {
  Command command(kLsHelp);
  const auto flags = std::make_shared<LsFlags>();
  command.AddOptionalOperand("PREFIX", "Only those whose names begin so",
                             TextInto(flags->list.prefix));
  command.options().AddFlag(
      "-a,--all", "Also locks without a holder that keep others out, as during a min-hold",
      [flags] { flags->list.all = true; });
  command.options().AddFlag("--from", "Show where each holder is from, also in a pipe",
                            [flags] { flags->shows_origins = true; });
  DoesRead(command, [flags](const Settings& settings) { return ListAllLocks(settings, *flags); });
  return command;
}

}  // namespace lockservice
