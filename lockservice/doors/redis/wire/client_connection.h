// One connection of the Redis door. It takes bytes from a stream and answers on it, and knows
// nothing of sockets.
//
// A command begins when the one before it is answered, so commands take effect in order. A client
// that sends faster than that, or does not read its answers, is held back. What a client has sent
// before it hangs up is still carried out, until one command takes longer than kStepAfterEndMax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/commands.h"
#include "lockservice/doors/redis/wire/resp_parser.h"
#include "lockservice/doors/stream_door.h"

namespace lockservice::doors::redis {

class ClientConnection final : public DoorConnection {
 public:
  // With more bytes of commands waiting it stops reading, and with more of answers it stops
  // serving.
  static constexpr std::size_t kWaitingBytesMax = std::size_t{16} * 1024;
  static constexpr std::size_t kUnsentBytesMax = std::size_t{128} * 1024;
  // Of one door. Beyond it, a connection that breaks loses its commands.
  static constexpr std::size_t kLingeringMax = 1024;

  static constexpr std::chrono::seconds kStepAfterEndMax{1};

  // Becomes the handler of `stream`. `on_closed` may destroy both.
  ClientConnection(Commons& commons, paxos::net::Stream& stream, std::int64_t id,
                   std::function<void()> on_closed);
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  void OnBytes(std::string_view bytes) override;
  void OnDrained() override { ServeWaiting(); }
  void OnEnded() override;
  void OnClosed(const paxos::Status& why) override;

  [[nodiscard]] bool HasRights() const override;
  void SendAway() override;
  void BeginStop() override;
  [[nodiscard]] bool HasQueuedRequests() const override { return client_.turn.has_entered(); }

 private:
  void OnAnswered();
  void RestIfOverloaded();
  void ServeWaiting();
  void Serve(std::string_view& input);
  void PauseOrResume();
  void NoteEnd();
  void EndIfDone();
  [[nodiscard]] bool is_done() const;
  void SetAlarm(paxos::Duration after, std::function<void()> function);

  std::function<void()> on_closed_;
  Client client_;
  Commands commands_;

  RespParser parser_;
  std::string waiting_;     // bytes that came while a command was under way
  std::size_t served_ = 0;  // of `waiting_`
  std::unique_ptr<Alarm> alarm_;
  paxos::Duration rest_{};      // after the last refusal in a row
  LeaseId newest_lease_{};      // that the door knew of when the commands under way began to come
  paxos::Instant last_step_{};  // after the client has hung up
  bool is_resting_ = false;
  bool has_spoken_ = false;
  bool is_paused_ = false;
  bool is_stopping_ = false;
  bool is_lingering_ = false;
};

}  // namespace lockservice::doors::redis
