// What a command or a script asks of locks, whichever client it came from.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/doors/redis/resp_parser.h"
#include "paxos/result.h"

namespace lockservice::doors::redis {

inline constexpr std::int64_t kDatabases = 16;

enum class Verb : std::uint8_t {
  kTry,        // takes all keys, if all are free
  kTryEach,    // the same with a value for each key: one grant after the other, undone on a no
  kKeep,       // gives all keys a new TTL (time to live) or none, if the client holds all
  kTryOrKeep,  // whichever of the two is possible
  kFree,       // frees those that the client holds
  kFreeAll,    // frees all, if the client holds all
  kLook,
};

// How a client shows that it holds a key.
enum class Evidence : std::uint8_t {
  kValue,       // it knows the value
  kConnection,  // it took the key on this connection, or the DelRule lets it pass
  kEither,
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
  kCodeAndMillisecondsLeft,  // 1 and the new TTL, or -1 and what the key has left
  kCountOrBusyKey,           // 1 and the number of keys, or 0 and the place and name of a taken key
  kOneIfHeld,                // also if the client held the key before
  // ---- of kLook
  kValue,
  kExistingCount,
  kSecondsLeft,
  kMillisecondsLeft,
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
  // Unless 0: a lock whose value begins with these first bytes of `value` is held, and gets
  // `value`.
  std::size_t token_bytes = 0;
};

// The errors of these are kInvalidArgument, and their messages follow "ERR ".

// None: `words` is no command about locks.
std::optional<paxos::Result<LockRequest>> ParseLockCommand(Words words, std::int64_t database);
paxos::Result<std::int64_t> ParseDatabase(std::string_view word);
// At least 1 ms.
paxos::Result<std::chrono::milliseconds> ParseTtl(std::string_view word,
                                                  std::chrono::milliseconds unit);
// `request` with the names of `keys`: sorted and each once, but as given with kLook and kTryEach.
paxos::Result<LockRequest> WithKeys(LockRequest request, Words keys, std::int64_t database);
// The key that a lock has in its database.
std::string_view KeyOfName(std::string_view name);
paxos::Status Wrong(std::string why);
paxos::Status WrongArity(std::string_view command);

}  // namespace lockservice::doors::redis
