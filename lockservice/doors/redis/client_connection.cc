#include "lockservice/doors/redis/client_connection.h"

#include <array>
#include <utility>

#include "net/peers/news.h"

namespace lockservice::doors::redis {
namespace {

constexpr std::size_t kClientNameBytesMax = 1024;
constexpr std::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";

// Clients choose their commands by the version. ioredis waits for "loading:0", and load balancers
// look for "role:master".
constexpr std::string_view kInfoOfServer =
    "# Server\r\nredis_version:7.0.0\r\nredis_mode:standalone\r\nserver_name:quorate\r\n\r\n";
constexpr std::string_view kInfoIfReady =
    "# Persistence\r\nloading:0\r\n\r\n"
    "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n\r\n";
constexpr std::string_view kInfoIfNotReady =
    "# Persistence\r\nloading:1\r\n\r\n"
    "# Replication\r\nrole:slave\r\nmaster_link_status:down\r\nconnected_slaves:0\r\n\r\n";
constexpr std::string_view kInfoOfCluster = "# Cluster\r\ncluster_enabled:0\r\n";

void WriteHello(RespWriter out, Resp version, std::int64_t id) {
  out.Map(7);
  for (const char* text : {"server", "redis", "version", "7.0.0", "proto"}) out.Bulk(text);
  out.Integer(static_cast<std::int64_t>(version));
  out.Bulk("id");
  out.Integer(id);
  for (const char* text : {"mode", "standalone", "role", "master", "modules"}) out.Bulk(text);
  out.Array(0);
}

}  // namespace

ClientConnection::ClientConnection(Commons& commons, paxos::net::Stream& stream, std::int64_t id,
                                   std::function<void()> on_closed)
    : commons_(commons),
      stream_(stream),
      id_(id),
      on_closed_(std::move(on_closed)),
      runner_(commons.gateway,
              {commons.del_rule, [this](const std::string& line) { commons_.warn(line); },
               [this](const LockRequest& request, const LockOutcome& outcome) {
                 OnOutcome(request, outcome);
               }}) {
  stream_.SetHandler(*this);
}

void ClientConnection::OnBytes(std::string_view bytes) {
  // A client that is not admitted by its certificate, or without one, may still send AUTH.
  if (!std::exchange(has_spoken_, true)) {
    const paxos::Status admitted = Admit("", "");
    if (stream_.certified()) certificate_refusal_ = admitted.message();
  }
  if (waiting_.empty()) Serve(bytes);
  waiting_.erase(0, std::exchange(served_, 0));
  waiting_ += bytes;
  PauseOrResume();
}

void ClientConnection::OnClosed(const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kNotPermitted && stream_.is_encrypted())
    WarnOfRefusal(why.message());
  std::exchange(on_closed_, {})();
}

// The client learns little: TLS gives it an alert, and a command NOAUTH.
void ClientConnection::WarnOfRefusal(const std::string& why) const {
  commons_.warn("a Redis client at " + paxos::net::HostOf(stream_.remote()) +
                " did not get in: " + why);
}

bool ClientConnection::HasRights() const {
  return caller_ && commons_.gateway.RightsOf(*caller_) != Rights{};
}

void ClientConnection::ServeWaiting() {
  std::string_view rest = std::string_view(waiting_).substr(served_);
  Serve(rest);
  served_ = waiting_.size() - rest.size();
  if (rest.empty()) {
    waiting_.clear();
    if (waiting_.capacity() > kWaitingBytesMax) waiting_.shrink_to_fit();
    served_ = 0;
  }
  PauseOrResume();
}

// What it leaves in `input` is served after the outcome of a request, or by OnDrained.
void ClientConnection::Serve(std::string_view& input) {
  while (!input.empty() && !runner_.is_busy() && stream_.is_open() &&
         stream_.queued_bytes() <= kUnsentBytesMax) {
    const RespParser::Progress progress = parser_.Feed(input);
    if (progress == RespParser::Progress::kCommand) Execute(parser_.words());
    if (progress == RespParser::Progress::kError) {
      Out().Error("ERR Protocol error: " + std::string(parser_.error()));
      return Close("the client broke the protocol");
    }
  }
}

void ClientConnection::PauseOrResume() {
  const bool is_behind = waiting_.size() - served_ > kWaitingBytesMax;
  if (!stream_.is_open() || std::exchange(is_paused_, is_behind) == is_behind) return;
  is_behind ? stream_.PauseReading() : stream_.ResumeReading();
}

void ClientConnection::Execute(Words words) {
  if (is_in_transaction_) return RefuseInTransaction(words);
  if (auto request = ParseLockCommand(words, database_)) return Start(*std::move(request));
  if (ExecuteOther(words)) return;
  Out().Error("ERR unknown command '" + std::string(words.front().substr(0, 128)) +
              "', since Quorate keeps only locks");
}

void ClientConnection::Start(paxos::Result<LockRequest> request) {
  if (!request.has_value()) return Refuse(request.error());
  if (!caller_ && !certificate_refusal_.empty()) WarnOfRefusal(certificate_refusal_);
  if (!caller_) return Refuse({paxos::ErrorCode::kNotPermitted, ""});
  names_no_value_ = request->evidence == Evidence::kConnection;
  if (const paxos::Status started = runner_.Start(*caller_, *std::move(request)); !started.ok())
    Refuse(started);
}

void ClientConnection::OnOutcome(const LockRequest& request, const LockOutcome& outcome) {
  if (outcome.is_done && request.verb == Verb::kTry && request.ttl == kEndless) {
    commons_.warn(
        "a Redis client took a lock without a TTL. If it dies before it sets one, the lock stays "
        "until `lockctl break`; use SET with NX and PX");
  }
  WriteOutcome(Out(), *caller_, request, outcome);
  CloseIfCutOff();
  ServeWaiting();
}

// Libraries pass an error on to the program, but many send an unanswered command again on a new
// connection. That saves a renewal. A DEL may have taken effect, and a second one would free the
// next holder's lock, so it gets the gateway's error first.
void ClientConnection::SendAway() {
  if (!runner_.is_busy() || !names_no_value_) CloseIfCutOff();
}

void ClientConnection::CloseIfCutOff() {
  if (commons_.gateway.is_cut_off() && stream_.is_open()) Close("this server is cut off");
}

void ClientConnection::Close(const std::string& why) {
  stream_.CloseAfterFlush({paxos::ErrorCode::kUnavailable, why});
}

RespWriter ClientConnection::Out() {
  std::string* queue = stream_.BeginSend();
  unsendable_.clear();
  return {queue != nullptr ? *queue : unsendable_, version_};
}

void ClientConnection::Refuse(const paxos::Status& why) {
  WriteFailure(Out(), caller_ ? &*caller_ : nullptr, why);
}

// ---- other commands -------------------------------------------------------------------------
// Scripts, and what clients send to set up and check a connection.

// False: there is no such command.
bool ClientConnection::ExecuteOther(Words words) {
  struct Other {
    std::string_view name;
    std::size_t words_min;
    std::size_t words_max;
    void (ClientConnection::*execute)(Words);
  };
  static constexpr auto kOthers = std::to_array<Other>({
      {"evalsha", 3, kWordsMax, &ClientConnection::EvalSha},
      {"eval", 3, kWordsMax, &ClientConnection::Eval},
      {"script", 2, kWordsMax, &ClientConnection::ScriptCommand},
      {"ping", 1, 2, &ClientConnection::Ping},
      {"echo", 2, 2, &ClientConnection::Ping},
      {"hello", 1, kWordsMax, &ClientConnection::Hello},
      {"auth", 2, 3, &ClientConnection::Auth},
      {"client", 2, kWordsMax, &ClientConnection::ClientCommand},
      {"select", 2, 2, &ClientConnection::Select},
      {"info", 1, kWordsMax, &ClientConnection::Info},
      {"role", 1, 1, &ClientConnection::Role},
      {"command", 1, kWordsMax, &ClientConnection::DescribeNothing},
      {"config", 2, kWordsMax, &ClientConnection::DescribeNothing},
      {"readonly", 1, 1, &ClientConnection::ReadOnly},
      {"quit", 1, kWordsMax, &ClientConnection::Quit},
      {"multi", 1, 1, &ClientConnection::Multi},
      {"post", 1, kWordsMax, &ClientConnection::RefuseHttp},
      {"host:", 1, kWordsMax, &ClientConnection::RefuseHttp},
  });
  for (const Other& other : kOthers) {
    if (!IsWord(words.front(), other.name)) continue;
    const bool fits = words.size() >= other.words_min && words.size() <= other.words_max;
    fits ? (this->*other.execute)(words) : Refuse(WrongArity(other.name));
    return true;
  }
  return false;
}

// ---- scripts --------------------------------------------------------------------------------

void ClientConnection::Eval(Words words) {
  if (const Script* script = Load(Sha1Of(words[1]), words[1]))
    Start(ParseScriptCall(*script, words.subspan(2), database_));
}

void ClientConnection::EvalSha(Words words) {
  const Script* script = commons_.scripts.Find(words[1]);
  if (script == nullptr) return Out().Error("NOSCRIPT No matching script. Please use EVAL.");
  Start(ParseScriptCall(*script, words.subspan(2), database_));
}

void ClientConnection::ScriptCommand(Words words) {
  if (IsWord(words[1], "load") && words.size() == 3) {
    const std::string sha1 = Sha1Of(words[2]);
    if (Load(sha1, words[2]) != nullptr) Out().Bulk(sha1);
  } else if (IsWord(words[1], "exists") && words.size() > 2) {
    RespWriter out = Out();
    out.Array(words.size() - 2);
    for (const std::string_view sha1 : words.subspan(2))
      out.Integer(commons_.scripts.Find(sha1) != nullptr ? 1 : 0);
  } else if (IsWord(words[1], "flush") && words.size() <= 3) {
    if (!HasRights()) return Refuse({paxos::ErrorCode::kNotPermitted, ""});
    commons_.scripts.Flush();
    Out().Ok();
  } else {
    RefuseSubcommand(words);
  }
}

// Null: it is unknown, and the client was told so.
const Script* ClientConnection::Load(const std::string& sha1, std::string_view text) {
  if (const Script* script = commons_.scripts.Load(sha1, text)) return script;
  commons_.warn(commons_.scripts.WarningAbout(sha1, text));
  const std::optional<std::string> normal = Normalize(text);
  Out().Error(
      "ERR unknown script: Quorate runs no Lua, and knows only the scripts of some lock libraries. "
      "Use SET key value NX PX ms, SET key value IFEQ value PX ms and DELEX key IFEQ value (SHA1 " +
      sha1 + (normal ? ", of its normal form " + Sha1Of(*normal) : "") + ")");
  return nullptr;
}

// ---- who it is ------------------------------------------------------------------------------

// HELLO [version [AUTH user token] [SETNAME name]]
void ClientConnection::Hello(Words words) {
  const std::optional<std::int64_t> version =
      words.size() > 1 ? IntegerOf(words[1]) : static_cast<std::int64_t>(version_);
  if (!version) return Out().Error("ERR Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3) return Out().Error("NOPROTO unsupported protocol version");
  Words auth;
  std::string name = name_;
  for (std::size_t at = 2; at < words.size(); at += 2) {
    if (IsWord(words[at], "auth") && at + 2 < words.size()) {
      auth = words.subspan(++at, 2);
    } else if (IsWord(words[at], "setname") && at + 1 < words.size()) {
      name = words[at + 1].substr(0, kClientNameBytesMax);
    } else {
      return Out().Error("ERR Syntax error in HELLO option");
    }
  }
  if (!auth.empty() && !Admit(auth[0], auth[1]).ok()) return Out().Error(kWrongPassword);
  name_ = std::move(name);
  NameCaller();
  version_ = static_cast<Resp>(*version);
  WriteHello(Out(), version_, id_);
}

void ClientConnection::Auth(Words words) {
  const paxos::Status admitted = Admit(words.size() == 3 ? words[1] : "", words.back());
  admitted.ok() ? Out().Ok() : Out().Error(kWrongPassword);
}

// After a failure the client stays who it was, as in Redis.
paxos::Status ClientConnection::Admit(std::string_view user, std::string_view token) {
  paxos::Result<Caller> caller =
      commons_.gateway.Admit({.door = Door::kRedis,
                              .remote = stream_.remote(),
                              .user = user == "default" ? "" : std::string(user),
                              .token = std::string(token),
                              .certificate = stream_.certified()});
  if (!caller.has_value()) return caller.error();
  caller_ = *std::move(caller);
  NameCaller();
  return paxos::Status::Ok();
}

void ClientConnection::ClientCommand(Words words) {
  if (IsWord(words[1], "setname") && words.size() == 3) {
    name_ = words[2].substr(0, kClientNameBytesMax);
    NameCaller();
    return Out().Ok();
  }
  if (IsWord(words[1], "setinfo") && words.size() == 4) {
    if (IsWord(words[2], "lib-name")) library_ = words[3].substr(0, kClientNameBytesMax);
    if (IsWord(words[2], "lib-ver")) library_version_ = words[3].substr(0, kClientNameBytesMax);
    NameCaller();
    return Out().Ok();
  }
  if (IsWord(words[1], "getname")) return name_.empty() ? Out().Nil() : Out().Bulk(name_);
  if (IsWord(words[1], "id")) return Out().Integer(id_);
  RefuseSubcommand(words);
}

// For the origins of the locks that it takes from here on.
void ClientConnection::NameCaller() {
  if (!caller_) return;
  caller_->name = name_;
  caller_->program = library_;
  if (!library_.empty() && !library_version_.empty()) caller_->program += '/' + library_version_;
}

// ---- the connection -------------------------------------------------------------------------

void ClientConnection::Select(Words words) {
  const paxos::Result<std::int64_t> database = ParseDatabase(words[1]);
  if (!database.has_value()) return Refuse(database.error());
  database_ = *database;
  Out().Ok();
}

void ClientConnection::Ping(Words words) {
  if (RefuseIfNotReady()) return;
  words.size() == 1 ? Out().Simple("PONG") : Out().Bulk(words[1]);
}

void ClientConnection::Info(Words /*words*/) {
  const bool is_ready = commons_.gateway.CheckReady().ok();
  std::string lines(kInfoOfServer);
  Out().Text(lines.append(is_ready ? kInfoIfReady : kInfoIfNotReady).append(kInfoOfCluster));
  CloseIfCutOff();
}

// A master, with its offset of replication and its replicas.
void ClientConnection::Role(Words /*words*/) {
  if (RefuseIfNotReady()) return;
  RespWriter out = Out();
  out.Array(3);
  out.Bulk("master");
  out.Integer(0);
  out.Array(0);
}

// A health check gets the error that a command about a lock would get.
bool ClientConnection::RefuseIfNotReady() {
  const paxos::Status ready = commons_.gateway.CheckReady();
  if (ready.ok()) return false;
  Refuse(ready);
  CloseIfCutOff();
  return true;
}

// COMMAND, COMMAND DOCS and CONFIG GET, with which redis-cli and redis-benchmark begin.
void ClientConnection::DescribeNothing(Words words) {
  if (words.size() == 1) return Out().Array(0);
  if (IsWord(words[1], IsWord(words[0], "config") ? "get" : "docs")) return Out().Map(0);
  RefuseSubcommand(words);
}

void ClientConnection::ReadOnly(Words /*words*/) { Out().Ok(); }

void ClientConnection::Quit(Words /*words*/) {
  Out().Ok();
  Close("the client said QUIT");
}

// Clients send a whole transaction before they read. If MULTI were refused, its commands would be
// carried out one by one, and the client would hear of a failure.
void ClientConnection::Multi(Words /*words*/) {
  is_in_transaction_ = true;
  Out().Ok();
}

void ClientConnection::RefuseInTransaction(Words words) {
  if (IsWord(words[0], "quit")) return Quit(words);
  if (!IsWord(words[0], "exec") && !IsWord(words[0], "discard"))
    return Out().Error("ERR Quorate has no transactions; send this command without MULTI");
  is_in_transaction_ = false;
  if (IsWord(words[0], "discard")) return Out().Ok();
  Out().Error("EXECABORT Transaction discarded, since Quorate has no transactions.");
}

// A web page can make a browser send a request here, and its body would be read as commands.
void ClientConnection::RefuseHttp(Words /*words*/) {
  commons_.warn("an HTTP request came to the Redis port, and its connection was closed");
  Close("the client speaks HTTP");
}

void ClientConnection::RefuseSubcommand(Words words) {
  Out().Error("ERR unknown subcommand or wrong number of arguments for '" +
              std::string(words[1].substr(0, 128)) + "'");
}

}  // namespace lockservice::doors::redis
