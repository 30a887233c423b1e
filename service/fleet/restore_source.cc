#include "service/fleet/restore_source.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "net/loop/clock.h"
#include "paxos/session/tie.h"
#include "service/tools/newest_state.h"
#include "storage/files/file_system.h"

namespace paxos::service::detail {

RestoreSource::RestoreSource(const Surveyor& surveyor, const FleetSurvey& survey,
                             std::uint64_t token, std::string group, const BackupToRestore& backup)
    : surveyor_(surveyor),
      survey_(survey),
      token_(token),
      group_(std::move(group)),
      backup_(backup),
      taken_(backup.file.value_or(StateCandidate{})) {
  if (!backup.file) return;
  // The list knows whose a backup is, also if the file does not.
  if (backup.instance && taken_.facts.instance == InstanceId{})
    taken_.facts.instance = backup.instance->id;
  candidates_.push_back(taken_);
  holders_.push_back(nullptr);
}

Status RestoreSource::Choose(const Restoration& wish) {
  if (backup_.is_named) {
    WarnOfWhatIsPassedOver();
    return Status::Ok();
  }
  for (const Survivor& survivor : SurvivorsOf(survey_, group_))
    if (Status added = Add(survivor); !added.ok()) return added;
  if (candidates_.empty())
    return {ErrorCode::kNotFound, "it has no backup, and no replica that is left has a state"};
  const Result<StateChoice> choice = ChooseNewest(
      candidates_, {.accepts_loss = wish.accepts_loss,
                    .loss_option = "--lose-calls",
                    .how_to_pick = "name its file, which Salvage can make of a directory"});
  if (!choice) return choice.error();
  taken_ = candidates_[choice->taken];
  holder_ = holders_[choice->taken];
  const std::string caveat =
      holder_ != nullptr ? ". Its last calls may never have been acknowledged" : "";
  surveyor_.Say(Severity::kInfo, group_ + " is restored from " + taken_.name + ", up to command " +
                                     ShortText(facts().last_index) + caveat);
  for (const std::string& reason : choice->reasons)
    surveyor_.Say(Severity::kInfo, group_ + ": " + reason);
  for (const auto* warnings : {&facts().warnings, &choice->warnings})
    for (const std::string& warning : *warnings)
      surveyor_.Say(Severity::kWarning, group_ + ": " + warning);
  return Status::Ok();
}

// A replica with a large state takes a while to stop.
Result<StateFacts> RestoreSource::AskToSalvage(const Survivor& survivor) const {
  constexpr int kPatiencesOfStopping = 3;
  const auto link = surveyor_.SlowLinkTo(*survivor.host);
  for (const Instant end = net::Now() + kPatiencesOfStopping * surveyor_.patience();;
       std::this_thread::sleep_for(kBetweenLooksAtGoal)) {
    const Result<std::string> facts =
        link->Fetch({group_, SalvageReplica{token_, survivor.instance}});
    if (facts) return Decode<StateFacts>(*facts);
    if (facts.error().code() != ErrorCode::kUnavailable || net::Now() > end) return facts.error();
  }
}

Status RestoreSource::Add(const Survivor& survivor) {
  const HostInfo& host = *survivor.host;
  StateCandidate replica{"the replica on host " + host.self.name};
  Result<StateFacts> facts = AskToSalvage(survivor);
  if (!facts) {
    const Status& why = facts.error();
    if (why.code() == ErrorCode::kUnavailable) return why.Annotate("host " + host.self.name);
    if (why.code() == ErrorCode::kNotFound) return Status::Ok();
    // What an earlier run has set aside on a host of 0.6, that run has given up.
    const bool cannot_salvage = why.code() == ErrorCode::kInvalidArgument;
    if (cannot_salvage && host.ReplicaOf(group_) == nullptr) return Status::Ok();
    replica.trouble = why;
  } else if (paxos::detail::AreOtherInstances(facts->instance, survivor.instance.id)) {
    replica.trouble = {ErrorCode::kForeign, "it is of another group of that name"};
  } else {
    replica.facts = *std::move(facts);
    // The register knows of each earlier instance, and a directory only of the last.
    const std::optional<Ancestor>& known = replica.facts.ancestor;
    if (backup_.file && backup_.instance && backup_.instance->epoch < survivor.instance.epoch &&
        survey_.known.HasEnded(group_, *backup_.instance) &&
        !(known && known->instance != InstanceId{} && known->instance == backup_.instance->id)) {
      const StateFacts& file = backup_.file->facts;
      replica.facts.ancestor = Ancestor{backup_.instance->id, file.checksum, file.last_index};
    }
  }
  candidates_.push_back(std::move(replica));
  holders_.push_back(&host);
  return Status::Ok();
}

// By the survey alone. What an earlier run has set aside, that run has given up.
bool RestoreSource::IsKnownToBeOlder(const Survivor& survivor) const {
  const ReplicaInfo* const replica = survivor.host->ReplicaOf(group_);
  if (replica == nullptr) return true;
  if (!backup_.file || (backup_.instance && !MayBeSame(survivor.instance, *backup_.instance)))
    return false;
  return replica->status && replica->status->applied_index <= backup_.file->facts.last_index;
}

void RestoreSource::WarnOfWhatIsPassedOver() const {
  for (const Survivor& survivor : SurvivorsOf(survey_, group_)) {
    if (IsKnownToBeOlder(survivor)) continue;
    surveyor_.Say(Severity::kWarning,
                  group_ + ": the replica on host " + survivor.host->self.name +
                      " may have later calls, and is set aside, since you have named " +
                      taken_.name);
  }
}

Status RestoreSource::SendTo(const HostInfo& founder) const {
  const auto to = surveyor_.SlowLinkTo(founder);
  const auto from = holder_ != nullptr ? surveyor_.SlowLinkTo(*holder_) : nullptr;
  const auto read = [&](std::uint64_t offset) -> Result<std::string> {
    if (from != nullptr) return from->Fetch({group_, ReadSalvaged{token_, offset}});
    auto file = storage::FileReader::Open(taken_.name);
    const auto bytes = file ? file->ReadAt(offset, kBackupPartBytes) : file.error();
    if (!bytes) return bytes.error();
    return std::string(*bytes);
  };
  for (SendBackup part{token_}; !part.is_last; part.offset += part.bytes.size()) {
    Result<std::string> bytes = read(part.offset);
    if (!bytes) return bytes.error().Annotate("read " + taken_.name);
    part.bytes = *std::move(bytes);
    part.is_last = part.bytes.size() < kBackupPartBytes;
    if (const auto sent = to->Ask({group_, part}); !sent)
      return sent.error().Annotate("host " + founder.self.name);
  }
  return Status::Ok();
}

// What stays only takes room, until the host's next start.
void RestoreSource::Release() {
  for (const HostInfo* host : std::exchange(holders_, {})) {
    if (host != nullptr)
      static_cast<void>(surveyor_.LinkTo(*host)->Ask({group_, EraseSalvaged{token_}}));
  }
}

}  // namespace paxos::service::detail
