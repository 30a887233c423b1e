// The calls under lease/.
#include <algorithm>
#include <vector>

#include "lockservice/doors/etcd/call.h"
#include "lockservice/text/encodings.h"

namespace lockservice::doors::etcd {
namespace {

using leasing::Sight;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kAskedTtlMax = std::chrono::days{300};
static_assert(leasing::Padded(kAskedTtlMax) <= kLeaseTtlMax);

std::int64_t WholeSeconds(paxos::Duration duration) {
  return std::chrono::floor<seconds>(duration).count();
}

http::JsonObject LeaseAnswer(const Call& call, std::int64_t id, std::int64_t ttl) {
  http::JsonObject answer = call.Begin();
  AddNumber(answer, "ID", id);
  AddNumber(answer, "TTL", ttl);
  return answer;
}

// Of the TTL that was asked for. The padding is not the client's to use.
paxos::Duration TimeLeft(const Sight& sight) {
  const paxos::Duration asked = leasing::Unpadded(sight.lease->ttl);
  const paxos::LogTime renewed =
      sight.lease->deadline.value_or(sight.time) - paxos::ClockDrift{}.Lengthen(sight.lease->ttl);
  return std::clamp(asked - (sight.time - renewed), paxos::Duration{}, asked);
}

std::vector<std::string> KeysOf(const SessionView& session, std::int64_t id) {
  std::vector<std::string> keys;
  for (const LockView& lock : session.holds) {
    const bool has_owner_key = lock.holder && lock.holder->note == kLockNote;
    const std::string key = has_owner_key ? OwnerKey{lock.name, id}.Text() : lock.name;
    keys.push_back(http::JsonString(EncodeBase64(key)));
  }
  return keys;
}

void AnswerWithKeys(const Call& call, LeaseId lease, const http::JsonObject& answer) {
  call.Read(GetSession{lease}, [call, lease, answer](const ReadResult& read) {
    const auto keys = KeysOf(std::get<SessionView>(read.reply), call.IdOf(lease));
    call.Answer(keys.empty() ? answer : http::JsonObject(answer).List("keys", keys));
  });
}

}  // namespace

void Grant(const Call& call, const Request& request) {
  if (request.id != 0) return call.Reply(Unimplemented("A client cannot choose a lease's ID"));
  const seconds ttl{std::max<std::int64_t>(request.ttl, 1)};
  // etcd's clients know this error by its exact text, so it cannot name the limit.
  if (ttl > kAskedTtlMax)
    return call.Reply(Error(Code::kOutOfRange, "etcdserver: too large lease TTL"));
  call.Open(ttl, "", [call, ttl](LeaseId lease) {
    call.Answer(LeaseAnswer(call, call.IdOf(lease), ttl.count()));
  });
}

// In etcd this is a stream, whose messages are wrapped and end with a new line.
void KeepAlive(const Call& call, const Request& request) {
  call.Renew(call.LeaseOf(request.id), [call, id = request.id](std::optional<milliseconds> ttl) {
    const http::JsonObject result = LeaseAnswer(call, id, WholeSeconds(ttl.value_or(kEndless)));
    call.Reply({.body = http::JsonObject().Json("result", result.Close()).Line()});
  });
}

// A broken lease is closed too, since its client has stopped using its locks.
void Revoke(const Call& call, const Request& request) {
  call.LookAt(call.LeaseOf(request.id), [call](const Sight& sight) {
    if (!sight.IsOf(Door::kEtcd)) return call.Reply(Error(Code::kNotFound, kLeaseNotFound));
    call.Act(CloseLease{sight.lease->id},
             [call, was_lost = sight.IsLost()](const OperationReply& reply) {
               if (was_lost || !std::holds_alternative<Leased>(reply))
                 return call.Reply(Error(Code::kNotFound, kLeaseNotFound));
               call.Answer(call.Begin());
             });
  });
}

void TimeToLive(const Call& call, const Request& request) {
  call.LookAt(call.LeaseOf(request.id),
              [call, id = request.id, wants_keys = request.keys](const Sight& sight) {
                if (!sight.IsOf(Door::kEtcd) || sight.IsLost())
                  return call.Answer(LeaseAnswer(call, id, -1));
                http::JsonObject answer = LeaseAnswer(call, id, WholeSeconds(TimeLeft(sight)));
                AddNumber(answer, "grantedTTL", WholeSeconds(leasing::Unpadded(sight.lease->ttl)));
                wants_keys ? AnswerWithKeys(call, sight.lease->id, answer) : call.Answer(answer);
              });
}

}  // namespace lockservice::doors::etcd
