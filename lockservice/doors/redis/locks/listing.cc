#include "lockservice/doors/redis/locks/listing.h"

#include <fnmatch.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/scripts/holding.h"

namespace lockservice::doors::redis {
namespace {

constexpr std::size_t kPatternBytesMax = 1024;
constexpr std::size_t kListedMax = 100'000;

using Names = std::vector<std::string>;

struct Selection {
  std::optional<std::int64_t> database{};  // none: all
  std::string pattern = "*";

  [[nodiscard]] std::string prefix() const {
    const std::size_t end = std::min(pattern.find_first_of("*?[\\"), kNameBytesMax / 2);
    return PrefixOfDatabase(database.value_or(0)) + pattern.substr(0, end);
  }
  [[nodiscard]] bool Has(std::string_view name) const {
    return (!database || DatabaseOf(name) == database) && Matches(pattern, KeyOfName(name));
  }
};

// `then` gets the names, and where to go on; empty at the end.
void ReadPage(Client& client, const Selection& selection, const std::string& after,
              Then<Names, std::string> then) {
  if (selection.pattern.size() > kPatternBytesMax)
    return client.Refuse(Wrong("a pattern has at most 1024 bytes"));
  if (!client.IsAdmitted()) return;
  client.steps.ReadOrFail(ListModes{.prefix = selection.prefix(), .after = after, .all = true},
                          [selection, then = std::move(then)](const ReadResult& read) {
                            const auto& page = std::get<LockModes>(read.reply);
                            Names names;
                            for (const LockView& lock : page.locks) {
                              if (selection.Has(lock.name)) names.push_back(lock.name);
                            }
                            then(names,
                                 page.more && !page.locks.empty() ? page.locks.back().name : "");
                          });
}

void ReadAll(Client& client, const Selection& selection, Then<Names> then,
             const std::shared_ptr<Names>& all = std::make_shared<Names>(),
             const std::string& after = "") {
  ReadPage(client, selection, after, [=, &client](const Names& names, const std::string& next) {
    all->insert(all->end(), names.begin(), names.end());
    if (all->size() > kListedMax) return client.Refuse(Wrong("over 100,000 keys match; use SCAN"));
    next.empty() ? then(*all) : ReadAll(client, selection, then, all, next);
  });
}

void CountFrom(Client& client, const std::string& after, std::size_t count) {
  ReadPage(client, {client.database}, after,
           [&client, count](const Names& names, const std::string& next) {
             if (!next.empty()) return CountFrom(client, next, count + names.size());
             client.Out().Integer(static_cast<std::int64_t>(count + names.size()));
           });
}

void WriteKeys(RespWriter out, const Names& names) {
  out.Array(names.size());
  for (const std::string& name : names) out.Bulk(KeyOfName(name));
}

// `then` gets how many of them had a hold of the client's user.
void FreeEach(Client& client, const std::shared_ptr<Names>& names, std::size_t freed,
              const Then<std::size_t>& then) {
  if (names->empty()) return then(freed);
  const std::string name = std::move(names->back());
  names->pop_back();
  FreeByForce(client, name, std::nullopt, [=, &client](const bool& was_held) {
    FreeEach(client, names, freed + (was_held ? 1 : 0), then);
  });
}

void FreeAll(Client& client, const Selection& selection, const Then<std::size_t>& then) {
  ReadAll(client, selection, [&client, then](const Names& names) {
    FreeEach(client, std::make_shared<Names>(names), 0, then);
  });
}

void DeleteCounters(Client& client, const Selection& selection, const std::string& after) {
  constexpr std::uint32_t kPerCommand = 100;
  const ListValues list{selection.prefix(), after, kPerCommand};
  client.steps.ReadOrFail(list, [&client, selection](const ReadResult& read) {
    const auto& page = std::get<ValueViews>(read.reply);
    Transact deletion;
    for (const ValueView& value : page.values) {
      if (value.name.ends_with(CounterOf("")) && selection.Has(value.name))
        deletion.writes.emplace_back(DeleteValue{value.name});
    }
    const auto go_on = [&client, selection, next = page.more ? page.values.back().name : ""] {
      next.empty() ? client.Out().Ok() : DeleteCounters(client, selection, next);
    };
    if (deletion.writes.empty()) return go_on();
    client.steps.Write(std::move(deletion), [go_on](const OperationReply& /*reply*/) { go_on(); });
  });
}

}  // namespace

// JavaScript has such a number exactly.
std::uint64_t Cursors::Add(std::uint64_t random, std::string after) {
  constexpr std::size_t kRemembered = 1024;
  if (latest_.size() == kRemembered) latest_.pop_front();
  return latest_.emplace_back((random >> 12) + 1, std::move(after)).first;
}

std::string Cursors::After(std::uint64_t cursor) const {
  const auto found = std::ranges::find(latest_, cursor, &decltype(latest_)::value_type::first);
  return found == latest_.end() ? "" : found->second;
}

// A zero byte would end either text early. It stands in as 255, which UTF-8 does not use.
bool Matches(std::string_view pattern, std::string_view text) {
  const auto terminated = [](std::string_view bytes) {
    std::string copy(bytes);
    std::ranges::replace(copy, '\0', '\xff');
    return copy;
  };
  return pattern == "*" || fnmatch(terminated(pattern).c_str(), terminated(text).c_str(), 0) == 0;
}

// SCAN cursor [MATCH pattern] [COUNT hint] [TYPE type]
void Scan(Client& client, Words words) {
  const std::optional<std::int64_t> cursor = IntegerOf(words[1]);
  if (!cursor || *cursor < 0) return client.Refuse(Wrong("invalid cursor"));
  Selection selection{client.database};
  bool wants_strings = true;
  for (Words rest = words.subspan(2); !rest.empty(); rest = rest.subspan(2)) {
    if (rest.size() > 1 && IsWord(rest[0], "match")) {
      selection.pattern = rest[1];
    } else if (rest.size() > 1 && IsWord(rest[0], "type")) {
      wants_strings = IsWord(rest[1], "string");
    } else if (rest.size() < 2 || !IsWord(rest[0], "count") || IntegerOf(rest[1]).value_or(0) < 1) {
      return client.Refuse(Wrong("syntax error"));
    }
  }
  Commons& commons = client.commons;
  ReadPage(client, selection, commons.cursors.After(static_cast<std::uint64_t>(*cursor)),
           [&client, &commons, wants_strings](const Names& names, const std::string& next) {
             const bool goes_on = wants_strings && !next.empty();
             RespWriter out = client.Out();
             out.Array(2);
             out.Bulk(std::to_string(
                 goes_on ? commons.cursors.Add(commons.context.platform.Draw(), next) : 0));
             WriteKeys(out, wants_strings ? names : Names{});
           });
}

void ListAllKeys(Client& client, Words words) {
  ReadAll(client, {client.database, std::string(words[1])},
          [&client](const Names& names) { WriteKeys(client.Out(), names); });
}

void CountKeys(Client& client) { CountFrom(client, "", 0); }

void Flush(Client& client, Words words) {
  if (!client.commons.options.allows_flush) {
    return client.Refuse(
        Wrong("this would free locks that their holders believe in. Start a test server with "
              "--redis-flush to allow it"));
  }
  Selection selection;
  if (IsWord(words[0], "flushdb")) selection.database = client.database;
  FreeAll(client, selection, [&client, selection](const std::size_t& /*freed*/) {
    DeleteCounters(client, selection, "");
  });
}

void ResetAllLocks(Client& client, const ScriptCall& /*call*/) {
  if (!MayUseForce(client)) return;
  FreeAll(client, {client.database, "lock:*"}, [&client](const std::size_t& freed) {
    client.Out().Integer(static_cast<std::int64_t>(freed));
  });
}

}  // namespace lockservice::doors::redis
