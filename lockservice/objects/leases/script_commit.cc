#include "lockservice/objects/leases/script_commit.h"

#include <utility>

namespace lockservice::detail {
namespace {

// No UpkeepAction begins with these.
constexpr char kScriptCommitTag = 0x40;
constexpr char kWithTokensTag = 0x41;

struct WithTokens {
  ScriptCommit commit{};
  std::vector<std::string> new_tokens{};
  std::vector<std::string> counters{};
  friend PAXOS_SERIALIZE(WithTokens, commit, new_tokens, counters);
};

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
  if (commit.new_tokens.empty() && commit.counters.empty())
    return {kScriptCommitTag + paxos::Encode(commit)};
  return {kWithTokensTag + paxos::Encode(WithTokens{commit, commit.new_tokens, commit.counters})};
}

bool IsScriptCommit(const OpaqueAction& opaque) {
  return opaque.bytes.starts_with(kScriptCommitTag) || opaque.bytes.starts_with(kWithTokensTag);
}

std::uint32_t LevelOfOpaque(const OpaqueAction& opaque) {
  if (opaque.bytes.starts_with(kWithTokensTag)) return kTakeoversLevel;
  return IsScriptCommit(opaque) ? kScriptsLevel : kContendersLevel;
}

std::optional<ScriptCommit> ScriptCommitIn(const OpaqueAction& opaque) {
  if (!IsScriptCommit(opaque)) return std::nullopt;
  const std::string_view bytes = std::string_view(opaque.bytes).substr(1);
  if (opaque.bytes.starts_with(kWithTokensTag)) {
    auto both = paxos::Decode<WithTokens>(bytes);
    if (!both.has_value()) return std::nullopt;
    both->commit.new_tokens = std::move(both->new_tokens);
    both->commit.counters = std::move(both->counters);
    return std::move(both->commit);
  }
  auto commit = paxos::Decode<ScriptCommit>(bytes);
  if (!commit.has_value()) return std::nullopt;
  return *std::move(commit);
}

std::optional<ScriptCommit> AsScriptCommit(const LeaseAction& action) {
  if (const auto* together = std::get_if<ActTogether>(&action)) return ScriptCommit{*together};
  const auto* opaque = std::get_if<OpaqueAction>(&action);
  return opaque != nullptr ? ScriptCommitIn(*opaque) : std::nullopt;
}

paxos::Status ValidateBesideSteps(const ScriptCommit& commit) {
  bool is_valid = commit.size() - commit.together.steps.size() <= kTransactionPartsMax;
  for (const VersionIs& version : commit.versions) is_valid &= IsName(version.name);
  for (const NewNote& change : commit.notes) is_valid &= IsWellFormed(change);
  for (const std::string& name : commit.new_tokens) is_valid &= IsName(name);
  is_valid &= commit.counters.size() <= kClaimsMax;
  for (const std::string& name : commit.counters) is_valid &= IsName(name);
  std::string_view before;
  for (const CompanionWrite& write : commit.companions)
    is_valid &= IsWellFormed(write) && std::exchange(before, write.name) < write.name;
  if (is_valid) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument,
          "a name, value, count or TTL of a script is out of bounds"};
}

}  // namespace lockservice::detail
