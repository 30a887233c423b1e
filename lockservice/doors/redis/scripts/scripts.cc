#include "lockservice/doors/redis/scripts/scripts.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/doors/encodings.h"

namespace lockservice::doors::redis {
namespace {

constexpr Script kUnknownScript{.is_lua = true};
constexpr std::string_view kLuaNameLetters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

std::string_view TakeFront(std::string_view& text, std::size_t size) {
  const std::string_view front = text.substr(0, size);
  text.remove_prefix(front.size());
  return front;
}

// `text` begins with a quote. False: the string has an escape, another quote, or no end.
bool NormalizeString(std::string_view& text, std::string& normal) {
  const std::size_t end = text.find_first_of("\"'\\\r\n", 1);
  if (end == std::string_view::npos || text[end] != text.front()) return false;
  const std::string_view content = TakeFront(text, end + 1).substr(1, end - 1);
  const bool ignores_case =
      normal.ends_with("call ( ") || IsWord(content, "px") || IsWord(content, "nx");
  normal.append("\"").append(ignores_case ? LowerCase(content) : std::string(content));
  normal.append("\" ");
  return true;
}

std::string DigestOfIdiom(std::string_view condition, std::string_view body) {
  const std::string text = "if " + std::string(condition) + " then " + std::string(body);
  return Sha1Of(Normalize(text).value_or(text));
}

// The usual ways to write "if the key has this value, delete it" and "..., extend it".
void AddIdioms(auto& by_digest) {
  const std::array<std::pair<std::string, Script>, 4> actions{{
      {"redis.call('del', KEYS[1])", {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
      {"redis.call('unlink', KEYS[1])", {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
      {"redis.call('pexpire', KEYS[1], ARGV[2])",
       {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
      {"redis.call('expire', KEYS[1], ARGV[2])",
       {Verb::kKeep, Wording::kOneOrZero, Argv::kValueSeconds}},
  }};
  const std::string equal = "redis.call('get', KEYS[1]) == ARGV[1]";
  for (const std::string& condition : {equal, "(" + equal + ")"}) {
    for (const auto& [action, script] : actions) {
      for (const std::string& yes : {"return " + action, action + " return 1"}) {
        for (const char* no : {" else return 0 end", " end return 0"})
          by_digest.emplace(DigestOfIdiom(condition, yes + no), script);
      }
    }
  }
}

// Where the arguments are; -1: there is none.
struct Places {
  int count = 0;
  int value = -1;
  int ttl = -1;
  int database = -1;
};

Places PlacesOf(Argv argv, const ScriptCall& call) {
  switch (argv) {
    case Argv::kValue:
      return {1, 0};
    case Argv::kValueTtl:
    case Argv::kValueSeconds:
    case Argv::kValueSecondsIfTimed:
    case Argv::kValueDate:
      return {2, 0, 1};
    case Argv::kValueTtlReplaces:
    case Argv::kValueTtlMayTake:
      return {3, 0, 1};
    case Argv::kValueLengthTtl:
    case Argv::kValueLeastTtl:
      return {3, 0, 2};
    case Argv::kValuesTtl:
      return {static_cast<int>(call.keys.size()) + 1, -1, static_cast<int>(call.argv.size()) - 1};
    case Argv::kTtlValue:
      return {2, 1, 0};
    case Argv::kDatabaseValue:
      return {2, 1, -1, 0};
    case Argv::kDatabaseValueTtl:
      return {3, 1, 2, 0};
    case Argv::kNothing:
      break;
  }
  return {};
}

paxos::Status SetTtlOfScript(const Script& script, std::string_view word, const Scope& scope,
                             LockRequest& request) {
  const std::int64_t number = IntegerOf(word).value_or(1);
  if (number < 0 && request.adds && script.zero_ttl != ZeroTtl::kChangesNothing)
    return Wrong("the time to add is negative; to shorten a lock, replace its TTL");
  if (number <= 0 && script.zero_ttl == ZeroTtl::kIsEndless) return paxos::Status::Ok();
  if (number <= 0 && (request.adds || script.zero_ttl == ZeroTtl::kChangesNothing)) {
    request.verb = Verb::kLook;
    request.wording = Wording::kOneIfHeld;
    return paxos::Status::Ok();
  }
  const bool has_seconds =
      script.argv == Argv::kValueSeconds || script.argv == Argv::kValueSecondsIfTimed;
  const auto ttl = script.argv == Argv::kValueDate
                       ? ParseEnd(word, kMillisecond, scope.date)
                       : ParseTtl(word, kMillisecond * (has_seconds ? 1000 : 1));
  if (!ttl.has_value()) return ttl.error();
  request.ttl = *ttl;
  return paxos::Status::Ok();
}

paxos::Result<LockRequest> RequestOfScript(const Script& script, Words keys, Words argv,
                                           const Scope& scope) {
  const Places places = PlacesOf(script.argv, {keys, argv});
  const auto at = [argv](int place) { return argv[static_cast<std::size_t>(place)]; };
  if (std::ssize(argv) < places.count)
    return Wrong("this script needs " + std::to_string(places.count) + " arguments after its keys");
  LockRequest request{script.verb, script.wording};
  if (places.value >= 0) request.value = at(places.value);
  if (script.argv == Argv::kValuesTtl) {
    for (const std::string_view value : argv.first(keys.size())) request.values.emplace_back(value);
  }
  if (script.argv == Argv::kValueLengthTtl || script.argv == Argv::kValueLeastTtl) {
    const std::optional<std::int64_t> number = IntegerOf(argv[1]);
    if (!number) return Wrong("value is not an integer or out of range");
    if (script.argv == Argv::kValueLeastTtl) {
      request.left_ms_min = number;
    } else if (*number > 0 && *number <= std::ssize(request.value)) {
      request.token_bytes = static_cast<std::size_t>(*number);
    }
  }
  request.needs_ttl =
      script.argv == Argv::kValueTtlReplaces || script.argv == Argv::kValueSecondsIfTimed;
  request.adds = script.argv == Argv::kValueTtlReplaces && argv[2] == "0";
  if (script.argv == Argv::kValueTtlMayTake && argv[2] != "yes") request.verb = Verb::kKeep;
  if (places.ttl >= 0) {
    if (paxos::Status set = SetTtlOfScript(script, at(places.ttl), scope, request); !set.ok())
      return set;
  }
  if (places.database < 0) return WithKeys(std::move(request), keys, scope.database);
  const paxos::Result<std::int64_t> selected = ParseDatabase(at(places.database));
  if (!selected.has_value()) return selected.error();
  return WithKeys(std::move(request), keys, *selected);
}

}  // namespace

Scripts::Scripts() {
  AddIdioms(by_digest_);
  by_digest_.erase("");
  for (const auto scripts : {ReleasedScripts(), RedissonScripts()}) {
    for (const ReleasedScript& each : scripts) {
      by_digest_.emplace(each.digest, each.script);
      released_.emplace(each.sha1, each.script);
    }
  }
}

const Script* Scripts::Find(std::string_view sha1) const {
  if (const auto found = released_.find(sha1); found != released_.end()) return &found->second;
  if (const auto found = learned_.find(sha1); found != learned_.end()) return &found->second.script;
  const bool has_capitals = sha1.find_first_of("ABCDEF") != std::string_view::npos;
  return has_capitals ? Find(LowerCase(sha1)) : nullptr;
}

const Script* Scripts::Use(std::string_view sha1) {
  if (const auto found = released_.find(sha1); found != released_.end()) return &found->second;
  auto found = learned_.find(sha1);
  if (found == learned_.end()) found = learned_.find(LowerCase(sha1));
  if (found == learned_.end()) return Find(sha1);
  Learned& learned = found->second;
  learned.last_use = ++uses_;
  if (!std::exchange(learned.is_in_use, true)) MakeRoomFor(learned);
  return &learned.script;
}

// A client whose script was forgotten is told NOSCRIPT, and loads it again.
const Script* Scripts::Load(const std::string& sha1, std::string_view text) {
  if (const Script* known = Use(sha1)) return known;
  const std::optional<std::string> normal = Normalize(text);
  const auto found = normal ? by_digest_.find(Sha1Of(*normal)) : by_digest_.end();
  if (found == by_digest_.end()) return nullptr;
  return Learn(sha1, {found->second});
}

const Script* Scripts::AddLua(const std::string& sha1, std::string_view text) {
  return Learn(sha1, {kUnknownScript, std::make_shared<const std::string>(text)});
}

const Script* Scripts::Learn(const std::string& sha1, Learned learned) {
  learned.last_use = ++uses_;
  const Learned& kept = learned_[sha1] = std::move(learned);
  MakeRoomFor(kept);
  return &kept.script;
}

void Scripts::MakeRoomFor(const Learned& newest) {
  std::size_t count = 0;
  auto oldest = learned_.end();
  for (auto at = learned_.begin(); at != learned_.end(); ++at) {
    const Learned& each = at->second;
    if (each.is_in_use != newest.is_in_use || each.script.is_lua != newest.script.is_lua) continue;
    if (count++ == 0 || each.last_use < oldest->second.last_use) oldest = at;
  }
  if (count > kLearnedMax) learned_.erase(oldest);
}

std::shared_ptr<const std::string> Scripts::TextOf(std::string_view sha1) const {
  return learned_.at(LowerCase(sha1)).text;
}

void Scripts::Flush() { learned_.clear(); }

std::string Scripts::WarningAbout(const std::string& sha1, std::string_view text) {
  constexpr std::size_t kQuotedScriptsMax = 32;
  constexpr std::size_t kQuotedBytesMax = 300;
  if (warnings_.size() < kQuotedScriptsMax) {
    warnings_.emplace(sha1, "a Redis client sent an unknown script that was refused, with SHA1 " +
                                sha1 + ": " + std::string(text.substr(0, kQuotedBytesMax)));
  }
  const auto found = warnings_.find(sha1);
  return found != warnings_.end() ? found->second : "Redis clients sent further unknown scripts";
}

paxos::Result<ScriptCall> SplitScriptCall(Words call) {
  const std::optional<std::int64_t> count = IntegerOf(call.front());
  if (!count) return Wrong("value is not an integer or out of range");
  if (*count < 0) return Wrong("Number of keys can't be negative");
  const auto keys = static_cast<std::size_t>(*count);
  if (keys >= call.size()) return Wrong("Number of keys can't be greater than number of args");
  return ScriptCall{call.subspan(1, keys), call.subspan(1 + keys)};
}

paxos::Result<LockRequest> ParseScriptCall(const Script& script, Words call, const Scope& scope) {
  const paxos::Result<ScriptCall> split = SplitScriptCall(call);
  if (!split.has_value()) return split.error();
  Words keys = split->keys;
  if (script.keys == KeyCount::kOneAndArgv && !keys.empty())
    return RequestOfScript(script, keys.first(1), call.subspan(2), scope);
  if (keys.empty()) return Wrong("this script needs a key");
  if (script.keys == KeyCount::kOne) keys = keys.first(1);
  return RequestOfScript(script, keys, split->argv, scope);
}

std::optional<std::string> Normalize(std::string_view text) {
  std::string normal;
  while (!text.empty()) {
    // Code may follow a long comment on the same line.
    if (text.starts_with("--[[") || text.starts_with("--[=")) return std::nullopt;
    if (text.starts_with("--")) {
      TakeFront(text, text.find_first_of("\r\n"));
    } else if (text.front() == '"' || text.front() == '\'') {
      if (!NormalizeString(text, normal)) return std::nullopt;
    } else if (std::string_view(" \t\r\n;").find(text.front()) != std::string_view::npos) {
      text.remove_prefix(1);
    } else {
      const std::size_t size = std::max<std::size_t>(text.find_first_not_of(kLuaNameLetters), 1);
      normal.append(TakeFront(text, size)).append(" ");
    }
  }
  return normal;
}

std::string Sha1Of(std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha1(), nullptr) != 1)
    return "";
  return EncodeHex({reinterpret_cast<const char*>(digest.data()), size});
}

}  // namespace lockservice::doors::redis
