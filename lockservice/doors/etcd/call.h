// One call of an etcd client: its steps, the ids that it uses, and the shapes of its answers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/etcd/request.h"
#include "lockservice/doors/http/json_object.h"
#include "lockservice/doors/leasing/steps.h"

namespace lockservice::doors::etcd {

// The note of a lock that lock/lock has taken.
inline constexpr std::string_view kLockNote = "lock/lock";
inline constexpr std::string_view kLeaseNotFound = "etcdserver: requested lease not found";
inline constexpr std::string_view kNoKey = "etcdserver: key is not provided";

// gRPC's codes, each of which has its HTTP status.
enum class Code : std::uint8_t {
  kUnknown = 2,
  kInvalidArgument = 3,
  kNotFound = 5,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

http::HttpResponse Error(Code code, std::string_view message);
http::HttpResponse ErrorOf(const paxos::Status& status);
// `what` is a sentence without its full stop. One about what this door does follows it.
http::HttpResponse Unimplemented(std::string_view what);

// These two leave out what is zero or empty.
void AddNumber(http::JsonObject& object, std::string_view key, std::int64_t number);
void AddBytes(http::JsonObject& object, std::string_view key, std::string_view bytes);

// The key that lock/lock answers: the name, a slash, and the lease's ID in 16 hexadecimal digits.
struct OwnerKey {
  std::string name{};
  std::int64_t id = 0;

  static std::optional<OwnerKey> Parse(std::string_view key);
  [[nodiscard]] std::string Text() const;
};

class Call : public leasing::Steps {
 public:
  explicit Call(http::Exchange& exchange);

  // A lease's ID is mixed with the cluster's, so that one of another cluster finds no lease here.
  [[nodiscard]] std::int64_t IdOf(LeaseId lease) const;
  [[nodiscard]] LeaseId LeaseOf(std::int64_t id) const;

  // An answer that has its header. Without a `revision`, that has the newest token that this server
  // knows.
  [[nodiscard]] http::JsonObject Begin(std::optional<Token> revision = {}) const;
  void Answer(const http::JsonObject& answer) const { Reply({.body = answer.Close()}); }

 private:
  std::uint64_t mask_;
};

// ---- leases.cc
void Grant(const Call& call, const Request& request);
void KeepAlive(const Call& call, const Request& request);
void Revoke(const Call& call, const Request& request);
void TimeToLive(const Call& call, const Request& request);

// ---- keys.cc
void Range(const Call& call, const Request& request);
void DeleteRange(const Call& call, const Request& request);
void Txn(const Call& call, const Request& request);
void Lock(const Call& call, const Request& request);
void Unlock(const Call& call, const Request& request);

}  // namespace lockservice::doors::etcd
