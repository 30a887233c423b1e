#include "lockservice/doors/redis/server/login.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace lockservice::doors::redis {
namespace {

constexpr std::size_t kClientNameBytesMax = 1024;
constexpr std::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";
// Clients recognise the first sentence, which is that of Redis.
constexpr std::string_view kHasNoPasswords =
    "ERR AUTH <password> called without any password configured for the default user. Tokens need "
    "`lockd run --access`";

void WriteHello(RespWriter out, Resp version, std::int64_t id) {
  out.Map(7);
  for (const char* text : {"server", "redis", "version", "7.0.0", "proto"}) out.Bulk(text);
  out.Integer(static_cast<std::int64_t>(version));
  out.Bulk("id");
  out.Integer(id);
  for (const char* text : {"mode", "standalone", "role", "master", "modules"}) out.Bulk(text);
  out.Array(0);
}

// For the origins of the locks that it takes from here on.
void NameCaller(Client& client) {
  if (!client.caller) return;
  client.caller->name = client.name;
  client.caller->program = client.library;
  if (!client.library.empty() && !client.library_version.empty())
    client.caller->program += '/' + client.library_version;
}

// What a client has said stays one field of one line.
std::string AsField(std::string text) {
  text.resize(std::min(text.size(), kOriginTextBytesMax));
  std::ranges::replace_if(
      text, [](char c) { return c <= ' ' || c == '\x7f' || c == '='; }, '_');
  return text;
}

std::string LineAbout(const Client& client) {
  const std::string user = client.caller ? client.caller->user : "";
  return fmt::format("id={} addr={} name={} db={} user={} resp={} lib-name={} lib-ver={}\n",
                     client.id, client.stream.remote(), AsField(client.name), client.database,
                     user.empty() ? "default" : AsField(user), static_cast<int>(client.version),
                     AsField(client.library), AsField(client.library_version));
}

// Only an administrator sees the connections of other users.
void ListClients(Client& asker) {
  if (!asker.IsAdmitted()) return;
  const Rights rights = asker.gateway().RightsOf(*asker.caller);
  if (rights == Rights{}) return asker.Refuse({paxos::ErrorCode::kNotPermitted, ""});
  std::string lines;
  for (const auto& [id, client] : asker.commons.clients) {
    const bool is_own = client->caller && client->caller->user == asker.caller->user;
    if ((is_own || rights.administers) && client->stream.is_open()) lines += LineAbout(*client);
  }
  asker.Out().Text(lines);
}

// CLIENT TRACKING ON|OFF [OPTIN] [OPTOUT] [NOLOOP]. With OPTIN nothing is tracked, since CLIENT
// CACHING is refused.
void SetTracking(Client& client, Words words) {
  const bool is_on = IsWord(words[2], "on");
  bool tracks = is_on;
  bool fits = is_on ? client.version == Resp::k3 : IsWord(words[2], "off");
  for (const std::string_view option : words.subspan(3)) {
    if (IsWord(option, "optin")) tracks = false;
    fits =
        fits && (IsWord(option, "optin") || IsWord(option, "optout") || IsWord(option, "noloop"));
  }
  if (!fits)
    return client.Refuse(
        Wrong("CLIENT TRACKING needs RESP3 here, and takes OPTIN, OPTOUT and NOLOOP"));
  client.tracks_keys = tracks;
  client.Out().Ok();
}

// `words` is a token, or a user and a token. False: the client has got an error. Without access
// rules nobody checks the token. Only the user `default` then takes any, as in Redis.
bool LogIn(Client& client, Words words) {
  const std::string_view user = words.size() == 2 ? words.front() : "";
  const bool is_admitted = Admit(client, user, words.back()).ok();
  const bool is_ignored =
      is_admitted && !words.back().empty() && client.caller && client.caller->token_digest.empty();
  if (is_admitted && (!is_ignored || user == "default")) return true;
  client.Out().Error(is_ignored && words.size() == 1 ? kHasNoPasswords : kWrongPassword);
  return false;
}

}  // namespace

paxos::Status Admit(Client& client, std::string_view user, std::string_view token) {
  paxos::Result<Caller> caller =
      client.gateway().Admit({.door = Door::kRedis,
                              .remote = client.stream.remote(),
                              .user = user == "default" ? "" : std::string(user),
                              .token = std::string(token),
                              .certificate = client.stream.certified()});
  if (!caller.has_value()) return caller.error();
  client.caller = *std::move(caller);
  NameCaller(client);
  return paxos::Status::Ok();
}

// HELLO [version [AUTH user token] [SETNAME name]]. Lettuce asks its next sentinel only if this
// fails.
void Hello(Client& client, Words words) {
  if (client.gateway().is_cut_off() && !client.IsServed()) return;
  const std::optional<std::int64_t> version =
      words.size() > 1 ? IntegerOf(words[1]) : static_cast<std::int64_t>(client.version);
  if (!version) return client.Out().Error("ERR Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3)
    return client.Out().Error("NOPROTO unsupported protocol version");
  Words auth;
  std::string name = client.name;
  for (std::size_t at = 2; at < words.size(); at += 2) {
    if (IsWord(words[at], "auth") && at + 2 < words.size()) {
      auth = words.subspan(++at, 2);
    } else if (IsWord(words[at], "setname") && at + 1 < words.size()) {
      name = words[at + 1].substr(0, kClientNameBytesMax);
    } else {
      return client.Out().Error("ERR Syntax error in HELLO option");
    }
  }
  if (!auth.empty() && !LogIn(client, auth)) return;
  client.name = std::move(name);
  NameCaller(client);
  client.version = static_cast<Resp>(*version);
  WriteHello(client.Out(), client.version, client.id);
}

void Auth(Client& client, Words words) {
  if (LogIn(client, words.subspan(1))) client.Out().Ok();
}

void ClientCommand(Client& client, Words words) {
  if (IsWord(words[1], "setname") && words.size() == 3) {
    client.name = words[2].substr(0, kClientNameBytesMax);
    NameCaller(client);
    return client.Out().Ok();
  }
  if (IsWord(words[1], "setinfo") && words.size() == 4) {
    const std::string_view text = words[3].substr(0, kClientNameBytesMax);
    if (IsWord(words[2], "lib-name")) client.library = text;
    if (IsWord(words[2], "lib-ver")) client.library_version = text;
    NameCaller(client);
    return client.Out().Ok();
  }
  if (IsWord(words[1], "getname"))
    return client.name.empty() ? client.Out().Nil() : client.Out().Bulk(client.name);
  if (IsWord(words[1], "id")) return client.Out().Integer(client.id);
  if (IsWord(words[1], "info")) return client.Out().Text(LineAbout(client));
  if (IsWord(words[1], "list") && words.size() == 2) return ListClients(client);
  if (IsWord(words[1], "tracking") && words.size() > 2) return SetTracking(client, words);
  client.RefuseSubcommand(words);
}

void Select(Client& client, Words words) {
  const paxos::Result<std::int64_t> database = ParseDatabase(words[1]);
  if (!client.Has(database)) return;
  client.database = *database;
  client.Out().Ok();
}

}  // namespace lockservice::doors::redis
