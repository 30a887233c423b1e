// Barriers let N parties go on together, round after round.
//
// A party is a value NAME/party/SESSION-OWNER that ends with its session, and is N while the party
// waits. Whoever arrives and finds N of them takes the oldest N down to 0, in one transaction that
// checks their versions. Their new version names the round. So a party that has timed out, or whose
// session has ended, does not count. One that has crashed counts until its session expires.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "lockservice/client/session_io.h"

namespace lockservice {

// A round opens in one command. So parties x (bytes of the name + 60) is at most 40,000, too.
inline constexpr std::uint32_t kPartiesMax = 500;

// Each call of Wait is a party, and any thread may call it.
class Barrier {
 public:
  // `session` must outlive it.
  Barrier(Session& session, std::string name, std::uint32_t parties)
      : session_(session), name_(std::move(name)), parties_(parties) {}

  // Returns the round: a number that its parties share, and that grows from round to round. After
  // a timeout or a cancel the caller was surely not counted. After kNotFound it may count
  // until a server answers again. kInvalidArgument: those who wait expect another number of
  // parties.
  paxos::Result<Version> Wait(const WaitOptions& wait = {});

 private:
  Session& session_;
  const std::string name_;
  const std::uint32_t parties_;
};

// The parties begin together and end together. Each object is a party; one thread at a time.
class DoubleBarrier {
 public:
  // `session` must outlive it.
  DoubleBarrier(Session& session, std::string name, std::uint32_t parties);
  // Leaves, and waits for the servers but not for the others.
  ~DoubleBarrier();
  DoubleBarrier(const DoubleBarrier&) = delete;
  DoubleBarrier& operator=(const DoubleBarrier&) = delete;

  // As Barrier::Wait.
  paxos::Result<Version> Enter(const WaitOptions& wait = {});
  // Waits until each party of the round has called Leave, or has lost its session. After a timeout
  // the caller has left, and may call it again to go on waiting.
  paxos::Status Leave(const WaitOptions& wait = {});

 private:
  [[nodiscard]] paxos::Status ValidateEntry() const;
  paxos::Result<Version> Arrive(const WaitOptions& wait);
  paxos::Result<Version> PutOwn();
  paxos::Status OpenIfComplete(Version arrival);
  paxos::Result<Version> AwaitRound(Version arrival, const WaitOptions& wait);
  paxos::Result<Version> Withdraw(Version arrival, const paxos::Status& why);
  [[nodiscard]] Transact DeletionOfOwn() const;
  paxos::Status RemoveOwn();

  Session& session_;
  const std::string name_;
  const std::string prefix_;  // of the parties' values
  const std::uint32_t parties_;
  std::string own_;         // the name of its value, a new one for each Enter
  bool has_value_ = false;  // `own_` may exist
  Version round_;           // 0: it has not entered
};

}  // namespace lockservice
