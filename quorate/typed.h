// A state machine and its client, with structs in place of bytes. This is the only header that
// needs Boost.Serialization.
//
// Typed<Counter> makes a state machine of your class; paxos/typed/machine.h says what that class
// may have. A TypedClient calls it, through a Client or a Service.
//
//   TypedClient<Counter> counter(**client);
//   Result<long> sum = counter.Call(5).get();
//   Result<long> sum = co_await counter.AsyncCall(5, asio::use_awaitable);
//
// All its calls are those of client.h that have a time limit, which is the client's unless you give
// one. Beyond the errors there, kInvalidArgument says that the servers cannot read a call, or
// that this program's types differ from theirs [U3]. A client of an older program gets replies,
// answers and events in the class versions that it has.
#pragma once

#include <string>
#include <utility>

#include "paxos/typed/calls.h"
#include "paxos/typed/machine.h"
#include "quorate/client.h"

namespace paxos::service {

template <class Logic>
class TypedClient {
 public:
  // `client` must outlive its calls.
  explicit TypedClient(Client& client) : client_(&client) {
    client.NoteProgram(shapes(), paxos::detail::LevelOfType<Logic>());
  }

  template <class Given = typename Logic::Call>
  Future<ReplyTo<Logic, Given>> Call(const Given& call, TimeLimit limit = {}) const {
    return Await<ReplyTo<Logic, Given>>(Calling(call, limit));
  }
  template <class Given, class Token>
  auto AsyncCall(const Given& call, TimeLimit limit, Token&& token) const {
    return net::CompleteWith<ReplyTo<Logic, Given>>(std::forward<Token>(token),
                                                    Calling(call, limit));
  }
  template <class Given, class Token>
  auto AsyncCall(const Given& call, Token&& token) const {
    return AsyncCall(call, {}, std::forward<Token>(token));
  }

  // Returns a Future<AnswerTo<Logic, Given>>. Only these need a machine with a `Question`.
  template <class Given>
  auto Ask(const Given& question, TimeLimit limit = {}) const {
    return Await<AnswerTo<Logic, Given>>(Asking(question, limit));
  }
  template <class Given, class Token>
  auto AsyncAsk(const Given& question, TimeLimit limit, Token&& token) const {
    return net::CompleteWith<AnswerTo<Logic, Given>>(std::forward<Token>(token),
                                                     Asking(question, limit));
  }
  template <class Given, class Token>
  auto AsyncAsk(const Given& question, Token&& token) const {
    return AsyncAsk(question, {}, std::forward<Token>(token));
  }

  // For all else. AskLocal takes EncodeQuestion, and DecodeReply reads its answer.
  [[nodiscard]] Client& client() const { return *client_; }

 private:
  static const std::string& shapes() { return paxos::detail::ShapesOfClient<Logic>(); }

  template <class T>
  static Callback<std::string> Decoding(Callback<T> on_end) {
    return [on_end = std::move(on_end)](const Result<std::string>& bytes) {
      on_end(bytes ? DecodeReply<T>(*bytes) : bytes.error());
    };
  }

  template <class Given>
  auto Calling(const Given& call, TimeLimit limit) const {
    return [client = client_, bytes = EncodeCall<Logic>(call), limit](auto on_end) mutable {
      return client->CallIn(shapes(), std::move(bytes), limit,
                            Decoding<ReplyTo<Logic, Given>>(std::move(on_end)));
    };
  }
  template <class Given>
  auto Asking(const Given& question, TimeLimit limit) const {
    return [client = client_, bytes = EncodeQuestion<Logic>(question), limit](auto on_end) mutable {
      return client->AskIn(shapes(), std::move(bytes), limit,
                           Decoding<AnswerTo<Logic, Given>>(std::move(on_end)));
    };
  }

  template <class T, class Begin>
  Future<T> Await(Begin begin) const {
    Future<T> future = client_->MakeFuture<T>();
    begin(future.setter());
    return future;
  }

  Client* client_;
};

}  // namespace paxos::service

namespace quorate {
using paxos::AnswerTo;
using paxos::CallKey;
using paxos::Context;
using paxos::DecodeCall;
using paxos::DecodeReply;
using paxos::DecodeValue;
using paxos::EncodeCall;
using paxos::EncodeQuestion;
using paxos::kWaits;
using paxos::MayWait;
using paxos::ReplyTo;
using paxos::Since;
using paxos::Typed;
using paxos::service::TypedClient;
}  // namespace quorate
