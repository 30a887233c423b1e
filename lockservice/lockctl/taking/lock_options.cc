#include "lockservice/lockctl/taking/lock_options.h"

#include <memory>
#include <string>

namespace lockservice {
namespace {

constexpr const char* kPermitsOrMode = "a lock with --permits is neither -s nor -x; say only one";

std::vector<Claim> ClaimsAsSaid(const AcquireFlags& flags) {
  std::vector<Claim> claims = {flags.kind};
  claims.front().name = flags.name;
  const Mode others = flags.kind.mode == Mode::kPermits ? Mode::kExclusive : flags.kind.mode;
  for (const std::string& name : flags.also)
    claims.push_back({.name = name, .mode = others, .tree = flags.kind.tree});
  return claims;
}

void AddTermWords(Options& options, Terms& terms) {
  options.Add("--lock-delay",
              "If the holder dies, keep others out for so long after its --ttl (at most 60s)",
              DurationInto(terms.lock_delay));
  options.Add("--min-hold", "Keep others out for so long after the grant, even if it is released",
              DurationInto(terms.min_hold));
  options.Add("--max-hold",
              "Break the lock so long after the grant, also a durable one: CMD is ended, and a "
              "renewal fails (default 0: never)",
              DurationInto(terms.max_hold));
}

}  // namespace

void AddLockWords(Command& command, AcquireFlags& flags) {
  command.AddOperand("NAME", "The lock: 1 to 512 bytes; '/' separates, as in jobs/nightly",
                     LockNameInto(flags.name));
  Options& options = command.options();
  options.AddFlag("-n,--nonblock,--nb", "Fail at once if the lock is not free",
                  [&flags] { flags.no_wait = true; });
  options.Add("-w,--wait,--timeout", "Wait so long at most (seconds; default: for ever)",
              DurationInto(flags.wait));
  options.Add("-E,--conflict-exit-code", "Exit code if the lock is not granted (default 1)",
              ExitCodeInto(flags.conflict_code));
  options.Add("--ttl",
              "Held for so long after the last renewal (seconds; default " +
                  std::to_string(flags.ttl.count() / 1000) + "s)",
              DurationInto(flags.ttl));
  options.Add("--note", "Who and why, for whoever asks; up to 64 KiB", NoteInto(flags.note));
  AddTermWords(options, flags.terms);
  options.AddFlag("--verbose", "Say how long it took to get the lock",
                  [&flags] { flags.is_verbose = true; });
  options.Refuse("-u,--unlock",
                 "`lockctl run` gives its lock back by itself; for others say lockctl release");
}

// Of -x and -s the last one counts, as in flock(1). ValidateFlags refuses them after --permits.
void AddKindWords(Command& command, AcquireFlags& flags) {
  Options& options = command.options();
  Claim& kind = flags.kind;
  const auto has_mode = std::make_shared<bool>(false);
  const auto set_mode = [&kind, has_mode](Mode mode) {
    kind.mode = mode;
    *has_mode = true;
  };
  options.AddFlag("-x,-e,--exclusive", "As the only holder (default)",
                  [set_mode] { set_mode(Mode::kExclusive); });
  options.AddFlag("-s,--shared", "Together with other readers",
                  [set_mode] { set_mode(Mode::kShared); });
  options.Add("--permits", "K/N: K of the lock's N places, such as 1/5",
              [&kind, has_mode](const std::string& word) {
                return *has_mode ? BadWord(kPermitsOrMode) : PermitsInto(kind)(word);
              });
  options.Add(
      "--also",
      "One more name under the same token, all or none; may be repeated. Shared with -s, otherwise "
      "exclusive",
      [&flags](const std::string& word) { return LockNameInto(flags.also.emplace_back())(word); });
  options.AddFlag("--tree",
                  "For NAME db/t/row, also take intention locks on db and db/t, so that it and a "
                  "lock on one of "
                  "those exclude each other. Each holder of a row must say --tree",
                  [&kind] { kind.tree = true; });
  options.AddFlag("--durable", "The lock outlives its session and every crash; needs --owner",
                  [&flags] { flags.is_durable = true; });
  options.Add("--owner", "The name under which a durable lock is taken over or released",
              LockNameInto(flags.terms.durable_owner));
}

Reader PermitsInto(Claim& claim) {
  return [&claim](const std::string& word) {
    const std::size_t slash = word.find('/');
    const bool has_both = slash != std::string::npos;
    const auto permits = ParseNumber(has_both ? word.substr(0, slash) : "1", kPermitsMax);
    const auto limit = ParseNumber(has_both ? word.substr(slash + 1) : word, kPlacesMax);
    claim.mode = Mode::kPermits;
    claim.permits = static_cast<std::uint32_t>(permits.value_or(0U));
    claim.limit = static_cast<std::uint32_t>(limit.value_or(0U));
    if (claim.permits > 0 && claim.permits <= claim.limit) return paxos::Status::Ok();
    return BadWord('"' + word + "\" is not K/N, such as 1/5, with K from 1 to N, K at most " +
                   std::to_string(kPermitsMax) + " and N at most " + std::to_string(kPlacesMax));
  };
}

paxos::Status ValidateFlags(const AcquireFlags& flags) {
  if (flags.kind.limit > 0 && flags.kind.mode != Mode::kPermits) return BadWord(kPermitsOrMode);
  if (flags.is_durable == flags.terms.durable_owner.empty())
    return BadWord("a durable lock needs both --durable and --owner NAME");
  return Validate(Take{.claims = ClaimsAsSaid(flags), .note = flags.note, .terms = flags.terms});
}

paxos::Status ValidateFlagsToTake(const AcquireFlags& flags) {
  if (paxos::Status valid = ValidateFlags(flags); !valid.ok()) return valid;
  return ValidateTreeNames(ClaimsAsSaid(flags));
}

std::vector<Claim> ClaimsOf(const AcquireFlags& flags) { return *Flatten(ClaimsAsSaid(flags)); }

std::vector<std::string> NamesOf(const AcquireFlags& flags) {
  std::vector<std::string> names;
  for (const Claim& claim : ClaimsOf(flags)) names.push_back(claim.name);
  return names;
}

bool IsPlain(const AcquireFlags& flags) {
  return flags.kind == Claim{} && flags.also.empty() && flags.terms == Terms{};
}

}  // namespace lockservice
