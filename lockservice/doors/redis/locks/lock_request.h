// What a command or a script asks of locks, whichever client it came from.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/doors/redis/wire/resp_parser.h"
#include "quorate/result.h"

namespace lockservice::doors::redis {

inline constexpr std::int64_t kDatabases = 16;
inline constexpr std::string_view kDatabasePrefix = "redis-db";
inline constexpr std::chrono::milliseconds kMillisecond{1};

// What the words of a command are relative to.
struct Scope {
  std::int64_t database = 0;
  std::chrono::milliseconds date{};  // the time of day, since 1970
};

enum class Verb : std::uint8_t {
  kTry,        // takes all keys, if all are free
  kTryEach,    // the same with a value, and so a grant, for each key
  kKeep,       // gives all keys a new TTL (time to live) or none, if the client holds all
  kTryOrKeep,  // whichever of the two is possible
  kFree,       // frees those that the client holds
  kFreeAll,    // frees all, if the client holds all
  kLook,
  kReplace,  // kTryOrKeep, and it also takes the place of a lock without a TTL, as a DEL may
};

// How a client shows that it holds a key.
enum class Evidence : std::uint8_t {
  kValue,       // it knows the value
  kConnection,  // it took the key on this connection, or the DelRule lets it pass
  kEither,      // of SET with XX: the value, or what Planner::MayWriteNewValue asks for
};

// What is answered: for yes, and for no.
enum class Wording : std::uint8_t {
  kOkOrNil,
  kOneOrZero,
  kOneOrNil,
  kOkOrZero,
  kOkOrError,
  kKeysOrZero,
  kFreedCount,
  kOneOrZeroOrGone,          // 0 if another holds the key, and -1 if nobody does
  kOneOrErrorOrGone,         // an error if another holds the key, and OK if nobody does
  kCodeAndMillisecondsLeft,  // 1 and the new TTL, or -1 (0: too late) and what is left
  kCountOrBusyKey,           // 1 and the number of keys, or 0 and the place and name of a taken key
  kOneIfHeld,                // also if the client held the key before
  kZeroOrOneOrTwo,           // 2 if it is held, but lacks the TTL that it needs
  kOkOrNoCache,              // an error that says what the door is for
  kValueIfDone,              // the value before, if the key had none or it is a yes; else an error
  // ---- of kLook. The first six show any key, and no value is named
  kValue,  // with another verb: the value before
  kValues,
  kExistingCount,
  kSecondsLeft,
  kMillisecondsLeft,
  kType,
  kValueAndMillisecondsLeft,
  kValueAndMillisecondsLeftOrNil,
  kTokenOrNil,  // the rest say yes if the client holds all keys
  kLeastLeftOrNil,
  kLeastLeftOrMinusThree,
  kLeastLeftOrZero,
  kSecondsLeftOrError,
};

struct LockRequest {
  Verb verb = Verb::kLook;
  Wording wording = Wording::kValue;
  Evidence evidence = Evidence::kValue;
  std::vector<std::string> names{};  // of the locks; see WithKeys
  std::size_t keys = 0;              // as the client counts them
  std::string value{};
  std::vector<std::string> values{};  // of kTryEach: one for each name
  std::chrono::milliseconds ttl{};    // 0: none
  bool adds = false;                  // to what is left
  bool needs_ttl = false;             // a lock without a TTL is not kept
  bool replaces_any = false;          // of kReplace: also a lock with a TTL
  // Unless 0: a lock whose value begins with these first bytes of `value` is held, and gets
  // `value`.
  std::size_t token_bytes = 0;
  std::optional<std::int64_t> left_ms_min{};  // a lock whose PTTL is below this is not kept

  [[nodiscard]] bool takes() const { return verb == Verb::kTry || verb == Verb::kTryEach; }
  [[nodiscard]] bool frees() const { return verb == Verb::kFree || verb == Verb::kFreeAll; }
  [[nodiscard]] bool removes_ttl() const { return verb == Verb::kKeep && ttl.count() == 0; }
  [[nodiscard]] bool is_plain_set() const {
    return verb == Verb::kKeep && wording == Wording::kOkOrNoCache;
  }
  // Its values and effects must be of one moment.
  [[nodiscard]] bool needs_one_state() const {
    const bool shows_value = wording == Wording::kValue || wording == Wording::kValueIfDone;
    return wording == Wording::kValues || verb == Verb::kReplace || verb == Verb::kTryEach ||
           (shows_value && verb != Verb::kLook);
  }
};

// Which words of a command are keys.
enum class KeyWords : std::uint8_t { kNone, kFirst, kAll, kEveryOther };

struct CommandShape {
  std::string_view name;  // in lower case
  std::size_t words_min = 1;
  std::size_t words_max = 1;
  KeyWords keys = KeyWords::kNone;
  [[nodiscard]] bool Fits(Words words) const {
    return words.size() >= words_min && words.size() <= words_max;
  }
};

struct LockCommand {
  CommandShape shape;
  paxos::Result<LockRequest> (*parse)(Words, const Scope&);
};
std::span<const LockCommand> LockCommands();

// The errors of these are kInvalidArgument, and their messages follow "ERR ".

// None: `words` is no command about locks.
std::optional<paxos::Result<LockRequest>> ParseLockCommand(Words words, const Scope& scope);
paxos::Result<std::int64_t> ParseDatabase(std::string_view word);
// At least 1 ms.
paxos::Result<std::chrono::milliseconds> ParseTtl(std::string_view word,
                                                  std::chrono::milliseconds unit);
// The TTL from `now` until the date in `word`, or 1 ms if that has passed.
paxos::Result<std::chrono::milliseconds> ParseEnd(std::string_view word,
                                                  std::chrono::milliseconds unit,
                                                  std::chrono::milliseconds now);
// `request` with the names of `keys`: sorted and each once, but as given with kLook and kTryEach.
paxos::Result<LockRequest> WithKeys(LockRequest&& request, Words keys, std::int64_t database);
// No two keys get the same name: a client could otherwise free a lock of another database.
paxos::Result<std::string> NameOfKey(std::string_view key, std::int64_t database);
// How the names of a database's locks begin.
std::string PrefixOfDatabase(std::int64_t database);
// None: no key has this name.
std::optional<std::int64_t> DatabaseOf(std::string_view name);
// The key that a lock has in its database.
std::string_view KeyOfName(std::string_view name);
paxos::Status Wrong(std::string why);
paxos::Status WrongArity(std::string_view command);

}  // namespace lockservice::doors::redis
