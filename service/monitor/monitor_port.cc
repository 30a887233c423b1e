#include "service/monitor/monitor_port.h"

#include <ctime>
#include <system_error>
#include <utility>

#include "net/http/wire.h"
#include "service/monitor/metrics.h"

namespace paxos::service::detail {
namespace {

namespace http = net::detail::http;

constexpr http::HttpLimits kVisitLimits{.body_bytes_max = 1024};
// They come out of the descriptors that a host leaves to its program.
constexpr std::size_t kVisitsMax = 32;

}  // namespace

class MonitorPort::Visit final : private net::StreamHandler {
 public:
  Visit(MonitorPort& owner, std::unique_ptr<net::Stream> stream)
      : owner_(owner), stream_(std::move(stream)), patience_(owner.loop_.runtime()) {
    stream_->SetHandler(*this);
    patience_.SetAfter(kVisitLimits.request_time_max, [this] { OnEnded(); });
  }

 private:
  void OnBytes(std::string_view bytes) override {
    if (!stream_->is_open()) return;
    std::string_view rest = unread_.append(bytes);
    reader_.Read(rest);
    unread_.erase(0, unread_.size() - rest.size());
    if (!reader_.refusal() && !reader_.is_done()) return;
    const http::HttpResponse response =
        reader_.refusal() ? *reader_.refusal() : owner_.Answer(reader_.TakeRequest());
    stream_->Send(
        http::WholeResponse(response, {.is_head = reader_.framing().is_head}, std::time(nullptr)));
    OnEnded();
  }
  void OnEnded() override {
    stream_->CloseAfterFlush({ErrorCode::kUnavailable, "the visit is over"});
  }
  void OnClosed(const Status& /*why*/) override { owner_.visits_.erase(this); }

  MonitorPort& owner_;
  const std::unique_ptr<net::Stream> stream_;
  net::Timer patience_;
  http::RequestReader reader_{kVisitLimits};
  std::string unread_;
};

Result<std::unique_ptr<MonitorPort>> MonitorPort::Open(const std::string& address,
                                                       Sources sources) try {
  const Result<net::Address> parsed = net::ParseAddress(address);
  if (!parsed) return parsed.error().Annotate("the address for HTTP");
  std::unique_ptr<MonitorPort> self(new MonitorPort(std::move(sources)));
  auto port = net::StreamPort::Open(self->loop_.runtime(),
                                    {.address = *parsed,
                                     .connections_max = kVisitsMax,
                                     .connections_per_address_max = kVisitsMax / 2,
                                     .when_full = http::CannedResponse(http::ErrorResponse(
                                         503, "overloaded", "this port has too many connections")),
                                     .stream = {.reads_to_the_end = true}},
                                    std::bind_front(&MonitorPort::Accept, self.get()));
  if (!port) return port.error().Annotate("the address for HTTP");
  self->port_ = *std::move(port);
  self->loop_.Post([] { paxos::detail::NameThisThread("q-http"); });
  // Whatever else is thrown ends this port, and not the process.
  self->loop_.Start([ended = self.get()](const std::exception_ptr& /*thrown*/) {
    ended->visits_.clear();
    ended->port_.reset();
  });
  return self;
} catch (const std::system_error& error) {
  return Status(ErrorCode::kOverloaded, std::string("open the port for HTTP: ") + error.what());
}

MonitorPort::MonitorPort(Sources sources) : sources_(std::move(sources)) {}

MonitorPort::~MonitorPort() {
  loop_.Post([this] { loop_.runtime().Stop(); });
  loop_.Join();
}

void MonitorPort::Accept(std::unique_ptr<net::Stream> stream) {
  auto visit = std::make_unique<Visit>(*this, std::move(stream));
  const Visit* const key = visit.get();
  visits_[key] = std::move(visit);
}

http::HttpResponse MonitorPort::Answer(const http::HttpRequest& request) const try {
  constexpr const char* kWell = "{\"status\":\"ok\"}\n";
  if (request.method != "GET") {
    http::HttpResponse refusal =
        http::ErrorResponse(405, "method_not_allowed", "this port only reads");
    refusal.headers.push_back({"Allow", "GET, HEAD"});
    return refusal;
  }
  if (request.path == "/livez") return {200, kWell};
  const bool is_scrape = request.path == "/metrics";
  if (!is_scrape && request.path != "/readyz")
    return http::ErrorResponse(404, "not_found", "this port has /metrics, /readyz and /livez");
  std::string group(Find(request.query, "group").value_or(""));
  std::ranges::replace(group, ' ',
                       '+');  // which a query turns into a space, and restored groups have
  const Result<std::string> text = is_scrape ? sources_.metrics(group) : sources_.obstacle(group);
  if (!text) return http::ErrorResponse(404, "not_found", text.error().message());
  if (!is_scrape)
    return text->empty() ? http::HttpResponse{200, kWell}
                         : http::ErrorResponse(503, "unavailable", *text);
  MetricsText process("process_");
  AddProcessMetrics(process);
  return {200, *text + process.text(), "text/plain; version=0.0.4; charset=utf-8"};
} catch (const std::exception& error) {
  return http::ErrorResponse(500, "internal", error.what());
}

}  // namespace paxos::service::detail
