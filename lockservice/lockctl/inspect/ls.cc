// ls: the locks that are held.
#include <algorithm>
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {
namespace {

constexpr CommandHelp kLsHelp = {
    .name = "ls",
    .summary = "The locks that are held",
    .usage = "[--all] [PREFIX]",
    .text =
        "Lists the locks that are held, in order of their names. Of several holders it shows the "
        "oldest;\n`lockctl why` shows all. If some lock is not exclusive, the column MODE says how "
        "it is held:\n"
        "shared(2) by two readers, or permits(3/5) at three of five places. The column STATE marks "
        "a lock\n"
        "that is durable, left (durable, and without a session) or broken, and with --all one that "
        "is\n"
        "lingering (in a min-hold or lock-delay) or reserved (by a request that waits).",
    .examples =
        "lockctl ls jobs/\n"
        "lockctl -o json ls | jq -r '.[] | select(.waiting > 0) | .name'",
    .exit_codes = "0 answered; 64 usage; 69 no server answers",
};

constexpr std::ptrdiff_t kModeColumn = 5;
constexpr std::ptrdiff_t kStateColumn = 6;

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

std::vector<std::string> Row(const LockView& lock, const Occupancy& occupancy, paxos::LogTime now) {
  if (!lock.holder)
    return {Printable(lock.name), "-", "-", "-", std::to_string(lock.waiting), "",
            StateCell(occupancy), ""};
  const Holder& holder = *lock.holder;
  return {Printable(lock.name),         ShortText(holder.session),
          ShortText(holder.token),      HumanDuration(now - holder.since),
          std::to_string(lock.waiting), ModeCell(occupancy),
          StateCell(occupancy),         Printable(holder.note)};
}

boost::json::object ListedToJson(const LockView& lock, const Occupancy& occupancy,
                                 paxos::LogTime now) {
  boost::json::object object = ToJson(lock, now);
  object["mode"] = lock.holder ? boost::json::value(ModeWord(occupancy.mode)) : nullptr;
  object["granted"] = occupancy.holds;
  object["places_taken"] = occupancy.places;
  object["limit"] = occupancy.limit;
  object["state"] = Name(occupancy.state);
  return object;
}

// Servers that do not know modes have only exclusive locks.
Answer<LockModes> AskForModes(Cluster& cluster, const ListModes& list) {
  int exit_code = 0;
  const auto read = cluster.ReadOrElse(list, static_cast<const ListLocks&>(list), &exit_code);
  if (!read) return {.exit_code = exit_code};
  const auto* known = std::get_if<LockModes>(&read->reply);
  LockModes modes = known != nullptr ? *known : LockModes{std::get<LockViews>(read->reply)};
  modes.occupancies.resize(modes.locks.size(), {.holds = 1});
  return {std::move(modes), read->log_time};
}

std::string LockTableText(std::vector<std::vector<std::string>> rows) {
  for (const std::ptrdiff_t column : {kStateColumn, kModeColumn}) {
    const auto is_blank = [column](const auto& row) { return row.begin()[column].empty(); };
    if (std::all_of(rows.begin() + 1, rows.end(), is_blank))
      for (auto& row : rows) row.erase(row.begin() + column);
  }
  return Table(rows);
}

int ListAllLocks(const Settings& settings, ListModes list) {
  Cluster cluster(settings);
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "SESSION", "TOKEN", "HELD", "WAITING", "MODE", "STATE", "NOTE"}};
  boost::json::array locks;
  for (bool more = true; more;) {
    const auto [page, now, exit_code] = AskForModes(cluster, list);
    if (!page) return exit_code;
    for (std::size_t i = 0; i < page->locks.size(); ++i) {
      const LockView& lock = page->locks[i];
      rows.push_back(Row(lock, page->occupancies[i], now));
      locks.push_back(WithStaleness(cluster, ListedToJson(lock, page->occupancies[i], now)));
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
  const auto list = std::make_shared<ListModes>();
  command.AddOptionalOperand("PREFIX", "Only those whose names begin so", TextInto(list->prefix));
  command.options().AddFlag(
      "-a,--all", "Also locks without a holder that keep others out, as during a min-hold",
      [list = list.get()] { list->all = true; });
  DoesRead(command, [list](const Settings& settings) { return ListAllLocks(settings, *list); });
  return command;
}

}  // namespace lockservice
