// The Exchange that the server hands to handlers. It turns their responses into bytes, and keeps
// their calls and timers until it ends.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "lockservice/doors/http/exchange.h"
#include "lockservice/doors/http/server/request_reader.h"
#include "lockservice/doors/http/server/schedule.h"

namespace lockservice::doors::http {

class OpenExchange final : public Exchange {
 public:
  // The connection. Neither call may destroy the exchange.
  class Outlet {
   public:
    virtual ~Outlet() = default;
    [[nodiscard]] virtual bool HasRoomFor(std::size_t bytes) const = 0;
    // Also makes the connection look at the exchange again soon.
    virtual void Send(std::string_view bytes) = 0;
  };

  OpenExchange(const DoorContext& context, Schedule& schedule, Outlet& outlet, HttpRequest request,
               Framing framing);

  // ---- for the connection
  void Admit(Credentials credentials, Caller caller);
  void OnDrained();
  void MakeLast() { framing_.keeps_alive = false; }
  [[nodiscard]] bool has_ended() const { return stage_ == Stage::kEnded; }
  [[nodiscard]] bool keeps_alive() const { return framing_.keeps_alive; }

  // ---- Exchange
  [[nodiscard]] const HttpRequest& request() const override { return request_; }
  [[nodiscard]] const Credentials& credentials() const override { return credentials_; }
  [[nodiscard]] const Caller& caller() const override { return caller_; }
  void NameCaller(std::string name) override { caller_.name = std::move(name); }
  [[nodiscard]] const DoorContext& context() const override { return context_; }
  [[nodiscard]] paxos::Instant now() const override { return schedule_.now(); }
  void Reply(HttpResponse response) override;
  void BeginStream(HttpResponse head) override;
  void Write(std::string_view bytes) override;
  void WhenDrained(Callback then) override;
  void EndStream() override;
  void Call(Operation operation, std::optional<paxos::Duration> wait_max,
            Gateway::OnReply on_reply) override;
  void Read(Query query, Gateway::OnRead on_read) override;
  void After(paxos::Duration delay, Callback then) override;
  void Yield(Callback then) override;

 private:
  enum class Stage : std::uint8_t { kSilent, kStreaming, kEnded };

  // Sends the last bytes.
  void End(std::string_view bytes);
  Callback Once(std::uint64_t id, Callback then);

  const DoorContext& context_;
  Schedule& schedule_;
  Outlet& outlet_;
  HttpRequest request_;
  Framing framing_;
  Credentials credentials_;
  Caller caller_;
  Stage stage_ = Stage::kSilent;

  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Pending> pendings_;
  std::map<std::uint64_t, Schedule::Ticket> tickets_;
  std::vector<Callback> when_drained_;
};

// The 503 of a server whose memory for requests and responses is in use.
HttpResponse BuffersAreFull();

}  // namespace lockservice::doors::http
