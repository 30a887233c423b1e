// A transport of one's own: servers on one machine reach each other through Unix sockets in a
// folder, each named after its address. Give each service an object of its own.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "quorate/transport.h"

class UnixTransport final : public quorate::PeerTransport {
 public:
  explicit UnixTransport(std::string folder) : folder_(std::move(folder)) {}

  quorate::Status Listen(const std::string& address, OnSocket on_socket) override {
    ::unlink(PathOf(address).c_str());  // a process that was killed has left it
    const quorate::Result<int> bound = Open(address, 0, ::bind);
    if (!bound) return bound.error();
    listener_ = *bound;
    ::listen(listener_, SOMAXCONN);
    acceptor_ = std::thread([this, on_socket = std::move(on_socket)] {
      for (;;) {
        const int socket = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
        if (socket >= 0) {
          on_socket(socket);
        } else if (errno == EINVAL) {
          return;  // it was shut down
        } else {
          std::this_thread::sleep_for(std::chrono::milliseconds{100});
        }
      }
    });
    return quorate::Status::Ok();
  }

  void StopListening(const std::string& /*address*/) override {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    ::close(listener_);
  }

  // A Unix socket connects at once, or not at all.
  void Connect(const std::string& address, OnSocket on_socket) override {
    on_socket(Open(address, SOCK_NONBLOCK, ::connect));
  }

 private:
  [[nodiscard]] std::string PathOf(const std::string& address) const {
    return folder_ + "/" + address;
  }

  quorate::Result<int> Open(const std::string& address, int flags,
                            int (*attach)(int, const sockaddr*, socklen_t)) const {
    const std::string path = PathOf(address);
    sockaddr_un name{};
    name.sun_family = AF_UNIX;
    if (path.copy(name.sun_path, sizeof name.sun_path - 1) < path.size())
      return quorate::Status(quorate::ErrorCode::kInvalidArgument, path + " is too long");
    const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
    if (socket >= 0 && attach(socket, reinterpret_cast<const sockaddr*>(&name), sizeof name) == 0)
      return socket;
    const std::string why = std::generic_category().message(errno);
    if (socket >= 0) ::close(socket);
    return quorate::Status(quorate::ErrorCode::kUnavailable, path + ": " + why);
  }

  const std::string folder_;
  int listener_ = -1;
  std::thread acceptor_;
};
