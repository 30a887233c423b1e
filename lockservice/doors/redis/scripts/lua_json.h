// Redis' `cjson`, with which lock scripts take their values apart. The C library of that name
// allocates outside of Lua, where no bound would reach it.
#pragma once

#include <boost/json/value.hpp>
#include <string_view>

struct lua_State;

namespace lockservice::doors::redis {

// False: it is no JSON, or is nested too deeply.
bool ParseJsonForLua(std::string_view text, boost::json::value& value);
// It may raise a Lua error.
void PushJson(lua_State* lua, const boost::json::value& value);

// It gets the script's globals and the function `decode`, and adds `cjson`.
inline constexpr std::string_view kLuaJson = R"lua(
local globals, decode = ...
local null = decode('null')
local escapes = {['"'] = '\\"', ['\\'] = '\\\\', ['/'] = '\\/', ['\b'] = '\\b', ['\f'] = '\\f',
                 ['\n'] = '\\n', ['\r'] = '\\r', ['\t'] = '\\t'}
local function escape(sign) return escapes[sign] or ('\\u%04x'):format(sign:byte()) end

-- 0: the table is an object.
local function length(list)
  local last, count = 0, 0
  for key in pairs(list) do
    if type(key) ~= 'number' or key < 1 or key % 1 ~= 0 then return 0 end
    if key > last then last = key end
    count = count + 1
  end
  if last > 10 and last > 2 * count then error('Cannot serialise table: excessively sparse array') end
  return last
end

local function encode(value)
  local kind, parts = type(value), {}
  if value == nil or value == null then return 'null' end
  if kind == 'boolean' or (kind == 'number' and value - value == 0) then return tostring(value) end
  if kind == 'string' then return '"' .. value:gsub('[%c"\\/]', escape) .. '"' end
  if kind ~= 'table' then error('Cannot serialise ' .. kind) end
  for i = 1, length(value) do parts[i] = encode(value[i]) end
  if parts[1] then return '[' .. table.concat(parts, ',') .. ']' end
  for key, each in pairs(value) do parts[#parts + 1] = encode(key .. '') .. ':' .. encode(each) end
  return '{' .. table.concat(parts, ',') .. '}'
end

rawset(globals, 'cjson', {decode = decode, encode = encode, null = null})
)lua";

}  // namespace lockservice::doors::redis
