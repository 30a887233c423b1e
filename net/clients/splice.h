// Passes the bytes of two sockets to each other, without a look at them. A side that reads slowly
// holds the other back. When one side closes, the other gets what is left, and is closed too.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "net/streams/socket_stream.h"

namespace paxos::net::detail {

class Splice {
 public:
  // Takes both over: the client's, and then the server's. `on_end` is called once, from the loop,
  // and may destroy the splice.
  Splice(Runtime& runtime, std::array<AcceptedSocket, 2> sockets, std::function<void()> on_end);
  ~Splice();
  Splice(const Splice&) = delete;
  Splice& operator=(const Splice&) = delete;

 private:
  struct Side final : StreamHandler {
    void OnBytes(std::string_view bytes) override;
    void OnDrained() override { other->ResumeReading(); }
    void OnClosed(const Status& why) override;

    Splice* splice = nullptr;
    std::shared_ptr<SocketStream> own;
    SocketStream* other = nullptr;
  };

  std::array<Side, 2> sides_;
  std::function<void()> on_end_;
};

}  // namespace paxos::net::detail
