// What stories of changing members need: nodes that join, an operator's requests, and snapshots.
#include <stdexcept>
#include <string_view>

#include "tests/paxos/scenario_world.h"

namespace paxos::scenario {
namespace {

// There is no state machine here, so every snapshot holds this, and fits one part.
constexpr std::string_view kSavedState = "state";

std::string InWords(const Configuration& configuration) {
  std::string voters;
  std::string others;
  for (const MemberInfo& member : configuration.members) {
    const std::string node = ToText(member.node);
    if (member.role == MemberRole::kVoter) voters += " " + node;
    if (member.role == MemberRole::kLeaving) others += ", " + node + " leaves";
    if (member.role == MemberRole::kLearner) others += ", " + node + " learns";
    if (member.replaces != NodeId{}) others += " for " + ToText(member.replaces);
  }
  return "v" + std::to_string(configuration.version) + ":" + voters + others;
}

std::string InWords(const ChangeAnswer& answer) {
  return ShortText(answer.state) + ": " + answer.text;
}

}  // namespace

SharedEntry Readable(const SharedEntry& entry) {
  const std::optional<Configuration> configuration = ConfigurationOf(*entry);
  if (!configuration) return entry;
  return SharedEntry(Entry{entry->first_ballot, entry->log_time, {InWords(*configuration)}});
}

Message Readable(Message message) {
  if (auto* accept = std::get_if<Accept>(&message)) accept->entry = Readable(accept->entry);
  if (auto* promise = std::get_if<Promise>(&message))
    for (AcceptedEntry& accepted : promise->accepted) accepted.entry = Readable(accepted.entry);
  if (auto* range = std::get_if<ChosenRange>(&message))
    for (ChosenEntry& chosen : range->entries) chosen.entry = Readable(chosen.entry);
  return message;
}

Record Readable(Record record) {
  if (auto* accepted = std::get_if<AcceptedRecord>(&record))
    accepted->entry = Readable(accepted->entry);
  if (auto* learned = std::get_if<LearnedRecord>(&record))
    learned->entry = Readable(learned->entry);
  return record;
}

// ---- members --------------------------------------------------------------------------------

void World::Join(NodeId node) {
  if (options_.levels.core < kMembersLevel) throw std::runtime_error("joining needs level=3");
  if (members_.contains(node)) throw std::runtime_error(Name(node) + " is there already");
  Create(node);
}

void World::ChangeMembers(NodeId node, const MemberChange& change) {
  Say(Name(node) + " says " + InWords(Running(node).ChangeMembers(At(node).now, change)));
  Drain(At(node));
}

void World::HandOver(NodeId node, NodeId to) {
  Say(Name(node) + " says " + InWords(Running(node).HandOver(At(node).now, to)));
  Drain(At(node));
}

void World::Beat(NodeId node) {
  for (auto& [id, member] : members_) member.now += options_.heartbeat_interval;
  Tick(node, Duration{});
  Settle();
}

void World::ShowMembers(NodeId node) {
  const Configurations& configurations = Running(node).configurations();
  std::string line = Name(node) + " goes by " + InWords(configurations.current());
  if (configurations.IsChanging()) {
    const Configuration& next = configurations.newest();
    line += "; from slot " + ToText(next.from) + " by " + InWords(next);
  }
  Say(line);
}

// ---- snapshots ------------------------------------------------------------------------------

void World::Save(NodeId node) {
  Running(node).AskForSnapshot();
  Drain(At(node));
}

// Files are there at once. The batch that makes one count waits for the disk like any other.
void World::CarryOut(Member& member, const SnapshotWork& work) {
  const std::string name = Name(member.id);
  if (work.restore) Say(name + " installs the state behind slot " + ToText(work.restore->mark));
  if (work.name) {
    Say(name + " forgets the log up to slot " + ToText(work.name->forgotten));
    member.disk.Write(*work.name, work.name_seq);
  }
  if (work.take) member.saved = Describe(*work.take, kSavedState);
  for (const SnapshotPart& part : work.store) {
    if (part.bytes.empty())
      member.replica->OnSnapshotReceived(member.now, part.snapshot, 0);
    else
      member.saved = part.snapshot;
  }
  for (const ServeSnapshot& wish : work.serve)
    Send(member, {{wish.to, {}, SnapshotPart{wish.part.snapshot, 0, std::string(kSavedState)}}});
}

}  // namespace paxos::scenario
