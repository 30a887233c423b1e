#include "lockservice/doors/redis/commands.h"

#include <array>
#include <utility>

#include "lockservice/doors/redis/locks/guard.h"
#include "lockservice/doors/redis/scripts/lua.h"
#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/semaphores.h"
#include "lockservice/doors/redis/server/login.h"
#include "lockservice/doors/redis/server/server_info.h"

namespace lockservice::doors::redis {
namespace {

constexpr std::string_view kNotInMulti =
    "ERR only the commands and scripts of plain locks can stand between MULTI and EXEC";

// A web page can make a browser send a request here, and its body would be read as commands.
void RefuseHttp(Client& client, Words /*words*/) {
  client.commons.context.warn(
      "an HTTP request came to the Redis port, and its connection was closed");
  client.Close("the client speaks HTTP");
}

void Quit(Client& client, Words /*words*/) {
  client.Out().Ok();
  client.Close("the client said QUIT");
}

void SayOk(Client& client, Words /*words*/) { client.Out().Ok(); }

// Clients of a cluster find the keys of a command by it.
void WriteShape(RespWriter out, const CommandShape& shape) {
  const auto least = static_cast<std::int64_t>(shape.words_min);
  const bool has_keys = shape.keys != KeyWords::kNone;
  out.Array(10);
  out.Bulk(shape.name);
  out.Integer(shape.words_min == shape.words_max ? least : -least);
  out.Array(0);
  out.Integer(has_keys ? 1 : 0);
  out.Integer(shape.keys == KeyWords::kFirst ? 1 : has_keys ? -1 : 0);
  out.Integer(shape.keys == KeyWords::kEveryOther ? 2 : has_keys ? 1 : 0);
  for (int list = 0; list < 4; ++list) out.Array(0);
}

}  // namespace

Commands::Commands(Client& client, std::function<void()> on_answered)
    : client_(client),
      on_answered_(std::move(on_answered)),
      runner_(client.gateway(), client.grants,
              {client.commons.options.del_rule, client.commons.context,
               [this](const LockRequest& request, const LockOutcome& outcome) {
                 OnOutcome(request, outcome);
               }}) {}

std::span<const Commands::Other> Commands::Others() {
  constexpr std::size_t kAny = kWordsMax;
  // clang-format off
  static constexpr auto kOthers = std::to_array<Other>({
      {{"evalsha", 3, kAny}, [](Commands& c, Words w) { c.EvalSha(w); }, true},
      {{"eval", 3, kAny}, [](Commands& c, Words w) { c.Eval(w); }, true},
      {{"script", 2, kAny}, [](Commands& c, Words w) { c.ScriptCommand(w); }},

      {{"watch", 2, kAny, KeyWords::kAll}, [](Commands& c, Words w) { c.transaction_.Watch(w); }, true},
      {{"unwatch", 1, 1}, [](Commands& c, Words) { c.transaction_.Unwatch(); }},
      {{"multi", 1, 1}, [](Commands& c, Words) { c.transaction_.Multi(); }, true},
      {{"exec", 1, 1}, [](Commands& c, Words) { c.transaction_.Exec(); }, true},
      {{"discard", 1, 1}, [](Commands& c, Words) { c.transaction_.Discard(); }, true},

      {{"hexists", 3, 3, KeyWords::kFirst}, [](Commands& c, Words w) { c.LookAtField(w); }},
      {{"hget", 3, 3, KeyWords::kFirst}, [](Commands& c, Words w) { c.LookAtField(w); }},
      {{"zrem", 3, 3, KeyWords::kFirst}, [](Commands& c, Words w) { semaphores::RemoveMember(c.client_, w); }},
      {{"blpop", 3, 3, KeyWords::kFirst}, [](Commands& c, Words w) { AwaitSignal(c.client_, w); }},
      {{"subscribe", 2, kAny}, [](Commands& c, Words w) { c.subscriptions_.Subscribe(w); }},
      {{"psubscribe", 2, kAny}, [](Commands& c, Words w) { c.subscriptions_.Subscribe(w); }},
      {{"unsubscribe", 1, kAny}, [](Commands& c, Words w) { c.subscriptions_.Unsubscribe(w); }},
      {{"punsubscribe", 1, kAny}, [](Commands& c, Words w) { c.subscriptions_.Unsubscribe(w); }},

      {{"scan", 2, kAny}, [](Commands& c, Words w) { Scan(c.client_, w); }},
      {{"keys", 2, 2}, [](Commands& c, Words w) { ListAllKeys(c.client_, w); }},
      {{"dbsize", 1, 1}, [](Commands& c, Words) { CountKeys(c.client_); }},
      {{"flushdb", 1, 2}, [](Commands& c, Words w) { Flush(c.client_, w); }},
      {{"flushall", 1, 2}, [](Commands& c, Words w) { Flush(c.client_, w); }},

      {{"sentinel", 2, kAny}, [](Commands& c, Words w) { Sentinel(c.client_, w); }},
      {{"cluster", 2, kAny}, [](Commands& c, Words w) { Cluster(c.client_, w); }},
      {{"readonly", 1, 1}, [](Commands& c, Words w) { SayOk(c.client_, w); }},
      {{"readwrite", 1, 1}, [](Commands& c, Words w) { SayOk(c.client_, w); }},

      {{"hello", 1, kAny}, [](Commands& c, Words w) { Hello(c.client_, w); }},
      {{"auth", 2, 3}, [](Commands& c, Words w) { Auth(c.client_, w); }},
      {{"client", 2, kAny}, [](Commands& c, Words w) { ClientCommand(c.client_, w); }},
      {{"select", 2, 2}, [](Commands& c, Words w) { Select(c.client_, w); }},
      {{"quit", 1, kAny}, [](Commands& c, Words w) { Quit(c.client_, w); }, true},

      {{"ping", 1, 2}, [](Commands& c, Words w) { if (!c.subscriptions_.Pong(w)) Ping(c.client_, w); }},
      {{"echo", 2, 2}, [](Commands& c, Words w) { Ping(c.client_, w); }},
      {{"info", 1, kAny}, [](Commands& c, Words) { Info(c.client_); }},
      {{"role", 1, 1}, [](Commands& c, Words) { Role(c.client_); }},
      {{"time", 1, 1}, [](Commands& c, Words) { WriteTime(c.client_.Out(), c.client_); }},
      {{"wait", 3, 3}, [](Commands& c, Words w) { WaitForReplicas(c.client_, w); }},
      {{"waitaof", 4, 4}, [](Commands& c, Words w) { WaitForReplicas(c.client_, w); }},
      {{"config", 2, kAny}, [](Commands& c, Words w) { Config(c.client_, w); }},
      {{"command", 1, kAny}, [](Commands& c, Words w) { c.Describe(w); }},
  });
  // clang-format on
  return kOthers;
}

void Commands::Execute(Words words) {
  if (!transaction_.is_open() && redisson::ServeSideKey(client_, words)) return;
  words = redisson::WithoutSideKey(client_, words);
  if (auto request = ParseLockCommand(words, client_.scope())) return Start(*std::move(request));
  for (const Other& other : Others()) {
    if (!IsWord(words.front(), other.shape.name)) continue;
    if (!other.shape.Fits(words)) return Start(WrongArity(other.shape.name));
    if (other.is_for_multi || !transaction_.is_open()) return other.execute(*this, words);
    transaction_.Doom();
    return client_.Out().Error(kNotInMulti);
  }
  if (IsWord(words.front(), "post") || IsWord(words.front(), "host:"))
    return RefuseHttp(client_, words);
  Start(Wrong("unknown command '" + std::string(words.front().substr(0, 128)) +
              "', since Quorate keeps only locks"));
}

void Commands::OnHangUp(LeaseId newest) {
  if (client_.has_ended()) return;
  client_.grants.OnHangUp(newest);
  runner_.OnHangUp();
}

void Commands::Describe(Words words) {
  const std::size_t count = LockCommands().size() + Others().size();
  if (words.size() > 1 && IsWord(words[1], "docs")) return client_.Out().Map(0);
  if (words.size() == 2 && IsWord(words[1], "count"))
    return client_.Out().Integer(static_cast<std::int64_t>(count));
  if (words.size() > 1) return client_.RefuseSubcommand(words);
  RespWriter out = client_.Out();
  out.Array(count);
  for (const LockCommand& command : LockCommands()) WriteShape(out, command.shape);
  for (const Other& other : Others()) WriteShape(out, other.shape);
}

// ---- requests about plain locks -------------------------------------------------------------

void Commands::Start(paxos::Result<LockRequest>&& request) {
  if (!client_.Has(request) || !client_.IsAdmitted()) return transaction_.Doom();
  // The suites of lock libraries steal locks so.
  if (client_.commons.options.allows_flush && request->is_plain_set()) {
    request->verb = Verb::kReplace;
    request->replaces_any = true;
  }
  if (transaction_.is_open()) return transaction_.Queue(*std::move(request));
  const auto kind = request->takes() ? HolderOrder::Kind::kTry : HolderOrder::Kind::kOther;
  for (const std::string& name : request->names) {
    if (!request->value.empty())
      client_.place.Enter(HolderOrder::HolderOf(KeyOfName(name), request->value), kind);
  }
  if (!client_.place.waits()) return StartInOrder(*std::move(request));
  client_.InOrder(
      [this, asked = *std::move(request)]() mutable { StartInOrder(std::move(asked)); });
}

void Commands::StartInOrder(LockRequest&& request) {
  if (request.needs_one_state()) return transaction_.RunAlone(std::move(request));
  names_no_value_ = request.evidence == Evidence::kConnection;
  const paxos::Status started = runner_.Start(client_.steps.caller(), std::move(request));
  if (!started.ok()) client_.Refuse(started);
}

void Commands::OnOutcome(const LockRequest& request, const LockOutcome& outcome) {
  if (outcome.needs_rehearsal) {
    transaction_.RunAlone(request);
  } else if (semaphores::MayMeanACounter(request, outcome)) {
    semaphores::AddCounters(client_, request, outcome,
                            [this, &request](const LockOutcome& whole) { Answer(request, whole); });
  } else {
    Answer(request, outcome);
  }
  if (!is_busy()) on_answered_();
}

void Commands::Answer(const LockRequest& request, const LockOutcome& outcome) {
  if (outcome.is_done && request.verb == Verb::kTry && request.ttl == kEndless) {
    client_.commons.context.warn(
        "a Redis client took a lock without a TTL. If it dies before it sets one, the lock stays "
        "until `lockctl break --now`; use SET with NX and PX");
  }
  client_.was_overloaded = outcome.failure.code() == paxos::ErrorCode::kOverloaded;
  for (const auto& [name, reading] : ReadingsIn(request, outcome, *client_.caller))
    client_.grants.NoteRead(name, reading);
  WriteOutcome(client_.Out(), *client_.caller, request, outcome);
  if (client_.tracks_keys) subscriptions_.Track(request, outcome);
}

// ---- scripts --------------------------------------------------------------------------------

void Commands::Eval(Words words) {
  const std::string sha1 = Sha1Of(words[1]);
  Run(Load(sha1, words[1]), sha1, words.subspan(2));
}

void Commands::EvalSha(Words words) {
  const Script* script = client_.commons.scripts.Use(words[1]);
  if (script == nullptr) client_.Out().Error("NOSCRIPT No matching script. Please use EVAL.");
  Run(script, words[1], words.subspan(2));
}

// Without a script, the client has been answered.
void Commands::Run(const Script* script, std::string_view sha1, Words call) {
  if (script == nullptr) return transaction_.Doom();
  if (script->procedure == nullptr && !script->is_lua)
    return Start(ParseScriptCall(*script, call, client_.scope()));
  if (transaction_.is_open()) {
    transaction_.Doom();
    return client_.Out().Error(kNotInMulti);
  }
  const paxos::Result<ScriptCall> split = SplitScriptCall(call);
  if (!client_.Has(split) || !client_.IsAdmitted()) return;
  if (script->procedure != nullptr && redisson::IsRenewal(script->procedure))
    return script->procedure(client_, *split);
  EnterAsHolders(*split);
  if (!script->is_lua)
    return client_.InOrder(
        [this, run = script->procedure, asked = *split] { run(client_, asked); });
  client_.InOrder([this, text = client_.commons.scripts.TextOf(sha1), asked = *split] {
    transaction_.RunScript(text, asked);
  });
}

// Any long argument may name a holder, since the short ones are times, counts and options.
void Commands::EnterAsHolders(const ScriptCall& call) {
  constexpr std::size_t kHolderBytesMin = 8;
  for (const std::string_view argument : call.argv) {
    if (argument.size() >= kHolderBytesMin && !IntegerOf(argument) && !IsWord(argument, "spublish"))
      redisson::EnterAsThread(client_, call.Key(1), argument);
  }
}

void Commands::LookAtField(Words words) {
  if (!client_.IsAdmitted()) return;
  if (words[2] != "mode") redisson::EnterAsThread(client_, words[1], words[2]);
  client_.InOrder([this, words] { redisson::LookAtField(client_, words); });
}

void Commands::ScriptCommand(Words words) {
  Scripts& scripts = client_.commons.scripts;
  if (IsWord(words[1], "load") && words.size() == 3) {
    const std::string sha1 = Sha1Of(words[2]);
    if (Load(sha1, words[2]) == nullptr) return;
    scripts.Use(sha1);
    client_.Out().Bulk(sha1);
  } else if (IsWord(words[1], "exists") && words.size() > 2) {
    RespWriter out = client_.Out();
    out.Array(words.size() - 2);
    for (const std::string_view sha1 : words.subspan(2))
      out.Integer(scripts.Find(sha1) != nullptr ? 1 : 0);
  } else if (IsWord(words[1], "flush") && words.size() <= 3) {
    if (!client_.caller || client_.gateway().RightsOf(*client_.caller).take.empty())
      return client_.Refuse({paxos::ErrorCode::kNotPermitted, "SCRIPT FLUSH needs the right take"});
    scripts.Flush();
    client_.Out().Ok();
  } else {
    client_.RefuseSubcommand(words);
  }
}

// Null: it is unknown, and the client was told so.
const Script* Commands::Load(const std::string& sha1, std::string_view text) {
  Scripts& scripts = client_.commons.scripts;
  if (const Script* script = scripts.Load(sha1, text)) return script;
  if (client_.commons.options.runs_lua && !sha1.empty()) {
    const paxos::Status fit =
        client_.HasRights() ? CheckLua(text) : paxos::Status(paxos::ErrorCode::kNotPermitted, "");
    if (fit.ok()) return scripts.AddLua(sha1, text);
    client_.Refuse(fit);
    return nullptr;
  }
  client_.commons.context.warn(scripts.WarningAbout(sha1, text));
  const std::optional<std::string> normal = Normalize(text);
  client_.Out().Error(
      "ERR unknown script: this server runs no Lua (--redis-no-lua), and knows only the scripts of "
      "some lock libraries. "
      "Use SET key value NX PX ms, SET key value IFEQ value PX ms and DELEX key IFEQ value (SHA1 " +
      sha1 + (normal ? ", of its normal form " + Sha1Of(*normal) : "") + ")");
  return nullptr;
}

}  // namespace lockservice::doors::redis
