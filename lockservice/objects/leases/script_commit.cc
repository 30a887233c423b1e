#include "lockservice/objects/leases/script_commit.h"

#include <utility>

namespace lockservice::detail {
namespace {

constexpr char kScriptCommitTag = 0x40;  // no UpkeepAction begins so

bool IsWellFormed(const NewNote& change) {
  const std::size_t bytes_max = change.entries > 0 ? kHolderNoteBytesMax : kNoteBytesMax;
  return IsName(change.name) && change.note.size() <= bytes_max && change.entries <= kReentryMax;
}

bool IsWellFormed(const CompanionWrite& write) {
  const std::chrono::milliseconds ttl = write.ttl.value_or(kEndless);
  return IsName(write.name) && (!write.bytes || write.bytes->size() <= kValueBytesMax) &&
         ttl >= kEndless && ttl <= kLeaseTtlMax;
}

}  // namespace

OpaqueAction ActionFor(const ScriptCommit& commit) {
  return {{}, kScriptCommitTag + paxos::Encode(commit)};
}

bool IsScriptCommit(const OpaqueAction& opaque) {
  return opaque.bytes.starts_with(kScriptCommitTag);
}

std::optional<ScriptCommit> ScriptCommitIn(const OpaqueAction& opaque) {
  if (!IsScriptCommit(opaque)) return std::nullopt;
  auto commit = paxos::Decode<ScriptCommit>(std::string_view(opaque.bytes).substr(1));
  if (!commit.has_value()) return std::nullopt;
  return *std::move(commit);
}

std::optional<ScriptCommit> AsScriptCommit(const LeaseAction& action) {
  if (const auto* together = std::get_if<ActTogether>(&action)) return ScriptCommit{*together};
  const auto* opaque = std::get_if<OpaqueAction>(&action);
  return opaque != nullptr ? ScriptCommitIn(*opaque) : std::nullopt;
}

paxos::Status ValidateBesideSteps(const ScriptCommit& commit) {
  bool is_valid = commit.notes.size() + commit.companions.size() <= kTransactionPartsMax;
  for (const VersionIs& version : commit.versions) is_valid &= IsName(version.name);
  for (const NewNote& change : commit.notes) is_valid &= IsWellFormed(change);
  std::string_view before;
  for (const CompanionWrite& write : commit.companions)
    is_valid &= IsWellFormed(write) && std::exchange(before, write.name) < write.name;
  if (is_valid) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument,
          "a name, value, count or TTL of a script is out of bounds"};
}

}  // namespace lockservice::detail
