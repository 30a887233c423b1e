// What stands between the HTTP server and the handlers of its paths. An Exchange is one request and
// its response. A handler replies at once, or from a callback:
//
//   void Serve(Exchange& exchange) {
//     exchange.Read(GetLock{"a"}, [&exchange](paxos::Result<ReadResult> read) {
//       exchange.Reply({.status = read.has_value() ? 200 : 503, .body = "{}"});
//     });
//   }
//
// The exchange ends when its response is complete or its client has hung up. From then on no
// callback that was given to it is called, and its waits are withdrawn. It is destroyed later, and
// never inside a handler or a callback, so these may capture it and what it keeps by reference.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/doors/http/message.h"
#include "lockservice/doors/kit/request_steps.h"

namespace lockservice::doors::http {

class Exchange : public RequestSteps {
 public:
  using Callback = std::function<void()>;
  using Refusal = HttpResponse (*)(const paxos::Status&);

  [[nodiscard]] virtual const HttpRequest& request() const = 0;
  // What the client has shown. On a public mount the caller is anonymous.
  [[nodiscard]] virtual const Credentials& credentials() const = 0;
  // Sets Caller::name, for a protocol that has the name in the request's body.
  virtual void NameCaller(std::string name) = 0;
  // The clock of After, which tests move.
  [[nodiscard]] virtual paxos::Instant now() const = 0;

  // The whole response. This and the next four do nothing once the exchange has ended.
  virtual void Reply(HttpResponse response) = 0;

  // Or a response in pieces, of which `head.body` is the first. Only the first BeginStream counts.
  // In gRPC each piece is a message, and a Reply in the middle gives the stream its error.
  virtual void BeginStream(HttpResponse head) = 0;
  virtual void Write(std::string_view bytes) = 0;
  // Calls `then` from the loop, as soon as the socket has taken what was written. A handler that
  // waits for this before it makes the next piece spends no memory on a slow reader.
  virtual void WhenDrained(Callback then) = 0;
  virtual void EndStream() = 0;

  // Only gRPC's requests come in pieces, of which request().body is the first. `then` gets each
  // later one, and none behind the last.
  using OnPiece = std::function<void(std::optional<std::string_view>)>;
  virtual void WhenReceived(OnPiece /*then*/) {}

  // What Fail replies.
  void RefuseWith(Refusal refusal) { refusal_ = refusal; }
  [[nodiscard]] paxos::Result<StaleResult> Peek(const Query& query) const {
    return context().gateway.Peek(caller(), query);
  }

  // Any number of timers may be set.
  virtual void After(paxos::Duration delay, Callback then) = 0;
  // Before a long answer is made: calls `then`, as long work, once the server has room for it. That
  // answer is not refused. Others wait until it is made. Only the first call counts.
  // `cost` is as for leasing::Steps::CostOf.
  virtual void WhenRoomForLongAnswer(std::size_t cost, Callback then) = 0;
  // From that `then`: it makes no long answer for the time being.
  virtual void GiveBackRoom() {}

  // Makes a T that lives as long as the exchange. It may hold Pendings of its own.
  template <class T, class... Arguments>
  T& Keep(Arguments&&... arguments) {
    auto state = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    kept_.push_back(state);
    return *state;
  }

  // For a request of several calls: one has taken effect, whatever becomes of the next.
  void NoteEffect() { has_effect_ = true; }
  [[nodiscard]] bool has_effect() const override { return has_effect_; }

 private:
  void Refuse(const paxos::Status& why) override {
    Reply(refusal_ != nullptr ? refusal_(why) : ErrorResponse(503, "unavailable", why.message()));
  }

  Refusal refusal_ = nullptr;
  std::vector<std::shared_ptr<void>> kept_;
  bool has_effect_ = false;
};

// A handler, and the paths that it serves. router.cc lists them all.
struct Mount {
  // Each is one path, or if it ends in '*' all that begin so: {"/version", "/v3/*"}. The first
  // mount that fits is taken.
  std::vector<std::string> paths{};
  Door door = Door::kHttp;  // of the Caller
  std::function<void(Exchange&)> serve{};
  // It shows nothing secret and changes nothing. So neither credentials nor Host are checked, and
  // a link on another site may lead here.
  bool is_public = false;
  // The response to credentials that Gateway::Admit refuses. Unset: 401 with our own JSON.
  std::function<HttpResponse(const paxos::Status&)> refuse{};
  bool is_grpc = false;  // it gets the calls of gRPC, and the others get all else
};

}  // namespace lockservice::doors::http
