#include "sim/machine/workload.h"

#include <algorithm>
#include <utility>

#include "sim/audit/mistakes.h"
#include "sim/machine/machine_in_sessions.h"
#include "sim/machine/server.h"

namespace paxos::sim {
namespace {

constexpr const char* kIfNoCall =
    "no call was applied in any seed, so the state machine was not tested.\n"
    "  Calls of more than 128 KiB are always refused, and some seeds refuse those of more than\n"
    "  200 bytes. Let draw_call make smaller calls. If they are small, run more seeds.";

using detail::MachineInSessions;
using PayloadSource = std::function<std::string(Random&)>;

// The same source, whose exceptions are violations that name it.
PayloadSource Blamed(const char* name, PayloadSource source) {
  if (!source) return source;
  return [name, source = std::move(source)](Random& random) {
    try {
      return source(random);
    } catch (...) {
      const std::string label = std::string("your ") + name + " throws";
      throw ViolationOf({Mistake::kTestThrows, EvidenceLine(label, TextOfException())});
    }
  };
}

MachineLoad DrawMachineLoad(const Swarm& swarm, std::size_t clients) {
  Random random = Chance(swarm.seed).Of(Subject::kWorkload, 2);
  const Duration election = swarm.replica.election_timeout_max;
  MachineLoad load;
  load.client.endpoints = EndpointsOf(swarm);
  load.client.connect_timeout = LogUniform(random, milliseconds{50}, seconds{2});
  load.client.answer_timeout =
      4 * CommandTime(swarm) + LogUniform(random, milliseconds{100}, seconds{3});
  // The more clients, the less each does: about ten things a second in all.
  load.think_mean = milliseconds{100} * static_cast<int>(clients);
  load.patience_min = CommandTime(swarm);
  load.patience_max = 4 * load.client.answer_timeout + 4 * election;
  load.ttl_min = 2 * election + load.client.answer_timeout;
  load.ttl_max = 4 * load.ttl_min;
  load.pending_max = LogUniform(random, 2, 8);
  if (swarm.classes.Has(FaultClass::kBatches))
    load.burst_max = load.pending_max = LogUniform(random, 3, 12);
  if (clients > 2 && random.Chance(1, 2)) load.reader = ClientId{clients};
  return load;
}

SessionServerOptions MachineServerOptions(const Swarm& swarm) {
  SessionServerOptions options{.age_check_interval = std::nullopt};
  for (std::uint64_t i = 1; i <= swarm.machines(); ++i)
    options.client_addresses[NodeId{i}] = EndpointOf(NodeId{i});
  Random random = Chance(swarm.seed).Of(Subject::kWorkload, 4);
  options.sessions.event_bytes_max = LogUniform(random, 50, 5000);
  if (swarm.classes.Has(FaultClass::kHandover))
    options.machine_stall_max = LogUniform(random, milliseconds{500}, seconds{5});
  if (swarm.classes.Has(FaultClass::kBatches) && swarm.classes.Has(FaultClass::kTinyKnobs))
    options.requests = {.requests_max = LogUniform(random, 12, 64),
                        .requests_per_connection_max = LogUniform(random, 3, 16)};
  if (random.Chance(1, 2))
    options.age_check_interval = LogUniform(random, milliseconds{500}, seconds{5});
  return options;
}

// Each life of a process draws its own.
detail::Slicing DrawSlicing(Random& random) {
  using enum detail::SliceMode;
  if (random.Chance(1, 5)) return {.mode = kInline};
  return {.mode = random.Chance(1, 2) ? kWorksAtStart : kWorksAtEnd};
}

// By how much the time of day of a process is wrong. So a new leader's is often earlier.
Duration DrawErrorOfDay(Random& random) {
  const Duration error = LogUniform(random, milliseconds{1}, seconds{600});
  return random.Chance(1, 2) ? error : -error;
}

// Its machines are ready for use, also those on disk.
MachineTest<> Prepared(MachineTest<> test) {
  test.level = std::max(test.level, test.make()->UnderstoodLevel());
  test.make = detail::Opening(std::move(test.make));
  if (!test.former.make) return test;
  test.former.level = std::max(test.former.level, test.former.make()->UnderstoodLevel());
  test.former.make = detail::Opening(std::move(test.former.make));
  return test;
}

}  // namespace

MachineWorkload::MachineWorkload(MachineTest<> test, const Swarm& swarm)
    : test_(Prepared(test)),
      unopened_(std::move(test)),
      client_count_(Chance(swarm.seed).Of(Subject::kWorkload, 1).Between(2, 6)),
      load_(DrawMachineLoad(swarm, client_count_)),
      server_(MachineServerOptions(swarm)),
      judge_(test_, server_.sessions),
      drawing_(test_),
      is_slow_(swarm.classes.Has(FaultClass::kSlowMachine)) {
  const bool is_on_disk = unopened_.make()->disk_state() != nullptr;
  if (is_on_disk) databases_.emplace(swarm, judge_, HasEqualSnapshots());
  test_.draw_call = Blamed("draw_call", test_.draw_call);
  test_.draw_question = Blamed("draw_question", test_.draw_question);
  if (!HasTwoVersions()) return;
  if ((unopened_.former.make()->disk_state() != nullptr) != is_on_disk)
    throw Violation{"UPGRADE", "SimulateMachine needs both versions on disk, or neither", {}};
  trial_.emplace(test_, server_.sessions, swarm.seed);
  upgrader_.emplace(judge_);
}

std::unique_ptr<Program> MachineWorkload::Start(const Seams& seams) {
  server_.replica = seams.options;
  if (databases_) databases_->Tune(server_.replica);
  Random random(seams.options.life);
  detail::Slicing slicing = DrawSlicing(random);
  slicing.plain = &judge_;
  if (is_slow_) {
    slicing.question_ballast = random.Below(5) << 20;
    slicing.reads_per_turn = LogUniform(random, 1, 16);
    if (random.Chance(1, 2)) slicing.turns_per_absence = LogUniform(random, 4, 64);
  }
  const detail::MakeMachine& make = seams.is_former ? unopened_.former.make : unopened_.make;
  std::unique_ptr<ServiceMachine> machine =
      databases_ ? databases_->Start(seams.options.self, make) : make();
  paxos::detail::OwnTerms terms{.sessions = server_.sessions, .shapes = machine->Shapes()};
  terms.compares_states =
      !terms.shapes.empty() && test_.compares_snapshots && machine->HasEqualSnapshots();
  terms.clock = [this, error = DrawErrorOfDay(random)] {
    constexpr TimeOfDay kBeginning{std::chrono::sys_days{std::chrono::year{2030} / 1 / 1}};
    return kBeginning +
           std::chrono::floor<TimeOfDay::duration>(cluster_->now().time_since_epoch() + error);
  };
  server_.replica.program = ProgramIdOf(terms, seams.is_former ? 1 : 2);
  auto server =
      std::make_unique<MachineServer>(seams, server_, std::move(machine), drawing_, slicing);
  if (seams.options.levels.core >= kTermsLevel) server->KeepTerms(std::move(terms));
  if (!HasEqualSnapshots() && !databases_) server->HideState();
  return server;
}

// The shapes and the options of sessions are one command.
std::size_t MachineWorkload::SlotBytesMin() const {
  constexpr std::size_t kBesideShapes = 200;
  const std::size_t former = HasTwoVersions() ? unopened_.former.make()->Shapes().size() : 0;
  return kBesideShapes + std::max(former, unopened_.make()->Shapes().size());
}

std::optional<std::uint32_t> MachineWorkload::FormerLevelOn(NodeId node) const {
  return upgrader_->HasFormer(node) ? std::optional(test_.former.level) : std::nullopt;
}

void MachineWorkload::OnEnd(NodeId node, const Status& why) {
  if (upgrader_ && why.code() == ErrorCode::kForeign) upgrader_->OnRefused(node, why);
}

AuditedMachine MachineWorkload::audited() const {
  const MachineWords words(test_);
  AuditedMachine machine{
      [this] { return std::make_unique<MachineInSessions>(server_.sessions, test_.make()); },
      [words](std::string_view command) { return words.OfCommand(command); },
      [words](const Applied& applied) { return words.OfReplies(applied); },
      [](const StateMachine& each) { return MachineInSessions::Inside(each).Snapshot(); }};
  machine.compares_snapshots = test_.compares_snapshots;
  machine.doubts_saving = !databases_;
  if (test_.same_state && !databases_) {
    machine.same_state = [this](const StateMachine& one, const StateMachine& other) {
      return test_.same_state(MachineInSessions::Inside(one), MachineInSessions::Inside(other));
    };
  }
  machine.next_tick_due = [](const StateMachine& each) {
    return MachineInSessions::Inside(each).NextTickDue();
  };
  if (!test_.draw_question) return machine;
  machine.draw_question = [this](Random& random) { return test_.draw_question(random); };
  machine.answer = [](const StateMachine& each, std::string_view question) {
    return dynamic_cast<const MachineInSessions&>(each).Answer(question);
  };
  machine.text_of_answer = [words](std::string_view question, std::string_view answer) {
    return "then answers " + words.Of(Payload::kQuestion, question) + " with " +
           words.Of(Payload::kAnswer, answer);
  };
  return machine;
}

void MachineWorkload::Begin(Cluster& cluster) {
  cluster_ = &cluster;
  detail::MarkSharedReads(cluster, judge_.batch_marks());
  judge_.Attach(cluster);
  cluster.AddObserver(judge_);
  if (databases_) {
    databases_->Attach(cluster);
    cluster.AddObserver(*databases_);
  }
  if (upgrader_) {
    trial_->Begin(cluster.invariants().log());
    cluster.AddObserver(*trial_);
    upgrader_->Begin(cluster);
  }
  const MachineClient::Shared shared{test_, load_, judge_, drawing_};
  for (std::uint64_t i = 1; i <= client_count_; ++i)
    AddClient(cluster, clients_.emplace_back(cluster, ClientId{i}, shared));
}

// ---- the end --------------------------------------------------------------------------------

void MachineWorkload::OnHeal() {
  if (databases_) databases_->Calm();
  for (MachineClient& client : clients_) client.Calm();
  const auto wind_down = [this] {
    for (MachineClient& client : clients_) client.WindDown();
  };
  upgrader_ ? upgrader_->Finish(wind_down) : wind_down();
}

// A client takes four steps, and may find a dead node or a deaf one first at each. Then the
// sessions of dead clients must end. A run goes on only as long as it has to.
Duration MachineWorkload::SettleTime() const {
  return seconds{60} + 64 * load_.client.answer_timeout + 2 * load_.ttl_max;
}

std::string MachineWorkload::WhyNotSettled() const {
  if (upgrader_ && !upgrader_->is_done())
    return "all members run the new version, but the log does not get its level and shapes [U3]";
  for (const MachineClient& client : clients_) {
    const std::string why = client.WhyNotDone();
    if (!why.empty()) return "client " + std::to_string(client.id().value()) + " " + why;
  }
  if (judge_.sessions() > 0) return "a session that nobody keeps alive does not end";
  if (std::string why = WhoOwesAnswers(); !why.empty()) return why;
  return databases_ ? databases_->WhyNotSettled() : "";
}

// ---- for the commands -----------------------------------------------------------------------

std::vector<std::uint64_t> MachineWorkload::figures() const {
  const MachineJudge::Totals& totals = judge_.totals();
  return {totals.calls, totals.replies, totals.answers};
}

MarkSet MachineWorkload::marks() const {
  MarkSet all = judge_.marks();
  all.AddBehind(kMachineMarks.size(), judge_.batch_marks());
  return all;
}

WorkloadKind MachineKind(const MachineTest<>& test) {
  const MachineWords words(test);
  const auto marks = MarksOf(kMachineMarks);
  WorkloadKind kind;
  kind.name = test.name;
  kind.make = [test](const Swarm& swarm) { return std::make_unique<MachineWorkload>(test, swarm); };
  kind.figures = {
      {"calls", "calls applied", 0, kIfNoCall}, {"replies", "replies"}, {"answers", "answers"}};
  kind.marks.assign(marks.begin(), marks.end());
  detail::AddMachineBatchMarks(kind.marks);
  kind.text_of_command = [words](std::string_view command) { return words.OfCommand(command); };
  kind.transcript = [words](Transcript::Sink sink) { return words.NewTranscript(std::move(sink)); };
  constexpr std::uint64_t kModelsAliveMax = 8;
  kind.model = detail::Opening(test.make, kModelsAliveMax);
  return kind;
}

}  // namespace paxos::sim
