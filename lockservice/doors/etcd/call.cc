#include "lockservice/doors/etcd/call.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "paxos/codec/crc32c.h"

namespace lockservice::doors::etcd {
namespace {

constexpr std::size_t kIdDigits = 16;
// It makes IDs as long as etcd's.
constexpr std::uint64_t kHighBit = std::uint64_t{1} << 62;

int HttpStatusOf(Code code) {
  switch (code) {
    case Code::kInvalidArgument:
    case Code::kFailedPrecondition:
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

// The clients of gRPC compare the whole text, so they are not told the reason.
template <Form kForm>
http::HttpResponse ErrorOf(const paxos::Status& status) {
  const auto error = [&status](Code code, const std::string& text) {
    return Error(kForm, code, kForm == Form::kGrpc ? text : text + ": " + status.message());
  };
  switch (status.code()) {
    case paxos::ErrorCode::kInvalidArgument:
      return Error(kForm, Code::kInvalidArgument, status.message());
    case paxos::ErrorCode::kNotPermitted:
      return error(Code::kPermissionDenied, "etcdserver: permission denied");
    case paxos::ErrorCode::kOverloaded:
      return Error(kForm, Code::kResourceExhausted,
                   "etcdserver: too many requests: " + status.message());
    case paxos::ErrorCode::kUnavailable:
      return error(Code::kUnavailable, "etcdserver: no leader");
    case paxos::ErrorCode::kTimeout:
      return error(Code::kUnavailable, "etcdserver: request timed out");
    default:
      return Error(kForm, Code::kUnknown, status.message());
  }
}

// After any other error, clientv3 ends its watches for good and does not try another server.
http::HttpResponse ErrorOfWatch(const paxos::Status& status) {
  if (status.code() == paxos::ErrorCode::kInvalidArgument ||
      status.code() == paxos::ErrorCode::kNotPermitted)
    return ErrorOf<Form::kGrpc>(status);
  return Error(Form::kGrpc, Code::kUnavailable, status.message());
}

leasing::Steps::Refusal RefusalFor(const http::HttpRequest& request, Form form) {
  if (form == Form::kJson) return ErrorOf<Form::kJson>;
  const bool needs_leader = http::Find(request.headers, "hasleader") == "true";
  return request.path.ends_with("/Watch") && !needs_leader ? ErrorOfWatch : ErrorOf<Form::kGrpc>;
}

}  // namespace

http::HttpResponse Error(Form form, Code code, std::string_view message) {
  if (form == Form::kGrpc) return http::GrpcError(static_cast<int>(code), message);
  http::JsonObject error;
  error.Text("error", message).Text("message", message);
  return {HttpStatusOf(code), error.Number("code", static_cast<std::uint64_t>(code)).Close()};
}

Revision RevisionOf(std::int64_t number) {
  return Revision{static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0))};
}

// A single byte 0 stands for no end.
KeySpan SpanOf(const std::string& key, const std::string& range_end) {
  if (range_end.empty()) return {key};
  return {key, range_end == std::string(1, '\0') ? "" : range_end};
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

// Each name has its own owner number. Threads share a lease, so that a circle of leases which wait
// for each other need not be a deadlock, and must not be refused as one (S21).
Take TakeOfName(const std::string& name, std::string_view note) {
  return {
      .claims = {Claim{name}}, .owner = OwnerId{paxos::Crc32c(name)}, .note = std::string(note)};
}

Call::Call(http::Exchange& exchange, Form form, leasing::KeyFollower& follower)
    : Steps(exchange, RefusalFor(exchange.request(), form)),
      form_(form),
      follower_(&follower),
      mask_(kHighBit | (exchange.context().overview.identity().cluster.value() % kHighBit)) {}

std::int64_t Call::IdOf(LeaseId lease) const {
  return lease == LeaseId{} ? 0 : static_cast<std::int64_t>(lease.value() ^ mask_);
}

LeaseId Call::LeaseOf(std::int64_t id) const {
  return id == 0 ? LeaseId{} : LeaseId{static_cast<std::uint64_t>(id) ^ mask_};
}

KeyValue Call::Show(const KeyRecord& key) const {
  return {key.name,
          NumberOf(key.created),
          NumberOf(key.modified),
          static_cast<std::int64_t>(key.writes),
          key.bytes,
          IdOf(key.lease)};
}

Header Call::Head(std::optional<Revision> revision) const {
  const ServerIdentity server = exchange().context().overview.identity();
  const auto not_zero = [](std::uint64_t number) { return std::max<std::uint64_t>(number, 1); };
  return {not_zero(server.cluster.value()), not_zero(server.node.value()),
          NumberOf(std::max(revision.value_or(feed().revision), Revision{1})),
          not_zero(server.round)};
}

void Call::RefuseUnoffered(std::string_view what) const {
  exchange().context().warn("an etcd client has asked " + exchange().request().path +
                            " for what is not offered: " + std::string(what));
  Refuse(Code::kUnimplemented,
         std::string(what) +
             ". This is Quorate, a lock service: of etcd's calls it has keys, watches, leases, "
             "locks, elections, the list of members and the status.");
}

paxos::Status Call::CheckSize(std::string_view bytes) {
  if (bytes.size() <= kBodyBytesMax) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument, "etcdserver: request is too large: the limit is " +
                                                  std::to_string(kBodyBytesMax) + " bytes"};
}

}  // namespace lockservice::doors::etcd
