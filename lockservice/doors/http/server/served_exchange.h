// What the exchanges of HTTP/1.1 and of gRPC have in common: the request and its caller, and the
// calls and timers that are kept until the exchange ends.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "lockservice/doors/http/exchange.h"
#include "lockservice/doors/http/server/schedule.h"

namespace lockservice::doors::http {

class ServedExchange : public Exchange {
 public:
  ServedExchange(const DoorContext& context, Schedule& schedule, HttpRequest request);

  // ---- for the server
  void Admit(Credentials credentials, Caller caller);
  void OnDrained();
  [[nodiscard]] bool has_ended() const { return stage_ == Stage::kEnded; }

  // ---- Exchange
  [[nodiscard]] const HttpRequest& request() const override { return request_; }
  [[nodiscard]] const Credentials& credentials() const override { return credentials_; }
  [[nodiscard]] const Caller& caller() const override { return caller_; }
  void NameCaller(std::string name) override { caller_.name = std::move(name); }
  [[nodiscard]] const DoorContext& context() const override { return context_; }
  [[nodiscard]] paxos::Instant now() const override { return schedule_.now(); }
  void WhenDrained(Callback then) override;
  void Call(Operation operation, std::optional<paxos::Duration> wait_max,
            Gateway::OnReply on_reply) override;
  void Read(Query query, Gateway::OnRead on_read) override;
  void WhenApplied(paxos::CommandIndex index, Gateway::OnApplied on_applied) override;
  void After(paxos::Duration delay, Callback then) override;
  void Yield(Callback then) override;

 protected:
  enum class Stage : std::uint8_t { kSilent, kStreaming, kEnded };

  [[nodiscard]] Stage stage() const { return stage_; }
  void SetStage(Stage stage);
  // Makes the connection look at the exchange again soon.
  virtual void AskForALook() = 0;

 private:
  // `then`, behind a step that forgets what the exchange has kept for it.
  template <class Function>
  auto Once(Function then);

  const DoorContext& context_;
  Schedule& schedule_;
  HttpRequest request_;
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
