#include "net/streams/socket_inbox.h"

#include <sys/socket.h>
#include <unistd.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "net/loop/bell.h"

namespace paxos::net::detail {

class SocketInbox::Queue : public std::enable_shared_from_this<Queue> {
 public:
  explicit Queue(PeerTransport::OnSocket take) : take_(std::move(take)) {}

  void Open(Runtime& runtime) {
    bell_ = std::make_shared<Bell>(runtime, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Deliver();
    });
  }

  void Add(Result<int> socket) {
    if (socket && !IsStream(*socket)) {
      ::close(*socket);
      socket = Status(ErrorCode::kInvalidArgument, "the transport gave what is no stream socket");
    }
    {
      const paxos::detail::MutexLock lock(mutex_);
      if (is_closed_) return Discard(socket);
      waiting_.push_back(std::move(socket));
    }
    bell_->Ring();
  }

  void Close() {
    bell_->TurnOff();
    const paxos::detail::MutexLock lock(mutex_);
    is_closed_ = true;
    for (const Result<int>& socket : std::exchange(waiting_, {})) Discard(socket);
  }

 private:
  static bool IsStream(int fd) {
    int type = 0;
    socklen_t size = sizeof type;
    return ::getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_STREAM;
  }

  static void Discard(const Result<int>& socket) {
    if (socket) ::close(*socket);
  }

  void Deliver() {
    while (std::optional<Result<int>> socket = Next()) take_(*std::move(socket));
  }

  std::optional<Result<int>> Next() {
    const paxos::detail::MutexLock lock(mutex_);
    if (waiting_.empty()) return std::nullopt;
    std::optional<Result<int>> next(std::in_place, std::move(waiting_.front()));
    waiting_.pop_front();
    return next;
  }

  const PeerTransport::OnSocket take_;
  std::shared_ptr<Bell> bell_;
  paxos::detail::Mutex mutex_;
  std::deque<Result<int>> waiting_;
  bool is_closed_ = false;
};

SocketInbox::SocketInbox(Runtime& runtime, PeerTransport::OnSocket take)
    : queue_(std::make_shared<Queue>(std::move(take))) {
  queue_->Open(runtime);
}

SocketInbox::~SocketInbox() { queue_->Close(); }

PeerTransport::OnSocket SocketInbox::slot() const {
  return [queue = queue_](Result<int> socket) { queue->Add(std::move(socket)); };
}

}  // namespace paxos::net::detail
