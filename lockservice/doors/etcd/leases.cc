// The calls under lease/.
#include <algorithm>
#include <set>
#include <vector>

#include "lockservice/doors/etcd/call.h"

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

// Of the TTL that was asked for. The padding is not the client's to use.
paxos::Duration TimeLeft(const Sight& sight) {
  const paxos::Duration asked = leasing::Unpadded(sight.lease->ttl);
  const paxos::LogTime renewed =
      sight.lease->deadline.value_or(sight.time) - paxos::ClockDrift{}.Lengthen(sight.lease->ttl);
  return std::clamp(asked - (sight.time - renewed), paxos::Duration{}, asked);
}

// A hold without a key is listed as look.h shows it.
std::set<std::string> KeysOf(const KeyPage& stored, const SessionView& session, std::int64_t id) {
  std::set<std::string> keys;
  std::set<std::string> claimed;
  for (const KeyRecord& key : stored.keys) {
    keys.insert(key.name);
    if (key.tie) claimed.insert(key.tie->lock);
  }
  for (const LockView& lock : session.holds) {
    if (claimed.contains(lock.name)) continue;
    const bool has_owner_key = lock.holder && lock.holder->note == kLockNote;
    keys.insert(has_owner_key ? OwnerKey{lock.name, id}.Text() : lock.name);
  }
  return keys;
}

void AnswerWithKeysNow(const Call& call, LeaseId lease, LeaseResponse response,
                       const SessionView& session) {
  const ReadKeys of_lease{.list = {.detail = KeyDetail::kWithoutBytes}, .lease = lease};
  const auto stored = call.ListKeysNow(of_lease);
  if (!stored.has_value()) return call.Fail(stored.error());
  const std::set<std::string> keys = KeysOf(*stored, session, response.id);
  response.keys.assign(keys.begin(), keys.end());
  call.Answer(response);
}

void AnswerWithKeys(const Call& call, LeaseId lease, const LeaseResponse& response) {
  call.exchange().CatchUp(GetSession{lease}, [call, lease, response](const ReadResult& read) {
    call.exchange().Yield(Work::kLong, [=, session = std::get<SessionView>(read.reply)] {
      AnswerWithKeysNow(call, lease, response, session);
    });
  });
}

void ListLeasesNow(const Call& call) {
  auto& response = call.exchange().Keep<LeasesResponse>(LeasesResponse{call.Head()});
  for (const LeaseId lease : call.gateway().PeekLeases(call.exchange().caller()))
    response.leases.push_back({call.IdOf(lease)});
  call.Encode(response.leases, response.encoded,
              [call, &response] { call.Answer(std::exchange(response, {})); });
}

// The stream ends when its client has sent the last request, and all are answered.
class Renewals {
 public:
  explicit Renewals(const Call& call) : call_(call) {}

  void Take(const OneLease& request) {
    ++pending_;
    call_.Renew(call_.LeaseOf(request.id), [this, id = request.id](const auto& ttl) {
      const LeaseResponse response{call_.Head(), id, WholeSeconds(ttl.value_or(kEndless))};
      if (call_.has_one_request()) return call_.Reply({.body = call_.Streamed(response)});
      call_.Stream(response);
      if (--pending_ == 0 && has_ended_) call_.exchange().EndStream();
    });
  }
  void End() {
    has_ended_ = true;
    if (pending_ == 0) call_.exchange().EndStream();
  }

 private:
  const Call call_;
  std::size_t pending_ = 0;
  bool has_ended_ = false;
};

}  // namespace

void Grant(const Call& call, GrantRequest request) {
  if (request.id != 0) return call.RefuseUnoffered("A client cannot choose a lease's ID");
  const seconds ttl{std::max<std::int64_t>(request.ttl, 1)};
  // etcd's clients know this error by its exact text, so it cannot name the limit.
  if (ttl > kAskedTtlMax) return call.Refuse(Code::kOutOfRange, "etcdserver: too large lease TTL");
  call.Open(ttl, "", [call, ttl](LeaseId lease) {
    call.Answer(LeaseResponse{call.Head(), call.IdOf(lease), ttl.count()});
  });
}

void KeepAlive(const Call& call, OneLease request) {
  Renewals& renewals = call.exchange().Keep<Renewals>(call);
  call.Receive<OneLease>([&renewals](const OneLease& next) { renewals.Take(next); },
                         [&renewals] { renewals.End(); });
  renewals.Take(request);
}

// A broken lease is closed too, since its client has stopped using its locks.
void Revoke(const Call& call, OneLease request) {
  call.LookAt(call.LeaseOf(request.id), [call](const Sight& sight) {
    if (!sight.IsOf(Door::kEtcd)) return call.Refuse(Code::kNotFound, kLeaseNotFound);
    call.Act(CloseLease{sight.lease->id},
             [call, was_lost = sight.IsLost()](const OperationReply& reply) {
               if (was_lost || !std::holds_alternative<Leased>(reply))
                 return call.Refuse(Code::kNotFound, kLeaseNotFound);
               call.Answer(BareResponse{call.Head()});
             });
  });
}

void TimeToLive(const Call& call, OneLease request) {
  call.LookAt(call.LeaseOf(request.id), [call, request](const Sight& sight) {
    if (!sight.IsOf(Door::kEtcd) || sight.IsLost())
      return call.Answer(LeaseResponse{call.Head(), request.id, -1});
    const LeaseResponse response{call.Head(), request.id, WholeSeconds(TimeLeft(sight)),
                                 WholeSeconds(leasing::Unpadded(sight.lease->ttl))};
    request.keys ? AnswerWithKeys(call, sight.lease->id, response) : call.Answer(response);
  });
}

void ListLeases(const Call& call, NoFields /*request*/) {
  call.CatchUp([call] {
    call.exchange().WhenRoomForLongAnswer(call.CostOfLeases(), [call] { ListLeasesNow(call); });
  });
}

}  // namespace lockservice::doors::etcd
