#include "lockservice/doors/etcd/mounts.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/doors/etcd/call.h"
#include "lockservice/doors/http/api/calls.h"

namespace lockservice::doors::etcd {
namespace {

// The password is a token of the access rules. It is answered as it came, and the client sends it
// with each call, so that any server can check it.
void Authenticate(const Call& call, const Request& request) {
  Credentials credentials = call.exchange().credentials();
  credentials.user = request.name;
  credentials.token = request.password;
  if (request.password.empty() ||
      !call.exchange().context().gateway.Admit(credentials).has_value()) {
    return call.Reply(Error(Code::kInvalidArgument,
                            "etcdserver: authentication failed, invalid user ID or password"));
  }
  call.Answer(call.Begin().Text("token", request.password));
}

struct Route {
  std::string_view path;
  // The request lives as long as the exchange.
  void (*serve)(const Call&, const Request&);
};

constexpr std::array kRoutes{Route{"/lease/grant", Grant},
                             Route{"/lease/keepalive", KeepAlive},
                             Route{"/lease/revoke", Revoke},
                             Route{"/kv/lease/revoke", Revoke},
                             Route{"/lease/timetolive", TimeToLive},
                             Route{"/kv/lease/timetolive", TimeToLive},
                             Route{"/kv/range", Range},
                             Route{"/kv/deleterange", DeleteRange},
                             Route{"/kv/txn", Txn},
                             Route{"/lock/lock", Lock},
                             Route{"/lock/unlock", Unlock},
                             Route{"/auth/authenticate", Authenticate}};

void ServeCall(http::Exchange& exchange) {
  const http::HttpRequest& asked = exchange.request();
  const std::string_view path = std::string_view(asked.path).substr(asked.path.find('/', 1));
  const auto* route = std::find_if(kRoutes.begin(), kRoutes.end(),
                                   [path](const Route& each) { return each.path == path; });
  if (route == kRoutes.end()) return exchange.Reply(Unimplemented("There is no such call here"));
  if (asked.method != "POST")
    return exchange.Reply({405, "Method Not Allowed\n", "text/plain", {{"Allow", "POST"}}});
  paxos::Result<Request> request = ParseRequest(asked.body);
  if (!request.has_value()) return exchange.Reply(ErrorOf(request.error()));
  route->serve(Call(exchange), exchange.Keep<Request>(*std::move(request)));
}

// As in etcd, health is JSON that calls itself plain text.
void ServePublic(http::Exchange& exchange) {
  if (exchange.request().path == "/version")
    return exchange.Reply({.body = R"({"etcdserver":"3.4.0","etcdcluster":"3.4.0"})"});
  const bool is_healthy = !http::WhyNotReady(exchange.context().overview.facts());
  exchange.Reply({is_healthy ? 200 : 503,
                  http::JsonObject().Text("health", is_healthy ? "true" : "false").Close(),
                  "text/plain; charset=utf-8"});
}

}  // namespace

http::Mount CallsMount() {
  return {.paths = {"/v3/*", "/v3beta/*", "/v3alpha/*"},
          .door = Door::kEtcd,
          .serve = ServeCall,
          .refuse = [](const paxos::Status& /*why*/) {
            return Error(Code::kUnauthenticated, "etcdserver: invalid auth token");
          }};
}

http::Mount PublicMount() {
  return {.paths = {"/version", "/health"},
          .door = Door::kEtcd,
          .serve = ServePublic,
          .is_public = true};
}

}  // namespace lockservice::doors::etcd
