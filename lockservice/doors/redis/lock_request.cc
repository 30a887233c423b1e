#include "lockservice/doors/redis/lock_request.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/objects/lease.h"

namespace lockservice::doors::redis {
namespace {

using Parsed = paxos::Result<LockRequest>;

constexpr std::chrono::milliseconds kMillisecond{1};
constexpr std::chrono::milliseconds kSecond{1000};
constexpr std::string_view kDatabasePrefix = "redis-db";

// Such as "redis-db3/key".
bool IsOfAnotherDatabase(std::string_view name) {
  if (!name.starts_with(kDatabasePrefix)) return false;
  const std::size_t end = name.find_first_not_of("0123456789", kDatabasePrefix.size());
  return end != std::string_view::npos && end > kDatabasePrefix.size() && name[end] == '/';
}

// No two keys get the same name: a client could otherwise free a lock of another database.
paxos::Result<std::string> NameOfKey(std::string_view key, std::int64_t database) {
  if (database == 0 && IsOfAnotherDatabase(key))
    return Wrong("keys that begin with redis-dbN/ belong to database N; use SELECT N");
  std::string name;
  if (database != 0) name.append(kDatabasePrefix).append(std::to_string(database)).append("/");
  name += key;
  if (paxos::Status valid = ValidateName(name); !valid.ok()) return valid;
  return name;
}

struct SetOptions {
  std::optional<Verb> verb{};
  Evidence evidence = Evidence::kValue;
  std::chrono::milliseconds ttl{};
};

// Takes one option off the front of `rest`.
paxos::Status TakeSetOption(Words& rest, std::string_view value, SetOptions& options) {
  const std::string_view option = rest.front();
  rest = rest.subspan(1);
  if (IsWord(option, "nx") || IsWord(option, "xx")) {
    if (options.verb) return Wrong("syntax error");
    options.verb = IsWord(option, "nx") ? Verb::kTry : Verb::kKeep;
    if (options.verb == Verb::kKeep) options.evidence = Evidence::kEither;
    return paxos::Status::Ok();
  }
  const bool is_ttl = IsWord(option, "px") || IsWord(option, "ex");
  if (!is_ttl && !IsWord(option, "ifeq"))
    return Wrong("syntax error: the options of SET are NX, XX, IFEQ, PX and EX here");
  if (rest.empty() || (is_ttl ? options.ttl != kEndless : options.verb.has_value()))
    return Wrong("syntax error");
  const std::string_view argument = rest.front();
  rest = rest.subspan(1);
  if (!is_ttl) {
    options.verb = Verb::kKeep;
    return argument == value ? paxos::Status::Ok() : Wrong("the value of a lock cannot change");
  }
  const auto ttl = ParseTtl(argument, IsWord(option, "px") ? kMillisecond : kSecond);
  if (!ttl.has_value()) return ttl.error();
  options.ttl = *ttl;
  return paxos::Status::Ok();
}

Parsed ParseSet(Words words, std::int64_t database) {
  SetOptions options;
  for (Words rest = words.subspan(3); !rest.empty();) {
    if (paxos::Status taken = TakeSetOption(rest, words[2], options); !taken.ok()) return taken;
  }
  if (!options.verb)
    return Wrong("unknown command 'SET' without NX or XX, since Quorate keeps only locks");
  if (options.verb == Verb::kKeep && options.ttl == kEndless)
    return Wrong("SET with XX or IFEQ extends a lock, and needs PX or EX");
  return WithKeys({.verb = *options.verb,
                   .wording = Wording::kOkOrNil,
                   .evidence = options.evidence,
                   .value = std::string(words[2]),
                   .ttl = options.ttl},
                  words.subspan(1, 1), database);
}

// A time that has passed deletes the key.
Parsed ParseExpire(Words words, std::int64_t database) {
  if (words.size() > 3) return Wrong("EXPIRE and PEXPIRE have no options here");
  LockRequest request{Verb::kFree, Wording::kOneOrZero, Evidence::kConnection};
  if (IntegerOf(words[2]).value_or(1) > 0) {
    const auto ttl = ParseTtl(words[2], IsWord(words[0], "pexpire") ? kMillisecond : kSecond);
    if (!ttl.has_value()) return ttl.error();
    request.verb = Verb::kKeep;
    request.ttl = *ttl;
  }
  return WithKeys(std::move(request), words.subspan(1, 1), database);
}

Parsed ParseDelete(Words words, std::int64_t database) {
  return WithKeys({Verb::kFree, Wording::kFreedCount, Evidence::kConnection}, words.subspan(1),
                  database);
}

// COMMAND key ... value
template <Verb kVerb, Wording kWording>
Parsed ParseKeyAndValue(Words words, std::int64_t database) {
  return WithKeys({.verb = kVerb, .wording = kWording, .value = std::string(words.back())},
                  words.subspan(1, 1), database);
}

Parsed ParseDelex(Words words, std::int64_t database) {
  if (words.size() == 2) return ParseDelete(words, database);
  if (words.size() != 4 || !IsWord(words[2], "ifeq"))
    return Wrong("syntax error: the only option of DELEX is IFEQ here");
  return ParseKeyAndValue<Verb::kFree, Wording::kOneOrZero>(words, database);
}

template <Wording kWording>
Parsed ParseLook(Words words, std::int64_t database) {
  return WithKeys({Verb::kLook, kWording}, words.subspan(1), database);
}

struct LockCommand {
  std::string_view name;
  std::size_t words_min;
  std::size_t words_max;
  Parsed (*parse)(Words, std::int64_t);
};

constexpr std::array<LockCommand, 13> kLockCommands{{
    {"set", 3, kWordsMax, ParseSet},
    {"setnx", 3, 3, ParseKeyAndValue<Verb::kTry, Wording::kOneOrZero>},
    {"expire", 3, kWordsMax, ParseExpire},
    {"pexpire", 3, kWordsMax, ParseExpire},
    {"del", 2, kWordsMax, ParseDelete},
    {"unlink", 2, kWordsMax, ParseDelete},
    {"delex", 2, kWordsMax, ParseDelex},
    {"delifeq", 3, 3, ParseKeyAndValue<Verb::kFree, Wording::kOneOrZero>},
    {"get", 2, 2, ParseLook<Wording::kValue>},
    {"exists", 2, kWordsMax, ParseLook<Wording::kExistingCount>},
    {"ttl", 2, 2, ParseLook<Wording::kSecondsLeft>},
    {"pttl", 2, 2, ParseLook<Wording::kMillisecondsLeft>},
    {"fence", 3, 3, ParseKeyAndValue<Verb::kLook, Wording::kTokenOrNil>},
}};

}  // namespace

std::optional<paxos::Result<LockRequest>> ParseLockCommand(Words words, std::int64_t database) {
  for (const LockCommand& command : kLockCommands) {
    if (!IsWord(words.front(), command.name)) continue;
    if (words.size() < command.words_min || words.size() > command.words_max)
      return Parsed(WrongArity(command.name));
    return command.parse(words, database);
  }
  return std::nullopt;
}

paxos::Result<std::int64_t> ParseDatabase(std::string_view word) {
  const std::optional<std::int64_t> database = IntegerOf(word);
  if (!database) return Wrong("value is not an integer or out of range");
  if (*database < 0 || *database >= kDatabases) return Wrong("DB index is out of range");
  return *database;
}

paxos::Result<std::chrono::milliseconds> ParseTtl(std::string_view word,
                                                  std::chrono::milliseconds unit) {
  const std::optional<std::int64_t> count = IntegerOf(word);
  if (!count) return Wrong("value is not an integer or out of range");
  if (*count <= 0 || *count > kLeaseTtlMax / unit)
    return Wrong("invalid expire time: it is above 0, and at most 366 days");
  return *count * unit;
}

paxos::Result<LockRequest> WithKeys(LockRequest request, Words keys, std::int64_t database) {
  if (keys.empty() || keys.size() > kClaimsMax) return Wrong("a command has 1 to 64 keys");
  std::string_view longest = request.value;
  for (const std::string& value : request.values) {
    if (value.size() > longest.size()) longest = value;
  }
  if (paxos::Status fit = ValidateSize("the value", longest, kNoteBytesMax); !fit.ok()) return fit;
  request.keys = keys.size();
  std::vector<std::string>& names = request.names;
  for (const std::string_view key : keys) {
    paxos::Result<std::string> name = NameOfKey(key, database);
    if (!name.has_value()) return name.error();
    if (request.verb == Verb::kTryEach && std::ranges::count(names, *name) > 0)
      return Wrong("this script needs different keys");
    names.push_back(*std::move(name));
  }
  if (request.verb != Verb::kLook && request.verb != Verb::kTryEach) {
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
  }
  return request;
}

std::string_view KeyOfName(std::string_view name) {
  return IsOfAnotherDatabase(name) ? name.substr(name.find('/') + 1) : name;
}

paxos::Status Wrong(std::string why) {
  return {paxos::ErrorCode::kInvalidArgument, std::move(why)};
}

paxos::Status WrongArity(std::string_view command) {
  return Wrong("wrong number of arguments for '" + std::string(command) + "' command");
}

}  // namespace lockservice::doors::redis
