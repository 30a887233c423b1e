// Lua reports errors by longjmp. So a function that calls Lua has no local with a destructor, and
// all strings belong to the Interpreter.
#include "lockservice/doors/redis/scripts/lua.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <lua.hpp>
#include <vector>

#include "lockservice/doors/redis/scripts/lua_json.h"
#include "lockservice/doors/redis/scripts/lua_prelude.h"
#include "lockservice/doors/redis/scripts/pattern_work.h"

static_assert(LUA_VERSION_NUM == 501);

namespace lockservice::doors::redis {
namespace {

class Interpreter {
 public:
  // Without a host, the script is only compiled.
  Interpreter(std::string_view text, const ScriptCall& call, Resp version, const LuaHost* host)
      : text_(text), call_(call), host_(host), out_(answer_, version) {}

  paxos::Result<std::string> Run() {
    if (text_.size() > kLuaTextBytesMax)
      return Wrong(fmt::format("a script has at most {} KiB", kLuaTextBytesMax >> 10));
    if (text_.starts_with(LUA_SIGNATURE[0]))
      return Wrong("a script must be text, and not bytecode");
    lua_ = lua_newstate(Allocate, this);
    if (lua_ == nullptr) return paxos::Status(paxos::ErrorCode::kOverloaded, "no memory for Lua");
    lua_gc(lua_, LUA_GCSTOP, 0);
    if (lua_cpcall(
            lua_, [](lua_State* lua) { return Of(lua).Main(); }, nullptr) != 0)
      Stop(Wrong(
          fmt::format("Error {} script: {}", is_compiled_ ? "running" : "compiling", TextAt(-1))));
    lua_close(std::exchange(lua_, nullptr));
    if (!stopped_.ok()) return stopped_;
    return std::move(answer_);
  }

 private:
  static constexpr int kInstructionsOfAHook = 10;
  static constexpr unsigned kBriefRunsInAWhole = 40;
  static constexpr int kAnswerDepthMax = 32;

  static Interpreter& Of(lua_State* lua) {
    void* self = nullptr;
    lua_getallocf(lua, &self);
    return *static_cast<Interpreter*>(self);
  }

  int Main() {
    if (luaL_loadbuffer(lua_, text_.data(), text_.size(), "@user_script") != 0) lua_error(lua_);
    is_compiled_ = true;
    if (host_ == nullptr) return 0;
    for (const lua_CFunction open : {luaopen_base, luaopen_string, luaopen_table, luaopen_math}) {
      lua_pushcfunction(lua_, open);
      lua_call(lua_, 0, 0);
    }
    if (luaL_loadbuffer(lua_, kLuaPrelude.data(), kLuaPrelude.size(), "@library") != 0)
      lua_error(lua_);
    lua_pushcfunction(lua_, [](lua_State* lua) { return Of(lua).Command(); });
    lua_pushcfunction(lua_, [](lua_State* lua) { return Of(lua).StopAtBound(); });
    lua_pushcfunction(lua_, [](lua_State* lua) { return Of(lua).Digest(); });
    lua_pushcfunction(lua_, [](lua_State* lua) { return Of(lua).ChargeSearch(); });
    PushWords(call_.keys);
    PushWords(call_.argv);
    lua_call(lua_, 6, 1);
    if (text_.find("cjson") != std::string_view::npos) AddJson();
    lua_setfenv(lua_, -2);
    deadline_ =
        host_->now() + paxos::Duration{kLuaTimeMax} / (host_->is_brief ? kBriefRunsInAWhole : 1);
    lua_sethook(lua_, Hook, LUA_MASKCOUNT | LUA_MASKCALL, kInstructionsOfAHook);
    if (lua_pcall(lua_, 0, 1, 0) != 0) {
      if (lua_istable(lua_, -1)) lua_getfield(lua_, -1, "err");
      lua_error(lua_);
    }
    WriteAnswer(0);
    return 0;
  }

  // The globals are on top of the stack.
  void AddJson() {
    if (luaL_loadbuffer(lua_, kLuaJson.data(), kLuaJson.size(), "@library") != 0) lua_error(lua_);
    lua_pushvalue(lua_, -2);
    lua_pushcfunction(lua_, [](lua_State* lua) { return Of(lua).DecodeJson(); });
    lua_call(lua_, 2, 0);
  }

  // ---- bounds

  static void* Allocate(void* interpreter, void* block, std::size_t before, std::size_t after) {
    auto& self = *static_cast<Interpreter*>(interpreter);
    if (after == 0) {
      std::free(block);
      return nullptr;
    }
    if (after > before &&
        (after > kLuaBlockBytesMax || (self.allocated_ += after) > kLuaMemoryBytesMax)) {
      self.Stop(Wrong("the script needs too much memory"));
      return nullptr;
    }
    return std::realloc(block, after);
  }

  static void Hook(lua_State* lua, lua_Debug* event) {
    Interpreter& self = Of(lua);
    self.instructions_ += event->event == LUA_HOOKCOUNT ? kInstructionsOfAHook : 1;
    if (self.instructions_ > self.ShareOf(kLuaInstructionsMax))
      self.StopForWork("the script runs too many instructions");
    self.StopIfLate();
    self.RaiseIfStopped();
  }

  [[nodiscard]] std::size_t ShareOf(std::size_t work) const {
    return host_->is_brief ? work / kBriefRunsInAWhole : work;
  }

  void StopForWork(const char* why) {
    Stop(host_->is_brief ? paxos::Status(paxos::ErrorCode::kOverloaded, why) : Wrong(why));
  }

  void StopIfLate() {
    if (host_->now() > deadline_) Stop({paxos::ErrorCode::kOverloaded, "the script took too long"});
  }

  void Stop(paxos::Status why) {
    if (stopped_.ok()) stopped_ = std::move(why);
  }

  // The instruction after a pcall raises the error again.
  void RaiseIfStopped() {
    if (stopped_.ok()) return;
    lua_sethook(lua_, Hook, LUA_MASKCOUNT | LUA_MASKCALL, 1);
    lua_pushnil(lua_);
    lua_error(lua_);
  }

  // ---- what the prelude gets

  int StopAtBound() {
    Stop(Wrong("in the script, " + std::string(TextAt(1))));
    RaiseIfStopped();
    return 0;
  }

  // It gets the four arguments of a search, and then the function's name.
  [[nodiscard]] PatternSearch SearchAsked() const {
    const std::string_view name = TextAt(5);
    PatternSearch search{
        .subject = TextAt(1), .pattern = TextAt(2), .may_anchor = name != "gmatch"};
    if (name == "gmatch" || name == "gsub") {
      const bool is_limited = name == "gsub" && !lua_isnil(lua_, 4);
      search.matches_max =
          is_limited
              ? static_cast<std::size_t>(std::max(static_cast<int>(lua_tointeger(lua_, 4)), 0))
              : SIZE_MAX;
      return search;
    }
    const lua_Integer start = lua_tointeger(lua_, 3);
    const lua_Integer size = std::ssize(search.subject);
    search.from = static_cast<std::size_t>(
        std::clamp<lua_Integer>(start < 0 ? size + start : start - 1, 0, size));
    const std::string_view until_zero = search.pattern.substr(0, search.pattern.find('\0'));
    search.is_plain =
        name == "find" && (lua_toboolean(lua_, 4) != 0 ||
                           until_zero.find_first_of("^$*+?.([%-") == std::string_view::npos);
    return search;
  }

  int ChargeSearch() {
    const PatternSearch search = SearchAsked();
    if (!search.is_plain && search.pattern.size() > kPatternBytesMax)
      Stop(Wrong(fmt::format("in the script, a pattern has at most {} bytes", kPatternBytesMax)));
    RaiseIfStopped();
    const std::size_t steps_max = ShareOf(kLuaPatternStepsMax);
    const PatternWork work = WorkOf(search, steps_max - pattern_steps_);
    // gsub goes through its replacement at each match.
    pattern_steps_ += search.pattern.size() + work.steps + work.matches * TextAt(3).size();
    if (pattern_steps_ > steps_max) StopForWork("the script's patterns take too many steps");
    RaiseIfStopped();
    return 0;
  }

  int DecodeJson() {
    luaL_checkstring(lua_, 1);
    instructions_ += TextAt(1).size() / kInstructionsOfAHook;
    if (!ParseJsonForLua(TextAt(1), json_)) return luaL_error(lua_, "the text is not valid JSON");
    PushJson(lua_, json_);
    return 1;
  }

  int Digest() {
    luaL_checkstring(lua_, 1);
    reply_ = Sha1Of(TextAt(1));
    Push(reply_);
    return 1;
  }

  int Command() {
    AskHost();
    RaiseIfStopped();
    std::string_view rest = reply_;
    PushReply(rest);
    return 1;
  }

  // It calls nothing of Lua that can fail.
  void AskHost() {
    std::vector<std::string> texts;
    std::size_t bytes = 0;
    for (int at = 1; at <= lua_gettop(lua_); ++at) {
      if (lua_isstring(lua_, at) == 0) {
        texts.clear();
        break;
      }
      const bool is_number = lua_type(lua_, at) == LUA_TNUMBER;
      texts.push_back(is_number ? fmt::format("{:.17g}", lua_tonumber(lua_, at))
                                : std::string(TextAt(at)));
      if ((bytes += texts.back().size()) > kCommandBytesMax)
        return Stop(Wrong("a command of the script is too long"));
    }
    reply_ = "-ERR Lua redis lib command arguments must be strings or integers\r\n";
    if (texts.empty()) return;
    paxos::Result<std::string> reply =
        host_->command(std::vector<std::string_view>(texts.begin(), texts.end()));
    if (!reply.has_value()) return Stop(reply.error());
    reply_ = *std::move(reply);
  }

  // ---- between Lua and RESP

  // Empty: it is no string.
  [[nodiscard]] std::string_view TextAt(int index) const {
    if (lua_type(lua_, index) != LUA_TSTRING) return {};
    std::size_t size = 0;
    const char* bytes = lua_tolstring(lua_, index, &size);
    return {bytes, size};
  }

  void Push(std::string_view text) { lua_pushlstring(lua_, text.data(), text.size()); }

  void PushWords(Words words) {
    lua_createtable(lua_, static_cast<int>(words.size()), 0);
    int count = 0;
    for (const std::string_view word : words) {
      Push(word);
      lua_rawseti(lua_, -2, ++count);
    }
  }

  // Takes one of the door's own answers off the front of `rest`.
  void PushReply(std::string_view& rest) {
    const char type = rest.front();
    const std::string_view line = rest.substr(1, rest.find('\r') - 1);
    const std::int64_t number = IntegerOf(line).value_or(0);
    rest.remove_prefix(line.size() + 3);
    if (type == ':') return lua_pushnumber(lua_, static_cast<lua_Number>(number));
    if (number < 0) return lua_pushboolean(lua_, 0);
    if (type == '$') {
      Push(rest.substr(0, static_cast<std::size_t>(number)));
      return rest.remove_prefix(static_cast<std::size_t>(number) + 2);
    }
    lua_newtable(lua_);
    if (type != '*') {
      Push(line);
      return lua_setfield(lua_, -2, type == '+' ? "ok" : "err");
    }
    for (int nth = 1; nth <= number; ++nth) {
      PushReply(rest);
      lua_rawseti(lua_, -2, nth);
    }
  }

  // Writes the value on top of the stack.
  void WriteAnswer(int depth) {
    if (depth > kAnswerDepthMax || answer_.size() > kLuaBlockBytesMax)
      Stop(Wrong("the script's answer is too large"));
    RaiseIfStopped();
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) return out_.Bulk(TextAt(-1));
    if (type == LUA_TTABLE) return WriteTable(depth);
    if (type != LUA_TNUMBER)
      return type == LUA_TBOOLEAN && lua_toboolean(lua_, -1) != 0 ? out_.Integer(1) : out_.Nil();
    const lua_Number number = lua_tonumber(lua_, -1);
    out_.Integer(std::abs(number) < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN);
  }

  // Leaves the field on the stack if it has that type.
  bool PushField(int table, const char* name, int type) {
    lua_getfield(lua_, table, name);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  // A table such as {double = 1.5} stands for a type of RESP3. False: it is no such table.
  bool WriteTyped(int table, int depth) {
    if (PushField(table, "double", LUA_TNUMBER)) {
      out_.NumberAsText(',', fmt::format("{:.17g}", lua_tonumber(lua_, -1)));
    } else if (PushField(table, "big_number", LUA_TSTRING)) {
      out_.NumberAsText('(', std::string(TextAt(-1)));
    } else if (PushField(table, "verbatim_string", LUA_TTABLE) &&
               PushField(-1, "format", LUA_TSTRING) && PushField(-2, "string", LUA_TSTRING)) {
      out_.Text(TextAt(-1), TextAt(-2));
    } else {
      return WriteMapOrSet(table, depth);
    }
    return true;
  }

  bool WriteMapOrSet(int table, int depth) {
    const bool is_map = PushField(table, "map", LUA_TTABLE);
    if (!is_map && !PushField(table, "set", LUA_TTABLE)) return false;
    std::size_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) ++count;
    StopIfLate();  // a table whose entries were removed is long to go through, and short to write
    is_map ? out_.Map(count) : out_.Set(count);
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      lua_pushvalue(lua_, -2);
      WriteAnswer(depth + 1);
      lua_pop(lua_, 1);
      if (is_map) WriteAnswer(depth + 1);
    }
    return true;
  }

  // A list ends at its first nil.
  void WriteTable(int depth) {
    luaL_checkstack(lua_, 6, "the answer");
    for (const char type : {'-', '+'}) {
      lua_getfield(lua_, -1, type == '-' ? "err" : "ok");
      const bool is_line = lua_type(lua_, -1) == LUA_TSTRING;
      if (is_line) {
        const std::size_t first = answer_.size();
        out_.Error(TextAt(-1));  // which keeps it to one line
        answer_[first] = type;
      }
      lua_pop(lua_, 1);
      if (is_line) return;
    }
    const int table = lua_gettop(lua_);
    const bool is_typed = WriteTyped(table, depth);
    lua_settop(lua_, table);
    if (is_typed) return;
    int count = 0;
    for (lua_rawgeti(lua_, -1, 1); !lua_isnil(lua_, -1); lua_rawgeti(lua_, -1, ++count + 1))
      lua_pop(lua_, 1);
    lua_pop(lua_, 1);
    out_.Array(static_cast<std::size_t>(count));
    for (int nth = 1; nth <= count; ++nth) {
      lua_rawgeti(lua_, -1, nth);
      WriteAnswer(depth + 1);
      lua_pop(lua_, 1);
    }
  }

  const std::string_view text_;
  const ScriptCall call_;
  const LuaHost* const host_;
  lua_State* lua_ = nullptr;
  bool is_compiled_ = false;
  paxos::Instant deadline_{};
  std::size_t instructions_ = 0;
  std::size_t pattern_steps_ = 0;
  std::size_t allocated_ = 0;
  paxos::Status stopped_;
  std::string reply_;        // of the latest command
  boost::json::value json_;  // that was decoded last
  std::string answer_;
  RespWriter out_;
};

}  // namespace

paxos::Status CheckLua(std::string_view text) {
  const paxos::Result<std::string> compiled = Interpreter(text, {}, Resp::k2, nullptr).Run();
  return compiled.has_value() ? paxos::Status::Ok() : compiled.error();
}

paxos::Result<std::string> RunLua(std::string_view text, const ScriptCall& call, Resp version,
                                  const LuaHost& host) {
  return Interpreter(text, call, version, &host).Run();
}

}  // namespace lockservice::doors::redis
