// A read from this server's own state, which may take many looks. To make it linearizable, it first
// asks the leader how far the log is, and waits until this server has applied that much. So the
// leader does none of the searching, and the same code answers without a quorum.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "lockservice/doors/http/api/parameters.h"
#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::http {

// kBest is linearizable if the cluster confirms it soon, and stale otherwise.
enum class Consistency : std::uint8_t { kLinearizable, kBest, kStale };
struct Freshness {
  Consistency consistency = Consistency::kLinearizable;
  // Only with kStale: the read is linearizable unless the state is known to be younger (S23).
  std::optional<paxos::Duration> max_age{};
};
Freshness GivenFreshness(Parameters& given);

// The `read` of an answer.
std::string LinearizableJson(paxos::CommandIndex index);
std::string StaleJson(paxos::CommandIndex index, std::optional<paxos::Duration> age);

// The exchange keeps it.
class Reading {
 public:
  // `probe` is a cheap query that needs the same right as the looks will.
  Reading(Exchange& exchange, Query probe) : exchange_(exchange), probe_(std::move(probe)) {}

  // Calls `then` when the looks may begin, or replies with an error.
  void Begin(Freshness freshness, std::function<void()> then);

  // None: it has replied with an error.
  template <class Answer>
  std::optional<Answer> Look(const Query& query) {
    std::optional<StaleResult> read = PeekOrFail(query);
    if (!read) return std::nullopt;
    return std::get<Answer>(std::move(read->reply));
  }

  // Of the state at the first look.
  [[nodiscard]] paxos::CommandIndex index() const { return index_; }
  [[nodiscard]] std::string Json() const;
  // The best estimate of the log's time.
  [[nodiscard]] paxos::LogTime now() const { return log_time_; }

 private:
  std::optional<StaleResult> PeekOrFail(const Query& query);
  [[nodiscard]] bool TakesAsItIs(const StaleResult& state) const;
  void OnConfirmed(const paxos::Result<ReadResult>& read);
  void CatchUpWith(paxos::CommandIndex index);
  void GiveUp(const paxos::Status& why);
  void Start(const StaleResult& state);

  Exchange& exchange_;
  Query probe_;
  Freshness freshness_;
  std::function<void()> then_;  // empty once it was called
  Pending confirmation_;
  paxos::CommandIndex index_;
  paxos::LogTime log_time_{};
  std::optional<paxos::Duration> age_;
  bool is_linearizable_ = false;
};

}  // namespace lockservice::doors::http
