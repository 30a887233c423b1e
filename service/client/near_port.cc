#include "service/client/near_port.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <optional>
#include <utility>

#include "paxos/codec/batch.h"
#include "service/common/protocol.h"

namespace paxos::service::detail {
namespace {

Status ServerHasEnded() { return {ErrorCode::kUnavailable, "the server has ended"}; }

// The next turn's batch will be about as long.
std::string TakeBatch(std::string& batch) {
  std::string taken = std::exchange(batch, {});
  batch.reserve(
      std::min<std::size_t>(taken.size() + taken.size() / 8, paxos::detail::kBatchBytesMax));
  return taken;
}

}  // namespace

struct NearPort::Link final : net::Flushable, std::enable_shared_from_this<Link> {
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
  // None if there is none. The client then tells of its next request.
  std::optional<std::string_view> NextRequest() {
    if (unserved.empty()) {
      const std::lock_guard lock(mutex);
      if (batches.empty()) {
        is_being_served = false;
        return std::nullopt;
      }
      serving = std::move(batches.front());
      batches.pop_front();
      unserved = serving;
    }
    return paxos::detail::TakeFromBatch(unserved);
  }
  void Flush() override {
    unread_bytes += queued.size();
    Tell([this, responses = TakeBatch(queued)] { Deliver(responses); });
  }
  [[nodiscard]] std::size_t queued_bytes() const { return unread_bytes + queued.size(); }

  // ---- on the client's loop
  // True: the server has to be told.
  bool AddRequests(std::string more) {
    const std::lock_guard lock(mutex);
    batches.push_back(std::move(more));
    return !std::exchange(is_being_served, true);
  }
  void Deliver(std::string_view responses) {
    unread_bytes -= responses.size();
    while (const auto response = paxos::detail::TakeFromBatch(responses))
      if (const Status read = events.on_response(*response); !read.ok()) return End(read);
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
  std::deque<std::string> batches;
  bool is_being_served = false;
  const NearConnection::Events events;
  bool is_connected = false;
  std::atomic<std::size_t> unread_bytes = 0;
  std::atomic<bool> is_cut_off = false;
  ConnectionId id;  // the server's
  std::string serving;
  std::string_view unserved;  // the rest of that batch
  std::string queued;         // the responses of the server's turn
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
    const auto encoded = link->is_cut_off ? std::nullopt : link->NextRequest();
    if (!encoded) return;
    bytes += kFrameHeaderBytes + encoded->size();
    const Status taken = events_->OnRequest(link->id, *encoded, /*is_admin=*/true);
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
  if (link.queued.empty()) runtime_->FlushAtTurnEnd(found->second);
  paxos::detail::AppendToBatch([&](std::string* out) { out->append(response); }, &link.queued);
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

struct NearConnection::Unsent final : net::Flushable {
  Unsent(std::shared_ptr<NearPort> to, std::shared_ptr<NearPort::Link> over)
      : port(std::move(to)), link(std::move(over)) {}

  void Flush() override {
    if (!batch.empty() && link->is_connected && link->AddRequests(TakeBatch(batch)))
      port->Post([to = port, over = link] { to->Serve(over); });
  }

  const std::shared_ptr<NearPort> port;
  const std::shared_ptr<NearPort::Link> link;
  std::string batch;
};

// It waits for the server's answer, so no requests pile up at a loop that hangs. If the server ends
// first, the client's time-out for connecting ends the attempt.
NearConnection::NearConnection(net::Runtime& runtime, std::shared_ptr<NearPort> port, Events events)
    : runtime_(runtime),
      port_(std::move(port)),
      link_(std::make_shared<NearPort::Link>(runtime, std::move(events))),
      unsent_(std::make_shared<Unsent>(port_, link_)) {
  port_->Post([to = port_, link = link_] { to->OnConnection(link); });
}

NearConnection::~NearConnection() {
  link_->Silence();
  port_->Post([to = port_, link = link_] { to->OnGone(*link); });
}

void NearConnection::Send(RequestId id, const SessionRequestBody& body) {
  if (!is_connected()) return;
  if (unsent_->batch.empty()) runtime_.FlushAtTurnEnd(unsent_);
  paxos::detail::AppendToBatch(std::pair<RequestId, const SessionRequestBody&>(id, body),
                               &unsent_->batch);
  if (unsent_->batch.size() >= paxos::detail::kBatchBytesMax) unsent_->Flush();
}

bool NearConnection::is_connected() const { return link_->is_connected; }

}  // namespace paxos::service::detail
