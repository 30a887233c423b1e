#include "lockservice/doors/http/server/http_server.h"

#include <algorithm>
#include <utility>

#include "lockservice/doors/http/server/admission.h"
#include "lockservice/doors/http/server/http_connection.h"

namespace lockservice::doors::http {
namespace {

bool FitsPattern(std::string_view path, std::string_view pattern) {
  if (!pattern.ends_with('*')) return path == pattern;
  return path.starts_with(pattern.substr(0, pattern.size() - 1));
}

HttpResponse Unadmitted(const Mount& mount, const paxos::Status& why,
                        std::string_view code = "unauthenticated") {
  return mount.refuse ? mount.refuse(why) : ErrorResponse(401, code, why.message());
}

}  // namespace

HttpServer::HttpServer(DoorContext context, AlarmClock& clock, HttpServerOptions options)
    : context_(std::move(context)), options_(std::move(options)), schedule_(clock) {}

HttpServer::~HttpServer() = default;

void HttpServer::Accept(std::unique_ptr<paxos::net::Stream> stream) {
  auto connection = std::make_unique<HttpConnection>(*this, std::move(stream));
  ids_.emplace(connection.get(), ++last_id_);
  connections_.emplace(last_id_, std::move(connection));
}

void HttpServer::SendClientsAway() {
  for (const auto& [key, connection] : connections_) connection->SendAway();
}

void HttpServer::Remove(HttpConnection& connection) {
  connections_.erase(ids_.extract(&connection).mapped());
}

void HttpServer::Dispatch(ServedExchange& exchange, const paxos::net::Stream& stream,
                          bool is_grpc) {
  const HttpRequest& request = exchange.request();
  const Mount* const mount = MountOf(request.path, is_grpc);
  // The health checks of load balancers send any Host, such as the name of their pool. No browser
  // speaks gRPC.
  const bool is_for_any_host = is_grpc || (mount != nullptr && mount->is_public);
  if (options_.checks_host && !stream.is_encrypted() && !is_for_any_host) {
    if (auto refusal = RefuseForeignHost(request, options_.hosts))
      return exchange.Reply(*std::move(refusal));
  }
  if (mount == nullptr) {
    return exchange.Reply(ErrorResponse(
        404, "not_found", "there is no such path; GET /api lists the calls, and / is the console"));
  }
  if (auto refusal = RefuseOtherSites(request, *mount, options_.hosts))
    return exchange.Reply(*std::move(refusal));

  const paxos::Result<Credentials> shown = CredentialsOf(request, mount->door, stream);
  paxos::Result<Caller> caller = Caller{mount->door, stream.remote()};
  if (!mount->is_public) {
    if (!shown.has_value()) return exchange.Reply(Unadmitted(*mount, shown.error()));
    caller = context_.gateway.Admit(*shown);
    // Access rules admit whoever shows nothing, as anonymous. So this server has none.
    if (!caller.has_value() && !shown->certificate && shown->token.empty() && shown->user.empty())
      return exchange.Reply(Unadmitted(*mount, caller.error(), "needs_certificate"));
    if (!caller.has_value()) return exchange.Reply(Unadmitted(*mount, caller.error()));
    caller->program = Find(request.headers, "user-agent").value_or("");
  }
  exchange.Admit(shown.value_or(Credentials{mount->door, stream.remote()}), *std::move(caller));
  mount->serve(exchange);
}

const Mount* HttpServer::MountOf(std::string_view path, bool is_grpc) const {
  for (const Mount& mount : options_.mounts) {
    for (const std::string& pattern : mount.paths) {
      if (mount.is_grpc == is_grpc && FitsPattern(path, pattern)) return &mount;
    }
  }
  return nullptr;
}

}  // namespace lockservice::doors::http
