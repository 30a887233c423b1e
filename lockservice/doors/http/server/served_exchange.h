// What the exchanges of HTTP/1.1 and of gRPC have in common: the request and its caller, and the
// timers that are kept until the exchange ends.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "lockservice/doors/http/exchange.h"
#include "lockservice/doors/http/server/buffers.h"

namespace lockservice::doors::http {

class ServedExchange : public Exchange {
 public:
  ServedExchange(const DoorContext& context, Schedule& schedule, Buffers::Account& account,
                 HttpRequest request);

  // ---- for the server
  void Admit(Credentials credentials, Caller caller);
  void OnDrained();
  void Abandon() { SetStage(Stage::kEnded); }
  [[nodiscard]] bool has_ended() const { return stage_ == Stage::kEnded; }

  // ---- Exchange
  [[nodiscard]] const HttpRequest& request() const override { return request_; }
  [[nodiscard]] const Credentials& credentials() const override { return credentials_; }
  [[nodiscard]] const Caller& caller() const override { return caller_; }
  void NameCaller(std::string name) override { caller_.name = std::move(name); }
  [[nodiscard]] const DoorContext& context() const override { return context_; }
  [[nodiscard]] paxos::Instant now() const override { return schedule_.now(); }
  void WhenDrained(Callback then) override;
  void After(paxos::Duration delay, Callback then) override;
  void WhenRoomForLongAnswer(std::size_t cost, Callback then) override;
  void GiveBackRoom() override {
    long_answer_.reset();
    has_room_ = false;
  }

 protected:
  enum class Stage : std::uint8_t { kSilent, kStreaming, kEnded };

  [[nodiscard]] Stage stage() const { return stage_; }
  void SetStage(Stage stage);
  [[nodiscard]] bool has_room_for_long_answer() const { return has_room_; }
  // Whether NoRoom may take the place of this response of plain HTTP.
  [[nodiscard]] bool MayRefuseLate(const HttpResponse& response) const;
  // BuffersAreFull, which it counts.
  [[nodiscard]] HttpResponse NoRoom() const;
  // Makes the connection look at the exchange again soon.
  virtual void AskForALook() = 0;

 private:
  const DoorContext& context_;
  Schedule& schedule_;
  Buffers::Account& account_;
  HttpRequest request_;
  Credentials credentials_;
  Caller caller_;
  Stage stage_ = Stage::kSilent;

  std::uint64_t last_id_ = 0;
  Buffers::Account::Ticket long_answer_;
  bool has_room_ = false;
  std::map<std::uint64_t, Schedule::Ticket> tickets_;
  std::vector<Callback> when_drained_;
};

// The 503 of a server whose memory for requests and responses is in use.
HttpResponse BuffersAreFull();

}  // namespace lockservice::doors::http
