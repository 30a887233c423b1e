// The Lua scripts that lock libraries send. The door recognises each by its digest, and does
// what it would do. Other scripts are kept as text, for lua.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "lockservice/doors/redis/locks/lock_request.h"

namespace lockservice::doors::redis {

// The elements of ARGV, in their order.
enum class Argv : std::uint8_t {
  kValue,
  kValueTtl,  // a TTL (time to live) is in milliseconds
  kValueSeconds,
  kValueSecondsIfTimed,  // a lock without a TTL is not kept
  kValueDate,            // when it shall end, in milliseconds since 1970
  kValueTtlReplaces,     // "0" adds the TTL to what is left; a lock without a TTL is not kept
  kValueTtlMayTake,      // anything but "yes" only keeps
  kValueLengthTtl,       // how much of the value is compared
  kValueLeastTtl,        // the least time that must be left
  kValuesTtl,            // a value for each key, and the TTL as the last
  kTtlValue,
  kDatabaseValue,
  kDatabaseValueTtl,
  kNothing,
};

enum class KeyCount : std::uint8_t {
  kOne,  // further keys are unused, or are for waiters, whom subscriptions.h wakes
  kMany,
  kOneAndArgv,  // the arguments are sent as further keys
};

// What a TTL of 0 or less means.
enum class ZeroTtl : std::uint8_t { kIsWrong, kChangesNothing, kIsEndless };

// KEYS and ARGV of one call.
struct ScriptCall {
  Words keys{};
  Words argv{};
  // They count from 1, as in Lua. Empty: there is none.
  [[nodiscard]] std::string_view Key(std::size_t nth) const {
    return nth <= keys.size() ? keys[nth - 1] : "";
  }
  [[nodiscard]] std::string_view Argument(std::size_t nth) const {
    return nth <= argv.size() ? argv[nth - 1] : "";
  }
};

class Client;
// It answers the client, which is admitted, at once or by its steps (steps.h).
using Procedure = void (*)(Client&, const ScriptCall&);

// What a script does: a LockRequest, unless it has a procedure.
struct Script {
  Verb verb = Verb::kLook;
  Wording wording = Wording::kValue;
  Argv argv = Argv::kNothing;
  KeyCount keys = KeyCount::kOne;
  ZeroTtl zero_ttl = ZeroTtl::kIsWrong;
  Procedure procedure = nullptr;
  bool is_lua = false;  // it is unknown, and runs as it is
  friend bool operator==(const Script&, const Script&) = default;
};

struct ReleasedScript {
  std::string_view sha1;    // of the text as it was released
  std::string_view digest;  // the SHA-1 of its Normalize
  Script script;
};
std::span<const ReleasedScript> ReleasedScripts();
std::span<const ReleasedScript> RedissonScripts();

constexpr Script Runs(Procedure procedure) { return {.procedure = procedure}; }

// One for all connections of a door. A script is *in use* if it was loaded by SCRIPT LOAD, or was
// called again. Scripts in use and the others have room for kLearnedMax each, and so have Lua
// scripts and known ones. So scripts that are sent only once evict none that is in use.
class Scripts {
 public:
  static constexpr std::size_t kLearnedMax = 1024;

  Scripts();

  // Null: unknown. Released scripts are known from the start, and others once they were loaded.
  [[nodiscard]] const Script* Find(std::string_view sha1) const;
  // As Find, and the script is in use from here on.
  const Script* Use(std::string_view sha1);
  // `sha1` is that of `text`. Null: unknown.
  const Script* Load(const std::string& sha1, std::string_view text);
  // Keeps an unknown script, in place of the least recently used one if there is no room.
  const Script* AddLua(const std::string& sha1, std::string_view text);
  // The text of a script that is_lua.
  [[nodiscard]] std::shared_ptr<const std::string> TextOf(std::string_view sha1) const;
  void Flush();

  // For the operator's log. Only the first few scripts are quoted, so that nobody can flood it.
  std::string WarningAbout(const std::string& sha1, std::string_view text);

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  using Table = std::unordered_map<std::string, Script, Hash, std::equal_to<>>;

  struct Learned {
    Script script{};
    std::shared_ptr<const std::string> text{};  // if it is_lua
    bool is_in_use = false;
    std::uint64_t last_use = 0;
  };

  const Script* Learn(const std::string& sha1, Learned learned);
  // Evicts a script of the same kind, if there are too many.
  void MakeRoomFor(const Learned& newest);

  Table by_digest_;
  Table released_;
  std::map<std::string, Learned, std::less<>> learned_;
  std::uint64_t uses_ = 0;
  std::map<std::string, std::string> warnings_;
};

// `call` is what follows the script in EVAL: the number of keys, the keys, the arguments.
paxos::Result<ScriptCall> SplitScriptCall(Words call);
paxos::Result<LockRequest> ParseScriptCall(const Script& script, Words call, const Scope& scope);

// The tokens of a script with one space behind each: without comments and semicolons, with double
// quotes, and with the names of commands and options in lower case. None: it has something that
// no known script has, and that might be misread.
std::optional<std::string> Normalize(std::string_view text);

// In hexadecimal. Empty if OpenSSL is set up to refuse SHA-1.
std::string Sha1Of(std::string_view text);

}  // namespace lockservice::doors::redis
