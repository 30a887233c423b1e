#include "tests/rig/nemesis/nemesis.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include "paxos/base/random.h"
#include "service/program/line_writer.h"
#include "tests/rig/load/load.h"
#include "tests/rig/load/watch.h"
#include "tests/rig/nemesis/history.h"

namespace rig {

using paxos::Duration;
using paxos::ErrorCode;
using paxos::Instant;
using paxos::Status;
using paxos::net::Now;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr lockservice::OwnerId kStruckOwner{1};

// A holder works this long at most, and a timed wait gives up after as long.
constexpr std::uint64_t kWorkUsMax = 5000;

// Between a struck node's recovery and the next strike, at random.
constexpr std::uint64_t kCalmMsMin = 300;
constexpr std::uint64_t kCalmMsMax = 900;

// How long a strike goes on after others have taken over.
constexpr std::uint64_t kStrikeMsMax = 500;

// While most of the servers are up and connected.
constexpr Duration kAnswerTimeMax = seconds{20};

constexpr StrikeKind kUpgrade{"upgrade-all", Blow::kRestart, Victims::kAll};

// Takes one of a few locks that others want too, in all the ways there are, works, gives it back.
class RivalScript final : public Script {
 public:
  RivalScript(std::uint32_t locks, std::uint64_t seed) : locks_(locks), random_(seed) {}

  void Begin(Instant now, lockservice::Client& client) override {
    lock_ = "hot/" + std::to_string(random_.Below(locks_));
    lockservice::AcquireOptions acquire;
    acquire.name = lock_;
    acquire.owner = kStruckOwner;
    const std::uint64_t way = random_.Below(4);
    if (way == 0) acquire.mode = lockservice::Queueing::kTry;
    if (way == 1) acquire.timeout = Work();
    client.Acquire(now, std::move(acquire));
  }

  Next OnCompletion(Instant /*now*/, lockservice::Client& /*client*/,
                    const lockservice::Completion& completion) override {
    if (const auto* granted = std::get_if<lockservice::Granted>(&completion.result)) {
      token_ = granted->token;
      return {Next::Kind::kRest, Work()};
    }
    const auto* error = std::get_if<lockservice::CallError>(&completion.result);
    const bool is_late = error != nullptr && error->why == lockservice::CallFailure::kTimedOut;
    const bool is_answer = std::holds_alternative<lockservice::Released>(completion.result) ||
                           std::holds_alternative<lockservice::Busy>(completion.result);
    return {is_late || is_answer ? Next::Kind::kDone : Next::Kind::kFailed, Duration{0}};
  }

  void OnRested(Instant now, lockservice::Client& client) override {
    lockservice::ReleaseOptions release;
    release.name = lock_;
    release.owner = kStruckOwner;
    release.token = token_;
    client.Release(now, std::move(release));
  }

 private:
  Duration Work() { return std::chrono::microseconds{random_.Below(kWorkUsMax)}; }

  std::uint32_t locks_;
  paxos::Random random_;
  std::string lock_{};
  lockservice::Token token_{};
};

LoadOptions RivalsOf(const Cluster& cluster, const NemesisOptions& options,
                     LoadObserver& observer) {
  LoadOptions load;
  load.endpoints = cluster.endpoints();
  load.clients = options.clients;
  load.conns = options.conns;
  load.ttl = options.ttl;
  load.seed = options.seed;
  load.observer = &observer;
  return load;
}

class Nemesis {
 public:
  Nemesis(paxos::net::Runtime& runtime, Cluster& cluster, const NemesisOptions& options)
      : runtime_(runtime),
        cluster_(cluster),
        options_(options),
        random_(options.seed),
        history_(options.history),
        watch_(runtime, cluster.endpoints()),
        striker_(runtime, cluster, watch_),
        load_(runtime, RivalsOf(cluster, options, history_), [&](UserNumber /*number*/) {
          return std::make_unique<RivalScript>(options.locks, random_.Next());
        }) {}

  // Everything up to the moment when the servers may stop.
  Status Run(NemesisReport& report);

 private:
  Status StartClients();
  [[nodiscard]] bool LacksUpdates() const {
    return updaters_ && updaters_->tally().written < options_.updates;
  }
  Status StartChanges();
  [[nodiscard]] bool GoesOnAfter(std::uint32_t turns) const;
  Status TakeTurn(std::uint32_t turn, NemesisReport& report);
  std::optional<std::size_t> WaitForLeader();
  [[nodiscard]] bool HasMajority() const { return !series_ || series_->changer().HasMajority(); }
  Status Strike(const StrikeKind& kind, NemesisReport& report);
  Status PauseAHolder(const StrikeKind& kind, NemesisReport& report);
  Status StrikeOne(const StrikeKind& kind, std::size_t victim, NemesisReport& report);
  Status StrikeAllAtOnce(const StrikeKind& kind, NemesisReport& report);
  Status EndOutage(const StrikeKind& kind, const std::vector<std::size_t>& victims,
                   NemesisReport& report);
  Status WaitForTheNextGrant(const std::string& node, const StrikeKind& kind,
                             NemesisReport& report);
  StrikeKind DrawKind();
  Status CalmDown();
  void RunFor(Duration time) { runtime_.RunUntil(options_.is_interrupted, time); }

  paxos::net::Runtime& runtime_;
  Cluster& cluster_;
  const NemesisOptions& options_;
  paxos::Random random_;
  HistoryRecorder history_;
  ClusterWatch watch_;
  Striker striker_;
  std::vector<StrikeKind> kinds_{};  // not drawn yet in this round
  std::uint32_t holders_paused_ = 0;
  Load load_;
  std::optional<Updaters> updaters_;
  std::optional<ChangeSeries> series_;
  paxos::cli::LineWriter told_{STDERR_FILENO, "lockbench"};  // the load must not wait for readers
};

Status Nemesis::Run(NemesisReport& report) {
  if (StrikesLinksOrDisks(options_.kinds))
    if (Status status = striker_.OpenProxy(); !status.ok()) return status;
  if (Status status = StartClients(); !status.ok()) return status;
  if (Status status = StartChanges(); !status.ok()) return status;
  for (std::uint32_t turn = 0; GoesOnAfter(turn); ++turn) {
    RunFor(milliseconds{random_.Between(kCalmMsMin, kCalmMsMax)});
    if (options_.is_interrupted()) return {ErrorCode::kUnavailable, "interrupted"};
    if (Status status = TakeTurn(turn, report); !status.ok()) return status;
    if (updaters_)
      if (Status status = updaters_->WaitForAnUpdate(); !status.ok()) return status;
  }
  if (series_) report.series = series_->report();
  report.operations = load_.figures().latency.count();
  if (updaters_) {
    if (Status status = updaters_->Finish(); !status.ok()) return status;
    report.updates = updaters_->tally();
  }
  return CalmDown();
}

Status Nemesis::StartClients() {
  if (!load_.OpenSessions(seconds{30}))
    return {ErrorCode::kTimeout, "no sessions: " + load_.last_trouble()};
  load_.Run();
  load_.StartMeasuring();
  if (options_.updates == 0) return Status::Ok();
  return updaters_.emplace(runtime_).Start(
      {cluster_.endpoints(), cluster_.directory(), options_.ttl, options_.is_fenced});
}

Status Nemesis::StartChanges() {
  if (options_.changes.empty()) return Status::Ok();
  watch_.Tell([this](const auto& addresses) { load_.SetServers(addresses); });
  const SeriesOptions series{options_.changes, options_.repeat, random_.Next(),
                             options_.is_interrupted};
  return series_.emplace(runtime_, cluster_, watch_, striker_, series).Start();
}

bool Nemesis::GoesOnAfter(std::uint32_t turns) const {
  const bool lacks_strikes = !options_.kinds.empty() && turns < options_.strikes;
  return lacks_strikes || LacksUpdates() || (series_ && !series_->IsThrough());
}

// A change of members, a strike, or a strike in the middle of a change.
Status Nemesis::TakeTurn(std::uint32_t turn, NemesisReport& report) {
  if (series_)
    if (Status status = series_->BeginNext(); !status.ok()) return status;
  if (!options_.kinds.empty()) {
    const StrikeKind kind = turn == 0 && options_.begins_with_upgrade ? kUpgrade : DrawKind();
    if (series_) series_->WaitForAMomentToStrike(kind.name);
    if (Status status = Strike(kind, report); !status.ok()) return status;
  }
  if (!series_) return Status::Ok();
  const auto outcome = series_->FinishIt();
  if (!outcome) return outcome.error();
  told_.Write(*outcome);
  return Status::Ok();
}

// One that is being stopped does not count.
std::optional<std::size_t> Nemesis::WaitForLeader() {
  for (const Instant end = Now() + kAnswerTimeMax; Now() < end;) {
    const auto leader = watch_.WaitForLeader(kAnswerTimeMax);
    if (!leader || cluster_.IsPresent(*leader)) return leader;
  }
  return std::nullopt;
}

StrikeKind Nemesis::DrawKind() {
  if (kinds_.empty()) kinds_ = options_.kinds;
  const auto drawn = kinds_.begin() + static_cast<std::ptrdiff_t>(random_.Below(kinds_.size()));
  const StrikeKind kind = *drawn;
  kinds_.erase(drawn);
  return kind;
}

Status Nemesis::Strike(const StrikeKind& kind, NemesisReport& report) {
  if (kind.victims == Victims::kHolder) return PauseAHolder(kind, report);
  if (kind.victims == Victims::kAll && kind.blow != Blow::kRestart)
    return StrikeAllAtOnce(kind, report);
  if (kind.victims == Victims::kAll) {  // as one upgrades a cluster
    for (const std::size_t node : cluster_.present())
      if (Status status = StrikeOne(kind, node, report); !status.ok()) return status;
    return Status::Ok();
  }
  const auto leader = WaitForLeader();
  if (!leader) return {ErrorCode::kTimeout, "nobody leads\n" + cluster_.Logs()};
  if (kind.victims == Victims::kLeader) return StrikeOne(kind, *leader, report);
  std::vector<std::size_t> followers = cluster_.present();
  std::erase(followers, *leader);
  return StrikeOne(kind, followers[random_.Below(followers.size())], report);
}

// The others serve meanwhile, unless a change of members has taken too many of them down.
Status Nemesis::StrikeOne(const StrikeKind& kind, std::size_t victim, NemesisReport& report) {
  const auto leader = WaitForLeader();
  if (!cluster_.IsPresent(victim)) return Status::Ok();  // it has left meanwhile
  const bool clients_move = leader == victim && kind.blow != Blow::kSlowDisk;
  history_.OnStrike(Now(), clients_move);
  if (Status status = striker_.Hit(kind.blow, victim); !status.ok()) return status;
  if (!HasMajority()) return EndOutage(kind, {victim}, report);
  if (Status status = WaitForTheNextGrant(cluster_.name(victim), kind, report); !status.ok())
    return status;
  RunFor(milliseconds{random_.Below(kStrikeMsMax)});
  if (Status status = striker_.Mend(kind.blow, victim); !status.ok()) return status;
  return striker_.WaitUntilServing(victim);
}

Status Nemesis::StrikeAllAtOnce(const StrikeKind& kind, NemesisReport& report) {
  const std::vector<std::size_t> victims = cluster_.present();
  for (const std::size_t node : victims)
    if (Status status = striker_.Hit(kind.blow, node); !status.ok()) return status;
  return EndOutage(kind, victims, report);
}

// Nobody serves until the strike is over. Some last longer than the clients' sessions.
Status Nemesis::EndOutage(const StrikeKind& kind, const std::vector<std::size_t>& victims,
                          NemesisReport& report) {
  const bool outlasts_sessions = random_.Below(4) == 0;
  RunFor(outlasts_sessions ? options_.ttl * 5 / 4 : milliseconds{random_.Below(kStrikeMsMax)});
  history_.OnStrike(Now(), false);
  for (const std::size_t node : victims)
    if (Status status = striker_.Mend(kind.blow, node); !status.ok()) return status;
  const std::string who = victims.size() == 1 ? cluster_.name(victims.front()) : "all";
  if (Status status = WaitForTheNextGrant(who, kind, report); !status.ok()) return status;
  for (const std::size_t node : victims)
    if (Status status = striker_.WaitUntilServing(node); !status.ok()) return status;
  return Status::Ok();
}

// Every other pause, the first one included, lasts until its lock has passed to the others. With
// updaters, each one does.
Status Nemesis::PauseAHolder(const StrikeKind& kind, NemesisReport& report) {
  runtime_.RunUntil([&] { return load_.FindHolder() != nullptr; }, kAnswerTimeMax);
  LoadClient* const holder = load_.FindHolder();
  if (holder == nullptr) return {ErrorCode::kTimeout, "nobody holds a lock"};
  holder->Stop();
  const bool outlasts_session = holders_paused_++ % 2 == 0;
  const int percent = outlasts_session ? 125 : static_cast<int>(random_.Between(1, 100));
  const Instant end = Now() + options_.ttl * percent / 100;
  if (updaters_)
    if (Status status = updaters_->OvertakeAHolder(); !status.ok()) return status;
  RunFor(std::max(end - Now(), Duration{0}));
  history_.OnStrike(Now(), false);
  holder->Continue();
  return WaitForTheNextGrant("c" + std::to_string(holder->number()), kind, report);
}

Status Nemesis::WaitForTheNextGrant(const std::string& node, const StrikeKind& kind,
                                    NemesisReport& report) {
  if (!runtime_.RunUntil([&] { return history_.next_grant().has_value(); }, kAnswerTimeMax))
    return {ErrorCode::kTimeout, "no grant within 20 s of a strike: " + std::string(kind.name) +
                                     " " + node + "\n" + cluster_.Logs()};
  const rig::Strike strike{node, std::string(kind.name), history_.struck_at(),
                           *history_.next_grant()};
  report.next_grant.push_back(strike.next_grant - strike.at);
  history_.Write(strike);
  told_.Write(strike.how + " " + strike.node + ": next grant after " +
              std::to_string((strike.next_grant - strike.at) / milliseconds{1}) + " ms");
  return Status::Ok();
}

Status Nemesis::CalmDown() {
  told_.Flush(seconds{1});
  if (!load_.FinishOperations(seconds{20}) || !load_.CloseSessions(seconds{20}))
    return {ErrorCode::kTimeout, "calls are not answered: " + load_.last_trouble()};
  if (!history_.Finish(Now())) return {ErrorCode::kIo, "cannot write " + options_.history};
  if (!watch_.WaitUntilEqual(seconds{30}))
    return {ErrorCode::kTimeout, "the replicas do not come to the same state"};
  return Status::Ok();
}

// lockcheck is a program of its own, so that a history can be judged again, or by someone else.
Status Judge(const Cluster& cluster, const NemesisOptions& options, NemesisReport& report) {
  constexpr int kWordsMax = 100;
  std::vector<std::string> command{options.lockcheck, "--history", options.history};
  for (const std::string& directory : cluster.data_directories()) {
    command.push_back("--data");
    command.push_back(directory);
  }
  const std::string log = cluster.directory() + "/lockcheck.log";
  auto judge = Process::Start(command, {log});
  if (!judge) return judge.error();
  report.is_sound = judge->Wait() == 0;
  report.verdict = judge->Out();
  const std::size_t counts = report.verdict.rfind("lost operations: ");
  if (counts == std::string::npos) {
    return {ErrorCode::kInternal,
            options.lockcheck + " gave no verdict; is it built? " + report.verdict};
  }
  std::istringstream line(report.verdict.substr(counts));
  line.ignore(kWordsMax, ':') >> report.lost;
  line.ignore(kWordsMax, ':') >> report.double_holders;
  return Status::Ok();
}

}  // namespace

paxos::Result<NemesisReport> RunNemesis(paxos::net::Runtime& runtime, Cluster& cluster,
                                        const NemesisOptions& options) {
  NemesisReport report;
  Status status = Nemesis(runtime, cluster, options).Run(report);
  if (status.ok()) status = cluster.StopAll();
  if (status.ok()) status = Judge(cluster, options, report);
  if (!status.ok()) return status;
  return report;
}

}  // namespace rig
