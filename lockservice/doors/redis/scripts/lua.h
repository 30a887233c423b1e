// Runs a client's script in Lua 5.1, as Redis does. It knows nothing of locks.
//
// Each run has an interpreter of its own, with only the functions that lua_prelude.h lists: no
// load, bytecode, files, modules, coroutines or metatables. It never collects garbage, so its
// memory also bounds the work of building strings. No pcall catches a bound or a refusal.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "lockservice/doors/redis/scripts/scripts.h"
#include "lockservice/doors/redis/wire/resp_writer.h"

namespace lockservice::doors::redis {

inline constexpr std::size_t kLuaTextBytesMax = std::size_t{16} << 10;
inline constexpr std::size_t kLuaInstructionsMax = 200'000;
inline constexpr std::size_t kLuaPatternStepsMax = 10'000'000;  // of all its searches
inline constexpr std::size_t kLuaMemoryBytesMax = std::size_t{4} << 20;
inline constexpr std::size_t kLuaBlockBytesMax = std::size_t{256}
                                                 << 10;  // a string, a table or the answer
inline constexpr std::chrono::milliseconds kLuaTimeMax{100};

struct LuaHost {
  // Answers a command in RESP2. An error status ends the script.
  std::function<paxos::Result<std::string>(Words)> command{};
  std::function<paxos::Instant()> now{};
  // The run gets a fortieth of the instructions, steps and time. If it needs more, it ends with
  // kOverloaded.
  bool is_brief = false;
};

// kInvalidArgument: it is too long, or does not compile.
paxos::Status CheckLua(std::string_view text);
// The script's answer. kInvalidArgument: it has failed or reached a bound. kOverloaded: its time is
// over. Any error of the host is passed on.
paxos::Result<std::string> RunLua(std::string_view text, const ScriptCall& call, Resp version,
                                  const LuaHost& host);

}  // namespace lockservice::doors::redis
