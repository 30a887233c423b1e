// The error that a call without a reply ends with: whether it may have an effect, and the likely
// cause, from what the client has heard of its servers.
#pragma once

#include <cstdint>
#include <string>

#include "net/service/future.h"
#include "paxos/session/client.h"

namespace paxos::service::detail {

// A call or a question whose callback has not been called yet.
struct AwaitedCall {
  // Why a server that has heard a call has not answered it yet.
  enum class Delay : std::uint8_t { kUnknown, kWaits, kOverloaded };

  enum class Kind : std::uint8_t { kQuestion, kCall, kChange };  // the last: of members or leader

  Callback<std::string> on_end{};
  Kind kind = Kind::kCall;
  Delay delay = Delay::kUnknown;
  LinkId delay_told_on{};
  Duration limit{};
  bool is_withdrawn_when_late = false;
  bool is_cancelled = false;
  bool reads_events = false;
  bool is_of_another_cluster = false;  // see OnOtherCluster
  Instant give_up_at = kNever;         // if its withdrawal is not confirmed by then
};

// A change is asked for again and again, outside any session, and an earlier asking may have begun
// it. So its effect is unknown, and a question has none.
Status WithEffectOf(AwaitedCall::Kind kind, const Status& failure);
Status Cancelled(std::string message);

class CallErrors {
 public:
  void OnConnecting(const Connect& wish) { server_ = wish; }
  void OnConnected() { has_connected_ = true; }
  void OnLost(const Status& why);
  void OnOtherCluster(const Status& why) { other_cluster_ = why; }
  void OnBusy(const std::string& notice);
  void OnReply(Instant now) {
    trouble_.clear();
    replied_at_ = now;
  }
  // `awaited` is the call that it answers, or null.
  void OnAnswer(const SessionAnswer& answer, AwaitedCall* awaited);

  [[nodiscard]] Status Explain(const CallError& error, const AwaitedCall& awaited,
                               bool is_connected) const;
  // Why the last server was of no use; may be empty.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

 private:
  using Delay = AwaitedCall::Delay;
  using Kind = AwaitedCall::Kind;

  [[nodiscard]] Status ExplainWithdrawal(const AwaitedCall& awaited) const;
  [[nodiscard]] std::string WhyUnanswered(const AwaitedCall& awaited, bool is_connected) const;
  // Empty unless the server has just said that it is busy.
  [[nodiscard]] std::string WhatIsSlow() const;

  Connect server_{};
  bool has_connected_ = false;
  std::string trouble_;
  Status other_cluster_;
  bool needs_no_advice_ = false;  // the last server lacks the group, or is too old
  Instant replied_at_ = Instant::min();
  std::string slow_;  // the last notice of a busy server
  Instant slow_until_ = Instant::min();
};

}  // namespace paxos::service::detail
