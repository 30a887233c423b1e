// Reads and watches without a session, so it adds nothing to the log. An Observer has a thread and
// a connection of its own. Calls block, and may come from any thread. session_io.h says what errors
// mean, and what a fork does.
//
//   auto observer = Observer::Open({.client = {.endpoints = {"10.0.0.1:7201"}}});
//   auto value = (*observer)->ReadAs<ValueView>(GetValue{"config"});
#pragma once

#include <memory>
#include <stop_token>
#include <utility>
#include <variant>

#include "lockservice/client/delivery.h"
#include "lockservice/client/denial.h"
#include "lockservice/client/options_io.h"

namespace lockservice {

class SessionThread;

template <class Reply>
struct Indexed : Reply {
  paxos::CommandIndex index{};  // of the state that was read; a watch goes on from EndOf(index)
};

class Observer {
 public:
  // Uses `client`, `patience` and `identity`. It connects at the first read.
  static paxos::Result<std::unique_ptr<Observer>> Open(SessionOptions options);
  virtual ~Observer();
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  // A linearizable look at locks, values or events.
  paxos::Result<QueryReply> Read(Query query);
  // The same with the index and the time of the state.
  paxos::Result<ReadResult> ReadIndexed(Query query, const std::stop_token& cancel = {});
  // The same as the kind of reply that the query gets (objects/query.h).
  template <class Reply>
  paxos::Result<Indexed<Reply>> ReadAs(Query query, const std::stop_token& cancel = {}) {
    return As<Reply>(ReadIndexed(std::move(query), cancel));
  }
  // S23: from whichever server is connected, also without a quorum. It says its index and its age,
  // and is never a reason to believe that a lock is held. A Check is read linearizably all the
  // same.
  paxos::Result<StaleResult> ReadLocal(Query query, LocalReadOptions options = {});
  // As ReadLocal without a greatest age, but a Check is read locally too.
  paxos::Result<StaleResult> ReadStale(Query query);

  // ---- with completion tokens. Include async_io.h, which defines and describes them.
  template <class CompletionToken>
  auto AsyncReadIndexed(Query query, WaitOptions wait, CompletionToken&& token);
  template <class Reply, class CompletionToken>
  auto AsyncReadAs(Query query, WaitOptions wait, CompletionToken&& token);
  template <class Reply, class CompletionToken>
  auto AsyncReadAs(Query query, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncReadLocal(Query query, LocalReadOptions options, WaitOptions wait,
                      CompletionToken&& token);

  // It grows when a read is answered by another cluster than the read before, such as one that was
  // made anew. Indexes, versions and positions from before mean nothing there.
  [[nodiscard]] std::uint64_t cluster_changes() const;

  // Whether this process is a forked child of the one that opened it.
  [[nodiscard]] bool IsInherited() const;

 protected:
  static paxos::Status ValidateOptions(const SessionOptions& options);
  // Fails for bad options, and if the process has no descriptor or thread left.
  static paxos::Result<std::shared_ptr<SessionThread>> MakeThread(SessionOptions options);
  explicit Observer(std::shared_ptr<SessionThread> thread) : thread_(std::move(thread)) {}

  const std::shared_ptr<SessionThread> thread_;

 private:
  template <class Reply>
  static paxos::Result<Indexed<Reply>> As(paxos::Result<ReadResult> read) {
    if (!read.has_value()) return read.error();
    auto* reply = std::get_if<Reply>(&read->reply);
    if (reply == nullptr) return FailureOf(*std::move(read)).WithoutEffect();
    return Indexed<Reply>{std::move(*reply), read->index};
  }

  // These begin a call, and return.
  void StartRead(Query query, const WaitOptions& wait,
                 detail::OnEnd<paxos::Result<ReadResult>> on_end);
  void StartReadLocal(Query query, LocalReadOptions options, const WaitOptions& wait,
                      detail::OnEnd<paxos::Result<StaleResult>> on_end);
};

}  // namespace lockservice
