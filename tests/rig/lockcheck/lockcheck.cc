// Judges the history of a run under faults (tests/rig/lock_history.h), with the disks that the
// servers left behind: did ever two clients believe to hold one lock, did a token not grow, is
// anything lost that a client was told? Shares no code with what it judges but formats and state
// machines.
//
//   lockcheck --history FILE --data DIR --data DIR --data DIR
//
// The directories may be of members that joined or were removed; the log says which still vote.
//
// Exit codes: 0; 64 usage; 65 a file cannot be read; 70 there are violations, each printed.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fstream>
#include <iostream>
#include <set>
#include <string>
#include <vector>

#include "tests/rig/lockcheck/beliefs.h"
#include "tests/rig/lockcheck/history.h"
#include "tests/rig/lockcheck/log.h"
#include "tests/rig/lockcheck/replica.h"

namespace rig {
namespace {

constexpr int kUsage = 64;
constexpr int kUnreadable = 65;
constexpr int kViolation = 70;

// Of each kind; one broken rule shows in thousands of places.
constexpr std::size_t kShownMax = 10;

int FailToRead(const std::string& what, const paxos::Status& why) {
  std::cout << "lockcheck: " << what << ": " << why.message() << '\n';
  return kUnreadable;
}

// What was found, counted.
struct Tally {
  std::size_t all = 0;
  std::size_t lost = 0;
  std::size_t double_holders = 0;
};

void Report(const Violations& violations, Tally& tally) {
  for (std::size_t i = 0; i < std::min(violations.size(), kShownMax); ++i)
    std::cout << "VIOLATION " << violations[i] << '\n';
  if (violations.size() > kShownMax)
    std::cout << "... and " << violations.size() - kShownMax << " more of this kind\n";
  for (const std::string& violation : violations) {
    ++tally.all;
    if (violation.starts_with("acknowledged")) ++tally.lost;
    if (violation.starts_with("two hold one lock")) ++tally.double_holders;
  }
}

void JudgeBeliefs(const History& history, Tally& tally) {
  std::set<std::string> locks;
  for (const Belief& belief : history.beliefs) locks.insert(belief.lock);
  std::cout << "lockcheck: " << history.beliefs.size() << " beliefs to hold one of " << locks.size()
            << " locks: disjoint, with growing tokens?\n";
  Report(CheckBeliefs(history.beliefs), tally);
}

void JudgeLogs(const History& history, const std::vector<ReplicaLog>& replicas,
               const LogReplay& replay, Tally& tally) {
  const ReplicaLog& longest = Longest(replicas);
  std::cout << "lockcheck: " << replicas.size() << " replicas, " << longest.prefix().value()
            << " slots, " << replay.commands() << " commands: the same everywhere?\n";
  Report(CheckAgreement(replicas), tally);
  Report(replay.violations(), tally);
  if (replay.members_version() > 0) {
    const auto votes = [&](const ReplicaLog& replica) { return replay.Votes(replica.node); };
    std::cout << "lockcheck: " << replay.members_version() << " configurations; "
              << std::count_if(replicas.begin(), replicas.end(), votes)
              << " of the replicas vote in the last\n";
  }
  std::cout << "lockcheck: " << history.answers.size()
            << " acknowledged commands: on every voter, with the reply that was given?\n";
  std::size_t untold = 0;
  Report(CheckAnswers(history.answers, replay, replicas, &untold), tally);
  if (untold > 0)
    std::cout << "lockcheck: " << untold << " of them cannot be judged: their sessions ended before"
              << " the oldest snapshot\n";
}

void DescribeStrikes(const History& history) {
  std::vector<std::int64_t> waits;
  for (const Strike& strike : history.strikes)
    waits.push_back((strike.next_grant - strike.at) / std::chrono::milliseconds{1});
  if (waits.empty()) return;
  std::sort(waits.begin(), waits.end());
  std::cout << "lockcheck: " << waits.size() << " strikes; next grant after ms: median "
            << waits[waits.size() / 2] << ", worst " << waits.back() << '\n';
}

int Judge(const std::string& path, const std::vector<std::string>& directories) {
  std::ifstream file(path);
  const auto history = ReadHistory(file);
  if (!history) return FailToRead(path, history.error());
  if (history->beliefs.empty() || history->answers.empty())
    return FailToRead(path, {paxos::ErrorCode::kNotFound, "there is nothing in it to judge"});
  std::vector<ReplicaLog> replicas;
  for (const std::string& directory : directories) {
    auto replica = ReadReplica(directory);
    if (!replica) return FailToRead(directory, replica.error());
    replicas.push_back(*std::move(replica));
  }
  LogReplay replay;
  if (paxos::Status status = Replay(replicas, replay); !status.ok())
    return FailToRead("the servers' logs", status);
  Tally tally;
  JudgeBeliefs(*history, tally);
  JudgeLogs(*history, replicas, replay, tally);
  DescribeStrikes(*history);
  // lockbench reads these two numbers.
  std::cout << "lockcheck: lost operations: " << tally.lost
            << ", double holders: " << tally.double_holders << '\n';
  std::cout << "lockcheck: " << tally.all << " violations\n";
  return tally.all == 0 ? 0 : kViolation;
}

int Main(int argc, char** argv) {
  std::string history;
  std::vector<std::string> directories;
  CLI::App app{"Judges the history of a run under faults, with the servers' disks."};
  app.add_option("--history", history, "what lockbench wrote")->required();
  app.add_option("--data", directories, "the data directory of a server that was stopped")
      ->required()
      ->take_all();
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : kUsage;
  }
  return Judge(history, directories);
}

}  // namespace
}  // namespace rig

int main(int argc, char** argv) { return rig::Main(argc, argv); }
