#include "lockservice/doors/etcd/mounts.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <utility>

#include "lockservice/doors/etcd/call.h"
#include "lockservice/doors/http/api/calls.h"

namespace lockservice::doors::etcd {
namespace {

template <class Request>
void ParseFor(void (*serve)(const Call&, Request), const Call& call) {
  std::optional<Request> request = call.Parse<Request>(call.exchange().request().body);
  if (request) serve(call, *std::move(request));
}

template <auto kServe>
void Parsed(const Call& call) {
  ParseFor(kServe, call);
}

// As in etcd, this says only that the server runs. /health says whether it has a leader.
void CheckHealth(const Call& call, HealthRequest request) {
  if (!request.service.text.empty()) return call.Refuse(Code::kNotFound, "unknown service");
  call.Answer(HealthResponse{HealthResponse::kServing});
}

void WatchHealth(const Call& call, HealthRequest request) {
  call.Stream(HealthResponse{request.service.text.empty() ? HealthResponse::kServing
                                                          : HealthResponse::kUnknownService});
}

// "250m" is 250 ms. None: it is malformed. The longest would overflow the clock, and are cut.
std::optional<paxos::Duration> ParseGrpcTimeout(std::string_view text) {
  using Seconds = std::chrono::duration<double>;
  constexpr std::string_view kUnits = "HMSmun";
  constexpr std::array kSecondsOfUnit{3600.0, 60.0, 1.0, 1e-3, 1e-6, 1e-9};
  if (text.empty()) return std::nullopt;
  std::uint64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), &text.back(), count);
  const std::size_t unit = kUnits.find(text.back());
  if (error != std::errc{} || end != &text.back() || unit == std::string_view::npos)
    return std::nullopt;
  const Seconds timeout{static_cast<double>(count) * kSecondsOfUnit.at(unit)};
  return std::chrono::ceil<paxos::Duration>(std::min<Seconds>(timeout, std::chrono::years{10}));
}

// A client that is paused cancels nothing, and its wait must not be granted after its deadline.
void EndAtDeadline(http::Exchange& exchange, Form form, paxos::Duration timeout) {
  exchange.After(timeout, [&exchange, form] {
    constexpr Code kDeadlineExceeded{4};
    http::HttpResponse error = Error(form, kDeadlineExceeded, "context deadline exceeded");
    if (form == Form::kJson) error.status = 504;
    exchange.Reply(std::move(error));
  });
}

struct Route {
  std::string_view path;  // of JSON, behind "/v3"
  std::string_view method;
  void (*serve)(const Call&);
};

constexpr std::array kRoutes{
    Route{"/kv/range", "/etcdserverpb.KV/Range", Parsed<Range>},
    Route{"/kv/put", "/etcdserverpb.KV/Put", Parsed<Put>},
    Route{"/kv/deleterange", "/etcdserverpb.KV/DeleteRange", Parsed<DeleteRange>},
    Route{"/kv/txn", "/etcdserverpb.KV/Txn", Parsed<Txn>},
    Route{"/watch", "/etcdserverpb.Watch/Watch", Parsed<Watch>},
    Route{"/lease/grant", "/etcdserverpb.Lease/LeaseGrant", Parsed<Grant>},
    Route{"/lease/keepalive", "/etcdserverpb.Lease/LeaseKeepAlive", Parsed<KeepAlive>},
    Route{"/lease/revoke", "/etcdserverpb.Lease/LeaseRevoke", Parsed<Revoke>},
    Route{"/lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive", Parsed<TimeToLive>},
    Route{"/lease/leases", "/etcdserverpb.Lease/LeaseLeases", Parsed<ListLeases>},
    Route{"/kv/lease/revoke", "", Parsed<Revoke>},
    Route{"/kv/lease/timetolive", "", Parsed<TimeToLive>},
    Route{"/kv/lease/leases", "", Parsed<ListLeases>},
    Route{"/lock/lock", "/v3lockpb.Lock/Lock", Parsed<Lock>},
    Route{"/lock/unlock", "/v3lockpb.Lock/Unlock", Parsed<Unlock>},
    Route{"/election/campaign", "/v3electionpb.Election/Campaign", Parsed<Campaign>},
    Route{"/election/proclaim", "/v3electionpb.Election/Proclaim", Parsed<Proclaim>},
    Route{"/election/resign", "/v3electionpb.Election/Resign", Parsed<Resign>},
    Route{"/election/leader", "/v3electionpb.Election/Leader", Parsed<ShowLeader>},
    Route{"/election/observe", "/v3electionpb.Election/Observe", Parsed<Observe>},
    Route{"/cluster/member/list", "/etcdserverpb.Cluster/MemberList", Parsed<ListMembers>},
    Route{"/maintenance/status", "/etcdserverpb.Maintenance/Status", Parsed<ShowStatus>},
    Route{"/maintenance/alarm", "/etcdserverpb.Maintenance/Alarm", Parsed<ListAlarms>},
    Route{"", "/grpc.health.v1.Health/Check", Parsed<CheckHealth>},
    Route{"", "/grpc.health.v1.Health/Watch", Parsed<WatchHealth>},
    Route{"/auth/authenticate", "/etcdserverpb.Auth/Authenticate", Parsed<Authenticate>}};

void ServeCall(const Call& call, Form form) {
  const http::HttpRequest& asked = call.exchange().request();
  const std::string_view path = asked.path;
  const auto* route =
      form == Form::kGrpc
          ? std::ranges::find(kRoutes, path, &Route::method)
          : std::ranges::find(kRoutes, path.substr(path.find('/', 1)), &Route::path);
  if (route == kRoutes.end()) return call.RefuseUnoffered("There is no such call here");
  if (asked.method != "POST")
    return call.Reply({405, "Method Not Allowed\n", "text/plain", {{"Allow", "POST"}}});
  if (const auto header = http::Find(asked.headers, "grpc-timeout")) {
    const std::optional<paxos::Duration> timeout = ParseGrpcTimeout(*header);
    if (!timeout) return call.Refuse(Code::kInvalidArgument, "malformed grpc-timeout");
    EndAtDeadline(call.exchange(), form, *timeout);
  }
  route->serve(call);
}

http::Mount MountOf(Form form, std::vector<std::string> paths) {
  return {
      .paths = std::move(paths),
      .door = Door::kEtcd,
      .serve = [form, follower = std::make_shared<leasing::KeyFollower>()](
                   http::Exchange& exchange) { ServeCall(Call(exchange, form, *follower), form); },
      .refuse =
          [form](const paxos::Status& /*why*/) {
            return Error(form, Code::kUnauthenticated, "etcdserver: invalid auth token");
          },
      .is_grpc = form == Form::kGrpc};
}

// As in etcd, health is JSON that calls itself plain text.
void ServePublic(http::Exchange& exchange) {
  if (exchange.request().path == "/version") {
    http::JsonObject version;
    version.Text("etcdserver", kEtcdVersion).Text("etcdcluster", kEtcdVersion);
    return exchange.Reply({.body = version.Close()});
  }
  const bool is_healthy = exchange.context().overview.facts().verdict().is_ready;
  exchange.Reply({is_healthy ? 200 : 503,
                  http::JsonObject().Text("health", is_healthy ? "true" : "false").Close(),
                  "text/plain; charset=utf-8"});
}

}  // namespace

http::Mount CallsMount() { return MountOf(Form::kJson, {"/v3/*", "/v3beta/*", "/v3alpha/*"}); }

http::Mount GrpcMount() { return MountOf(Form::kGrpc, {"/*"}); }

http::Mount PublicMount() {
  return {.paths = {"/version", "/health"},
          .door = Door::kEtcd,
          .serve = ServePublic,
          .is_public = true};
}

}  // namespace lockservice::doors::etcd
