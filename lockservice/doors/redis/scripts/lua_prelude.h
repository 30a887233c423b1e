// The Lua that runs before each script, and returns the script's globals. No hook interrupts a C
// function, so those whose work has no small bound are written in Lua here, or checked first.
#pragma once

#include <string_view>

namespace lockservice::doors::redis {

inline constexpr std::string_view kLuaPrelude = R"lua(
local command, stop, sha1hex, charge_search, keys, argv = ...
-- A script can change the tables `string` and `math`, so no guard looks into them.
local abs, rep, sort, real_unpack = math.abs, string.rep, table.sort, unpack

for _, name in ipairs{'find', 'match', 'gmatch', 'gsub'} do
  local search = string[name]
  string[name] = function(subject, pattern, third, fourth)
    charge_search(subject .. '', pattern .. '', third, fourth, name)
    return search(subject, pattern, third, fourth)
  end
end
-- Each call of an iterator that has ended would repeat its last search.
local gmatch = string.gmatch
function string.gmatch(subject, pattern)
  local search = gmatch(subject, pattern)
  local function found(...)
    if ... == nil then search = nil end
    return ...
  end
  return function() if search then return found(search()) end end
end
string.dump, string.gfind, math.random, math.randomseed = nil
function string.rep(text, count) return text == '' and '' or rep(text, count) end

local function bounded(number)
  if not (abs(number) < 2e4) then stop('an index is out of range') end
  return number
end
local function less(a, b) return a < b end
local function nothing() end

local globals = {
  KEYS = keys, ARGV = argv, _VERSION = _VERSION, string = string, math = math,
  assert = assert, error = error, ipairs = ipairs, next = next, pairs = pairs, pcall = pcall,
  rawequal = rawequal, rawget = rawget, select = select, tonumber = tonumber, type = type,
  tostring = function(value)
    local kind = type(value)
    return (kind == 'table' or kind == 'function') and kind or tostring(value)
  end,
  unpack = function(list, from, to) return real_unpack(list, bounded(from or 1), bounded(to or #list)) end,
  table = {
    concat = table.concat, getn = table.getn, maxn = table.maxn,
    sort = function(list, order) bounded(#list) return sort(list, order or less) end,
    remove = function(list, ...) bounded(#list) return table.remove(list, ...) end,
    insert = function(list, ...)
      bounded(#list)
      if select('#', ...) > 1 and bounded((...)) + 0 < 0 then stop('an index is out of range') end
      return table.insert(list, ...)
    end,
  },
  redis = {
    pcall = command, sha1hex = sha1hex, log = nothing,
    call = function(...)
      local reply = command(...)
      if type(reply) == 'table' and reply.err then error(reply.err, 0) end
      return reply
    end,
    error_reply = function(text)
      if text:byte() == 45 then text = text:sub(2) end
      return {err = text:find(' ', 1, true) and text or 'ERR ' .. text}
    end,
    status_reply = function(text) return {ok = text} end,
    replicate_commands = function() return true end,
    LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3, REDIS_VERSION = '7.0.0',
  },
}
globals.server = globals.redis
return setmetatable(globals, {
  __index = function(_, name) error("Script attempted to access nonexistent global variable '" .. name .. "'", 2) end,
  __newindex = function() error('Attempt to modify a readonly table', 2) end,
})
)lua";

}  // namespace lockservice::doors::redis
