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
#include "sim/real/os/memory.h"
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
constexpr const char* kFirstClusterFile = "../tmp/cluster.json";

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

bool InstallClusterFile() {
  std::error_code error;
  std::filesystem::copy_file(kFirstClusterFile, kClusterFile,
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

  [[nodiscard]] std::size_t servers() const override { return 3; }
  [[nodiscard]] std::size_t groups() const override { return kLocks; }
  [[nodiscard]] History history() const override { return history_; }

  // ---- servers
  Status Prepare() const override {
    Words words{"genesis", "--out", kFirstClusterFile};
    for (const Server& each : world_.servers)
      words.insert(words.end(), {"--node", each.Description()});
    return RunCommand(words) == 0 ? Status::Ok()
                                  : Status(ErrorCode::kInternal, "genesis has failed");
  }

  [[nodiscard]] int Serve(Server& server) const override {
    if (server.disk == Server::Disk::kFirst) {
      if (!InstallClusterFile()) return ExitCodeOf({ErrorCode::kIo, "no cluster file"});
      const int made = RunCommand(
          {"init", "--cluster", kClusterFile, "--name", server.name(), "--dir", "data", "--again"});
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
                                .ttl = milliseconds{random.Between(1'000, 10'000)}});
      if (!session) continue;
      PaceOf(client).OnAnswer(false);
      while (!world_.is_closing && TakeTurn(client, **session, random)) PaceOf(client).Rest(random);
    }
    world_.clients[client].waits_since[0] = {};
    return Status::Ok();
  }

  void Judge() const override {
    std::optional<Finding> finding = JudgeHistory(history_);
    const OrderVerdict order = JudgeOrder(history_);
    if (!finding) finding = order.finding;
    if (!finding && order.given_up > 0)
      finding = {"INV-20", "the search for an order was given up"};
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

 private:
  [[nodiscard]] ClientPace PaceOf(std::size_t client) const { return {world_, client}; }

  [[nodiscard]] Words Endpoints() const {
    Words all;
    for (const Server& each : world_.servers) all.push_back(each.ClientAddress());
    return all;
  }

  // Takes a lock, holds it and gives it back, or only looks at it. False: the session is lost.
  bool TakeTurn(std::size_t client, locks::Session& session, Random& random) const {
    const std::size_t lock = random.Below(kLocks);
    const std::string name = "lock" + std::to_string(lock);
    const bool is_question = PaceOf(client).DrawIsQuestion(random);
    const Time asked = World::now();
    PaceOf(client).OnAsking(is_question);
    if (is_question) {
      const locks::Query query = locks::GetLock{name};
      const std::size_t deal = Begin(client, locks::ReadRequest{query});
      const Result<locks::ReadResult> read = session.ReadIndexed(query);
      if (read) End(client, deal, *read);
      return read.has_value();
    }
    const locks::OwnerId owner = session.NewOwner();
    const auto mode = random.Chance(1, 3) ? locks::AcquireMode::kTry : locks::AcquireMode::kWait;
    const locks::CallResult taken = Call(client, session, locks::Acquire{name, owner, mode});
    const auto* const granted = std::get_if<locks::Granted>(&taken);
    if (const auto* const error = std::get_if<locks::CallError>(&taken))
      return error->why == CallFailure::kTimedOut;
    if (granted == nullptr) return true;
    world_.groups[lock].called_at = std::max(world_.groups[lock].called_at, asked);
    Hold(session, {client, name, granted->token.value()}, random);
    PaceOf(client).OnAsking(false);
    return std::holds_alternative<locks::Released>(
        Call(client, session, locks::Release{name, owner, granted->token}));
  }

  // The client believes for as long as the session says that its locks are valid. That may be over
  // when the grant arrives.
  void Hold(locks::Session& session, Belief belief, Random& random) const {
    belief.begin = belief.end = World::now();
    if (session.remaining() <= Duration{}) return;
    std::size_t place = 0;
    {
      const os::InKernel in_kernel;
      place = history_.beliefs.size();
      history_.beliefs.push_back(belief);
    }
    for (const Time until = belief.begin + LogUniform(random, milliseconds{1}, seconds{3});
         World::now() < until; std::this_thread::sleep_for(milliseconds{25})) {
      const Time before = World::now();
      if (session.remaining() > Duration{}) history_.beliefs[place].end = before;
    }
  }

  locks::CallResult Call(std::size_t client, locks::Session& session,
                         const locks::Operation& operation) const {
    locks::CallRequest request;
    request.session = session.id();
    request.operation = operation;
    const std::size_t deal = Begin(client, request);
    locks::CallResult result = session.Call(operation, {.timeout = seconds{3}});
    End(client, deal, result);
    return result;
  }

  std::size_t Begin(std::size_t client, const locks::RequestBody& request) const {
    const os::InKernel in_kernel;
    Deal& deal = history_.deals.emplace_back(*DealOf(request));
    deal.client = client;
    deal.invoked = World::now();
    return history_.deals.size() - 1;
  }

  void End(std::size_t client, std::size_t place, const locks::CallResult& result) const {
    Deal& deal = history_.deals[place];
    deal.returned = World::now();
    NoteResult(result, deal);
    if (std::holds_alternative<locks::CallError>(result)) return;
    const bool is_read = deal.deed == Deed::kGet;
    PaceOf(client).OnAnswer(is_read);
    ++(is_read ? world_.counts.answers : world_.counts.calls);
  }

  World& world_;
  mutable History history_;
};

}  // namespace

std::unique_ptr<Deployment> MakeLockServers(World& world) {
  return std::make_unique<LockServers>(world);
}

}  // namespace paxos::sim::real
