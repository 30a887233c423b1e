// A log at the level that has every kind of lock, with four sessions, and replies in few words.
#pragma once

#include <gtest/gtest.h>

#include "tests/lockservice/objects/lock_log.h"

namespace lockservice {

class ObjectsFixture : public ::testing::Test {
 protected:
  static constexpr OwnerId kOwner{1};

  explicit ObjectsFixture(const LockTableOptions& options = {}) : log(options) { log.RaiseLevel(); }

  static Claim S(std::string name) { return {std::move(name), Mode::kShared}; }
  static Claim X(std::string name) { return {std::move(name)}; }
  static Claim Permits(std::uint32_t k, std::uint32_t n) { return {"pool", Mode::kPermits, k, n}; }
  static Claim InTree(Claim claim) {
    claim.tree = true;
    return claim;
  }

  // "token 3", "busy", "committed", "leased", "waits", or as LockLog has it. The whole of it is in
  // `reply`.
  std::string Do(paxos::SessionId session, const Operation& operation) {
    const paxos::Applied applied = log.Call(session, operation);
    return applied.reply ? Hear(*applied.reply) : "waits";
  }
  std::string Wait(paxos::SessionId session, std::vector<Claim> claims, Terms terms = {}) {
    return Do(session, Take{std::move(claims), kOwner, Queueing::kWait, "why", std::move(terms)});
  }
  std::string Try(paxos::SessionId session, std::vector<Claim> claims, Terms terms = {}) {
    return Do(session, Take{std::move(claims), kOwner, Queueing::kTry, "why", std::move(terms)});
  }
  std::string Free(paxos::SessionId session, std::vector<Claim> claims, std::uint64_t token) {
    return Do(session, Give{std::move(claims), kOwner, Token(token)});
  }
  std::string Write(paxos::SessionId session, ValueWrite write,
                    std::vector<Condition> checks = {}) {
    return Do(session, Transact{kOwner, std::move(checks), {std::move(write)}});
  }
  // Of the last command: "b: token 2, c: token 3".
  std::string Late() {
    std::string text;
    for (const paxos::SessionReply& late : log.late_replies())
      text += (text.empty() ? "" : ", ") +
              std::string(1, static_cast<char>('a' + (late.session - a))) + ": " + Hear(late.reply);
    return text;
  }
  std::string TickAfter(paxos::Duration time) {
    log.Pass(time);
    log.Tick();
    return Late();
  }
  // "granted released "
  std::string History(const std::string& name) {
    std::string text;
    for (const Event& event : log.Ask<EventPage>(ReadEvents{name}).events)
      text += ShortText(event.change) + " ";
    return text;
  }
  ValueView ValueOf(const std::string& name) { return log.Ask<ValueView>(GetValue{name}); }

  LockLog log;
  const paxos::SessionId a = log.Open(std::chrono::seconds{10});  // the others outlast every test
  const paxos::SessionId b = log.Open(std::chrono::hours{1});
  const paxos::SessionId c = log.Open(std::chrono::hours{1});
  const paxos::SessionId d = log.Open(std::chrono::hours{1});
  OperationReply reply;

 private:
  std::string Hear(const std::string& bytes) {
    const auto result = *paxos::Decode<paxos::SessionResult>(bytes);
    const auto* answered = std::get_if<paxos::CallAnswered>(&result);
    if (answered == nullptr) return LockLog::TextOf(bytes);
    reply = *paxos::Decode<OperationReply>(answered->payload);
    if (const auto* taken = std::get_if<Taken>(&reply)) return "token " + ShortText(taken->token);
    if (const auto* leased = std::get_if<Leased>(&reply))
      return leased->taken ? "token " + ShortText(leased->taken->token) : "leased";
    if (const auto* denied = std::get_if<Denied>(&reply)) return Name(denied->why);
    return std::holds_alternative<Committed>(reply) ? "committed" : LockLog::TextOf(bytes);
  }
};

}  // namespace lockservice
