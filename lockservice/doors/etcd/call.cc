#include "lockservice/doors/etcd/call.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "lockservice/text/encodings.h"

namespace lockservice::doors::etcd {
namespace {

constexpr std::size_t kIdDigits = 16;
// It makes IDs as long as etcd's.
constexpr std::uint64_t kHighBit = std::uint64_t{1} << 62;

int HttpStatusOf(Code code) {
  switch (code) {
    case Code::kInvalidArgument:
    case Code::kOutOfRange:
      return 400;
    case Code::kUnauthenticated:
      return 401;
    case Code::kPermissionDenied:
      return 403;
    case Code::kNotFound:
      return 404;
    case Code::kResourceExhausted:
      return 429;
    case Code::kUnimplemented:
      return 501;
    case Code::kUnavailable:
      return 503;
    case Code::kUnknown:
      break;
  }
  return 500;
}

}  // namespace

http::HttpResponse Error(Code code, std::string_view message) {
  http::JsonObject error;
  error.Text("error", message).Text("message", message);
  return {HttpStatusOf(code), error.Number("code", static_cast<std::uint64_t>(code)).Close()};
}

http::HttpResponse ErrorOf(const paxos::Status& status) {
  const std::string& why = status.message();
  switch (status.code()) {
    case paxos::ErrorCode::kInvalidArgument:
      return Error(Code::kInvalidArgument, why);
    case paxos::ErrorCode::kNotPermitted:
      return Error(Code::kPermissionDenied, "etcdserver: permission denied: " + why);
    case paxos::ErrorCode::kOverloaded:
      return Error(Code::kResourceExhausted, "etcdserver: too many requests: " + why);
    case paxos::ErrorCode::kUnavailable:
      return Error(Code::kUnavailable, "etcdserver: no leader: " + why);
    case paxos::ErrorCode::kTimeout:
      return Error(Code::kUnavailable, "etcdserver: request timed out: " + why);
    default:
      return Error(Code::kUnknown, why);
  }
}

http::HttpResponse Unimplemented(std::string_view what) {
  return Error(Code::kUnimplemented,
               std::string(what) +
                   ". This is Quorate, a lock service: of etcd's calls it has leases, lock/lock, "
                   "lock/unlock, kv/range of one key, and the kv/txn that takes or frees a lock.");
}

void AddNumber(http::JsonObject& object, std::string_view key, std::int64_t number) {
  if (number != 0) object.Text(key, std::to_string(number));
}

void AddBytes(http::JsonObject& object, std::string_view key, std::string_view bytes) {
  if (!bytes.empty()) object.Text(key, EncodeBase64(bytes));
}

std::optional<OwnerKey> OwnerKey::Parse(std::string_view key) {
  if (key.size() < kIdDigits + 2) return std::nullopt;
  std::uint64_t id = 0;
  std::from_chars(key.data() + key.size() - kIdDigits, key.data() + key.size(), id, 16);
  OwnerKey parsed{std::string(key.substr(0, key.size() - kIdDigits - 1)),
                  static_cast<std::int64_t>(id)};
  return parsed.Text() == key ? std::optional(std::move(parsed)) : std::nullopt;
}

std::string OwnerKey::Text() const {
  return name + fmt::format("/{:016x}", static_cast<std::uint64_t>(id));
}

Call::Call(http::Exchange& exchange)
    : Steps(exchange, ErrorOf),
      mask_(kHighBit | (exchange.context().overview.facts().cluster.value() % kHighBit)) {}

std::int64_t Call::IdOf(LeaseId lease) const {
  return static_cast<std::int64_t>(lease.value() ^ mask_);
}

LeaseId Call::LeaseOf(std::int64_t id) const {
  return LeaseId{static_cast<std::uint64_t>(id) ^ mask_};
}

http::JsonObject Call::Begin(std::optional<Token> revision) const {
  const ServerFacts facts = exchange().context().overview.facts();
  http::JsonObject header;
  const auto add = [&header](std::string_view key, std::uint64_t number) {
    header.Text(key, std::to_string(std::max<std::uint64_t>(number, 1)));
  };
  add("cluster_id", facts.cluster.value());
  add("member_id", facts.status.node.value());
  add("revision", revision.value_or(facts.totals.last_token).value());
  add("raft_term", facts.status.promised.round);
  return http::JsonObject().Json("header", header.Close());
}

}  // namespace lockservice::doors::etcd
