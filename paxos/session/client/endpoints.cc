#include "paxos/session/client/endpoints.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "paxos/check.h"

namespace paxos {
namespace {

bool MayBeLearned(const std::string& address) {
  return !address.empty() && address.size() <= ClientEndpoints::kAddressBytesMax;
}

}  // namespace

ClientEndpoints::ClientEndpoints(const std::vector<std::string>& given, Duration patience,
                                 std::uint64_t seed)
    : patience_(patience), random_(seed) {
  PAXOS_CHECK("CLIENT", !given.empty());
  for (const std::string& address : given) {
    if (Find(address) == entries_.end()) entries_.push_back({address, true});
  }
}

std::string ClientEndpoints::TakeNext(Instant now) {
  if (!searches_since_) searches_since_ = now;
  const auto next = Choose(now);
  current_ = next->address;
  is_in_turn_ = true;
  wants_given_ = false;
  MoveToBack(next);
  return current_;
}

ClientEndpoints::Entries::iterator ClientEndpoints::Choose(Instant now) {
  const auto first = [this](auto fits) { return std::ranges::find_if(entries_, fits); };
  const bool was_on_detour = std::exchange(is_on_detour_, false);
  const auto usual = first([](const Entry& e) { return !e.is_aside; });
  if (usual == entries_.end()) return entries_.begin();

  const auto aside = first([](const Entry& e) { return e.is_aside; });
  const bool have_all_failed =
      std::ranges::all_of(entries_, [](const Entry& e) { return e.is_aside || e.has_failed; });
  const bool is_stuck = have_all_failed || now - *searches_since_ >= patience_;
  is_on_detour_ = is_stuck && !was_on_detour && aside != entries_.end();
  if (is_on_detour_) return aside;

  const auto given = first([](const Entry& e) { return e.is_given && !e.is_aside; });
  return wants_given_ && given != entries_.end() ? given : usual;
}

// A given address keeps its place in the turn.
void ClientEndpoints::TakeHint(const std::string& address) {
  current_ = address;
  is_in_turn_ = is_on_detour_ = false;
  if (!MayBeLearned(address)) return;
  auto entry = Find(address);
  if (entry == entries_.end()) {
    const auto is_hinted = [](const Entry& e) { return !e.is_given && !e.is_listed; };
    if (std::cmp_greater_equal(std::ranges::count_if(entries_, is_hinted), kHintedMax))
      entries_.erase(std::ranges::find_if(entries_, is_hinted));
    entry = Add(address);
  }
  if (!entry->is_given) MoveToBack(entry);
}

// The current address may be that of a proxy, which no list has. It is not set aside while it
// works.
void ClientEndpoints::SetListed(const std::vector<std::string>& addresses) {
  if (std::ranges::none_of(addresses, MayBeLearned)) return;
  for (Entry& entry : entries_) entry.is_listed = false;
  std::size_t listed = 0;
  for (const std::string& address : addresses) {
    if (!MayBeLearned(address) || ++listed > kListedMax) continue;
    const auto known = Find(address);
    (known != entries_.end() ? known : Add(address))->is_listed = true;
  }
  std::erase_if(entries_, [](const Entry& e) { return !e.is_given && !e.is_listed; });
  for (Entry& entry : entries_)
    entry.is_aside = !entry.is_listed && (entry.address != current_ || entry.has_failed);
  const auto current = Find(current_);
  if (current != entries_.end() && !current->is_given) MoveToBack(current);
}

void ClientEndpoints::OnReached() {
  const auto entry = Find(current_);
  if (entry != entries_.end()) entry->is_aside = entry->has_failed = false;
  is_on_detour_ = false;
}

// From behind a proxy, none of the servers' own addresses may be reachable. So a given address
// follows each learned one that has failed in its turn, and also a hinted one if a proxy has
// answered.
void ClientEndpoints::OnUnreachable() {
  const auto entry = Find(current_);
  if (entry == entries_.end()) return;
  entry->has_failed = true;
  entry->is_aside = !entry->is_listed && HasLearned();
  const auto is_proxy = [](const Entry& e) { return e.is_given && !e.is_listed && !e.is_aside; };
  const bool has_proxy =
      std::ranges::any_of(entries_, &Entry::is_listed) && std::ranges::any_of(entries_, is_proxy);
  wants_given_ = (is_in_turn_ || has_proxy) && !entry->is_given;
}

void ClientEndpoints::TryLast() {
  if (const auto entry = Find(current_); entry != entries_.end()) MoveToBack(entry);
}

void ClientEndpoints::OnRelayedBy(const std::string& address) {
  OnUnreachable();
  TryLast();
  current_ = address;
  OnReached();
  if (const auto entry = Find(address); entry != entries_.end())
    std::rotate(entries_.begin(), entry, entry + 1);
}

bool ClientEndpoints::IsLikelyABalancer(const std::string& address) const {
  constexpr std::ptrdiff_t kServersMin = 3;
  const auto entry = std::ranges::find(entries_, address, &Entry::address);
  return entry != entries_.end() && entry->is_given && !entry->is_listed &&
         std::ranges::count_if(entries_, &Entry::is_given) < kServersMin;
}

std::vector<std::string> ClientEndpoints::Others(const std::string& own) const {
  Entries others;
  for (const Entry& entry : entries_) {
    const bool may_be_balancer = entry.is_given && !entry.is_listed && HasLearned();
    if (entry.address != own || (may_be_balancer && entries_.size() > 1)) others.push_back(entry);
  }
  std::ranges::stable_sort(others, {}, [&](const Entry& e) {
    if (IsLikelyABalancer(e.address))
      return std::tuple(false, false, false, false, e.address == own);
    return std::tuple(true, e.address == own, e.has_failed, e.is_aside, !e.is_given);
  });
  std::vector<std::string> addresses;
  for (Entry& entry : others) addresses.push_back(std::move(entry.address));
  // From behind a balancer, the others lead nowhere. But it may only be another name of a server.
  if (addresses.size() > 2 && IsLikelyABalancer(addresses.front()))
    addresses.insert(addresses.begin() + 2, std::string(addresses.front()));
  return addresses;
}

ClientEndpoints::Entries::iterator ClientEndpoints::Find(const std::string& address) {
  return std::ranges::find(entries_, address, &Entry::address);
}

// At a random place, so that the clients of a leader that dies do not all go to one server.
ClientEndpoints::Entries::iterator ClientEndpoints::Add(const std::string& address) {
  const auto place = static_cast<std::ptrdiff_t>(random_.Below(entries_.size()));
  return entries_.insert(entries_.begin() + place, Entry{address});
}

void ClientEndpoints::MoveToBack(Entries::iterator entry) {
  std::rotate(entry, entry + 1, entries_.end());
}

bool ClientEndpoints::HasLearned() const {
  return std::ranges::any_of(entries_, [](const Entry& e) { return !e.is_given || e.is_listed; });
}

}  // namespace paxos
