// The Lua that runs before each script, and returns the script's globals. No hook interrupts a C
// function, so those whose work has no small bound are written in Lua here, or checked first.
#pragma once

#include <string_view>

namespace lockservice::doors::redis {

inline constexpr std::string_view kLuaPrelude = R"lua(
local command, stop, sha1hex, keys, argv = ...
-- A script can change the tables `string` and `math`, so no guard looks into them.
local abs, byte, gmatch = math.abs, string.byte, string.gmatch
local gsub, rep, sort, real_unpack = string.gsub, string.rep, table.sort, unpack

-- Backtracking tries at most every way to share the subject among the repetitions.
for _, name in ipairs{'find', 'match', 'gmatch', 'gsub'} do
  local search = string[name]
  string[name] = function(subject, pattern, third, fourth)
    local size, text = #(subject .. ''), pattern .. ''
    local work, loops = #text + 1, 1
    if not (name == 'find' and fourth) then
      if #text > 200 then stop('a pattern has at most 200 bytes') end
      local _, scans = gsub(text, '%%[b1-9]', '')
      local bare = scans > 0 and text or gsub(text, '%%.', '.')
      local _, repeats = gsub(bare, '[-*+?]', '')
      -- A letter, as before each hyphen of a UUID, repeats at most as often as it occurs.
      for letter in gmatch(scans > 0 and '' or gsub(bare, '%[.*', ''), '(%w)[-*+?]') do
        repeats, work = repeats - 1, work * (1 + select(2, gsub(subject, letter, '')))
      end
      loops = scans + repeats + ((byte(text) == 94 and name ~= 'gmatch') and 0 or 1)
      if name == 'gsub' and type(third) == 'string' then work = work + #third end
    end
    for i = 1, loops do work = work * (size + i) / i end
    if work > 3e7 then stop('a pattern could take too long on this string') end
    return search(subject, pattern, third, fourth)
  end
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
