#include "lockservice/doors/redis/scripts/script_hashes.h"

#include <algorithm>
#include <array>

namespace lockservice::doors::redis {
namespace {

constexpr auto kHashCommands = std::to_array<CommandShape>({{"hlen", 2, 2},
                                                            {"hkeys", 2, 2},
                                                            {"hvals", 2, 2},
                                                            {"hgetall", 2, 2},
                                                            {"hexists", 3, 3},
                                                            {"hget", 3, 3},
                                                            {"hdel", 3, 3},
                                                            {"hincrby", 4, 4},
                                                            {"hset", 4, 4},
                                                            {"hsetnx", 4, 4},
                                                            {"hmset", 4, 4}});

struct LockHash {
  bool exists = false;
  bool is_of_user = false;
  std::string field = "held-by-another";
  std::int64_t entries = 1;
};

LockHash HashOfLock(const Rehearsal::Lock& lock) {
  if (lock.form != Rehearsal::Form::kHash || !lock.view.holder) return {!lock.view.is_free};
  return {true, true, lock.view.holder->note, lock.view.holder->count};
}

void WriteWholeHash(std::string_view command, const LockHash& hash, RespWriter out) {
  if (command == "hlen") return out.Integer(hash.exists ? 1 : 0);
  if (!hash.exists) return out.Array(0);
  out.Array(command == "hgetall" ? 2 : 1);
  if (command != "hvals") out.Bulk(hash.field);
  if (command != "hkeys") out.Bulk(std::to_string(hash.entries));
}

// `before`: none if the field does not exist.
paxos::Status WriteHashField(ScriptKeys& keys, const std::string& name, Words words,
                             std::optional<std::int64_t> before, RespWriter out) {
  // No count is as far from 0, so what is no count is refused.
  std::int64_t entries =
      std::min<std::int64_t>(IntegerOf(words[3]).value_or(INT32_MIN), INT64_MAX / 2);
  if (IsWord(words[0], "hincrby")) {
    entries += before.value_or(0);
    out.Integer(entries);
  } else {
    IsWord(words[0], "hmset") ? out.Ok() : out.Integer(before ? 0 : 1);
  }
  if (before && IsWord(words[0], "hsetnx")) return paxos::Status::Ok();
  return keys.SetEntries(name, std::string(words[2]), entries);
}

}  // namespace

bool IsHashCommand(Words words) {
  return std::ranges::any_of(kHashCommands, [words](const CommandShape& shape) {
    return IsWord(words.front(), shape.name) && shape.Fits(words);
  });
}

paxos::Status PlayHashCommand(ScriptKeys& keys, const std::string& name, Words words,
                              RespWriter out) {
  const std::string command = LowerCase(words.front());
  const bool writes = words.size() == 4 || command == "hdel";
  if (paxos::Status may = keys.Admit(name, writes ? Right::kTake : Right::kRead); !may.ok())
    return may;
  const Rehearsal::Form form = keys.LockOf(name).form;
  if (form == Rehearsal::Form::kCompanion || form == Rehearsal::Form::kOtherHash)
    return Wrong("the script uses a value, a read-write lock or a semaphore as a hash");
  const LockHash hash = HashOfLock(keys.LockOf(name));
  const bool has_field = words.size() > 2 && hash.is_of_user && words[2] == hash.field;
  if (has_field) keys.NoteHolder(name, hash.field);
  if (hash.exists || !writes) keys.NoteSeen(name);
  if (words.size() == 4)
    return WriteHashField(keys, name, words, has_field ? std::optional(hash.entries) : std::nullopt,
                          out);
  if (words.size() == 2) {
    if (command == "hkeys" || command == "hgetall") keys.NoteRead(name);
    WriteWholeHash(command, hash, out);
  } else if (command == "hget") {
    has_field ? out.Bulk(std::to_string(hash.entries)) : out.Nil();
  } else {
    out.Integer(has_field ? 1 : 0);
  }
  return has_field && command == "hdel" ? keys.Delete(name) : paxos::Status::Ok();
}

}  // namespace lockservice::doors::redis
