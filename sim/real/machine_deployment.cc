#include "sim/real/machine_deployment.h"

#include <unistd.h>

#include <array>
#include <latch>
#include <thread>

#include "net/service/certificates.h"
#include "net/service/names.h"
#include "quorate/admin.h"
#include "sim/audit/mistakes.h"
#include "sim/machine/folders.h"
#include "sim/real/client_pace.h"
#include "sim/real/observed_machine.h"
#include "sim/real/supervisor.h"

namespace paxos::sim::real {
namespace {

constexpr std::size_t kVoters = 3;

}  // namespace

void MachineDeployment::LogToTrace(service::Severity severity, const std::string& line) {
  constexpr std::array kWords = {"", "warning: ", "error: "};
  World::Say(kWords.at(static_cast<std::size_t>(severity)) + line);
}

MachineDeployment::MachineDeployment(World& world, MachineTest<> test, std::size_t groups)
    : world_(world),
      has_tls_(world.plan.chance.Of(Subject::kSwarm, 100).Chance(1, 12)),
      test_(std::move(test)) {
  world.has_two_versions = test_.former.make != nullptr;
  for (std::size_t i = 0; i < groups; ++i) judges_.emplace_back(world, i, test_);
}

// ---- options ------------------------------------------------------------------------------------

std::string MachineDeployment::FolderOfCertificate(const std::string& holder) const {
  return has_tls_ ? "../etc/" + holder : "";
}

Random MachineDeployment::DrawsOfProcess(std::uint64_t stream) const {
  return world_.plan.chance.Of(Subject::kClient, static_cast<std::uint64_t>(::getpid()), stream);
}

std::unique_ptr<ServiceMachine> MachineDeployment::MakeMachine(const Server& server,
                                                               std::size_t group) const {
  return Observed(MakeUnwatchedMachine(server), judges_.at(group));
}

std::unique_ptr<ServiceMachine> MachineDeployment::MakeUnwatchedMachine(
    const Server& server) const {
  return server.runs == detail::ProgramVersion::kNew ? test_.make() : test_.former.make();
}

// Sizes are small, so that a short run fills them.
service::ServiceOptions MachineDeployment::DrawServiceOptions(const Server& server) const {
  const FaultClasses& classes = world_.plan.classes;
  Random random = world_.plan.chance.Of(Subject::kSwarm, 101);
  service::ServiceOptions options;
  options.machine_level =
      server.runs == detail::ProgramVersion::kNew ? test_.level : test_.former.level;
  options.has_standby_thread = random.Chance(3, 4);
  options.storage.free_bytes_min = 1 << 20;
  options.storage.write_buffer_bytes = LogUniform(random, 64 << 10, 1 << 20);
  options.storage.log_step_bytes = random.Below(3) * (32 << 10);
  options.storage.check_interval = seconds{random.Between(5, 60)};
  ReplicaOptions& replica = options.tuning.replica;
  replica.checkpoint_commands = LogUniform(random, 8, 1024);
  if (classes.Has(FaultClass::kSnapshots)) {
    replica.snapshot_log_bytes = LogUniform(random, 4 << 10, 256 << 10);
    replica.covered_log_bytes = LogUniform(random, 1 << 10, 64 << 10);
    replica.snapshot_part_bytes = LogUniform(random, 4 << 10, 512 << 10);
  }
  if (classes.Has(FaultClass::kTinyKnobs))
    replica.tail_bytes_max = LogUniform(random, 1 << 10, 1 << 20);
  if (classes.Has(FaultClass::kReadLeases)) options.read_lease = milliseconds{250};
  return options;
}

service::ClientOptions MachineDeployment::OptionsOfUser(const std::string& user) const {
  return {.servers = world_.Endpoints(), .tls = FolderOfCertificate(user), .log = LogToTrace};
}

// ---- servers ------------------------------------------------------------------------------------

void MachineDeployment::OnVerdicts(Server& server,
                                   const std::map<std::string, ServerVerdict>& verdicts) const {
  server.is_ready = true;
  for (const auto& [group, verdict] : verdicts) {
    server.is_ready = server.is_ready && verdict.state == ServerState::kServing;
    const bool has_failed = verdict.state == ServerState::kFailed;
    const bool is_wrong =
        verdict.state == ServerState::kForked || verdict.state == ServerState::kDiffering;
    if (!is_wrong && (!has_failed || server.is_damaged || server.is_stopping)) continue;
    if (has_failed && MayEndFor(server, verdict.reason))
      world_.Hit(RealMark::kEndedByDisk);
    else if (is_wrong || !WentBackTooLate(world_, server, verdict.reason))
      world_.Fail("ENDED", "no fault explains why the replica of " + group + " on " +
                               server.name() + " is " + Describe(verdict));
  }
}

// ---- clients ------------------------------------------------------------------------------------

std::string MachineDeployment::Draw(bool is_question, Random& random) const try {
  return is_question ? test_.draw_question(random) : test_.draw_call(random);
} catch (...) {
  world_.Fail("TEST-THROWS", std::string(is_question ? "draw_question" : "draw_call") + " throws " +
                                 TextOfException());
  throw;
}

void MachineDeployment::Send(service::Client& client, std::size_t group, bool is_question,
                             Random& random, const std::function<void(bool)>& on_end) const {
  CallJudge& judge = judges_[group];
  if (is_question) {
    const std::string question = Draw(true, random);
    const CallJudge::Id id = judge.OnSent(Payload::kQuestion, question);
    return client.Ask(question, [&judge, id, on_end](const Result<std::string>& answer) {
      on_end(judge.OnAnswer(id, answer));
    });
  }
  const std::string call = Draw(false, random);
  const CallJudge::Id id = judge.OnSent(Payload::kCall, call);
  const auto on_reply = [&judge, id, on_end](const Result<std::string>& reply) {
    on_end(judge.OnReply(id, reply));
  };
  if (random.Chance(3, 4))
    client.Call(WithId(call, id), on_reply);
  else
    client.Call(WithId(call, id), LogUniform(random, milliseconds{5}, seconds{5}), on_reply);
}

void MachineDeployment::KeepAsking(std::size_t client,
                                   const std::vector<service::Client*>& clients) const {
  std::vector<std::jthread> threads;
  threads.reserve(clients.size());
  for (std::size_t group = 0; group < clients.size(); ++group) {
    threads.emplace_back([this, client, group, &clients] {
      const ClientPace pace{.world = world_, .client = client, .group = group};
      for (Random random = DrawsOfProcess(group); !world_.is_closing;) {
        const auto burst =
            static_cast<std::ptrdiff_t>(random.Chance(1, 8) ? random.Between(2, 8) : 1);
        const auto under_way = std::make_shared<std::latch>(burst);
        for (std::ptrdiff_t i = 0; i < burst; ++i) {
          const bool is_question = has_questions() && pace.DrawIsQuestion(random);
          pace.OnAsking(is_question);
          Send(*clients[group], group, is_question, random, [=](bool is_served) {
            if (is_served) pace.OnAnswer(is_question);
            under_way->count_down();
          });
        }
        under_way->wait();
        pace.Rest(random);
      }
    });
  }
}

MachineTest<> MachineDeployment::OpenedTest() const {
  MachineTest<> test = test_;
  test.make = detail::Opening(test.make);
  if (test.former.make) test.former.make = detail::Opening(test.former.make);
  return test;
}

void MachineDeployment::Judge() const {
  const MachineTest<> test = OpenedTest();
  for (const CallJudge& judge : judges_) judge.Replay(test);
}

Status MachineDeployment::FindContradiction() const {
  const MachineTest<> test = OpenedTest();
  for (const CallJudge& judge : judges_)
    if (Status found = judge.FindContradiction(test); !found.ok()) return found;
  return Status::Ok();
}

// ---- the operator -------------------------------------------------------------------------------

Status MachineDeployment::AsAdmin(const AdminWork& work) const {
  const auto admin = service::AdminClient::Make(OptionsOfUser(service::kAdminUser));
  return admin ? work(**admin) : admin.error();
}

Status MachineDeployment::AsAdminIn(std::size_t group, const GroupWork& work) const {
  return AsAdmin([&](service::AdminClient& admin) {
    const Result<service::Survey> survey = admin.TakeSurvey();
    const auto options = survey ? admin.OptionsOf(*survey, NameOf(group)) : survey.error();
    return options ? work(*options) : options.error();
  });
}

std::vector<Command> MachineDeployment::CommandsOf(const Fault& fault) {
  const std::size_t group = fault.Pick(0, groups());
  if (fault.what == FaultClass::kSnapshots && fault.Pick(1, 2) == 0)
    return {{"verify " + NameOf(group), [this, group] { return VerifyGroup(group); }, true}};
  if (fault.what == FaultClass::kSnapshots)
    return {{"backup " + NameOf(group), [this, group] { return BackUp(group); }, true}};
  const std::string to = world_.servers[VictimOf(fault, servers())].name();
  const auto hand_over = [this, group, to](service::AdminClient& admin) {
    const Result<std::string> done = admin.HandOver(NameOf(group), to);
    if (done) ++world_.counts.handovers;
    return StatusOf(done);
  };
  return {{"handover " + NameOf(group) + " " + to, [=, this] { return AsAdmin(hand_over); }, true}};
}

Status MachineDeployment::CheckReady() const {
  return AsAdmin([this](service::AdminClient& admin) {
    const Result<service::Survey> survey = admin.TakeSurvey();
    return survey ? CheckReady(*survey) : survey.error();
  });
}

Status MachineDeployment::CheckReady(const service::Survey& survey) const {
  if (!survey.mismatches.empty()) return survey.mismatches.begin()->second.status;
  for (const service::HostInfo& host : survey.hosts) {
    if (!host.trouble.ok()) return host.trouble.Annotate(host.address);
    for (const service::ReplicaInfo& replica : host.replicas) {
      if (replica.verdict.state == ServerState::kServing && replica.verdict.reason.empty())
        continue;
      return {ErrorCode::kUnavailable,
              replica.group + " on " + host.self.name + " is " + Describe(replica.verdict)};
    }
  }
  for (std::size_t i = 0; i < groups(); ++i) {
    const auto group = survey.groups.find(NameOf(i));
    if (group == survey.groups.end() || group->second.ready_voters != kVoters ||
        group->second.members.members.size() != kVoters)
      return {ErrorCode::kUnavailable, NameOf(i) + " does not have three ready voters"};
  }
  return Status::Ok();
}

Result<Visit> MachineDeployment::VisitServer(const Server& server) const {
  service::ClientOptions options = OptionsOfUser("user");
  options.servers = server.ClientAddress();
  options.timeout = seconds{3};
  Status refusal;
  for (std::size_t group = 0; group < groups(); ++group) {
    options.cluster = NameOf(group);
    auto made = service::Client::Make(options);
    if (!made) return made.error();
    const auto ask = [client = std::shared_ptr(*std::move(made)),
                      &server]() -> Result<ServerVerdict> {
      const Result<NodeStatus> status = client->AskForStatus().get();
      if (!status) return status.error();
      if (status->health.name == server.name()) return status->verdict;
      return Status(ErrorCode::kUnavailable, "the client has gone to " + status->health.name);
    };
    refusal = StatusOf(ask());
    if (refusal.ok())
      return Visit{ask, service::ClusterIdOf(NameOf(group)), FolderOfCertificate(HolderOf(server)),
                   FolderOfCertificate("ca")};
  }
  return refusal;
}

Status MachineDeployment::HoldLevel() const {
  return AsAdmin([this](service::AdminClient& admin) { return ForAll(admin.HoldLevel()); });
}

Status MachineDeployment::ReleaseLevel() const {
  return AsAdmin([this](service::AdminClient& admin) { return ForAll(admin.ReleaseLevel()); });
}

Status MachineDeployment::ForAll(const Result<service::AdminClient::Names>& done) const {
  if (!done || done->size() >= groups()) return StatusOf(done);
  return {ErrorCode::kUnavailable, "some group was not found"};
}

Status MachineDeployment::Verify() const {
  for (std::size_t group = 0; group < groups(); ++group)
    if (Status verified = VerifyGroup(group); !verified.ok()) return verified;
  return Status::Ok();
}

Status MachineDeployment::VerifyGroup(std::size_t group) const {
  if (!test_.compares_snapshots || !test_.make()->HasEqualSnapshots()) return Status::Ok();
  return AsAdminIn(group, [&](const service::ClientOptions& options) {
    const Result<StateComparison> compared = service::Verify(options);
    if (!compared && compared.error().reason() == ErrorReason::kNotComparable) return Status::Ok();
    if (!compared || compared->AreAllSame()) return StatusOf(compared);
    if (!compared->Complaint().empty())
      world_.Fail("DIFFERS", "in " + NameOf(group) + ", " + compared->Complaint());
    return Status(ErrorCode::kUnavailable, Describe(*compared));
  });
}

Status MachineDeployment::BackUp(std::size_t group) const {
  return AsAdminIn(group, [this](const service::ClientOptions& options) {
    if (const auto saved = service::Backup(options, "backup"); !saved) return saved.error();
    const Status checked =
        StatusOf(service::CheckBackup("backup", test_.make(), {.machine_level = test_.level}));
    if (!checked.ok()) world_.Fail("BACKUP", "a new backup is not whole: " + checked.message());
    return checked;
  });
}

}  // namespace paxos::sim::real
