#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "paxos/check.h"
#include "quorate/version.h"

// How the world's failures are reported. A Status says what was attempted, on what, and why it
// failed ("write slots 12..40: IO error: No space left"). That message is for people. A program
// reads the code and the reason, or only asks IsSafeToRetry (docs/reference/errors.md).
namespace paxos {

enum class ErrorCode : std::uint8_t {
  kOk,
  kInvalidArgument,  // the caller's mistake; the same call fails again
  kDamaged,          // bytes that break their format or checksum
  kNotFound,
  kIo,           // the system refused; see the message
  kForeign,      // well-formed, but of another cluster, node or format version
  kUnavailable,  // no quorum or no leader for now
  kOverloaded,   // a bound is reached: surely not done, try later
  kNotPermitted,
  kConflict,  // someone else holds it
  kTimeout,
  kInternal,
};

constexpr bool IsKnown(ErrorCode code) { return code <= ErrorCode::kInternal; }

constexpr const char* Name(ErrorCode code) {
  switch (code) {
    case ErrorCode::kOk:
      return "ok";
    case ErrorCode::kInvalidArgument:
      return "invalid argument";
    case ErrorCode::kDamaged:
      return "damaged";
    case ErrorCode::kNotFound:
      return "not found";
    case ErrorCode::kIo:
      return "io";
    case ErrorCode::kForeign:
      return "foreign";
    case ErrorCode::kUnavailable:
      return "unavailable";
    case ErrorCode::kOverloaded:
      return "overloaded";
    case ErrorCode::kNotPermitted:
      return "not permitted";
    case ErrorCode::kConflict:
      return "conflict";
    case ErrorCode::kTimeout:
      return "timeout";
    case ErrorCode::kInternal:
      return "internal";
  }
  return "unknown";
}

inline std::string ShortText(ErrorCode code) { return Name(code); }

// Why a call failed, where its code does not tell. Their numbers are sent and stored
// (reasons.h), so new ones go at the end. A later release may send one that this list lacks.
enum class ErrorReason : std::uint8_t {
  kUnspecified,

  // ---- These can pass by themselves.
  kNoAnswer,         // no server answered in time
  kNoLeader,         // servers answer, but none leads
  kOldServers,       // not all servers know the request yet [U1]
  kEarlierChange,    // another change of the members is under way
  kMembersNotReady,  // a member that the change needs is down, behind, or does not vote yet

  // ---- With these, the same call does not help.
  kCancelled,         // the caller has withdrawn the call
  kGoesOn,            // the call goes on in the background
  kClientClosed,      // the client is being destroyed, or its service has ended
  kSessionEnded,      // open another session
  kSessionForbidden,  // the servers do not let this client use its session any more
  kOutdated,          // the version or token that the call names is not the current one
  kDeadlock,          // others wait for the caller's locks, so release those first
  kReplyTooLarge,     // the call has taken effect, but its reply cannot be sent
  kOtherProtocol,     // whatever listens at the port does not speak Quorate's protocol
  kLogFull,           // an operator must allow the log more room
  kDiskFull,          // an operator must make room on the disk
  kExists,            // a directory that is to be made is there already, and not empty
  kFellBehind,        // the servers have forgotten events that a subscriber has not read
  kNotComparable,     // equal states of this state machine may have different snapshots
  kForbidden,         // in a refusal, what kNotPermitted is in a Status
  kOfAnotherUser,     // the session; to a client's user this is kSessionForbidden
  kRejected,          // the other servers refuse this one
  kEmptyDisk,         // they do so since its disk holds nothing, and was seen to hold something

  // ---- Why a dial has failed. With these, the code says whether another one can help.
  kNoSuchGroup,    // the host does not run it
  kNoTls,          // the other side does not answer in TLS
  kNoTrunk,        // the group is reached only directly
  kOutdatedTrunk,  // certificates have changed since the trunk's handshake
};

class [[nodiscard]] Status {
 public:
  Status() = default;  // ok
  // It has no reason, and the call may have taken effect.
  Status(ErrorCode code, std::string message) : code_(code), message_(std::move(message)) {}

  static Status Ok() { return {}; }

  bool ok() const { return code_ == ErrorCode::kOk; }
  ErrorCode code() const { return code_; }
  ErrorReason reason() const { return reason_; }
  const std::string& message() const { return message_; }

  // False: the call has changed nothing, and never will. True is the cautious answer.
  bool MayHaveTakenEffect() const { return may_have_taken_effect_; }
  // Whether the same call can succeed later, although nobody mends anything.
  bool RetryCanHelp() const;
  // Whether to make the same call again, if that call must not take effect twice.
  bool IsSafeToRetry() const { return RetryCanHelp() && !MayHaveTakenEffect(); }

  // "damaged: frame of 900 bytes: checksum mismatch", or "ok".
  std::string ToString() const {
    return message_.empty() ? Name(code_) : Name(code_) + (": " + message_);
  }

  // The same failure seen one level further out: "`prefix`: message". Ok stays ok.
  Status Annotate(std::string_view prefix) const {
    return ok() ? *this : WithMessage(std::string(prefix) + ": " + message_);
  }

  // The same failure with one thing changed. Ok stays ok.
  Status WithMessage(std::string message) const;
  Status WithReason(ErrorReason reason) const;
  // Only for code that knows this of the whole call: a caller may repeat the call because of it.
  Status WithoutEffect() const;
  // For the failure of one step of a call whose earlier steps may have taken effect.
  Status WithUnknownEffect() const;

  // Compares the codes and the messages, so an expected failure can be written with these two.
  friend bool operator==(const Status& a, const Status& b) {
    return a.code_ == b.code_ && a.message_ == b.message_;
  }
  friend std::string ShortText(const Status& status) { return status.ToString(); }

 private:
  ErrorCode code_ = ErrorCode::kOk;
  ErrorReason reason_ = ErrorReason::kUnspecified;
  bool may_have_taken_effect_ = true;
  std::string message_;
};

// The failed check of a program that takes the value of a Result which holds `error`.
[[noreturn]] void FailOverUnreadError(const Status& error);

// A T, or the Status that says why there is none. The members are std::expected's, which the
// oldest compiler we build with lacks; asking for what is not there is a failed check.
template <class T>
class [[nodiscard]] Result {
  static_assert(!std::is_same_v<std::remove_cvref_t<T>, Status> && !std::is_reference_v<T>);

 public:
  using value_type = T;
  using error_type = Status;

  template <class U = T>
  requires std::is_constructible_v<T, U&&> && std::is_convertible_v<U&&, T> &&
      (!std::is_same_v<std::remove_cvref_t<U>, Status>)&&(
          !std::is_same_v<std::remove_cvref_t<U>, Result>)Result(U&& value)
      : content_(std::in_place_index<0>, std::forward<U>(value)) {}

  // Holds T{}.
  explicit Result(std::in_place_t /*tag*/) : content_(std::in_place_index<0>) {}

  Result(Status error) : content_(std::in_place_index<1>, std::move(error)) {
    PAXOS_CHECK("RESULT", !std::get<1>(content_).ok());
  }

  // The value goes. Unlike an assignment, this asks nothing of T.
  void SetError(Status error) {
    PAXOS_CHECK("RESULT", !error.ok());
    content_.template emplace<1>(std::move(error));
  }

  bool has_value() const { return content_.index() == 0; }
  explicit operator bool() const { return has_value(); }

  const T& value() const& { return Get(*this); }
  T& value() & { return Get(*this); }
  T&& value() && { return std::move(Get(*this)); }

  const T& operator*() const& { return Get(*this); }
  T& operator*() & { return Get(*this); }
  T&& operator*() && { return std::move(Get(*this)); }

  const T* operator->() const { return &Get(*this); }
  T* operator->() { return &Get(*this); }

  const Status& error() const {
    PAXOS_CHECK("RESULT", !has_value());
    return *std::get_if<1>(&content_);
  }

  template <class U>
  T value_or(U&& otherwise) const& {
    return has_value() ? **this : static_cast<T>(std::forward<U>(otherwise));
  }

  template <class U>
  T value_or(U&& otherwise) && {
    return has_value() ? *std::move(*this) : static_cast<T>(std::forward<U>(otherwise));
  }

 private:
  template <class Self>
  static auto& Get(Self& self) {
    if (!self.has_value()) FailOverUnreadError(*std::get_if<1>(&self.content_));
    return *std::get_if<0>(&self.content_);
  }

  std::variant<T, Status> content_;
};

}  // namespace paxos

namespace quorate {
using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Result;
using paxos::Status;
}  // namespace quorate
