#include "lockservice/doors/redis/scripts/script_run.h"

#include <algorithm>
#include <set>

#include "lockservice/doors/redis/scripts/lua.h"
#include "lockservice/doors/redis/server/server_info.h"

namespace lockservice::doors::redis {
namespace {

paxos::Status StoresData(const std::string& what) {
  return Wrong("the script " + what + ", but Quorate keeps only locks");
}

// Outside a script, TTL and PTTL give a lower bound. A script may add to the answer and set the
// sum, and would lose the difference with each extension. None: the usual answer is exact.
std::optional<std::int64_t> TtlAsInRedis(Wording wording, const LockOutcome& outcome) {
  if (wording != Wording::kSecondsLeft && wording != Wording::kMillisecondsLeft)
    return std::nullopt;
  const std::optional<LeaseFacts>& lease = outcome.views.front().lease;
  if (!lease || !lease->deadline) return std::nullopt;
  const paxos::Duration left = std::max(*lease->deadline - outcome.log_time, paxos::Duration{});
  const paxos::Duration unit = paxos::ClockDrift{}.Lengthen(
      wording == Wording::kSecondsLeft ? 1000 * kMillisecond : kMillisecond);
  return (left + unit / 2) / unit;
}

class ScriptRun {
 public:
  ScriptRun(Client& client, Rehearsal& rehearsal, const ScriptCall& call)
      : client_(client), rehearsal_(rehearsal), call_(call) {}

  // Nobody can subscribe to a script's channel, so a PUBLISH reaches nobody.
  paxos::Result<std::string> Answer(Words words) {
    constexpr std::size_t kCommandsMax = 1024;
    if (++commands_ > kCommandsMax) return Wrong("a script has at most 1024 commands");
    std::string reply;
    RespWriter out(reply, Resp::k2);
    if (auto request = ParseLockCommand(words, client_.scope())) {
      const paxos::Status played = request->has_value() ? Play(**request, out) : request->error();
      if (!played.ok()) return played;
    } else if (IsWord(words.front(), "time")) {
      WriteTime(out, client_);
    } else if (IsWord(words.front(), "publish") && words.size() == 3) {
      out.Integer(0);
    } else {
      return StoresData("calls '" + std::string(words.front().substr(0, 32)) + "'");
    }
    return reply;
  }

  [[nodiscard]] paxos::Status CheckEnd() const {
    const auto is_endless = [this](const std::string& name) {
      const std::optional<LeaseFacts>& lease = rehearsal_.ViewOf(name).lease;
      return lease && !lease->deadline;
    };
    return std::ranges::any_of(set_, is_endless)
               ? StoresData("sets a key without NX and without a TTL")
               : paxos::Status::Ok();
  }

 private:
  paxos::Status Play(LockRequest& request, RespWriter out) {
    const Caller& caller = client_.steps.caller();
    const bool writes = request.verb != Verb::kLook;
    for (const std::string& name : request.names) {
      if (!rehearsal_.Knows(name)) return Wrong("the script uses a key that is not among its KEYS");
      // In Redis the key would be free.
      if (const LeaseView& view = rehearsal_.ViewOf(name);
          freed_.contains(name) && !view.is_free && !view.holder)
        return Wrong("the script uses a key after deleting it, but a waiter gets that lock");
      paxos::Status may =
          writes ? client_.gateway().Permit(caller, Right::kTake, name) : paxos::Status::Ok();
      if (!may.ok()) return may;
    }
    const std::string& first = request.names.front();
    const LeaseView& before = rehearsal_.ViewOf(first);
    if (request.is_plain_set() && before.is_free) {
      if (!seen_.contains(first))
        return StoresData("sets a key without looking whether it is free");
      request.verb = Verb::kTry;
      set_.insert(first);
    }
    const bool keeps_ttl = !writes && request.wording == Wording::kOkOrNoCache;
    if (keeps_ttl && before.is_free) return StoresData("sets a key without NX and without a TTL");
    if ((keeps_ttl || request.evidence == Evidence::kEither) && before.holder &&
        before.holder->note != request.value)
      return StoresData("changes the value of a key");
    const std::optional<LockOutcome> outcome = rehearsal_.Play(request, kLuaBlockBytesMax);
    if (!outcome) return Wrong("the values of these keys are too large for a script");
    if (!outcome->failure.ok()) return outcome->failure;
    if (request.frees()) freed_.insert(request.names.begin(), request.names.end());
    if (writes && !request.takes() && !IsAsInRedis(request, *outcome))
      return Wrong(
          "the script would change a lock that is broken, shared, or held with another value");
    for (const std::string& name : request.names) NoteSeen(name, request.wording);
    const std::optional<std::int64_t> ttl = TtlAsInRedis(request.wording, *outcome);
    ttl ? out.Integer(*ttl) : WriteOutcome(out, caller, request, *outcome);
    return paxos::Status::Ok();
  }

  static bool IsAsInRedis(const LockRequest& request, const LockOutcome& outcome) {
    const auto would_change = [&](const LeaseView& view) {
      const bool compares = request.evidence == Evidence::kValue &&
                            request.verb != Verb::kReplace && !request.is_plain_set();
      return !view.is_free && (!compares || (view.holder && view.holder->note == request.value));
    };
    return outcome.is_done ||
           std::cmp_equal(std::ranges::count_if(outcome.views, would_change), outcome.freed);
  }

  // A script that has read a value, and was given that value, is taken to have compared the two.
  void NoteSeen(const std::string& name, Wording wording) {
    seen_.insert(name);
    const std::optional<Holder>& holder = rehearsal_.ViewOf(name).holder;
    if (!holder || (wording != Wording::kValue && wording != Wording::kValues)) return;
    const auto names_it = [&note = holder->note](std::string_view word) {
      constexpr std::size_t kPartBytesMin = 8;
      return word == note ||
             (word.size() >= kPartBytesMin && (note.starts_with(word) || note.ends_with(word)));
    };
    if (std::ranges::any_of(call_.argv, names_it) ||
        std::ranges::count(call_.keys, holder->note) > 0)
      rehearsal_.NoteCompared(name);
  }

  Client& client_;
  Rehearsal& rehearsal_;
  const ScriptCall& call_;
  std::size_t commands_ = 0;
  std::set<std::string> seen_;
  std::set<std::string> freed_;
  std::set<std::string> set_;  // taken by a plain SET
};

}  // namespace

paxos::Result<std::string> PlayScript(Client& client, Rehearsal& rehearsal, std::string_view text,
                                      const ScriptCall& call, Work work) {
  ScriptRun run(client, rehearsal, call);
  const DoorContext& context = client.commons.context;
  paxos::Result<std::string> answer =
      RunLua(text, call, client.version,
             {[&run](Words words) { return run.Answer(words); },
              [&context] { return context.platform.Now(); }, work == Work::kShort});
  const paxos::Status ended = answer.has_value() ? run.CheckEnd() : answer.error();
  if (ended.ok() || (work == Work::kShort && ended.code() == paxos::ErrorCode::kOverloaded))
    return answer;
  // Lock libraries swallow the error.
  context.warn(client.commons.scripts.WarningAbout(Sha1Of(text), text));
  return paxos::Status(ended.code(), ended.message() + "; nothing was done");
}

}  // namespace lockservice::doors::redis
