// The calls under kv/ and lock/. A key is a lock: it exists while the lock is held, its value is
// the holder's note, and its revisions are the token.
#include <algorithm>
#include <utility>
#include <vector>

#include "lockservice/doors/etcd/call.h"
#include "lockservice/text/encodings.h"
#include "paxos/codec/crc32c.h"

namespace lockservice::doors::etcd {
namespace {

using http::JsonObject;
using leasing::Sight;

constexpr std::chrono::seconds kTtlWithoutLease{60};

// The lock that a key stands for.
struct Key {
  std::string text{};
  std::string name{};  // differs from `text` if that is the owner key of the lock's holder
  Sight sight{};

  [[nodiscard]] bool IsOwnerKey() const { return text != name; }
  // A lock that is lost must not look held to its own client.
  [[nodiscard]] bool Exists() const {
    return sight.holder && !(sight.IsOf(Door::kEtcd) && sight.IsLost());
  }
};

std::int64_t RevisionOf(Token token) { return static_cast<std::int64_t>(token.value()); }

// Each name has its own owner number. Threads share a lease, so that a circle of leases which wait
// for each other need not be a deadlock, and must not be refused as one (S21).
Take TakeOfName(const std::string& name, std::string_view note) {
  return {
      .claims = {Claim{name}}, .owner = OwnerId{paxos::Crc32c(name)}, .note = std::string(note)};
}

// ---- reading

void FindByName(const Call& call, const std::string& text, const Call::Then<Key>& then) {
  if (!IsName(text)) return then({text, text});
  call.LookAt(text, [text, then](const Sight& sight) { then({text, text, sight}); });
}

void FindKey(const Call& call, const std::string& text, const Call::Then<Key>& then) {
  if (text.empty()) return call.Reply(Error(Code::kInvalidArgument, kNoKey));
  const std::optional<OwnerKey> owner = OwnerKey::Parse(text);
  if (!owner || !call.Glance(owner->name)) {
    const paxos::Status valid = ValidateName(text);
    return valid.ok() ? FindByName(call, text, then) : call.Fail(valid);
  }
  call.LookAt(owner->name, [call, text, owner = *owner, then](const Sight& sight) {
    const bool is_owner = sight.IsOf(Door::kEtcd) && sight.lease->id == call.LeaseOf(owner.id);
    is_owner ? then({text, owner.name, sight}) : FindByName(call, text, then);
  });
}

std::optional<Token> NewestOf(const Key& key) {
  return key.sight.last_token == Token{} ? std::nullopt : std::optional(key.sight.last_token);
}

// Without a holder that may be shown, it has only the key and the version.
std::string KeyValue(const Call& call, const Key& key, const KeyRequest& request) {
  JsonObject pair;
  const Holder holder = key.Exists() ? *key.sight.holder : Holder{};
  AddBytes(pair, "key", key.text);
  AddNumber(pair, "create_revision", RevisionOf(holder.token));
  AddNumber(pair, "mod_revision", RevisionOf(holder.token));
  AddNumber(pair, "version", 1);
  if (!request.keys_only && !key.IsOwnerKey()) AddBytes(pair, "value", holder.note);
  if (key.Exists() && key.sight.IsOf(Door::kEtcd))
    AddNumber(pair, "lease", call.IdOf(holder.session));
  return pair.Close();
}

void AddFound(JsonObject& answer, const Call& call, const Key& key, const KeyRequest& range) {
  if (!range.count_only) answer.List("kvs", {KeyValue(call, key, range)});
  AddNumber(answer, "count", 1);
}

void AddDeleted(JsonObject& answer, const Call& call, const Key& key, const KeyRequest& request) {
  AddNumber(answer, "deleted", 1);
  if (request.prev_kv) answer.List("prev_kvs", {KeyValue(call, key, {})});
}

// ---- transactions

// What happened to the key. With kBusy it counts as found, also if it has no holder just now.
enum class Outcome : std::uint8_t { kSucceeded, kFailed, kBusy };

std::string ResponseTo(const KeyRequest& part, const Call& call, const Key& key, Outcome outcome) {
  JsonObject header;
  AddNumber(header, "revision", std::max<std::int64_t>(RevisionOf(key.sight.last_token), 1));
  JsonObject response = JsonObject().Json("header", header.Close());
  if (part.kind == KeyRequest::Kind::kPut)
    return JsonObject().Json("response_put", response.Close()).Close();
  if (part.kind == KeyRequest::Kind::kDelete) {
    AddDeleted(response, call, key, part);
    return JsonObject().Json("response_delete_range", response.Close()).Close();
  }
  if (key.Exists() || outcome == Outcome::kBusy) AddFound(response, call, key, part);
  return JsonObject().Json("response_range", response.Close()).Close();
}

void AnswerTxn(const Call& call, const Request& txn, const Key& key, Outcome outcome) {
  JsonObject answer = call.Begin(NewestOf(key));
  if (outcome == Outcome::kSucceeded) answer.Flag("succeeded", true);
  std::vector<std::string> responses;
  for (const KeyRequest& part : outcome == Outcome::kSucceeded ? txn.success : txn.failure)
    responses.push_back(ResponseTo(part, call, key, outcome));
  if (!responses.empty()) answer.List("responses", responses);
  call.Answer(answer);
}

bool Has(const std::vector<KeyRequest>& parts, std::initializer_list<KeyRequest::Kind> kinds,
         const std::string& key) {
  return std::equal(parts.begin(), parts.end(), kinds.begin(), kinds.end(),
                    [&key](const KeyRequest& part, KeyRequest::Kind kind) {
                      return part.kind == kind && part.key == key && !part.needs_store;
                    });
}

bool AsksIfAbsent(const Compare& compare) {
  return compare.target <= Compare::Target::kMod && compare.number == 0;
}

// Every holder has version 1, so a version proves nothing.
bool NamesAHolder(const Compare& compare) {
  return compare.target == Compare::Target::kValue ||
         (compare.target != Compare::Target::kVersion && compare.number != 0);
}

bool Matches(const Call& call, const Compare& compare, const Key& key) {
  if (!key.sight.holder) return false;
  const Holder& holder = *key.sight.holder;
  if (compare.target == Compare::Target::kValue)
    return compare.value == (key.IsOwnerKey() ? "" : holder.note);
  if (compare.target == Compare::Target::kLease) return compare.number == call.IdOf(holder.session);
  return compare.number == RevisionOf(holder.token);
}

// The answer's revision is the token, which clients take from there.
void TakeByTxn(const Call& call, const Request& txn) {
  const KeyRequest& put = txn.success.front();
  if (put.lease == 0) return call.Reply(Unimplemented("A key needs a lease"));
  const LeaseId lease = call.LeaseOf(put.lease);
  call.Try({lease, TakeOfName(put.key, put.value)},
           [call, &txn, &put, lease](const leasing::Tried& tried) {
             if (tried.busy)
               return AnswerTxn(call, txn, {put.key, put.key, *tried.busy}, Outcome::kBusy);
             if (!tried.granted) return call.Reply(Error(Code::kNotFound, kLeaseNotFound));
             const LeaseView view{
                 .lease = LeaseFacts{lease, {Door::kEtcd}},
                 .holder = Holder{.session = lease, .token = *tried.granted, .note = put.value},
                 .last_token = *tried.granted};
             AnswerTxn(call, txn, {put.key, put.key, {view}}, Outcome::kSucceeded);
           });
}

// Notes are public, so the lock of another door or user is not freed even if the value is equal.
void FreeByTxn(const Call& call, const Request& txn) {
  FindKey(call, txn.compare.front().key, [call, &txn](const Key& key) {
    if (!key.sight.IsOf(Door::kEtcd) || !Matches(call, txn.compare.front(), key))
      return AnswerTxn(call, txn, key, Outcome::kFailed);
    if (!call.MayActOn(*key.sight.lease)) return;
    call.Free(key.name, key.sight, [call, &txn, key](bool was_held) {
      if (was_held) return AnswerTxn(call, txn, key, Outcome::kSucceeded);
      FindKey(call, key.text,
              [call, &txn](const Key& later) { AnswerTxn(call, txn, later, Outcome::kFailed); });
    });
  });
}

// ---- lock/lock

// lock/lock's errors are not translated by etcd, and so have the code for "unknown".
void AnswerLeaseEnded(const Call& call) { call.Reply(Error(Code::kUnknown, kLeaseNotFound)); }

// A broken lease keeps its places in queues (S19), so a grant does not show that it is alive.
void AnswerIfHeld(const Call& call, const std::string& name, LeaseId lease) {
  call.LookAt(name, [call, name, lease](const Sight& sight) {
    if (!sight.IsLive(lease)) return AnswerLeaseEnded(call);
    JsonObject answer = call.Begin(sight.holder->token);
    AddBytes(answer, "key", OwnerKey{name, call.IdOf(lease)}.Text());
    if (!sight.lease->is_for_one_grant) return call.Answer(answer);
    // Its client counts from the answer and never renews, and the look may have taken long.
    call.Renew(lease, [call, answer](const std::optional<std::chrono::milliseconds>& ttl) mutable {
      ttl ? call.Answer(answer) : AnswerLeaseEnded(call);
    });
  });
}

// Only an owner key says whose lock is meant. By its name alone, a client that comes late would
// free its successor's.
void DeleteKey(const Call& call, const std::string& text, const Call::Then<Key, bool>& then) {
  FindKey(call, text, [call, then](const Key& key) {
    if (!key.IsOwnerKey() && !key.Exists()) return then(key, false);
    if (!key.IsOwnerKey()) {
      return call.Reply(
          Unimplemented("A held key is deleted only by a kv/txn that compares its value, by "
                        "revoking its lease, or by `lockctl break`"));
    }
    if (!call.MayActOn(*key.sight.lease)) return;
    call.Free(key.name, key.sight, [key, then](bool was_held) { then(key, was_held); });
  });
}

}  // namespace

void Range(const Call& call, const Request& request) {
  if (request.needs_store)
    return call.Reply(Unimplemented("There are no ranges or past revisions"));
  FindKey(call, request.key, [call, &request](const Key& key) {
    JsonObject answer = call.Begin(NewestOf(key));
    if (key.Exists()) AddFound(answer, call, key, request);
    call.Answer(answer);
  });
}

void DeleteRange(const Call& call, const Request& request) {
  if (request.needs_store) return call.Reply(Unimplemented("There are no ranges"));
  DeleteKey(call, request.key, [call, &request](const Key& key, bool was_held) {
    JsonObject answer = call.Begin(NewestOf(key));
    if (was_held) AddDeleted(answer, call, key, request);
    call.Answer(answer);
  });
}

void Txn(const Call& call, const Request& request) {
  if (request.compare.size() == 1) {
    const Compare& compare = request.compare.front();
    const std::string& key = compare.key;
    if (key.empty()) return call.Reply(Error(Code::kInvalidArgument, kNoKey));
    const bool is_simple =
        compare.asks_equal && !compare.is_range &&
        (request.failure.empty() || Has(request.failure, {KeyRequest::Kind::kRange}, key));
    const bool puts = Has(request.success, {KeyRequest::Kind::kPut}, key) ||
                      Has(request.success, {KeyRequest::Kind::kPut, KeyRequest::Kind::kRange}, key);
    if (is_simple && puts && AsksIfAbsent(compare)) return TakeByTxn(call, request);
    if (is_simple && Has(request.success, {KeyRequest::Kind::kDelete}, key) &&
        NamesAHolder(compare))
      return FreeByTxn(call, request);
  }
  call.Reply(Unimplemented(
      "A kv/txn either puts one key if that is absent, or deletes it if its value, lease or "
      "revision is equal"));
}

void Lock(const Call& call, const Request& request) {
  const std::optional<std::string> name = DecodeBase64(request.name);
  if (!name) return call.Reply(Error(Code::kInvalidArgument, "name must be Base64"));
  const Take take = TakeOfName(*name, kLockNote);
  const LeaseId lease = call.LeaseOf(request.lease);
  LeaseAction action = TakeInLease{lease, take};
  if (request.lease == 0) action = OpenLease{leasing::Padded(kTtlWithoutLease), "", take};
  // The lease may hold the lock also after a refusal: that of too many re-entries.
  call.Act(std::move(action), [call, name = *name, lease](const OperationReply& reply) {
    const auto* leased = std::get_if<Leased>(&reply);
    AnswerIfHeld(call, name, leased != nullptr ? leased->lease : lease);
  });
}

void Unlock(const Call& call, const Request& request) {
  DeleteKey(call, request.key,
            [call](const Key& key, bool /*was_held*/) { call.Answer(call.Begin(NewestOf(key))); });
}

}  // namespace lockservice::doors::etcd
