#include "lockservice/doors/redis/scripts/lua_json.h"

#include <boost/json/parse.hpp>
#include <lua.hpp>

namespace lockservice::doors::redis {

bool ParseJsonForLua(std::string_view text, boost::json::value& value) {
  boost::system::error_code error;
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  value = boost::json::parse({text.data(), text.size()}, error, {}, options);
  return !error;
}

void PushJson(lua_State* lua, const boost::json::value& value) {
  luaL_checkstack(lua, 3, "JSON");
  if (value.is_null()) return lua_pushlightuserdata(lua, nullptr);
  if (value.is_bool()) return lua_pushboolean(lua, value.get_bool() ? 1 : 0);
  if (value.is_number()) return lua_pushnumber(lua, value.to_number<double>());
  if (const auto* text = value.if_string()) return lua_pushlstring(lua, text->data(), text->size());
  lua_newtable(lua);
  if (const auto* list = value.if_array()) {
    for (int count = 0; const boost::json::value& each : *list) {
      PushJson(lua, each);
      lua_rawseti(lua, -2, ++count);
    }
    return;
  }
  for (const auto& field : value.get_object()) {
    lua_pushlstring(lua, field.key().data(), field.key().size());
    PushJson(lua, field.value());
    lua_rawset(lua, -3);
  }
}

}  // namespace lockservice::doors::redis
