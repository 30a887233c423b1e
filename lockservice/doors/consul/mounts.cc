#include "lockservice/doors/consul/mounts.h"

#include <array>
#include <optional>
#include <utility>

#include "lockservice/doors/consul/call.h"
#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::consul {
namespace {

constexpr std::string_view kDatacenter = "dc1";

// `consul lock` and tooz ask for the node's name before they create a session.
void ShowAgent(const Call& call, const std::string& /*rest*/) {
  http::JsonObject config;
  config.Text("Datacenter", kDatacenter).Text("NodeName", kNodeName).Flag("Server", true);
  http::JsonObject member;
  member.Text("Name", kNodeName).Text("Addr", "127.0.0.1").Number("Status", 1);
  call.Reply({.body = http::JsonObject()
                          .Json("Config", config.Close())
                          .Json("Member", member.Close())
                          .Close()});
}

// Clients ask it to learn whether there is a leader, and get the address that they used.
void ShowLeader(const Call& call, const std::string& /*rest*/) {
  const ServerFacts facts = call.exchange().context().overview.facts();
  const std::string_view host =
      http::Find(call.exchange().request().headers, "host").value_or(kNodeName);
  call.Reply({.body = http::JsonString(facts.verdict().is_ready ? host : "")});
}

// tooz registers the node that it was told of. Sessions need no node here, so nothing is kept.
void RegisterNode(const Call& call, const std::string& /*rest*/) {
  const paxos::Result<bool> is_bare = IsBareNode(call.exchange().request().body);
  if (!is_bare.has_value()) return call.Fail(is_bare.error());
  *is_bare ? call.Reply(Verdict(true)) : call.RefuseUnoffered("There are no services or checks");
}

// The door has one set of keys, so a call for another set would read or overwrite the wrong key.
// Consul gives the same statuses.
std::optional<http::HttpResponse> RefusalOfOtherKeys(const http::HttpRequest& request) {
  const auto is_other = [](std::optional<std::string_view> name, std::string_view own) {
    return name && !name->empty() && *name != own;
  };
  if (is_other(http::Find(request.query, "dc"), kDatacenter) ||
      is_other(http::Find(request.query, "datacenter"), kDatacenter))
    return Error(500, "No path to datacenter: Quorate is only dc1, so name that or none");
  for (const auto name : {http::Find(request.query, "ns"), http::Find(request.query, "partition"),
                          http::Find(request.headers, "x-consul-namespace"),
                          http::Find(request.headers, "x-consul-partition")}) {
    if (is_other(name, "default"))
      return Error(400, "Quorate has no namespace or partition other than default");
  }
  return std::nullopt;
}

struct Route {
  std::string_view method;
  std::string_view path;  // one that ends in a slash is followed by a key or an id
  void (*serve)(const Call&, const std::string& rest);
};

constexpr std::array kRoutes{Route{"GET", "/v1/kv/", ReadKey},
                             Route{"PUT", "/v1/kv/", WriteKey},
                             Route{"DELETE", "/v1/kv/", RemoveKey},
                             Route{"PUT", "/v1/txn", ServeTxn},
                             Route{"PUT", "/v1/session/create", CreateSession},
                             Route{"PUT", "/v1/session/renew/", RenewSession},
                             Route{"PUT", "/v1/session/destroy/", DestroySession},
                             Route{"GET", "/v1/session/info/", ShowSession},
                             Route{"GET", "/v1/session/list", ListSessions},
                             Route{"GET", "/v1/session/node/", ListSessions},
                             Route{"GET", "/v1/agent/self", ShowAgent},
                             Route{"GET", "/v1/status/leader", ShowLeader},
                             Route{"PUT", "/v1/catalog/register", RegisterNode}};

void ServeCall(http::Exchange& exchange) {
  const http::HttpRequest& request = exchange.request();
  if (std::optional<http::HttpResponse> refusal = RefusalOfOtherKeys(request))
    return exchange.Reply(*std::move(refusal));
  std::string allowed;
  for (const Route& route : kRoutes) {
    const bool fits = route.path.ends_with('/') ? request.path.starts_with(route.path)
                                                : request.path == route.path;
    if (!fits) continue;
    if (request.method == route.method)
      return route.serve(Call(exchange), request.path.substr(route.path.size()));
    allowed.append(allowed.empty() ? "" : ",").append(route.method);
  }
  if (allowed.empty()) return Call(exchange).RefuseUnoffered("There is no such call here");
  http::HttpResponse response = Error(405, "method " + request.method + " not allowed");
  response.headers.push_back({"Allow", allowed});
  exchange.Reply(std::move(response));
}

}  // namespace

http::Mount CallsMount() {
  return {.paths = {"/v1/*"},
          .door = Door::kConsul,
          .serve = ServeCall,
          .refuse = [](const paxos::Status& /*why*/) { return Error(403, "ACL not found"); }};
}

}  // namespace lockservice::doors::consul
