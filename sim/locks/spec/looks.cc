// LockSpec: modes, and the searches through its lists.
#include <algorithm>
#include <deque>
#include <tuple>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {
namespace {

template <class Thing, class Predicate>
std::vector<const Thing*> ThoseOf(const std::list<Thing>& things, Predicate is_it) {
  std::vector<const Thing*> those;
  for (const Thing& thing : things) {
    if (is_it(thing)) those.push_back(&thing);
  }
  return those;
}

}  // namespace

bool GoTogether(lockservice::Mode a, lockservice::Mode b) {
  constexpr const char* kGray[] = {"yyyy----",   // IS
                                   "yy------",   // IX
                                   "y-y-----",   // S
                                   "y-------",   // SIX
                                   "--------",   // X
                                   "-----y--",   // permits
                                   "------y-",   // R of etcd
                                   "-------y"};  // R of ZooKeeper
  return kGray[static_cast<int>(a)][static_cast<int>(b)] == 'y';
}

bool IsAtLeast(lockservice::Mode strong, lockservice::Mode weak) {
  if (std::max(strong, weak) >= lockservice::Mode::kEtcdRecipe) return strong == weak;
  return std::all_of(lockservice::kModes.begin(), lockservice::kModes.end(), [&](auto other) {
    return GoTogether(weak, other) || !GoTogether(strong, other);
  });
}

std::vector<lockservice::Claim> AllClaimsOf(const std::vector<lockservice::Claim>& claims) {
  using lockservice::Mode;
  std::map<std::string, lockservice::Claim> all;
  const auto add = [&](const lockservice::Claim& claim) {
    const auto [at, is_new] = all.emplace(claim.name, claim);
    Mode& both = at->second.mode;
    if (is_new) return;
    both = *std::find_if(lockservice::kModes.begin(), lockservice::kModes.end(), [&](Mode mode) {
      return IsAtLeast(mode, both) && IsAtLeast(mode, claim.mode);
    });
  };
  for (const auto& [name, mode, permits, limit, tree] : claims) {
    add({name, mode, permits, limit});
    const bool reads = mode == Mode::kShared || mode == Mode::kIntentShared;
    for (auto end = name.find('/', 1); tree && end != std::string::npos;
         end = name.find('/', end + 1))
      add({name.substr(0, end), reads ? Mode::kIntentShared : Mode::kIntentExclusive});
  }
  std::vector<lockservice::Claim> sorted;
  for (const auto& [name, claim] : all) sorted.push_back(claim);
  return sorted;
}

bool LockSpec::Hold::IsGranted() const {
  return holder.token != Token{} && state != HoldState::kLingering;
}

std::optional<LockSpec::Owner> LockSpec::Hold::owner() const {
  if (state == HoldState::kLeft || state == HoldState::kLingering) return std::nullopt;
  return Owner{holder.session, holder.owner};
}

std::vector<const LockSpec::Hold*> LockSpec::HoldsOn(const std::string& name) const {
  return ThoseOf(holds_, [&](const Hold& hold) { return hold.claim.name == name; });
}

std::vector<const LockSpec::Hold*> LockSpec::OwnOn(const std::string& name,
                                                   const Owner& owner) const {
  return ThoseOf(
      holds_, [&](const Hold& hold) { return hold.owner() == owner && hold.claim.name == name; });
}

std::vector<const LockSpec::Hold*> LockSpec::HoldsOf(SessionId session) const {
  auto own = ThoseOf(
      holds_, [&](const Hold& hold) { return hold.holder.session == session && hold.owner(); });
  std::sort(own.begin(), own.end(), [](const Hold* a, const Hold* b) {
    return std::tie(a->claim.name, a->holder.token, a->mode) <
           std::tie(b->claim.name, b->holder.token, b->mode);
  });
  return own;
}

std::vector<const LockSpec::Wait*> LockSpec::QueueOf(const std::string& name) const {
  return ThoseOf(waits_, [&](const Wait& wait) { return wait.claim().name == name; });
}

std::vector<const LockSpec::Wait*> LockSpec::WaitsOf(const Owner& owner) const {
  auto own = ThoseOf(waits_, [&](const Wait& wait) { return wait.owner() == owner; });
  std::sort(own.begin(), own.end(), [](const Wait* a, const Wait* b) { return a->call < b->call; });
  return own;
}

const LockSpec::Hold* LockSpec::Find(const std::string& name, Token token,
                                     std::optional<Mode> mode) const {
  for (const Hold& hold : holds_) {
    if (hold.holder.token == token && hold.IsGranted() && hold.claim.name == name &&
        hold.mode == mode.value_or(hold.mode))
      return &hold;
  }
  return nullptr;
}

const LockSpec::Hold* LockSpec::HoldOf(const Key& key) const {
  const Hold* hold = Find(key.tie->lock, key.token, key.tie->mode);
  return hold != nullptr && hold->holder.session == key.lease ? hold : nullptr;
}

std::optional<lockservice::Holder> LockSpec::OldestOn(const std::string& name) const {
  std::map<std::pair<Token, Mode>, const Hold*> granted;
  for (const Hold* hold : HoldsOn(name)) {
    if (hold->IsGranted()) granted[{hold->holder.token, hold->mode}] = hold;
  }
  return granted.empty() ? std::nullopt : std::optional(granted.begin()->second->holder);
}

std::uint32_t LockSpec::LimitOf(const std::string& name) const {
  std::uint32_t limit = 0;
  for (const Hold* hold : HoldsOn(name)) limit = std::max(limit, hold->claim.limit);
  for (const Wait* wait : QueueOf(name)) limit = std::max(limit, wait->claim().limit);
  return limit;
}

lockservice::Denied LockSpec::Deny(Denial why, const std::string& name) const {
  lockservice::Denied denied{OldestOn(name), CountWaiters(name), why, name, LimitOf(name)};
  if (denied.holder) denied.holder->note = denied.holder->note.substr(0, 1024);
  return denied;
}

std::size_t LockSpec::WeightOf(SessionId session) const {
  std::size_t weight = HoldsOf(session).size();
  for (const Wait& wait : waits_)
    weight += wait.call.session == session || wait.asker.session == session ? 1U : 0U;
  return weight + keys_.KeysOf(session).size();
}

std::size_t LockSpec::HoldsToCome() const {
  std::size_t count = holds_.size();
  for (const Wait& wait : waits_) {
    if (wait.take.claims.size() > 1 || wait.claim().mode != Mode::kExclusive)
      count += wait.take.claims.size() - wait.at;
  }
  return count;
}

std::size_t LockSpec::NoteBytesMaxFor(std::size_t bytes) const {
  const bool is_short = KnowsContenders() && bytes < limits_.note_bytes_max / 65'536;
  return limits_.note_bytes_max + (is_short ? limits_.note_bytes_max / 4 : 0);
}

bool LockSpec::HasBytesFor(const Wait& wait) const {
  const std::size_t all = NoteBytes(wait.take);
  return all <= limits_.note_bytes_max || all <= NoteBytesMaxFor(all - NoteBytes());
}

std::size_t LockSpec::NoteBytes(const lockservice::Take& more) const {
  std::size_t bytes = 0;
  const auto add = [&](const lockservice::Take& take) {
    for (const Claim& claim : take.claims) {
      bytes += take.note.size() + take.terms.durable_owner.size() + 4 * claim.permits;
      if (&claim != &take.claims.front()) bytes += claim.name.size();
    }
  };
  add(more);
  for (const Wait& other : waits_) add(other.take);
  for (const Hold& hold : holds_)
    bytes += hold.holder.note.size() + hold.terms.durable_owner.size() + 4 * hold.places.size();
  return bytes;
}

// S21. No simulated state is large enough for the bounds of the real search.
std::vector<lockservice::CycleLink> LockSpec::CycleThrough(const Wait& start) const {
  std::deque<std::pair<const Wait*, std::vector<lockservice::CycleLink>>> open{{&start, {}}};
  for (std::set<Call> seen; !open.empty(); open.pop_front()) {
    auto [wait, path] = open.front();
    const Claim& claim = wait->claim();
    path.push_back({wait->call.session, wait->take.owner, claim.name});
    std::vector<const Wait*> next;
    for (const Hold* hold : HoldsOn(claim.name)) {
      if (!hold->owner() || hold->owner() == wait->owner() || GoTogether(hold->mode, claim.mode))
        continue;
      for (const Wait* theirs : WaitsOf(*hold->owner())) next.push_back(theirs);
    }
    std::map<std::pair<bool, Mode>, const Wait*> firsts;
    for (const Wait* earlier : QueueOf(claim.name)) {
      if (earlier == wait || claim.mode == Mode::kExclusive) break;
      firsts.try_emplace({!earlier->upgrades, earlier->claim().mode}, earlier);
    }
    for (const auto& [kind, first] : firsts) next.push_back(first);
    for (const Wait* each : next) {
      if (each == &start) return path;
      if (seen.insert(each->call).second) open.emplace_back(each, path);
    }
  }
  return {};
}

}  // namespace paxos::sim
