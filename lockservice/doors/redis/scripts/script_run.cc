#include "lockservice/doors/redis/scripts/script_run.h"

#include <algorithm>

#include "lockservice/doors/redis/scripts/lua.h"
#include "lockservice/doors/redis/scripts/script_hashes.h"
#include "lockservice/doors/redis/server/server_info.h"

namespace lockservice::doors::redis {
namespace {

// Outside a script, TTL and PTTL give a lower bound. A script may add to the answer and set the
// sum, and would lose the difference with each extension. None: the usual answer is exact.
std::optional<std::int64_t> TtlAsInRedis(Wording wording, const LockOutcome& outcome) {
  if (wording != Wording::kSecondsLeft && wording != Wording::kMillisecondsLeft)
    return std::nullopt;
  const std::optional<LeaseFacts>& lease = outcome.views.front().lease;
  if (!lease || !lease->deadline) return std::nullopt;
  return TimeAsInRedis(*lease->deadline - outcome.log_time,
                       wording == Wording::kSecondsLeft ? 1000 * kMillisecond : kMillisecond);
}

// INCR, DECR, INCRBY and DECRBY. None: it is another command.
std::optional<std::int64_t> AmountAddedBy(Words words) {
  const bool has_amount = words.size() == 3;
  const std::optional<std::int64_t> amount = has_amount ? IntegerOf(words[2]) : 1;
  if (!amount || *amount == INT64_MIN || (!has_amount && words.size() != 2)) return std::nullopt;
  if (IsWord(words[0], has_amount ? "incrby" : "incr")) return amount;
  if (IsWord(words[0], has_amount ? "decrby" : "decr")) return -*amount;
  return std::nullopt;
}

// Whether it is a SET, SETEX or GETSET that means more in a script than outside.
bool SetsANewValue(const LockRequest& request, const LeaseView& before) {
  const bool is_plain = request.wording == Wording::kOkOrNoCache;
  if (before.is_free) return is_plain;
  return (is_plain || request.verb == Verb::kReplace || request.evidence == Evidence::kEither) &&
         (!before.holder || before.holder->note != request.value);
}

class ScriptRun {
 public:
  ScriptRun(Client& client, ScriptKeys& keys) : client_(client), keys_(keys) {}

  paxos::Result<std::string> Answer(Words words) {
    constexpr std::size_t kCommandsMax = 1024;
    if (++commands_ > kCommandsMax) return Wrong("a script has at most 1024 commands");
    std::string reply;
    if (paxos::Status played = Play(words, {reply, Resp::k2}); !played.ok()) return played;
    return reply;
  }

 private:
  // Nobody can subscribe to a script's channel, so a PUBLISH reaches nobody.
  paxos::Status Play(Words words, RespWriter out) {
    if (auto request = ParseLockCommand(words, client_.scope()))
      return request->has_value() ? Play(**request, out) : request->error();
    if (const std::optional<std::int64_t> amount = AmountAddedBy(words);
        amount || IsHashCommand(words)) {
      const paxos::Result<std::string> name = NameOfKey(words[1], client_.database);
      if (!name.has_value()) return name.error();
      return amount ? Add(*name, *amount, out) : PlayHashCommand(keys_, *name, words, out);
    }
    if (IsWord(words.front(), "time")) {
      WriteTime(out, client_);
    } else if ((IsWord(words.front(), "publish") || IsWord(words.front(), "spublish")) &&
               words.size() == 3) {
      out.Integer(0);
    } else {
      return StoresData("calls '" + std::string(words.front().substr(0, 32)) + "'");
    }
    return paxos::Status::Ok();
  }

  paxos::Status Play(const LockRequest& request, RespWriter out) {
    for (const std::string& name : request.names) {
      const Right right = request.verb == Verb::kLook ? Right::kRead : Right::kTake;
      if (paxos::Status may = keys_.Admit(name, right); !may.ok()) return may;
    }
    if (SetsANewValue(request, keys_.LockOf(request.names.front()).view)) return Set(request, out);
    const paxos::Result<LockOutcome> outcome = keys_.Play(request);
    if (!outcome.has_value()) return outcome.error();
    if (request.wording == Wording::kValue || request.wording == Wording::kValues) {
      for (const std::string& name : request.names) keys_.NoteRead(name);
    }
    if (const std::optional<std::int64_t> ttl = TtlAsInRedis(request.wording, *outcome)) {
      out.Integer(*ttl);
    } else if (request.wording == Wording::kType &&
               keys_.LockOf(request.names.front()).form == Rehearsal::Form::kHash) {
      out.Simple("hash");
    } else {
      WriteOutcome(out, client_.steps.caller(), request, *outcome);
    }
    return paxos::Status::Ok();
  }

  // With KEEPTTL it comes as a look.
  paxos::Status Set(const LockRequest& request, RespWriter out) {
    const std::string& name = request.names.front();
    if (paxos::Status may = keys_.Admit(name, Right::kTake); !may.ok()) return may;
    const std::optional<Holder>& before = keys_.LockOf(name).view.holder;
    before&& request.wording == Wording::kValueIfDone ? out.Bulk(before->note) : out.Ok();
    return keys_.Set(name, request.value,
                     request.verb == Verb::kLook ? ScriptKeys::Ttl{} : request.ttl);
  }

  paxos::Status Add(const std::string& name, std::int64_t amount, RespWriter out) {
    if (paxos::Status may = keys_.Admit(name, Right::kTake); !may.ok()) return may;
    const paxos::Result<std::int64_t> sum = keys_.Add(name, amount);
    if (!sum.has_value()) return sum.error();
    out.Integer(*sum);
    return paxos::Status::Ok();
  }

  Client& client_;
  ScriptKeys& keys_;
  std::size_t commands_ = 0;
};

}  // namespace

paxos::Result<std::string> PlayScript(Client& client, Rehearsal& rehearsal,
                                      const ScriptKeys::LookAt& look_at, std::string_view text,
                                      const ScriptCall& call, Work work) {
  ScriptKeys keys(client, rehearsal, look_at, call);
  ScriptRun run(client, keys);
  const DoorContext& context = client.commons.context;
  paxos::Result<std::string> answer =
      RunLua(text, call, client.version,
             {[&run](Words words) { return run.Answer(words); },
              [&context] { return context.platform.Now(); }, work == Work::kShort});
  const paxos::Status ended = answer.has_value() ? keys.End() : answer.error();
  if (ended.ok() || (work == Work::kShort && ended.code() == paxos::ErrorCode::kOverloaded))
    return answer;
  // Lock libraries swallow the error.
  context.warn(client.commons.scripts.WarningAbout(Sha1Of(text), text));
  return paxos::Status(ended.code(), ended.message() + "; nothing was done");
}

}  // namespace lockservice::doors::redis
