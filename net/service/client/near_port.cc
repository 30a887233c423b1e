#include "net/service/client/near_port.h"

#include <atomic>
#include <deque>
#include <utility>

#include "net/service/protocol.h"
#include "net/service/server/client_ports.h"

namespace paxos::service::detail {
namespace {

Status ServerHasEnded() { return {ErrorCode::kUnavailable, "the server has ended"}; }

// About what it would take in a socket.
std::size_t WireBytesOf(const SessionRequest& request) {
  constexpr std::size_t kFramed = 32;
  if (const auto* call = std::get_if<SessionCall>(&request.body))
    return kFramed + call->payload.size();
  const auto* question = std::get_if<Question>(&request.body);
  return kFramed + (question != nullptr ? question->payload.size() : 0);
}

}  // namespace

struct NearPort::Link final : net::Flushable, std::enable_shared_from_this<Link> {
  struct Responses {
    std::string bytes;
    std::vector<std::size_t> sizes;
  };

  Link(net::Runtime& loop, NearConnection::Events told) : client(&loop), events(std::move(told)) {}

  // ---- from any thread
  void Tell(std::function<void()> function) {
    const std::lock_guard lock(mutex);
    if (client == nullptr) return;
    client->Post([self = shared_from_this(), function = std::move(function)] {
      if (self->client != nullptr) function();
    });
  }
  void CutOff(const Status& why) {
    if (!is_cut_off.exchange(true)) Tell([this, why] { End(why); });
  }

  // ---- on the server's loop
  // Null if there is none. The client then tells of its next request.
  const SessionRequest* NextRequest() {
    if (served == serving.size()) {
      served = 0;
      serving.clear();
      const std::lock_guard lock(mutex);
      if (batches.empty()) {
        is_being_served = false;
        return nullptr;
      }
      serving = std::move(batches.front());
      batches.pop_front();
    }
    return &serving[served++];
  }
  void Flush() override {
    unread_bytes += queued.bytes.size();
    Tell([this, responses = std::exchange(queued, {})] { Deliver(responses); });
  }
  [[nodiscard]] std::size_t queued_bytes() const { return unread_bytes + queued.bytes.size(); }

  // ---- on the client's loop
  // True: the server has to be told.
  bool AddRequests(std::vector<SessionRequest> more) {
    const std::lock_guard lock(mutex);
    batches.push_back(std::move(more));
    return !std::exchange(is_being_served, true);
  }
  void Deliver(const Responses& responses) {
    unread_bytes -= responses.bytes.size();
    std::string_view rest = responses.bytes;
    for (const std::size_t size : responses.sizes) {
      if (const Status read = events.on_response(rest.substr(0, size)); !read.ok())
        return End(read);
      rest.remove_prefix(size);
    }
  }
  void End(const Status& why) {
    Silence();
    events.on_closed(why);
  }
  void Silence() {
    const std::lock_guard lock(mutex);
    client = nullptr;
    is_connected = false;
  }

  std::mutex mutex;      // for the next three
  net::Runtime* client;  // only the client's loop changes it
  std::deque<std::vector<SessionRequest>> batches;
  bool is_being_served = false;
  const NearConnection::Events events;
  bool is_connected = false;
  std::atomic<std::size_t> unread_bytes = 0;
  std::atomic<bool> is_cut_off = false;
  ConnectionId id;  // the server's
  std::vector<SessionRequest> serving;
  std::size_t served = 0;  // of those
  Responses queued;        // in this turn of the server
};

// ---- the server's end -----------------------------------------------------------------------

void NearPort::Open(net::Runtime& runtime, ClientPortEvents& events) {
  const std::lock_guard lock(mutex_);
  runtime_ = &runtime;
  events_ = &events;
}

void NearPort::Close() {
  for (const auto& [id, link] : std::exchange(links_, {})) link->CutOff(ServerHasEnded());
  const std::lock_guard lock(mutex_);
  runtime_ = nullptr;
}

void NearPort::SetAddress(std::string address) {
  const std::lock_guard lock(mutex_);
  address_ = std::move(address);
}

bool NearPort::IsOpenAt(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  return runtime_ != nullptr && address == address_;
}

void NearPort::Post(std::function<void()> function) {
  const std::lock_guard lock(mutex_);
  if (runtime_ != nullptr) runtime_->Post(std::move(function));
}

void NearPort::OnConnection(const std::shared_ptr<Link>& link) {
  link->id = ++last_;
  links_[link->id] = link;
  link->Tell([&told = *link] {
    told.is_connected = true;
    told.events.on_connected();
  });
  events_->OnClient(link->id);
}

// A turn takes as much as one read of a socket, so that a burst of calls holds up no heartbeat.
void NearPort::Serve(const std::shared_ptr<Link>& link) {
  const std::size_t bytes_max = net::RuntimeOptions{}.read_bytes_max;
  for (std::size_t bytes = 0; bytes < bytes_max;) {
    const SessionRequest* request = link->is_cut_off ? nullptr : link->NextRequest();
    if (request == nullptr) return;
    bytes += WireBytesOf(*request);
    const Status taken =
        events_->OnRequest({link->id, request->id}, request->body, /*is_admin=*/true);
    if (!taken.ok()) link->CutOff(taken);
  }
  Post([this, link] { Serve(link); });
}

void NearPort::OnGone(Link& link) {
  link.is_cut_off = true;
  links_.erase(link.id);
  events_->OnClientGone(link.id);
}

void NearPort::Send(ConnectionId to, std::string_view response) {
  const auto found = links_.find(to);
  if (found == links_.end() || found->second->is_cut_off) return;
  Link& link = *found->second;
  if (link.queued_bytes() >= ClientConnectionOptions().write_bytes_max)
    return link.CutOff({ErrorCode::kOverloaded, "too many replies waited for this client's loop"});
  if (link.queued.sizes.empty()) runtime_->FlushAtTurnEnd(found->second);
  link.queued.bytes.append(response);
  link.queued.sizes.push_back(response.size());
}

void NearPort::SendToAll(std::string_view response) {
  for (const auto& [id, link] : links_) Send(id, response);
}

bool NearPort::HasRoom(ConnectionId connection) const {
  const auto found = links_.find(connection);
  return found != links_.end() && !found->second->is_cut_off &&
         found->second->queued_bytes() < ClientConnectionOptions().write_bytes_max / 2;
}

// ---- the client's end -----------------------------------------------------------------------

// It waits for the server's answer, so no requests pile up at a loop that hangs. If the server ends
// first, the client's time-out for connecting ends the attempt.
NearConnection::NearConnection(net::Runtime& runtime, std::shared_ptr<NearPort> port, Events events)
    : port_(std::move(port)), link_(std::make_shared<NearPort::Link>(runtime, std::move(events))) {
  port_->Post([to = port_, link = link_] { to->OnConnection(link); });
}

NearConnection::~NearConnection() {
  link_->Silence();
  port_->Post([to = port_, link = link_] { to->OnGone(*link); });
}

void NearConnection::Send(std::vector<SessionRequest> requests) {
  if (requests.empty() || !is_connected()) return;
  if (link_->AddRequests(std::move(requests)))
    port_->Post([to = port_, link = link_] { to->Serve(link); });
}

bool NearConnection::is_connected() const { return link_->is_connected; }

}  // namespace paxos::service::detail
