#include "sim/real/machine_deployment.h"

#include <unistd.h>

#include <array>
#include <filesystem>
#include <latch>
#include <thread>

#include "net/service/certificates.h"
#include "quorate/admin.h"
#include "service/common/names.h"
#include "sim/audit/mistakes.h"
#include "sim/machine/folders.h"
#include "sim/real/client_pace.h"
#include "sim/real/observed_machine.h"
#include "sim/real/supervisor.h"

namespace paxos::sim::real {
namespace {

constexpr std::size_t kSubscribingClients = 2;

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
  for (std::size_t i = 0; world.has_disasters && i < groups; ++i) fences_.emplace_back(world);
  const bool has_subscribers =
      world.has_disasters ||
      (world.is_plain() && world.plan.chance.Of(Subject::kSwarm, 111).Chance(1, 2));
  for (std::size_t i = 0; has_subscribers && i < groups * kSubscribingClients; ++i)
    subscribers_.emplace_back(world, judges_[i / kSubscribingClients], i % kSubscribingClients > 0);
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
  return Observed(MakeUnwatchedMachine(server), &judges_.at(group), has_subscribers());
}

std::unique_ptr<ServiceMachine> MachineDeployment::MakeLeftMachine() const {
  return Observed(test_.make(), nullptr, has_subscribers());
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

void MachineDeployment::WatchFences(std::size_t group, service::ServiceOptions& options) const {
  if (!world_.has_disasters) return;
  options.on_lead = [this, group](std::optional<std::uint64_t> fence) {
    if (fence)
      fences_[group].OnGiven(world_.instance(), world_.InGroup(group) + "the fence", *fence);
  };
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

// A server may answer without a majority, so this does not show that the group serves.
void MachineDeployment::AskLocal(service::Client& client, CallJudge& judge, Random& random) const {
  const std::string question = Draw(true, random);
  std::optional<Duration> max_age;
  if (random.Chance(1, 2)) max_age = LogUniform(random, milliseconds{1}, seconds{2});
  const CallJudge::Id id = judge.OnSent(Payload::kQuestion, question);
  client.AskLocal(question, max_age,
                  [&judge, id, max_age](const Result<service::LocalAnswer>& answer) {
                    if (answer) judge.OnLocalAnswer(id, max_age, *answer);
                  });
}

void MachineDeployment::Send(service::Client& client, std::size_t group, bool is_question,
                             Random& random, const OnEnd& on_end) const {
  CallJudge& judge = judges_[group];
  if (is_question) {
    if (world_.is_plain() && random.Chance(1, 3)) AskLocal(client, judge, random);
    const std::string question = Draw(true, random);
    const CallJudge::Id id = judge.OnSent(Payload::kQuestion, question);
    return client.Ask(question, [&judge, id, on_end](const Result<std::string>& answer) {
      on_end(StatusOf(answer), judge.OnAnswer(id, answer));
    });
  }
  const std::string call = Draw(false, random);
  const CallJudge::Id id = judge.OnSent(Payload::kCall, call);
  const auto on_reply = [&judge, id, on_end](const Result<std::string>& reply) {
    on_end(StatusOf(reply), judge.OnReply(id, reply));
  };
  if (random.Chance(3, 4))
    client.Call(WithId(call, id), on_reply);
  else
    client.Call(WithId(call, id), LogUniform(random, milliseconds{5}, seconds{5}), on_reply);
}

void MachineDeployment::KeepAsking(std::size_t client, const OptionsOfGroup& options_of) const {
  std::vector<std::jthread> threads;
  for (std::size_t group = 0; group < groups(); ++group) {
    const LastingClient::Options options = std::bind_front(options_of, group);
    threads.emplace_back([=, this] {
      LastingClient lasting(world_, options);
      KeepAsking({.world = world_, .client = client, .group = group}, lasting);
    });
    if (!has_subscribers() || client >= kSubscribingClients) continue;
    threads.emplace_back([=, this] {
      subscribers_[group * kSubscribingClients + client].Run(options,
                                                             DrawsOfProcess(groups() + group));
    });
  }
}

void MachineDeployment::KeepAsking(const ClientPace& pace, LastingClient& client) const {
  for (Random random = DrawsOfProcess(pace.group); !world_.is_closing; pace.Rest(random)) {
    service::Client* const connected = client.Get();
    if (connected == nullptr) return;
    if (!client.WasServed()) pace.OnNewClient();
    const auto burst = static_cast<std::ptrdiff_t>(random.Chance(1, 8) ? random.Between(2, 8) : 1);
    const auto under_way = std::make_shared<std::latch>(burst);
    const auto on_end = [=, &client](bool is_question, const Status& status, bool is_served) {
      client.OnEnd(status);
      if (status.code() == ErrorCode::kForeign)
        pace.OnToldOfAnother(is_question);
      else if (is_served)
        pace.OnAnswer(is_question);
      under_way->count_down();
    };
    for (std::ptrdiff_t i = 0; i < burst; ++i) {
      const bool is_question = has_questions() && pace.DrawIsQuestion(random);
      pace.OnAsking(is_question);
      Send(*connected, pace.group, is_question, random, std::bind_front(on_end, is_question));
    }
    under_way->wait();
  }
}

bool MachineDeployment::HaveAllHeardSince(Time time) const {
  return std::ranges::all_of(subscribers_,
                             [time](const Subscriber& each) { return each.heard_at() > time; });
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
    if (group == survey.groups.end() || group->second.ready_voters != world_.voters() ||
        group->second.members.members.size() != world_.members())
      return {ErrorCode::kUnavailable, NameOf(i) + " lacks a ready voter, or has too many members"};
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
    // Only the second read opens the connection that stays at a read replica.
    if (refusal.ok() && server.is_read_replica) refusal = StatusOf(ask());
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

// ---- disasters ----------------------------------------------------------------------------------

Status MachineDeployment::BackUpAll(const std::string& folder) const {
  return AsAdmin([&](service::AdminClient& admin) {
    const service::AdminClient::Backups backups = admin.BackUp(folder);
    if (!backups.status.ok()) return backups.status;
    for (std::size_t group = 0; group < groups(); ++group) {
      const auto file = backups.files.find(NameOf(group));
      if (file == backups.files.end()) {
        world_.Fail("BACKUP", NameOf(group) + " is left out");
        break;
      }
      std::filesystem::rename(file->second.path, FileOf(folder, group));
      judges_[group].OnBackup(file->second.info.tag, file->second.info.last_index);
    }
    return Status::Ok();
  });
}

Status MachineDeployment::Rescue(const Disaster& disaster) const {
  Judge();
  std::vector<std::optional<std::string>> tags(groups());
  std::vector<Time> keeps_until(groups());
  for (std::size_t group = 0; group < groups() && disaster.remedy != Disaster::Remedy::kAnew;
       ++group) {
    const Remains remains = RemainsOf(world_, disaster, DirectoryOf(group));
    if (disaster.remedy == Disaster::Remedy::kSalvage) {
      if (Status saved = SalvageGroup(disaster, group, remains); !saved.ok()) return saved;
    }
    const Result<service::BackupInfo> file = service::CheckBackup(FileOf(disaster.folder, group));
    if (!file) return file.error();
    tags[group] = file->tag;
    keeps_until[group] = remains.keeps_until;
  }
  for (std::size_t group = 0; group < groups(); ++group)
    judges_[group].OnReplaced(tags[group], keeps_until[group]);
  return Status::Ok();
}

// Each directory is first salvaged alone, so that the judge knows what has led to its state.
Status MachineDeployment::SalvageGroup(const Disaster& disaster, std::size_t group,
                                       const Remains& remains) const {
  CallJudge& judge = judges_[group];
  const auto watched = [&] {
    judge.OnSalvaging();
    return Observed(test_.make(), &judge, has_subscribers());
  };
  const std::string file = FileOf(disaster.folder, group);
  for (const std::string& directory : remains.directories) {
    const auto alone =
        service::Salvage({.directory = directory, .machine_level = test_.level}, file, watched);
    World::Say(directory + ": " +
               (alone ? "ends at " + alone->backup.tag : alone.error().message()));
    judge.OnSalvaged(alone ? Result<service::BackupInfo>(alone->backup) : alone.error());
    std::filesystem::remove(file);
  }
  const auto newest = service::Salvage(
      {.machine_level = test_.level}, remains.SourcesWith(FileOf(disaster.backup.folder, group)),
      file, [this] { return MakeLeftMachine(); }, {.accepts_loss = remains.may_be_damaged});
  if (newest) World::Say("the operator takes " + newest->source);
  return StatusOf(newest);
}

}  // namespace paxos::sim::real
