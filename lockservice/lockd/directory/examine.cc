#include "lockservice/lockd/directory/examine.h"

#include <algorithm>
#include <utility>

#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/objects/lock_table.h"
#include "paxos/session/table.h"
#include "service/tools/directory_facts.h"
#include "service/tools/scratch_copy.h"
#include "storage/adoption.h"
#include "storage/anchor.h"
#include "storage/data_directory.h"
#include "storage/files/directory_lock.h"
#include "storage/making.h"
#include "storage/verdict.h"
#include "storage/witness.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::NodeId;
using paxos::Status;
using paxos::service::detail::ScratchCopy;

namespace {

Examination Conclude(Examination found, DiskState condition, Status why = Status::Ok()) {
  found.condition = condition;
  found.why = std::move(why);
  return found;
}

Examination ConcludeFrom(Examination found, const Status& why) {
  const DiskState condition = why.code() == ErrorCode::kDamaged   ? DiskState::kDamaged
                              : why.code() == ErrorCode::kForeign ? DiskState::kTooNew
                                                                  : DiskState::kUnreadable;
  return Conclude(std::move(found), condition, why);
}

// What the small files say. They are replaced whole, so they can be read while a server runs.
Examination Identify(const std::string& directory, const std::optional<ClusterFile>& file) {
  Examination found;
  if (auto identity = paxos::storage::ReadIdentity(directory)) found.identity = *identity;
  if (auto joined = ReadJoinFile(JoinedPath(directory))) found.joined = *joined;
  if (auto pending = ReadJoinFile(PendingPath(directory))) found.pending = *pending;
  if (found.joined) {
    found.nodes = found.joined->others;
    found.nodes.push_back(found.joined->self);
  } else if (file && (!found.identity || found.identity->cluster == file->cluster)) {
    found.nodes = file->nodes;
  }
  return found;
}

std::optional<paxos::Genesis> FindGenesis(const std::string& directory, const Examination& found,
                                          const std::optional<ClusterFile>& file) {
  std::optional<paxos::Genesis> genesis = paxos::storage::detail::ReadMembers(directory);
  if (file && file->genesis() == found.identity->genesis)
    genesis = paxos::Genesis{file->alpha, file->membership()};
  if (found.joined) genesis = found.joined->genesis;
  return genesis && genesis->digest() == found.identity->genesis ? genesis : std::nullopt;
}

Examination WithoutIdentity(const std::string& directory, Examination found) {
  const auto names = paxos::storage::ListDirectory(directory);
  if (!names) return ConcludeFrom(std::move(found), names.error());
  if (std::ranges::all_of(*names, IsBesideDisk))
    return Conclude(std::move(found), DiskState::kEmpty);
  if (paxos::storage::detail::IsHalfMade(directory))
    return Conclude(std::move(found), DiskState::kHalfMade);
  const auto is_ours = [](const std::string& name) {
    return IsPartOfDisk(name) || IsBesideDisk(name);
  };
  const bool has_run = found.joined || HasEverRun(directory);
  if (has_run)
    return ConcludeFrom(std::move(found), {ErrorCode::kDamaged, "the file `identity` is missing"});
  const bool is_ours_alone = std::ranges::all_of(*names, is_ours);
  return Conclude(std::move(found), is_ours_alone ? DiskState::kHalfMade : DiskState::kOtherFiles);
}

Status CheckJoinFile(const std::string& directory, const Examination& found,
                     const std::optional<paxos::Genesis>& genesis) {
  const auto joined = ReadJoinFile(JoinedPath(directory));
  if (joined.has_value()) {
    if (genesis && joined->self.id == found.node() && joined->cluster == found.cluster())
      return Status::Ok();
    return {ErrorCode::kDamaged, JoinedPath(directory) + " is that of another disk"};
  }
  if (joined.error().code() != ErrorCode::kNotFound) return joined.error();
  if (!genesis || genesis->membership.Lists(found.node())) return Status::Ok();
  return {ErrorCode::kDamaged, JoinedPath(directory) + " is missing"};
}

bool LacksRestoredState(const Examination& found, const std::optional<ClusterFile>& file) {
  return file && file->cluster == found.cluster() && file->BeginsWithSnapshot() && !found.joined &&
         found.stored->snapshot.mark == paxos::Slot{};
}

}  // namespace

NodeId Examination::node() const {
  return identity ? identity->node : joined ? joined->self.id : NodeId{};
}

paxos::ClusterId Examination::cluster() const {
  return identity ? identity->cluster : joined ? joined->cluster : paxos::ClusterId{};
}

std::string Examination::name() const {
  return identity ? identity->name : joined ? joined->self.name : "";
}

bool HasEverRun(const std::string& directory) {
  const auto anchor =
      paxos::storage::AnchorFile::Open(paxos::storage::FileSystem::Posix(), directory + "/anchor");
  return anchor.has_value() && (*anchor)->newest().persisted != paxos::PersistSeq{};
}

Examination Examine(const std::string& directory, const std::optional<ClusterFile>& file) {
  const auto lock = paxos::storage::DirectoryLock::Take(directory);
  if (lock.has_value()) return ExamineLocked(directory, file);
  const ErrorCode code = lock.error().code();
  const DiskState condition = code == ErrorCode::kNotFound      ? DiskState::kMissing
                              : code == ErrorCode::kUnavailable ? DiskState::kInUse
                                                                : DiskState::kUnreadable;
  return Conclude(Identify(directory, file), condition, lock.error());
}

Examination ExamineLocked(const std::string& directory, const std::optional<ClusterFile>& file) {
  Examination found = Identify(directory, file);
  if (!paxos::storage::Exists(directory + "/identity").value_or(true))
    return WithoutIdentity(directory, std::move(found));
  const auto identity = paxos::storage::ReadIdentity(directory);
  if (!identity) return ConcludeFrom(std::move(found), identity.error());
  if (found.pending && found.pending->self.id == identity->node)
    return Conclude(std::move(found), DiskState::kHalfMade);
  const bool is_removed = IsNotedAsRemoved(directory);
  if (Status verdict = paxos::storage::CheckVerdict(directory); !verdict.ok())
    return Conclude(std::move(found), DiskState::kCondemned, verdict);
  const std::optional<paxos::Genesis> genesis = FindGenesis(directory, found, file);
  if (Status fits = CheckJoinFile(directory, found, genesis); !fits.ok())
    return ConcludeFrom(std::move(found), fits);
  const auto read = [&](Reading how) {
    LockTable locks(LockTableOptions{});
    paxos::SessionTable sessions(paxos::SessionTableOptions{}, locks);
    return ReadStoredState({directory, *identity, genesis, MembersOf(found.nodes), kLockTableLevel},
                           how, sessions);
  };
  auto stored = read(Reading::kCheck);
  if (!stored && is_removed) return Conclude(std::move(found), DiskState::kRemoved, stored.error());
  if (!stored && stored.error().code() == ScratchCopy::kOwnFailure)
    return Conclude(std::move(found), DiskState::kUnchecked, stored.error());
  if (!stored && stored.error().code() == ErrorCode::kDamaged) {
    const bool is_alone = genesis && genesis->membership.voters() == std::vector{identity->node} &&
                          paxos::storage::ReadWitnessed(directory).durable.empty();
    found.can_heal = !is_alone && read(Reading::kAsHealing).has_value();
  }
  if (!stored) return ConcludeFrom(std::move(found), stored.error());
  found.stored = *std::move(stored);
  if (is_removed || found.stored->is_removed)
    return Conclude(std::move(found), DiskState::kRemoved);
  if (LacksRestoredState(found, file)) return Conclude(std::move(found), DiskState::kHalfMade);
  return Conclude(std::move(found), DiskState::kHealthy);
}

std::optional<paxos::ServerVerdict> VerdictOn(const std::string& directory,
                                              const Examination& found) {
  using enum DiskState;
  if (found.node() == NodeId{} || found.condition == kHalfMade) return std::nullopt;
  const bool is_read = found.condition != kInUse && found.condition != kUnchecked;
  auto facts = paxos::service::detail::ReadDirectoryFacts(directory, {});
  if (found.condition == kInUse) facts.room = Status::Ok();  // a start needs more than a run
  if (found.stored) facts.is_in_doubt = found.stored->is_in_doubt;
  if (is_read) facts.failure = found.why;
  facts.can_heal = found.can_heal;
  facts.is_removed = found.condition == kRemoved || IsNotedAsRemoved(directory);
  paxos::ServerVerdict verdict = VerdictOfDirectory(facts);
  if (!is_read && verdict.state == paxos::ServerState::kStopped) return std::nullopt;
  return verdict;
}

}  // namespace lockservice
