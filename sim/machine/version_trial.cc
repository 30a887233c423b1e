#include "sim/machine/version_trial.h"

#include "paxos/codec/text_writer.h"
#include "paxos/snapshots/save_purpose.h"
#include "sim/machine/new_calls.h"
#include "sim/world/chance.h"

namespace paxos::sim::detail {
namespace {

bool IsCall(std::string_view command) {
  const Result<SessionCommand> decoded = Decode<SessionCommand>(command);
  return decoded && std::holds_alternative<SessionCall>(*decoded);
}

}  // namespace

VersionTrial::VersionTrial(const MachineTest<>& test, const SessionTableOptions& sessions,
                           std::uint64_t seed)
    : test_(test),
      sessions_(sessions),
      words_(test),
      random_(Chance(seed).Of(Subject::kProgram, 0, 2)) {
  newer_.machine = std::make_unique<MachineInSessions>(sessions_, test.make());
  former_.machine = std::make_unique<MachineInSessions>(sessions_, test.former.make());
}

void VersionTrial::Begin(const GlobalLog& log) {
  log_ = &log;
  Status fit = MachineInSessions::Inside(*newer_.machine)
                   .CheckShapes(MachineInSessions::Inside(*former_.machine).Shapes());
  if (test_.level < test_.former.level)
    fit = {ErrorCode::kForeign, "its level is below that of the former version"};
  if (!fit.ok())
    throw ViolationOf({Mistake::kVersionRefused, EvidenceLine(newer_.name, fit.message())});
}

void VersionTrial::OnStored(NodeId /*node*/, const std::vector<Record>& /*batch*/,
                            PersistSeq /*seq*/) {
  while (taken_ < log_->last_index()) {
    const GlobalLog::Numbered& chosen = log_->Find(++taken_);
    Take({taken_, chosen.log_time, chosen.levels}, chosen.command());
  }
}

void VersionTrial::Take(const ApplyContext& context, std::string_view command) {
  const Applied replies = newer_.machine->Apply(context, command);
  const bool has_shapes = former_.machine && HasShapes(newer_.machine->terms(),
                                                       MachineInSessions::Inside(*former_.machine));
  // Only the last calls of a run may come without shapes, and all nodes are upgraded by then.
  if (former_.machine && ((!has_shapes && IsCall(command)) || !AllowsFormer(context.levels))) {
    former_.machine.reset();
    gone_back_.machine.reset();
  }
  const std::string question = test_.draw_question ? test_.draw_question(random_) : "";
  const auto answer_of = [&](const Copy& copy) {
    return test_.draw_question ? copy.machine->Answer(question, context.levels) : "";
  };
  const auto text_of = [&](const std::string& answer) {
    return "then answers " + words_.Of(Payload::kQuestion, question) + " with " +
           words_.Of(Payload::kAnswer, answer);
  };
  const std::string answer = answer_of(newer_);
  for (const Copy* copy : {&former_, &upgraded_, &gone_back_}) {
    if (!copy->machine) continue;
    if (const Applied own = copy->machine->Apply(context, command); own != replies)
      Fail(*copy, "replies " + words_.OfReplies(own), "replies " + words_.OfReplies(replies));
    // A server that does not know a question says so, which contradicts nothing.
    const std::string own = answer_of(*copy);
    if (own != answer && !MachineInSessions::Inside(*copy->machine).MeansUnreadable(own))
      Fail(*copy, text_of(own), text_of(answer));
  }
  if (former_.machine && has_shapes && context.index >= next_exchange_)
    ExchangeSnapshots(context.levels);
}

bool VersionTrial::AllowsFormer(const Levels& levels) const {
  const std::string_view agreed = newer_.machine->terms().shapes();
  return levels.machine <= test_.former.level &&
         (agreed == former_.machine->terms().shapes() ||
          MachineInSessions::Inside(*former_.machine).CheckShapes(agreed).ok());
}

void VersionTrial::ExchangeSnapshots(const Levels& levels) {
  next_exchange_ = CommandIndex{taken_.value() + 1 + random_.Below(8 + taken_.value() / 2)};
  const paxos::detail::SavingFor purpose(
      {.core_level = levels.core, .machine_level = levels.machine});
  Restore(upgraded_, test_.make, former_);
  Restore(gone_back_, test_.former.make, newer_);
}

void VersionTrial::Restore(Copy& copy, const MakeMachine& make, const Copy& from) const {
  copy.machine = std::make_unique<MachineInSessions>(sessions_, make());
  const Status restored = copy.machine->Restore(from.machine->Snapshot());
  if (restored.ok()) return;
  throw ViolationOf(
      {Mistake::kVersionRefused, EvidenceLine("the snapshot", "is of " + std::string(from.name)) +
                                     EvidenceLine("the other's Restore", restored.message())});
}

void VersionTrial::Fail(const Copy& copy, const std::string& does,
                        const std::string& newer_does) const {
  throw ViolationOf(
      {Mistake::kVersionsDiffer,
       EvidenceLine("at index=" + ToText(taken_), words_.OfCommand(log_->Find(taken_).command())) +
           EvidenceLine(copy.name, does) + EvidenceLine(newer_.name, newer_does)});
}

}  // namespace paxos::sim::detail
