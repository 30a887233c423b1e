// A TCP socket, as far as a program can tell it from one of Linux: bounded buffers, short reads and
// writes, retransmission with back-off, TCP_USER_TIMEOUT, keep-alive probes and resets. A closed
// socket goes on sending what it has, so bytes can arrive after their sender has died. There is no
// congestion control.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "sim/real/os/descriptors.h"
#include "sim/real/os/network.h"

namespace paxos::sim::os {

// What setsockopt has said. An accepted socket inherits it.
struct SocketOptions {
  Duration user_timeout{};  // 0: the kernel's own limits
  bool keeps_alive = false;
  Duration keep_idle = std::chrono::hours{2};
  Duration keep_interval = std::chrono::seconds{75};
  int keep_count = 9;
  std::size_t unsent_bytes_max = SIZE_MAX;
};

class Socket final : public Description {
 public:
  explicit Socket(const Machine& machine) : machine_(machine) {}

  // ---- for the program
  int Bind(Endpoint local);
  int Listen(int backlog);
  // Null if no connection waits.
  std::shared_ptr<Socket> Accept();
  // -EINPROGRESS, unless it is connected already.
  int Connect(Endpoint remote);
  int EndWriting();
  [[nodiscard]] std::uint32_t Events() const override;
  long Read(std::span<char> into) override;
  long Peek(std::span<char> into);
  long Write(std::string_view bytes) override;

  int TakeError() { return std::exchange(error_, 0); }
  [[nodiscard]] bool IsConnecting() const { return state_ == State::kDialing; }
  [[nodiscard]] bool IsConnected() const { return state_ == State::kOpen; }
  [[nodiscard]] Endpoint local() const { return local_; }
  [[nodiscard]] Endpoint remote() const { return remote_; }
  [[nodiscard]] std::size_t unread_bytes() const { return in_.size(); }
  [[nodiscard]] std::size_t unacknowledged_bytes() const { return out_.size(); }
  [[nodiscard]] const SocketOptions& options() const { return options_; }
  void SetOptions(const SocketOptions& options);

  // ---- for the director
  [[nodiscard]] const Machine& machine() const { return machine_; }
  // Whether one end of its connection is there.
  [[nodiscard]] bool Touches(const Machine& machine) const;
  // As if a router had sent it a reset.
  void Reset();
  // As if a proxy stood before it, which takes all that the other end sends, and passes on nothing
  // until Release: neither bytes, nor the end of the connection.
  void Hold() { is_held_ = true; }
  void Release();

  // ---- for the network
  [[nodiscard]] bool ListensAt(std::uint32_t address) const;
  void OnDial(const Packet& packet);
  void OnPacket(const Packet& packet);
  void Vanish() { Finish(0); }

 private:
  enum class State : std::uint8_t { kNew, kListening, kDialing, kAnswering, kOpen, kOver };

  void OnClose() override;
  void OnAcknowledged(const Packet& packet);
  void OnBytes(const Packet& packet);
  void OnReset();
  void Transmit();
  void Send(Packet packet);
  void Abort();
  void Finish(int error);

  [[nodiscard]] std::size_t Room() const;
  [[nodiscard]] std::uint64_t EndOfOutput() const;
  [[nodiscard]] bool AwaitsAnswer() const;
  [[nodiscard]] Time GivesUpAt() const;
  [[nodiscard]] Time NextTimeOut() const;
  void Arm();
  void OnTimeOut();

  const Machine& machine_;
  SocketOptions options_;
  State state_ = State::kNew;
  Endpoint local_;
  Endpoint remote_;
  std::uint64_t number_ = 0;
  int error_ = 0;
  bool is_orphan_ = false;  // the program has closed it

  std::size_t backlog_ = 0;
  std::deque<std::shared_ptr<Socket>> accepted_;
  std::weak_ptr<Description> listener_;

  std::string out_;  // from `acknowledged_` on
  std::uint64_t acknowledged_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t room_until_ = 0;
  bool has_ended_writing_ = false;
  bool is_end_acknowledged_ = false;

  std::string in_;
  std::uint64_t received_ = 0;
  std::uint64_t offered_until_ = 0;
  bool has_input_ended_ = false;

  bool is_held_ = false;
  std::string held_;
  bool holds_end_ = false;
  bool holds_reset_ = false;

  Time armed_for_ = kEndOfTime;
  Time waits_since_{};  // for an acknowledgement
  Time resends_at_ = kEndOfTime;
  int resendings_ = 0;
  Time heard_at_{};
  int probes_ = 0;
};

}  // namespace paxos::sim::os
