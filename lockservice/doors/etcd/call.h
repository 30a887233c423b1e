// One call of an etcd client: its steps, the ids that it uses, and how it is answered. The calls
// are the same in JSON and in gRPC.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lockservice/doors/etcd/json_form.h"
#include "lockservice/doors/etcd/proto_form.h"
#include "lockservice/doors/leasing/key_follower.h"
#include "lockservice/doors/leasing/steps.h"

namespace lockservice::doors::etcd {

inline constexpr std::string_view kEtcdVersion = "3.4.0";
// The note of a lock that lock/lock has taken.
inline constexpr std::string_view kLockNote = "lock/lock";
// Clients know errors by their exact texts.
inline constexpr std::string_view kLeaseNotFound = "etcdserver: requested lease not found";
inline constexpr std::string_view kNoKey = "etcdserver: key is not provided";

enum class Form : std::uint8_t { kJson, kGrpc };

// gRPC's codes, each of which has its HTTP status.
enum class Code : std::uint8_t {
  kUnknown = 2,
  kInvalidArgument = 3,
  kNotFound = 5,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

http::HttpResponse Error(Form form, Code code, std::string_view message);

inline std::int64_t NumberOf(Revision revision) {
  return static_cast<std::int64_t>(revision.value());
}
// 0 for a negative number.
Revision RevisionOf(std::int64_t number);
KeySpan SpanOf(const std::string& key, const std::string& range_end);

// The key that lock/lock answers: the name, a slash, and the lease's ID in 16 hexadecimal digits.
struct OwnerKey {
  std::string name{};
  std::int64_t id = 0;

  static std::optional<OwnerKey> Parse(std::string_view key);
  [[nodiscard]] std::string Text() const;
};

// For a hold that no claim makes.
Take TakeOfName(const std::string& name, std::string_view note);

class Call : public leasing::Steps {
 public:
  // `follower` must outlive the exchange.
  Call(http::Exchange& exchange, Form form, leasing::KeyFollower& follower);

  [[nodiscard]] leasing::KeyFollower& follower() const { return *follower_; }

  // A lease's ID is mixed with the cluster's, so that one of another cluster finds no lease here.
  // 0 stays 0.
  [[nodiscard]] std::int64_t IdOf(LeaseId lease) const;
  [[nodiscard]] LeaseId LeaseOf(std::int64_t id) const;
  [[nodiscard]] KeyValue Show(const KeyRecord& key) const;
  // Without a `revision`, it has the newest that this server knows.
  [[nodiscard]] Header Head(std::optional<Revision> revision = {}) const;

  // None: the client has got an error.
  template <class Request>
  [[nodiscard]] std::optional<Request> Parse(std::string_view bytes) const {
    Request request;
    paxos::Status read = CheckSize(bytes);
    if (read.ok() && form_ == Form::kJson) read = JsonReader().ReadAll(bytes, request);
    if (read.ok() && form_ == Form::kGrpc) read = ProtoReader().ReadAll(bytes, request);
    if (read.ok()) return request;
    Fail(read);
    return std::nullopt;
  }

  template <class Response>
  void Answer(const Response& response) const {
    Reply({.body = form_ == Form::kJson ? ToJson(response) : ToProto(response)});
  }
  // Moves `list`, which is the field 2 of its message, into `to`. Both must outlive the exchange's
  // steps.
  template <class Item>
  void Encode(std::vector<Item>& list, EncodedItems& to, Then<> then) const {
    const auto add = [form = form_, &list, &bytes = to.bytes](std::size_t place) {
      const Item item = std::exchange(list[place], {});
      const std::size_t before = bytes.size();
      if (form == Form::kGrpc) {
        protozero::pbf_writer(bytes).add_message(2, ToProto(item));
      } else {
        bytes.append(place == 0 ? "[" : ",").append(ToJson(item));
        if (place + 1 == list.size()) bytes += ']';
      }
      return bytes.size() - before;
    };
    exchange().InPieces(list.size(), add, [&list, then = std::move(then)] {
      std::vector<Item>().swap(list);
      then();
    });
  }
  void Refuse(Code code, std::string_view message) const { Reply(Error(form_, code, message)); }
  // `what` is a sentence without its full stop. One about what this door does follows it.
  void RefuseUnoffered(std::string_view what) const;

  // ---- streams. Only gRPC has more than one request.
  [[nodiscard]] bool has_one_request() const { return form_ == Form::kJson; }
  // For the requests behind the first. `on_end`: the client has sent its last one.
  template <class Request>
  void Receive(Then<Request> then, Then<> on_end) const {
    exchange().WhenReceived([*this, then = std::move(then),
                             on_end = std::move(on_end)](std::optional<std::string_view> bytes) {
      if (!bytes) return on_end();
      if (const std::optional<Request> request = Parse<Request>(*bytes)) then(*request);
    });
  }
  template <class Response>
  [[nodiscard]] std::string Streamed(const Response& response) const {
    if (form_ == Form::kGrpc) return ToProto(response);
    return http::JsonObject().Json("result", ToJson(response)).Line();
  }
  template <class Response>
  void Stream(const Response& response) const {
    exchange().BeginStream({});
    exchange().Write(Streamed(response));
  }

 private:
  static paxos::Status CheckSize(std::string_view bytes);

  Form form_;
  leasing::KeyFollower* follower_;
  std::uint64_t mask_;
};

// ---- keys.cc
void Range(const Call& call, RangeRequest request);
void Put(const Call& call, PutRequest request);
void DeleteRange(const Call& call, DeleteRequest request);
void Txn(const Call& call, TxnRequest request);

// ---- watch.cc
void Watch(const Call& call, WatchRequest request);

// ---- leases.cc
void Grant(const Call& call, GrantRequest request);
void KeepAlive(const Call& call, OneLease request);
void Revoke(const Call& call, OneLease request);
void TimeToLive(const Call& call, OneLease request);
void ListLeases(const Call& call, NoFields request);

// ---- locks.cc
void Lock(const Call& call, LockRequest request);
void Unlock(const Call& call, UnlockRequest request);
void Campaign(const Call& call, LockRequest request);
void Proclaim(const Call& call, Proclamation request);
void Resign(const Call& call, Proclamation request);
void ShowLeader(const Call& call, LockRequest request);
void Observe(const Call& call, LockRequest request);

// ---- cluster.cc
void ListMembers(const Call& call, NoFields request);
void ShowStatus(const Call& call, NoFields request);
void ListAlarms(const Call& call, AlarmRequest request);
void Authenticate(const Call& call, AuthenticateRequest request);

}  // namespace lockservice::doors::etcd
