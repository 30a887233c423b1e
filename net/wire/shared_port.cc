#include "net/wire/shared_port.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "net/loop/socket.h"
#include "net/streams/client_budget.h"
#include "net/tls/session.h"
#include "net/tls/wanted_cluster.h"

namespace paxos::net::detail {
namespace {

constexpr std::size_t kPeekedBytesMax = std::size_t{16} << 10;
constexpr Duration kNewcomersPatience = std::chrono::seconds{5};
// Bytes that were only peeked at keep a socket ready, so the rest cannot be waited for.
constexpr Duration kBetweenPeeks = std::chrono::milliseconds{20};

// For the loop of one cluster. If that hangs, redials would else fill the port.
constexpr std::size_t kWaitingSocketsMax = 64;

// A client believes a refusal only from a server of the cluster that it has asked for.
std::string RefusalOfClient(const Hello& theirs, const Status& why) {
  const Hello by{.role = Role::kPeer, .cluster = theirs.cluster, .node = NodeId{1}};
  std::string bytes;
  AppendFrame(FrameType::kHelloRefused, 0, HelloRefused{why.code(), why.message(), by}, &bytes);
  return bytes;
}

}  // namespace

Result<std::optional<Hello>> PeekAtGreeting(std::string_view bytes) {
  if (BeginsTls(bytes)) {
    const std::optional<ClusterId> cluster = ClusterInHandshake(bytes);
    return cluster ? std::optional(Hello{.cluster = *cluster}) : std::nullopt;
  }
  FrameLimits limits;
  limits.cap.fill(kHelloBytesMax);
  std::size_t size = 0;
  const Result<std::optional<Frame>> frame = FrameReader(limits).Next(bytes, &size);
  if (!frame) return frame.error();
  if (!frame->has_value()) return std::optional<Hello>();
  const Result<Hello> hello = ReadHello(**frame);
  if (!hello) return hello.error();
  return std::optional(*hello);
}

// Closes the socket unless a listener has taken it, so also if that one's loop has ended meanwhile.
struct SharedPort::Socket {
  explicit Socket(int taken) : fd(taken) {}
  ~Socket() {
    if (fd >= 0) ::close(fd);
    for (const Count& count : counts) --*count;
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  int fd;
  std::vector<Count> counts;  // that it is in
};

struct SharedPort::Newcomer {
  Newcomer(Runtime& runtime, AcceptedSocket accepted)
      : socket(std::make_shared<Socket>(accepted.fd)),
        leave(std::move(accepted.on_closed)),
        deadline(runtime),
        next_look(runtime) {}
  ~Newcomer() { leave(); }
  Newcomer(const Newcomer&) = delete;
  Newcomer& operator=(const Newcomer&) = delete;

  std::shared_ptr<Socket> socket;
  std::function<void()> leave;
  const Instant came = Now();
  Descriptor descriptor;
  Timer deadline;
  Timer next_look;
};

SharedPort::SharedPort(Runtime& runtime, Options options)
    : runtime_(runtime), options_(std::move(options)), starting_(kWaitingSocketsMax) {}

SharedPort::~SharedPort() {
  if (listening_ != nullptr) listening_->Close();
}

Status SharedPort::Open() {
  const auto when_full = [this] {
    Warn("too many others have connected and say nothing");
    std::erase_if(newcomers_, [silent_since = Now() - kSilenceAtAFullPort](const auto& each) {
      return each.second->came < silent_since;
    });
    return std::string();
  };
  auto opened = ListeningSocket::Open(
      runtime_, {.address = options_.address,
                 .connections_max = kNewcomersMax,
                 .connections_per_address_max = kNewcomersMax / 2,
                 .when_full = when_full,
                 .on_socket = [this](AcceptedSocket accepted) { OnSocket(std::move(accepted)); }});
  if (!opened) return opened.error();
  listening_ = *std::move(opened);
  return Status::Ok();
}

Status SharedPort::Add(ClusterId cluster, Runtime& runtime, std::weak_ptr<ListeningSocket> socket) {
  const std::lock_guard lock(mutex_);
  if (routes_.emplace(cluster, Route{&runtime, std::move(socket)}).second) return Status::Ok();
  return {ErrorCode::kConflict,
          "another server of this cluster uses " + ShortText(options_.address)};
}

void SharedPort::Remove(ClusterId cluster) {
  channels_.Remove(cluster);
  const std::lock_guard lock(mutex_);
  routes_.erase(cluster);
}

void SharedPort::BeginStart(ClusterId cluster) {
  starting_.Add(cluster);
  channels_.starting().Add(cluster);
}

void SharedPort::EndStart(ClusterId cluster) {
  starting_.Remove(cluster);
  channels_.starting().Remove(cluster);
}

std::shared_ptr<void> SharedPort::TakePlace() {
  if (*open_ >= options_.connections_max || *open_ >= affordable_) return nullptr;
  auto place = std::make_shared<Socket>(-1);
  place->counts = {open_};
  ++*open_;
  return place;
}

void SharedPort::OnSocket(AcceptedSocket accepted) {
  const int fd = accepted.fd;
  auto newcomer = std::make_unique<Newcomer>(runtime_, std::move(accepted));
  const auto look = [this, fd](Ready /*ready*/) { Look(fd); };
  if (!newcomer->descriptor.Watch(runtime_.descriptors(), fd, look).ok()) return;
  newcomer->deadline.SetAfter(kNewcomersPatience, [this, fd] { newcomers_.erase(fd); });
  newcomers_[fd] = std::move(newcomer);
  Look(fd);
}

void SharedPort::Look(int fd) {
  Newcomer& newcomer = *newcomers_.at(fd);
  const std::span<char> buffer = runtime_.read_buffer().first(kPeekedBytesMax);
  const ssize_t got = Uninterrupted(::recv, fd, buffer.data(), buffer.size(), MSG_PEEK);
  if (got < 0 && errno == EAGAIN) return newcomer.descriptor.Await(Ready::kToRead);
  const auto hello = PeekAtGreeting({buffer.data(), got < 0 ? 0 : static_cast<std::size_t>(got)});
  if (hello && !*hello && !HasEnded(fd))
    return newcomer.next_look.SetAfter(kBetweenPeeks, [this, fd] { Look(fd); });

  const std::shared_ptr<Socket> socket = newcomer.socket;
  newcomers_.erase(fd);  // first, since Asio watches a descriptor for one loop at a time
  if (!hello) return Warn(RemoteOf(fd).host + " speaks another protocol");
  if (!*hello) return;  // it has only checked that the port is open
  const Status passed = Pass(socket, (*hello)->cluster);
  if (passed.code() == ErrorCode::kOverloaded) {
    CountTurnedAway();
    Warn(passed.message());
  }
  if (!passed.ok()) TurnAway(fd, **hello, passed);
}

// Under the lock, so that the runtime is there until the function is posted.
Status SharedPort::Pass(const std::shared_ptr<Socket>& socket, ClusterId cluster) {
  const std::lock_guard lock(mutex_);
  const auto found = routes_.find(cluster);
  if (found == routes_.end() && starting_.Hold(cluster, socket)) return Status::Ok();
  if (found == routes_.end()) return {ErrorCode::kUnavailable, kNoSuchGroupWords};
  const Route& route = found->second;
  if (Status room = CheckRoomIn(route, cluster); !room.ok()) return room;
  if (*route.waiting >= kWaitingSocketsMax)
    return {ErrorCode::kOverloaded, "too many connections wait for cluster " + ShortText(cluster)};
  socket->counts = {open_, route.open};
  for (const Count& count : {open_, route.open, route.waiting}) ++*count;
  route.runtime->Post([socket, route] {
    --*route.waiting;
    if (const auto to = route.socket.lock()) to->HandOver(std::exchange(socket->fd, -1), socket);
  });
  return Status::Ok();
}

Status SharedPort::CheckRoom(ClusterId cluster) {
  if (channels_.IsFull(cluster))
    return {ErrorCode::kOverloaded, "this host takes no more channels for the group"};
  if (*open_ < std::min<std::size_t>(options_.connections_max, affordable_)) return Status::Ok();
  const std::lock_guard lock(mutex_);
  const auto found = routes_.find(cluster);
  return found == routes_.end() ? Status::Ok() : CheckRoomIn(found->second, cluster);
}

Status SharedPort::CheckRoomIn(const Route& route, ClusterId cluster) const {
  if (*open_ >= options_.connections_max && *route.open >= options_.reserved) {
    return {ErrorCode::kOverloaded, "this host has its " +
                                        std::to_string(options_.connections_max) +
                                        " connections, and takes no more"};
  }
  if (*open_ >= affordable_ && (cluster != kTrunkCluster || *route.open >= options_.reserved))
    return {ErrorCode::kOverloaded,
            "this host keeps its last file descriptors for its groups: raise ulimit -n"};
  return Status::Ok();
}

// It reads first, since closing a socket with unread bytes would discard the answer.
void SharedPort::TurnAway(int fd, const Hello& theirs, const Status& why) {
  const std::span<char> buffer = runtime_.read_buffer();
  if (Uninterrupted(::recv, fd, buffer.data(), buffer.size(), 0) <= 0) return;
  std::string answer;
  if (BeginsTls({buffer.data(), 1})) {
    if (why.code() == ErrorCode::kUnavailable) answer = kNoSuchClusterAlert;
  } else if (theirs.role == Role::kClient) {
    answer = RefusalOfClient(theirs, why);
  }
  static_cast<void>(::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL));
}

void SharedPort::Warn(const std::string& line) {
  if (warnings_.Hear(Now(), line))
    options_.warn("refused a connection to " + ShortText(options_.address) + ": " + line);
}

}  // namespace paxos::net::detail
