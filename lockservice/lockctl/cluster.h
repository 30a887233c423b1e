// The cluster as a command of lockctl sees it: one client on one runtime, waited for call by call.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "lockservice/client/client_io.h"
#include "lockservice/lockctl/lockctl.h"

namespace lockservice {

// For waits that end in another way.
inline constexpr paxos::Duration kForEver = std::chrono::hours{24 * 365 * 100};

// S23: the state that a stale read has seen. See StaleResult.
struct Staleness {
  paxos::CommandIndex index{};
  std::optional<paxos::Duration> age{};
};

// [U1] A new cluster says so too, until just after its first election.
bool IsNotUpgraded(const std::optional<CallResult>& result);

enum class IfForbidden : std::uint8_t { kExplain, kSayNothing };

class Cluster final : private ClientEvents {
 public:
  explicit Cluster(const Settings& settings);

  [[nodiscard]] Client& client() { return loop_.client(); }
  [[nodiscard]] paxos::net::Runtime& runtime() { return runtime_; }
  [[nodiscard]] const Settings& settings() const { return settings_; }

  // Wait then gives calls up as soon as this says so.
  void InterruptWhen(std::function<bool()> is_interrupted) {
    is_interrupted_ = std::move(is_interrupted);
  }

  [[nodiscard]] bool is_connected() const { return loop_.is_connected(); }
  [[nodiscard]] bool is_interrupted() const { return is_interrupted_(); }

  // Runs the loop until the call completes; nothing if it was interrupted before. If no server
  // answers for a while, the user is told what it waits for.
  std::optional<CallResult> Wait(CallId call);
  // The same, without a word, and for so long only.
  std::optional<CallResult> Wait(CallId call, paxos::Duration at_most);
  // Also ends when the server is lost.
  std::optional<CallResult> WaitWhileConnected(CallId call, paxos::Duration at_most);
  // Does not run the loop: nothing if the call has not completed yet.
  std::optional<CallResult> TakeResult(CallId call);

  // A session of its own; false if there is none, having said why (`exit_code` then).
  bool Open(std::chrono::milliseconds ttl, std::chrono::milliseconds patience, int* exit_code);
  // An answer to a query, stale if the settings say so; none as above.
  std::optional<ReadResult> Read(const Query& query, int* exit_code,
                                 IfForbidden if_forbidden = IfForbidden::kExplain);
  // One linearizable read, without a word.
  std::optional<CallResult> Peek(Query query, paxos::Duration at_most);
  // An operation that waits in no queue.
  CallResult Call(const Operation& operation);
  // Before another try. False if that would come after `give_up`, or if it was interrupted.
  bool Pause(paxos::Instant give_up);
  // Of the last read, if that was stale.
  [[nodiscard]] const std::optional<Staleness>& staleness() const { return staleness_; }

  // A new cluster refuses like one with old servers. This is its verdict's reason, or `refusal`.
  std::string WhyNotYet(const std::string& refusal);
  // Says what went wrong and what to do about it; the exit code for it.
  int Explain(const CallError& error);
  // "no leader answers at 10.0.0.1:7201, 10.0.0.2:7201 (last: ...)"
  [[nodiscard]] std::string Unreachable() const;

 private:
  void OnCompletion(const Completion& completion) override;
  CallId StartRead(const Query& query);
  std::optional<CallResult> OnceUpgraded(const std::function<CallId()>& start);
  std::optional<ReadResult> AnswerIn(const std::optional<CallResult>& result, int* exit_code);

  Settings settings_;
  paxos::net::Runtime runtime_;
  std::map<CallId, CallResult> completed_;
  std::function<bool()> is_interrupted_ = [] { return false; };
  std::optional<Staleness> staleness_;
  ClientLoop loop_;
};

// What to tell a user whose connection failed with `trouble`, if a port that speaks another
// protocol fails so. Otherwise empty.
std::string PortHint(const paxos::Status& trouble);

// How a client of this process is set up, over `endpoints`.
ClientOptions ClientOptionsFor(std::vector<std::string> endpoints);
ClientOptions ClientOptionsOf(const Settings& settings);

}  // namespace lockservice
