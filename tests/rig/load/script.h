// What a closed-loop client does, over and over: operations of one or more calls each, the next
// begun when the one before is done.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lockservice/client/client.h"
#include "paxos/time.h"

namespace rig {

// What comes after a completion.
struct Next {
  enum class Kind : std::uint8_t {
    kGoOn,    // another call was made
    kRest,    // OnRested is to be called after `rest`
    kDone,    // the operation succeeded
    kFailed,  // it did not
    kHeard,   // it brought `events`, each of which counts as an operation
  };
  Kind kind = Kind::kGoOn;
  paxos::Duration rest{0};
  std::span<const paxos::Instant> events{};  // when each was caused
};

class Script {
 public:
  virtual ~Script() = default;
  [[nodiscard]] virtual bool needs_session() const { return true; }
  // Makes the first call of an operation.
  virtual void Begin(paxos::Instant now, lockservice::Client& client) = 0;
  virtual Next OnCompletion(paxos::Instant now, lockservice::Client& client,
                            const lockservice::Completion& completion) = 0;
  virtual void OnRested(paxos::Instant /*now*/, lockservice::Client& /*client*/) {}
};

// A durable command without effect.
std::unique_ptr<Script> MakeCommitScript();
// Acquires `lock`, waiting if need be, and releases it. `note` must outlive the script.
std::unique_ptr<Script> MakeLockScript(const std::string& lock, std::string_view note = {});
// Acquires one lock after the other, with a note, and keeps them all.
std::unique_ptr<Script> MakeHoldScript(const std::string& prefix);
// A quorum read that checks the token of `lock`, which the client takes once and keeps.
std::unique_ptr<Script> MakeReadScript(const std::string& lock);
// Takes the claim, waiting if need be, and gives it back.
std::unique_ptr<Script> MakeClaimScript(const lockservice::Claim& claim);
// Puts the time into `value`.
std::unique_ptr<Script> MakeStampScript(const std::string& value);
// Hears of each time that is put into `value`.
std::unique_ptr<Script> MakeWatchScript(const std::string& value);

}  // namespace rig
