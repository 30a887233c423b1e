#include "lockservice/doors/etcd/mounts.h"

#include <algorithm>
#include <array>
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
  const bool is_healthy = !http::WhyNotReady(exchange.context().overview.facts());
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
