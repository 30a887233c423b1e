// Why a call did not do what it was made for: in words for people, and as a Denied for programs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "lockservice/client/client.h"
#include "quorate/result.h"

namespace lockservice {

// One sentence that begins with the name, such as
// "a: held by session 4 with token 7 (backup); 2 waiting". Names and notes are not escaped.
std::string Explain(const Denied& denied);

// For a result that is not the one that was hoped for. session_io.h says what the codes mean. A
// Denied is kConflict, except that kFull is kOverloaded, and that kLimitDiffers, kHeldOtherwise and
// kNotANumber are kInvalidArgument. What it says about the effect is of this one call.
paxos::Status FailureOf(const CallResult& result);

namespace detail {

// The message of a CallFailure::kUnreachable whose caller has cancelled the wait for the answer.
inline constexpr std::string_view kAbandoned = "the wait was cancelled, but the call goes on";

// For a call that the client itself turns down, before it has changed anything.
inline paxos::Status Mistake(std::string message) {
  return paxos::Status(paxos::ErrorCode::kInvalidArgument, std::move(message)).WithoutEffect();
}

}  // namespace detail

// A Result that also keeps the servers' denial, if that is why it has no value.
//
//   if (lock.IsDenied(Denial::kDeadlock)) report(lock.denied()->cycle);
template <class T>
class [[nodiscard]] Deniable : public paxos::Result<T> {
 public:
  Deniable(T value) : paxos::Result<T>(std::move(value)) {}
  Deniable(paxos::Status error, std::optional<Denied> denied = std::nullopt)
      : paxos::Result<T>(std::move(error)), denied_(std::move(denied)) {}

  [[nodiscard]] const std::optional<Denied>& denied() const { return denied_; }
  [[nodiscard]] bool IsDenied(Denial why) const { return denied_ && denied_->why == why; }

 private:
  std::optional<Denied> denied_;
};

// The `Reply` that a call was made for, or why there is none.
template <class Reply>
Deniable<Reply> ReplyAs(CallResult result) {
  if (auto* reply = std::get_if<Reply>(&result)) return std::move(*reply);
  if (const auto* denied = std::get_if<Denied>(&result)) return {FailureOf(result), *denied};
  return FailureOf(result);
}

}  // namespace lockservice
