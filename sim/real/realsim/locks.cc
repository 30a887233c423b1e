#include "sim/real/realsim/locks.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <thread>

#include "lockservice/client/client_io.h"
#include "lockservice/client/members/verdicts_io.h"
#include "lockservice/client/members_io.h"
#include "lockservice/client/session_io.h"
#include "lockservice/lockd/lockd.h"
#include "sim/locks/deal.h"
#include "sim/locks/order.h"
#include "sim/real/client_pace.h"
#include "sim/real/disasters.h"
#include "sim/real/os/memory.h"
#include "sim/real/realsim/lock_instances.h"
#include "sim/real/supervisor.h"
#include "sim/real/verdict_judge.h"

namespace paxos::sim::real {
namespace {

namespace locks = lockservice;
using Words = std::vector<std::string>;

// Each counts as a group, so that each must be granted after the faults. Clients wait for the
// first.
constexpr std::size_t kLocks = 2;
constexpr const char* kClusterFile = "cluster.json";
constexpr milliseconds kTtlMax{10'000};
// With what a server adds for its clock, and then with what `lockd restore` adds.
constexpr const char* kLongestTtl = "11s";
constexpr Duration kSessionsEnd = seconds{12};

std::string ClusterFileOf(std::size_t instance) {
  return "../tmp/cluster" + std::to_string(instance) + ".json";
}

// The instance for which the cluster file of the newest one was made.
std::size_t InstanceOfClusterFile(const World& world) {
  std::size_t instance = world.instance();
  while (instance > 0 && world.disasters[instance - 1].reuses_cluster_file) --instance;
  return instance;
}

std::string BackupIn(const std::string& folder) { return folder + "/locks.backup"; }

[[noreturn]] void BeLockd(Words words) {
  std::string name = "lockd";
  std::vector<char*> argv{name.data()};
  for (std::string& word : words) argv.push_back(word.data());
  std::exit(locks::RunLockd(static_cast<int>(argv.size()), argv.data()));
}

// In a process of its own. Returns the exit code.
int RunCommand(const Words& words) {
  const int child = ::fork();
  if (child == 0) BeLockd(words);
  int status = 0;
  ::waitpid(child, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : static_cast<int>(locks::ExitCode::kBug);
}

bool SyncPath(const char* path) {
  const int fd = ::open(path, O_RDONLY);
  const bool is_synced = ::fsync(fd) == 0;
  ::close(fd);
  return fd >= 0 && is_synced;
}

bool InstallClusterFile(std::size_t instance) {
  std::error_code error;
  std::filesystem::copy_file(ClusterFileOf(instance), kClusterFile,
                             std::filesystem::copy_options::overwrite_existing, error);
  return !error && SyncPath(kClusterFile) && SyncPath(".");
}

// A client that knows one server.
class Monitor final : private locks::ClientEvents {
 public:
  explicit Monitor(const Server& server)
      : loop_(runtime_, {.endpoints = {server.ClientAddress()}, .learns_endpoints = false}, *this) {
  }

  Result<ServerVerdict> Ask() {
    result_.reset();
    loop_.client().Status(net::Now(), seconds{3});
    runtime_.RunUntil([this] { return result_.has_value(); }, seconds{5});
    const auto* status = result_ ? std::get_if<locks::StatusResult>(&*result_) : nullptr;
    if (status != nullptr && status->verdict) return *status->verdict;
    return Status(ErrorCode::kUnavailable, loop_.last_trouble());
  }

 private:
  void OnCompletion(const locks::Completion& completion) override { result_ = completion.result; }

  net::Runtime runtime_;
  std::optional<locks::CallResult> result_;
  locks::ClientLoop loop_;
};

class LockServers final : public Deployment {
 public:
  explicit LockServers(World& world) : world_(world) {}

  [[nodiscard]] std::size_t servers() const override { return world_.voters(); }
  [[nodiscard]] std::size_t groups() const override { return kLocks; }
  [[nodiscard]] History history() const override { return history_; }

  // ---- servers
  Status Prepare() const override { return MakeClusterFile(0, {}); }

  [[nodiscard]] int Serve(Server& server) const override {
    if (server.disk == Server::Disk::kFirst) {
      if (!InstallClusterFile(InstanceOfClusterFile(world_)))
        return ExitCodeOf({ErrorCode::kIo, "no cluster file"});
      const int made = RunCommand(WordsForFirstDisk(server));
      if (made != 0 && made != static_cast<int>(locks::ExitCode::kConflict)) return made;
      server.disk = Server::Disk::kInUse;
    }
    server.is_ready = true;  // lockd says more only to its clients
    Words words{"run"};
    if (server.disk == Server::Disk::kNew)
      words = {"join", "--replace", server.name(), "--endpoints", world_.Endpoints()};
    else if (server.new_disks == 0)
      words = {"run", "--cluster", kClusterFile};
    words.insert(words.end(), {"--dir", "data", "--insecure", "--listen-peer", "0.0.0.0:7101",
                               "--listen-client", "0.0.0.0:7201"});
    if (world_.plan.classes.Has(FaultClass::kReadLeases))
      words.insert(words.end(), {"--read-lease", "250ms"});
    if (world_.has_small_ports)
      words.insert(words.end(), {"--clients-max", std::to_string(kClientsOfASmallPort)});
    BeLockd(words);
  }

  // ---- clients
  Status RunClient(std::size_t client) const override {
    Random random = world_.plan.chance.Of(Subject::kClient, static_cast<std::uint64_t>(::getpid()));
    while (!world_.is_closing) {
      PaceOf(client).OnAsking(false);
      const auto session =
          locks::Session::Open({.client = {.endpoints = Endpoints()},
                                .ttl = milliseconds{random.Between(1'000, kTtlMax.count())}});
      if (!session) continue;
      PaceOf(client).OnAnswer(false);
      const User user{client, **session, world_.instance()};
      while (!world_.is_closing && TakeTurn(user, random)) PaceOf(client).Rest(random);
    }
    world_.clients[client].waits_since[0] = {};
    return Status::Ok();
  }

  void Judge() const override {
    std::optional<Finding> finding = JudgeHistory(history_);
    // Each instance has sessions of its own, whose ids may repeat.
    for (std::size_t instance = 0; !finding && instance <= world_.instance(); ++instance) {
      History own;
      for (std::size_t i = 0; i < history_.deals.size(); ++i)
        if (instances_[i] == instance) own.deals.push_back(history_.deals[i]);
      const OrderVerdict order = JudgeOrder(own);
      finding = order.finding;
      if (!finding && order.given_up > 0)
        finding = {"INV-20", "the search for an order was given up"};
    }
    if (finding) world_.Fail(finding->tag, finding->what);
  }

  // ---- the operator
  std::vector<Command> CommandsOf(const Fault& fault) override {
    if (fault.what != FaultClass::kHandover) return {};
    const auto hand_over = [this] {
      const auto done = locks::HandOver({.endpoints = Endpoints(), .timeout = seconds{10}}, {});
      if (done && done->answer.state == ChangeState::kDone) ++world_.counts.handovers;
      return done ? Status::Ok() : done.error();
    };
    return {{"handover", hand_over, true}};
  }

  Status CheckReady() const override {
    const auto asked = locks::AskLeaderForMembers({.endpoints = Endpoints()});
    if (!asked) return asked.error();
    for (const MemberStatus& each : asked->members.members) {
      if (!each.health || !each.health->is_ready || each.member.role != MemberRole::kVoter)
        return {ErrorCode::kUnavailable, TitleOf(each.member) + " is no ready voter"};
    }
    for (const auto& [node, verdict] : locks::detail::AskVerdicts({}, *asked)) {
      if (!verdict.reason.empty())
        return {ErrorCode::kUnavailable, "node " + ShortText(node) + " is " + Describe(verdict)};
    }
    return Status::Ok();
  }

  Result<Visit> VisitServer(const Server& server) const override {
    const auto monitor = std::make_shared<Monitor>(server);
    if (const Result<ServerVerdict> first = monitor->Ask(); !first) return first.error();
    return Visit{[monitor] { return monitor->Ask(); }};
  }

  // The lock judges see each difference that matters.
  Status Verify() const override { return Status::Ok(); }

  // ---- disasters
  // A session is given up when its TTL is over.
  [[nodiscard]] Duration TimeToNotice() const override { return kSessionsEnd; }

  Status BackUpAll(const std::string& folder) const override {
    return SaveState(world_, BackupIn(folder));
  }

  Status Rescue(const Disaster& disaster) const override {
    if (!disaster.is_hurried)
      std::this_thread::sleep_for(disaster.struck + kSessionsEnd - World::now());
    const Remains remains = RemainsOf(world_, disaster, "data");
    keeps_until_ = remains.keeps_until;
    if (disaster.remedy != Disaster::Remedy::kSalvage) return Status::Ok();
    Words words{"salvage", "--out", BackupIn(disaster.folder)};
    for (const std::string& source : remains.SourcesWith(BackupIn(disaster.backup.folder)))
      words.insert(words.end(), {"--from", source});
    if (remains.may_be_damaged) words.emplace_back("--accept-loss");
    return RunCommand(words) == 0 ? Status::Ok()
                                  : Status(ErrorCode::kDamaged, "salvage has failed");
  }

  Status PrepareAgain(const Disaster& disaster) const override {
    if (disaster.reuses_cluster_file) {
      world_.Hit(RealMark::kClusterFileReused);
      return Status::Ok();
    }
    if (disaster.remedy == Disaster::Remedy::kAnew)
      return MakeClusterFile(disaster.instance + 1, {});
    return MakeClusterFile(disaster.instance + 1, {"--from", BackupIn(disaster.folder)});
  }

  // The servers found the cluster, and the operator looks which values it has.
  Status FoundAgain(const Disaster& /*disaster*/) const override {
    const auto observer = locks::Observer::Open({.client = {.endpoints = Endpoints()}});
    return observer ? outlived_.CheckValues(**observer, keeps_until_) : observer.error();
  }

 private:
  struct User {
    std::size_t client = 0;
    locks::Session& session;
    std::size_t instance = 0;  // that has opened the session
  };

  Status MakeClusterFile(std::size_t instance, Words words) const {
    words.insert(words.begin(), {"genesis", "--out", ClusterFileOf(instance)});
    for (const Server& each : world_.servers)
      words.insert(words.end(), {"--node", each.Description()});
    return RunCommand(words) == 0 ? Status::Ok()
                                  : Status(ErrorCode::kInternal, "genesis has failed");
  }

  [[nodiscard]] Words WordsForFirstDisk(const Server& server) const {
    Words words{"init",        "--cluster", kClusterFile, "--name",
                server.name(), "--dir",     "data",       "--again"};
    const Disaster* const origin = world_.origin();
    if (origin == nullptr || origin->remedy == Disaster::Remedy::kAnew) return words;
    words.front() = "restore";
    const std::string stopped = std::to_string((World::now() - origin->struck) / seconds{1}) + "s";
    words.insert(words.end(), {"--from", BackupIn(origin->folder), "--stopped-for", stopped,
                               "--longest-ttl", kLongestTtl});
    return words;
  }

  [[nodiscard]] ClientPace PaceOf(std::size_t client) const { return {world_, client}; }

  [[nodiscard]] Words Endpoints() const {
    Words all;
    for (const Server& each : world_.servers) all.push_back(each.ClientAddress());
    return all;
  }

  // Takes a lock, holds it and gives it back, or only looks at it. False: the session is lost.
  bool TakeTurn(const User& user, Random& random) const {
    const std::size_t client = user.client;
    const std::size_t lock = random.Below(kLocks);
    const std::string name = "lock" + std::to_string(lock);
    const bool is_question = PaceOf(client).DrawIsQuestion(random);
    const Time asked = World::now();
    PaceOf(client).OnAsking(is_question);
    if (is_question) return Read(user, locks::GetLock{name}).has_value();
    const locks::OwnerId owner = user.session.NewOwner();
    const auto mode = random.Chance(1, 3) ? locks::Queueing::kTry : locks::Queueing::kWait;
    const locks::CallResult taken = Call(user, locks::Acquire{name, owner, mode});
    const auto* const granted = std::get_if<locks::Granted>(&taken);
    if (const auto* const error = std::get_if<locks::CallError>(&taken))
      return error->why == CallFailure::kTimedOut;
    if (granted == nullptr) return true;
    world_.groups[lock].called_at = std::max(world_.groups[lock].called_at, asked);
    if (world_.has_disasters) outlived_.OnGranted(user.session, user.instance, granted->token);
    Hold(user, {client, name, granted->token.value()}, random);
    PaceOf(client).OnAsking(false);
    return std::holds_alternative<locks::Released>(
        Call(user, locks::Release{name, owner, granted->token}));
  }

  // The client believes for as long as the session says that its locks are valid. That may be over
  // when the grant arrives. Nothing can end a belief that a hurried operator has not waited for.
  void Hold(const User& user, Belief belief, Random& random) const {
    locks::Session& session = user.session;
    const auto is_overtaken = [&] {
      return user.instance < world_.instance() && world_.disasters[user.instance].is_hurried;
    };
    belief.begin = belief.end = World::now();
    if (session.remaining() <= Duration{} || is_overtaken()) return;
    std::size_t place = 0;
    {
      const os::InKernel in_kernel;
      place = history_.beliefs.size();
      history_.beliefs.push_back(belief);
    }
    for (const Time until = belief.begin + LogUniform(random, milliseconds{1}, seconds{3});
         World::now() < until; std::this_thread::sleep_for(milliseconds{25})) {
      const Time before = World::now();
      if (session.remaining() > Duration{} && !is_overtaken()) history_.beliefs[place].end = before;
      CheckIsNotRenewed(user);
    }
  }

  void CheckIsNotRenewed(const User& user) const {
    if (user.instance == world_.instance()) return;
    const Duration left = user.session.remaining();
    if (left > Duration{} &&
        World::now() + left > world_.disasters[user.instance].struck + kSessionsEnd)
      world_.Fail("OUTLIVED", "a session was renewed after the end of its instance");
  }

  Result<locks::ReadResult> Read(const User& user, const locks::Query& query) const {
    const std::size_t deal = Begin(user, locks::ReadRequest{query});
    Result<locks::ReadResult> read = user.session.ReadIndexed(query);
    if (read) End(user, deal, *read);
    return read;
  }

  locks::CallResult Call(const User& user, const locks::Operation& operation) const {
    locks::CallRequest request;
    request.session = user.session.id();
    request.operation = operation;
    const std::size_t deal = Begin(user, request);
    locks::CallResult result = user.session.Call(operation, {.timeout = seconds{3}});
    End(user, deal, result);
    return result;
  }

  std::size_t Begin(const User& user, const locks::RequestBody& request) const {
    const os::InKernel in_kernel;
    instances_.push_back(user.instance);
    Deal& deal = history_.deals.emplace_back(*DealOf(request));
    deal.client = user.client;
    deal.invoked = World::now();
    return history_.deals.size() - 1;
  }

  void End(const User& user, std::size_t place, const locks::CallResult& result) const {
    Deal& deal = history_.deals[place];
    deal.returned = World::now();
    NoteResult(result, deal);
    if (std::holds_alternative<locks::CallError>(result)) return;
    const bool is_read = deal.deed == Deed::kGet;
    // A read needs no session, and its client is told by a counter that the cluster is another.
    if (user.instance != world_.instance() && (!is_read || user.session.cluster_changes() == 0))
      world_.Fail("OUTLIVED", "a session of an earlier instance is served: " + ToText(deal));
    instances_[place] = world_.instance();
    PaceOf(user.client).OnAnswer(is_read);
    ++(is_read ? world_.counts.answers : world_.counts.calls);
  }

  World& world_;
  mutable History history_;
  mutable std::vector<std::size_t>
      instances_;  // of each deal: that has answered it, or else has its session
  mutable LockInstances outlived_{world_};
  mutable Time keeps_until_{};  // Remains::keeps_until of the last disaster
};

}  // namespace

std::unique_ptr<Deployment> MakeLockServers(World& world) {
  return std::make_unique<LockServers>(world);
}

}  // namespace paxos::sim::real
