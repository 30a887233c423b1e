#include "lockservice/doors/http/api/api.h"

#include <algorithm>
#include <memory>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http {
namespace {

// Each keeps up to a page of results in memory while it runs.
constexpr int kSearchesMax = 128;

// A kHealth is public, and takes any method, since load balancers differ in that.
enum class RouteKind : std::uint8_t { kHealth, kPublic, kPrivate, kSearch };

struct Route {
  std::string_view method;
  std::string_view path;
  void (*serve)(Exchange&, Parameters&);
  RouteKind kind;
  std::vector<std::string_view> parameters;
  std::string_view summary;

  [[nodiscard]] bool IsPublic() const { return kind <= RouteKind::kPublic; }
};

void ServeCalls(Exchange& exchange, Parameters& given);

// The document is longer than the 64 KiB that the standard promises for a literal.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverlength-strings"
void ServeOpenApi(Exchange& exchange, Parameters& /*given*/) {
  constexpr const char* kDocument =
#include "lockservice/doors/http/openapi.inc"
      ;
  exchange.Reply({200, kDocument});
}
#pragma GCC diagnostic pop

// clang-format off
const std::vector<Route>& Routes() {
  using enum RouteKind;
  static const std::vector<Route> routes{
      {"POST", "/api/v1/acquire", ServeAcquire, kPrivate,
       {"name", "name_hex", "names", "names_hex", "ttl", "wait", "note", "note_hex", "mode",
        "permits", "limit", "tree", "lock_delay", "min_hold", "max_hold"},
       "Takes a lock, or waits for it."},
      {"POST", "/api/v1/renew", ServeRenew, kPrivate,
       {"name", "name_hex", "names", "names_hex", "token", "ttl", "ttl_seconds",
        "trust_seconds_from_send", "waited_seconds", "places"},
       "Begins the TTL of a grant anew, on all of its names."},
      {"POST", "/api/v1/release", ServeRelease, kPrivate,
       {"name", "name_hex", "names", "names_hex", "token", "ttl_seconds",
        "trust_seconds_from_send", "waited_seconds", "places"},
       "Gives a grant back, on all of its names."},
      {"POST", "/api/v1/break", ServeBreak, kPrivate,
       {"name", "name_hex", "reason", "reason_hex", "token", "at_once"},
       "Takes a lock away from its holders."},
      {"GET", "/api/v1/check", ServeCheck, kPrivate, {"name", "name_hex", "token"},
       "Says whether a token holds a lock. It is always linearizable."},
      {"GET", "/api/v1/lock", ServeLock, kPrivate,
       {"name", "name_hex", "limit", "consistency", "max_age"},
       "Shows the holders and waiters of a lock."},
      {"GET", "/api/v1/locks", ServeLocks, kSearch,
       {"prefix", "prefix_hex", "search", "search_hex", "readable", "waiters", "mode", "older_than",
        "sort", "fold_trees", "after", "after_hex", "limit", "consistency", "max_age"},
       "Lists and searches locks."},
      {"GET", "/api/v1/queue", ServeQueue, kPrivate,
       {"name", "name_hex", "limit", "consistency", "max_age"},
       "Shows who waits for a lock."},
      {"GET", "/api/v1/session", ServeSession, kSearch,
       {"id", "after", "after_hex", "limit", "consistency", "max_age"},
       "Shows a session or a lease with the locks that it holds."},
      {"GET", "/api/v1/history", ServeHistory, kSearch,
       {"name", "name_hex", "prefix", "prefix_hex", "before", "limit", "consistency", "max_age"},
       "Shows the newest events of a name or a prefix."},
      {"GET", "/api/v1/watch", ServeWatch, kPrivate,
       {"name", "name_hex", "prefix", "prefix_hex", "after"},
       "Streams the events of a name or a prefix as server-sent events."},
      {"GET", "/api/v1/election", ServeElection, kPrivate,
       {"name", "name_hex", "consistency", "max_age"},
       "Shows who leads an election."},
      {"GET", "/api/v1/value", ServeValue, kPrivate, {"name", "name_hex", "consistency", "max_age"},
       "Shows a value with its version."},
      {"GET", "/api/v1/values", ServeValues, kPrivate,
       {"prefix", "prefix_hex", "after", "after_hex", "limit", "consistency", "max_age"},
       "Lists values."},
      {"POST", "/api/v1/put", ServePut, kPrivate,
       {"name", "name_hex", "value", "value_hex", "if_version", "token", "lock", "lock_hex"},
       "Writes a value."},
      {"POST", "/api/v1/delete", ServeDelete, kPrivate,
       {"name", "name_hex", "if_version", "token", "lock", "lock_hex"},
       "Deletes a value, if there is one."},
      {"POST", "/api/v1/add", ServeAdd, kPrivate,
       {"name", "name_hex", "amount", "if_version", "token", "lock", "lock_hex"},
       "Adds to a value that is a whole number."},
      {"POST", "/api/v1/transact", ServeTransact, kPrivate, {"checks", "writes"},
       "Checks versions and tokens, and writes values: all of them or none."},
      {"GET", "/api/v1/keys", ServeKeys, kPrivate,
       {"space", "prefix", "prefix_hex", "after", "after_hex", "limit", "consistency", "max_age"},
       "Lists keys with their revisions, leases and locks."},
      {"GET", "/api/v1/cluster", ServeCluster, kPrivate, {},
       "Shows all servers, their health, and totals. It works without a quorum."},
      {"GET", "/api/v1/members", ServeMembers, kPrivate, {},
       "Lists the members with their roles and addresses. It works without a quorum."},
      {"GET", "/api/v1/whoami", ServeWhoami, kPrivate, {}, "Shows the caller's user and rights."},
      {"GET", "/api/v1/openapi.json", ServeOpenApi, kPublic, {},
       "Describes these calls in OpenAPI 3.1."},
      {"GET", "/api", ServeCalls, kPublic, {}, "Lists the calls."},
      {"GET", "/api/v1", ServeCalls, kPublic, {}, "Lists the calls."},
      {"GET", "/livez", ServeLive, kHealth, {}, "Answers 200 as long as the process runs."},
      {"GET", "/readyz", ServeReady, kHealth, {}, "Answers 200 if this server can serve locks."},
      {"GET", "/healthz", ServeReady, kHealth, {}, "Is the same as /readyz."},
      {"GET", "/leaderz", ServeLeader, kHealth, {},
       "Answers 200 if this server is ready and leads."},
      {"GET", "/metrics", ServeMetrics, kPrivate, {},
       "Shows this server's metrics in Prometheus' text format."},
  };
  return routes;
}
// clang-format on

// One call on each line, for a person at a terminal.
void ServeCalls(Exchange& exchange, Parameters& /*given*/) {
  std::vector<std::string> calls;
  for (const Route& route : Routes()) {
    std::vector<std::string> parameters;
    for (const std::string_view name : route.parameters) parameters.push_back(JsonString(name));
    JsonObject call;
    call.Text("method", route.method).Text("path", route.path);
    calls.push_back("\n" +
                    call.List("parameters", parameters).Text("summary", route.summary).Close());
  }
  exchange.Reply({200, JsonObject().List("calls", calls).Line()});
}

HttpResponse NoSuchCall() {
  std::string paths;
  for (const Route& route : Routes()) {
    if (route.path.starts_with("/api/v1/"))
      paths.append(", ").append(route.method).append(" ").append(route.path);
  }
  return ErrorResponse(404, "not_found", "there is no such call; there are" + paths.substr(1));
}

HttpResponse OtherMethod(const Route& route) {
  const bool is_get = route.method == "GET";
  HttpResponse response = ErrorResponse(
      405, "method_not_allowed",
      std::string(route.path) + (is_get ? " takes GET; with curl -d, add -G"
                                        : " takes POST; with curl, give the parameters with -d"));
  response.headers.push_back({"Allow", is_get ? "GET, HEAD" : "POST"});
  return response;
}

const Route* RouteOf(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  const auto found = std::find_if(Routes().begin(), Routes().end(),
                                  [path](const Route& route) { return route.path == path; });
  return found == Routes().end() ? nullptr : &*found;
}

// Probes and scrapers add parameters of their own, so those calls look at none.
void ServeRoute(Exchange& exchange, const Route* route) {
  if (route == nullptr) return exchange.Reply(NoSuchCall());
  if (route->method != exchange.request().method && route->kind != RouteKind::kHealth)
    return exchange.Reply(OtherMethod(*route));
  const bool ignores_them = route->IsPublic() || route->path == "/metrics";
  Parameters given =
      ignores_them ? Parameters() : Parameters(exchange.request(), route->parameters);
  if (!RefuseMistake(exchange, given)) route->serve(exchange, given);
}

}  // namespace

Mount PublicApiMount() {
  Mount mount{.paths = {"/api/", "/api/v1/"}, .is_public = true};
  for (const Route& route : Routes()) {
    if (route.IsPublic()) mount.paths.emplace_back(route.path);
  }
  mount.serve = [](Exchange& exchange) { ServeRoute(exchange, RouteOf(exchange.request().path)); };
  return mount;
}

// Each search that runs keeps a copy of `searches`, which so counts them.
Mount ApiMount() {
  Mount mount{.paths = {"/api/*", "/metrics"}};
  mount.serve = [searches = std::make_shared<char>()](Exchange& exchange) {
    const Route* const route = RouteOf(exchange.request().path);
    if (route != nullptr && route->kind == RouteKind::kSearch) {
      if (searches.use_count() > kSearchesMax)
        return Fail(exchange, {paxos::ErrorCode::kOverloaded, "too many searches run; try later"});
      exchange.Keep<std::shared_ptr<char>>(searches);
    }
    ServeRoute(exchange, route);
  };
  return mount;
}

void Fail(Exchange& exchange, const paxos::Status& why) {
  const auto reply = [&](int status, std::string_view code) {
    exchange.Reply(ErrorResponse(status, code, why.message()));
  };
  const bool is_anonymous = exchange.caller().user.empty();
  switch (why.code()) {
    case paxos::ErrorCode::kInvalidArgument:
      return reply(400, "bad_request");
    case paxos::ErrorCode::kNotPermitted:
      return is_anonymous ? reply(401, "unauthenticated") : reply(403, "forbidden");
    case paxos::ErrorCode::kUnavailable:
      return reply(503, "unavailable");
    case paxos::ErrorCode::kOverloaded:
      return reply(503, "overloaded");
    case paxos::ErrorCode::kTimeout:
      return reply(504, "outcome_unknown");
    default:
      return reply(500, "internal");
  }
}

bool RefuseMistake(Exchange& exchange, const Parameters& given) {
  if (!given.mistake().ok()) Fail(exchange, given.mistake());
  return !given.mistake().ok();
}

}  // namespace lockservice::doors::http
