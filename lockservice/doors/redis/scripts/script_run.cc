#include "lockservice/doors/redis/scripts/script_run.h"

#include <algorithm>
#include <span>
#include <vector>

#include "lockservice/cluster_file/first_number.h"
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

struct LuaRequest {
  Client& client;
  std::string_view text;
  const ScriptCall& call;
  Work work;

  paxos::Result<std::string> Run(ScriptKeys& keys,
                                 std::span<const ScriptKeys::Count> presets) const {
    for (const ScriptKeys::Count& count : presets) {
      if (paxos::Status set = keys.Preset(count); !set.ok()) return set;
    }
    ScriptRun run(client, keys);
    paxos::Result<std::string> answer =
        RunLua(text, call, client.version,
               {[&run](Words words) { return run.Answer(words); },
                [this] { return client.commons.context.platform.Now(); }, work == Work::kShort});
    if (!answer.has_value()) return answer;
    if (paxos::Status ended = keys.End(); !ended.ok()) return ended;
    return answer;
  }
};

// [S24] A restore undoes what a counter has counted since the backup, and may lose the counter
// itself. So in a restored cluster, a counter of fencing tokens first jumps above all numbers that
// it can have given. Any other count must stay true, and trial runs tell the two apart: a script
// draws a token if it takes a lock, raises a number that outlasts the lock, and gives that number
// out, however high it is. A script that compares its count with a limit fails the last test.
class TokenCounters {
 public:
  using Count = ScriptKeys::Count;

  // All must outlive it. It only adds keys to `rehearsal`, through `look_at`.
  TokenCounters(const LuaRequest& script, const Rehearsal& rehearsal,
                const ScriptKeys::LookAt& look_at)
      : script_(script), rehearsal_(rehearsal), look_at_(look_at) {}

  // The numbers from which the script's counters must go on.
  paxos::Result<std::vector<Count>> FindJumps() {
    constexpr std::size_t kTrialsMax = 8;
    std::vector<Count> jumps;
    if (BeginningOf(first_) != Beginning::kRestored) return jumps;
    const paxos::Result<std::vector<Count>> given = Try({});
    if (!given.has_value()) return given.error();
    std::size_t trials = 0;
    for (const Count& count : *given) {
      const std::optional<std::int64_t> start = StartOf(count);
      if (!start) continue;
      if (++trials > kTrialsMax) return Wrong("a script draws from at most 8 counters at once");
      const Count jump{count.name, *start, count.ttl};
      const paxos::Result<std::vector<Count>> again = Try({&jump, 1});
      if (!again.has_value()) return again.error();
      if (std::ranges::contains(*again, count.name, &Count::name)) jumps.push_back(jump);
    }
    return jumps;
  }

 private:
  [[nodiscard]] std::int64_t NumberIn(const std::string& name) const {
    const std::optional<Holder>& holder = rehearsal_.LockOf(name).view.holder;
    return holder ? IntegerOf(holder->note).value_or(0) : 0;
  }

  // None: the counter is high enough. The floor gains 10,000 for each second of the clock, and has
  // at most 14 digits, which Lua writes exactly.
  [[nodiscard]] std::optional<std::int64_t> StartOf(const Count& drawn) const {
    const auto floor = static_cast<std::int64_t>(first_ / 100);
    if (drawn.number <= floor) return floor;
    const std::optional<LeaseFacts>& lease = rehearsal_.LockOf(drawn.name).view.lease;
    const bool is_of_backup =
        lease && std::max(lease->id.value(), lease->renewed.value()) <= first_;
    if (!is_of_backup || drawn.number > INT64_MAX / 2) return std::nullopt;
    return NumberIn(drawn.name) + floor;
  }

  // Runs the script on a copy of its keys. Returns the counts that it has raised and given out.
  paxos::Result<std::vector<Count>> Try(std::span<const Count> presets) {
    Rehearsal copy(script_.client, rehearsal_.now());
    bool is_refused = false;
    const ScriptKeys::LookAt look_at = [&](const std::string& name) {
      is_refused = is_refused || !look_at_(name);
      if (!is_refused && !copy.Knows(name)) CopyKey(name, copy);
      return !is_refused;
    };
    ScriptKeys keys(script_.client, copy, look_at, script_.call);
    const paxos::Result<std::string> answer = script_.Run(keys, presets);
    if (!answer.has_value()) {
      if (is_refused || answer.error().code() == paxos::ErrorCode::kOverloaded)
        return answer.error();
      return std::vector<Count>{};
    }
    std::vector<Count> counts = keys.CountsBesideNewLock();
    std::erase_if(counts, [&](const Count& count) {
      const auto preset = std::ranges::find(presets, count.name, &Count::name);
      const std::int64_t before = preset != presets.end() ? preset->number : NumberIn(count.name);
      const auto is_given = [&](std::int64_t number) {
        const std::string digits = std::to_string(number);
        return answer->contains(digits) || keys.IsInNewLock(count.name, digits);
      };
      return count.number <= before || (!is_given(count.number) && !is_given(before));
    });
    return counts;
  }

  void CopyKey(const std::string& name, Rehearsal& copy) const {
    const Rehearsal::Lock& lock = rehearsal_.LockOf(name);
    copy.Add(name, lock);
    if (lock.form != Rehearsal::Form::kCompanion) return;
    copy.AddCompanion(name, {.note = lock.view.holder->note, .version = lock.view.lease->renewed},
                      lock.view.lease->deadline);
  }

  const LuaRequest& script_;
  const Rehearsal& rehearsal_;
  const ScriptKeys::LookAt& look_at_;
  const std::uint64_t first_ = script_.client.gateway().feed().first.value();
};

}  // namespace

paxos::Result<std::string> PlayScript(Client& client, Rehearsal& rehearsal,
                                      const ScriptKeys::LookAt& look_at, std::string_view text,
                                      const ScriptCall& call, Work work) {
  const LuaRequest script{client, text, call, work};
  const auto jumps = TokenCounters(script, rehearsal, look_at).FindJumps();
  ScriptKeys keys(client, rehearsal, look_at, call);
  paxos::Result<std::string> answer = jumps.has_value() ? script.Run(keys, *jumps) : jumps.error();
  const paxos::Status ended = answer.has_value() ? paxos::Status::Ok() : answer.error();
  if (ended.ok() || (work == Work::kShort && ended.code() == paxos::ErrorCode::kOverloaded))
    return answer;
  // Lock libraries swallow the error.
  client.commons.context.warn(client.commons.scripts.WarningAbout(Sha1Of(text), text));
  return paxos::Status(ended.code(), ended.message() + "; nothing was done");
}

}  // namespace lockservice::doors::redis
