#include "lockservice/doors/redis/locks/lock_request.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/objects/lease.h"

namespace lockservice::doors::redis {
namespace {

using Parsed = paxos::Result<LockRequest>;

constexpr std::chrono::milliseconds kSecond{1000};

// Such as "redis-db3/key".
bool IsOfAnotherDatabase(std::string_view name) {
  if (!name.starts_with(kDatabasePrefix)) return false;
  const std::size_t end = name.find_first_not_of("0123456789", kDatabasePrefix.size());
  return end != std::string_view::npos && end > kDatabasePrefix.size() && name[end] == '/';
}

std::chrono::milliseconds UnitOf(std::string_view word) {
  return word.starts_with('p') || word.starts_with('P') ? kMillisecond : kSecond;
}

bool NamesADate(std::string_view word) {
  return word.size() >= 2 && IsWord(word.substr(word.size() - 2), "at");
}

// `option` is such as PX, EXAT or PEXPIRE.
paxos::Result<std::chrono::milliseconds> ParseTime(std::string_view option, std::string_view word,
                                                   const Scope& scope) {
  if (NamesADate(option)) return ParseEnd(word, UnitOf(option), scope.date);
  return ParseTtl(word, UnitOf(option));
}

bool IsTimeOption(std::string_view word) {
  return IsWord(word, "px") || IsWord(word, "ex") || IsWord(word, "pxat") || IsWord(word, "exat");
}

struct SetOptions {
  enum class Condition : std::uint8_t { kNone, kFree, kTaken, kEqual };
  Condition condition = Condition::kNone;
  std::chrono::milliseconds ttl{};
  bool keeps_ttl = false;
  bool shows_value = false;
};

// Takes one option off the front of `rest`.
paxos::Status TakeSetOption(Words& rest, std::string_view value, const Scope& scope,
                            SetOptions& options) {
  using Condition = SetOptions::Condition;
  const std::string_view option = rest.front();
  const bool is_time = IsTimeOption(option);
  const std::size_t size = is_time || IsWord(option, "ifeq") ? 2 : 1;
  if (rest.size() < size) return Wrong("syntax error");
  const std::string_view argument = rest[size - 1];
  rest = rest.subspan(size);
  if (is_time || IsWord(option, "keepttl")) {
    if (options.ttl != kEndless || options.keeps_ttl) return Wrong("syntax error");
    options.keeps_ttl = !is_time;
    const auto ttl = is_time ? ParseTime(option, argument, scope) : kEndless;
    if (!ttl.has_value()) return ttl.error();
    options.ttl = *ttl;
  } else if (IsWord(option, "get")) {
    options.shows_value = true;
  } else if (IsWord(option, "nx") || IsWord(option, "xx") || size == 2) {
    if (options.condition != Condition::kNone) return Wrong("syntax error");
    if (size == 2 && argument != value) return Wrong("the value of a lock cannot change");
    options.condition = IsWord(option, "nx") ? Condition::kFree
                        : size == 2          ? Condition::kEqual
                                             : Condition::kTaken;
  } else {
    return Wrong(
        "syntax error: the options of SET are NX, XX, IFEQ, GET, PX, EX, PXAT, EXAT and KEEPTTL "
        "here");
  }
  return paxos::Status::Ok();
}

Parsed RequestOfSet(const SetOptions& options, Words key, std::string_view value,
                    const Scope& scope) {
  using Condition = SetOptions::Condition;
  LockRequest request{.verb = options.keeps_ttl ? Verb::kLook : Verb::kKeep,
                      .wording = options.shows_value ? Wording::kValue : Wording::kOkOrNil,
                      .value = std::string(value),
                      .ttl = options.ttl};
  if (options.condition == Condition::kFree) {
    request.verb = Verb::kTry;
  } else if (options.condition == Condition::kNone) {
    if (options.shows_value && options.keeps_ttl)
      return Wrong("SET with GET and KEEPTTL needs XX or IFEQ here");
    if (options.shows_value) request.verb = Verb::kReplace;
    request.wording = options.shows_value ? Wording::kValueIfDone : Wording::kOkOrNoCache;
  } else if (request.removes_ttl()) {
    return Wrong("SET with XX or IFEQ extends a lock, and needs PX or EX");
  } else if (options.condition == Condition::kTaken) {
    request.evidence = Evidence::kEither;
    if (options.shows_value) request.wording = Wording::kValueIfDone;
  }
  return WithKeys(std::move(request), key, scope.database);
}

Parsed ParseSet(Words words, const Scope& scope) {
  SetOptions options;
  for (Words rest = words.subspan(3); !rest.empty();) {
    if (paxos::Status taken = TakeSetOption(rest, words[2], scope, options); !taken.ok())
      return taken;
  }
  return RequestOfSet(options, words.subspan(1, 1), words[2], scope);
}

// SETEX and PSETEX
Parsed ParseSetWithTtl(Words words, const Scope& scope) {
  const auto ttl = ParseTtl(words[2], UnitOf(words[0]));
  if (!ttl.has_value()) return ttl.error();
  return RequestOfSet({.ttl = *ttl}, words.subspan(1, 1), words[3], scope);
}

Parsed ParseGetSet(Words words, const Scope& scope) {
  return RequestOfSet({.shows_value = true}, words.subspan(1, 1), words[2], scope);
}

Parsed ParseSetAllIfFree(Words words, const Scope& scope) {
  if (words.size() % 2 == 0) return WrongArity("msetnx");
  LockRequest request{Verb::kTryEach, Wording::kOneOrZero};
  std::vector<std::string_view> keys;
  for (std::size_t at = 1; at < words.size(); at += 2) {
    keys.push_back(words[at]);
    request.values.emplace_back(words[at + 1]);
  }
  return WithKeys(std::move(request), keys, scope.database);
}

// A time that has passed deletes the key.
Parsed ParseExpire(Words words, const Scope& scope) {
  if (words.size() > 3) return Wrong("EXPIRE and PEXPIRE have no options here");
  LockRequest request{Verb::kFree, Wording::kOneOrZero, Evidence::kConnection};
  const std::int64_t passed = NamesADate(words[0]) ? scope.date / UnitOf(words[0]) : 0;
  if (IntegerOf(words[2]).value_or(passed + 1) > passed) {
    const auto ttl = ParseTime(words[0], words[2], scope);
    if (!ttl.has_value()) return ttl.error();
    request.verb = Verb::kKeep;
    request.ttl = *ttl;
  }
  return WithKeys(std::move(request), words.subspan(1, 1), scope.database);
}

// GETEX key [PX ms | ... | PERSIST]
Parsed ParseGetAndExpire(Words words, const Scope& scope) {
  LockRequest request{Verb::kKeep, Wording::kValueIfDone, Evidence::kConnection};
  if (words.size() == 2) {
    request = {};
  } else if (words.size() == 4 && IsTimeOption(words[2])) {
    const auto ttl = ParseTime(words[2], words[3], scope);
    if (!ttl.has_value()) return ttl.error();
    request.ttl = *ttl;
  } else if (words.size() != 3 || !IsWord(words[2], "persist")) {
    return Wrong("syntax error");
  }
  return WithKeys(std::move(request), words.subspan(1, 1), scope.database);
}

template <Wording kWording>
Parsed ParseDelete(Words words, const Scope& scope) {
  return WithKeys({Verb::kFree, kWording, Evidence::kConnection}, words.subspan(1), scope.database);
}

// COMMAND key ... value
template <Verb kVerb, Wording kWording>
Parsed ParseKeyAndValue(Words words, const Scope& scope) {
  return WithKeys({.verb = kVerb, .wording = kWording, .value = std::string(words.back())},
                  words.subspan(1, 1), scope.database);
}

Parsed ParseDelex(Words words, const Scope& scope) {
  if (words.size() == 2) return ParseDelete<Wording::kFreedCount>(words, scope);
  if (words.size() != 4 || !IsWord(words[2], "ifeq"))
    return Wrong("syntax error: the only option of DELEX is IFEQ here");
  return ParseKeyAndValue<Verb::kFree, Wording::kOneOrZero>(words, scope);
}

template <Wording kWording>
Parsed ParseLook(Words words, const Scope& scope) {
  return WithKeys({Verb::kLook, kWording}, words.subspan(1), scope.database);
}

constexpr KeyWords kOneKey = KeyWords::kFirst;
constexpr auto kLockCommands = std::to_array<LockCommand>({
    {{"set", 3, kWordsMax, kOneKey}, ParseSet},
    {{"setnx", 3, 3, kOneKey}, ParseKeyAndValue<Verb::kTry, Wording::kOneOrZero>},
    {{"msetnx", 3, kWordsMax, KeyWords::kEveryOther}, ParseSetAllIfFree},
    {{"setex", 4, 4, kOneKey}, ParseSetWithTtl},
    {{"psetex", 4, 4, kOneKey}, ParseSetWithTtl},
    {{"getset", 3, 3, kOneKey}, ParseGetSet},
    {{"expire", 3, kWordsMax, kOneKey}, ParseExpire},
    {{"pexpire", 3, kWordsMax, kOneKey}, ParseExpire},
    {{"expireat", 3, kWordsMax, kOneKey}, ParseExpire},
    {{"pexpireat", 3, kWordsMax, kOneKey}, ParseExpire},
    {{"getex", 2, kWordsMax, kOneKey}, ParseGetAndExpire},
    {{"del", 2, kWordsMax, KeyWords::kAll}, ParseDelete<Wording::kFreedCount>},
    {{"unlink", 2, kWordsMax, KeyWords::kAll}, ParseDelete<Wording::kFreedCount>},
    {{"getdel", 2, 2, kOneKey}, ParseDelete<Wording::kValueIfDone>},
    {{"delex", 2, kWordsMax, kOneKey}, ParseDelex},
    {{"delifeq", 3, 3, kOneKey}, ParseKeyAndValue<Verb::kFree, Wording::kOneOrZero>},
    {{"get", 2, 2, kOneKey}, ParseLook<Wording::kValue>},
    {{"mget", 2, kWordsMax, KeyWords::kAll}, ParseLook<Wording::kValues>},
    {{"exists", 2, kWordsMax, KeyWords::kAll}, ParseLook<Wording::kExistingCount>},
    {{"type", 2, 2, kOneKey}, ParseLook<Wording::kType>},
    {{"ttl", 2, 2, kOneKey}, ParseLook<Wording::kSecondsLeft>},
    {{"pttl", 2, 2, kOneKey}, ParseLook<Wording::kMillisecondsLeft>},
    {{"fence", 3, 3, kOneKey}, ParseKeyAndValue<Verb::kLook, Wording::kTokenOrNil>},
});

}  // namespace

std::span<const LockCommand> LockCommands() { return kLockCommands; }

std::optional<paxos::Result<LockRequest>> ParseLockCommand(Words words, const Scope& scope) {
  for (const auto& [shape, parse] : kLockCommands) {
    if (words.front().size() != shape.name.size() || !IsWord(words.front(), shape.name)) continue;
    return shape.Fits(words) ? parse(words, scope) : WrongArity(shape.name);
  }
  return std::nullopt;
}

paxos::Result<std::string> NameOfKey(std::string_view key, std::int64_t database) {
  if (database == 0 && IsOfAnotherDatabase(key))
    return Wrong("keys that begin with redis-dbN/ belong to database N; use SELECT N");
  std::string name = database == 0 ? std::string(key) : PrefixOfDatabase(database).append(key);
  if (paxos::Status valid = ValidateName(name); !valid.ok()) return valid;
  return name;
}

std::string PrefixOfDatabase(std::int64_t database) {
  return database == 0 ? "" : std::string(kDatabasePrefix) + std::to_string(database) + '/';
}

std::optional<std::int64_t> DatabaseOf(std::string_view name) {
  if (!IsOfAnotherDatabase(name)) return 0;
  for (std::int64_t database = 1; database < kDatabases; ++database) {
    if (name.starts_with(PrefixOfDatabase(database))) return database;
  }
  return std::nullopt;
}

paxos::Result<std::chrono::milliseconds> ParseEnd(std::string_view word,
                                                  std::chrono::milliseconds unit,
                                                  std::chrono::milliseconds now) {
  const std::optional<std::int64_t> date = IntegerOf(word);
  if (!date) return Wrong("value is not an integer or out of range");
  if (*date <= 0 || *date > INT64_MAX / unit.count() || *date * unit - now > kLeaseTtlMax)
    return Wrong("invalid expire time: it is a date at most 366 days ahead");
  return std::max(*date * unit - now, kMillisecond);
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

paxos::Result<LockRequest> WithKeys(LockRequest&& request, Words keys, std::int64_t database) {
  const bool may_have_many = request.wording == Wording::kValues;
  if (keys.empty() || (keys.size() > kClaimsMax && !may_have_many))
    return Wrong("a command has 1 to 64 keys");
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
  if (names.size() > 1 && request.verb != Verb::kLook && request.verb != Verb::kTryEach) {
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
  }
  return std::move(request);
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
