#include "lockservice/objects/locks/lock_state.h"

#include <algorithm>

#include "paxos/check.h"

namespace lockservice {

LockState::OwnKey LockState::KeyOf(const LockHold& hold) {
  return {hold.owner(), ~hold.holder.token.value(), hold.mode, hold.extras().seq};
}

LockState::DurableKey LockState::DurableKeyOf(HoldAt hold) {
  return {hold->terms().durable_owner, hold->mode, hold->holder.token, hold};
}

void LockState::MakeCrowd() {
  if (crowd_) return;
  crowd_ = std::make_unique<Crowd>();
  if (only_) IndexInCrowd(AddToCrowd(std::move(only_)));
}

LockState::HoldAt LockState::AddToCrowd(std::unique_ptr<LockHold> hold) {
  const auto at = crowd_->holds.insert(crowd_->holds.end(), std::move(hold));
  return crowd_->listed_at.emplace(at->get(), at).first->first;
}

// ---- holds ----------------------------------------------------------------------------------

LockState::HoldAt LockState::Add(LockHold hold) {
  if (only_ || hold.mode == Mode::kPermits) MakeCrowd();
  only_ = std::make_unique<LockHold>(std::move(hold));
  return crowd_ ? AddToCrowd(std::move(only_)) : only_.get();
}

void LockState::Erase(HoldAt hold) {
  if (crowd_) crowd_->holds.erase(crowd_->listed_at.extract(hold).mapped());
  only_.reset();
}

std::vector<LockState::HoldAt> LockState::holds(std::size_t most) const {
  std::vector<HoldAt> holds;
  if (only_) holds.push_back(only_.get());
  if (!crowd_) return holds;
  for (auto at = crowd_->holds.begin(); at != crowd_->holds.end() && holds.size() < most; ++at)
    holds.push_back(at->get());
  return holds;
}

void LockState::Index(HoldAt hold) {
  newest_ = std::max(newest_, hold->holder.token);
  if (crowd_) IndexInCrowd(hold);
}

void LockState::IndexInCrowd(HoldAt hold) {
  if (hold->HasSession()) crowd_->by_owner.emplace(KeyOf(*hold), hold);
  if (hold->IsGranted()) crowd_->by_token.emplace(std::pair(hold->holder.token, hold->mode), hold);
  if (hold->IsGranted()) ++crowd_->granted_in_mode[static_cast<std::size_t>(hold->mode)];
  if (hold->IsDurable()) crowd_->durable.insert(DurableKeyOf(hold));
  ++crowd_->in_mode[static_cast<std::size_t>(hold->mode)];
  CountLimit(hold->extras().limit);
  for (const std::uint32_t place : hold->extras().places) {
    if (place >= crowd_->on_place.size()) crowd_->on_place.resize(place + 1);
    if (crowd_->on_place[place]++ == 0) ++crowd_->places_taken;
  }
}

void LockState::Unindex(HoldAt hold) {
  if (!crowd_) return;
  if (hold->HasSession()) crowd_->by_owner.erase(KeyOf(*hold));
  if (hold->IsGranted()) crowd_->by_token.erase({hold->holder.token, hold->mode});
  if (hold->IsGranted()) --crowd_->granted_in_mode[static_cast<std::size_t>(hold->mode)];
  if (hold->IsDurable()) crowd_->durable.erase(DurableKeyOf(hold));
  --crowd_->in_mode[static_cast<std::size_t>(hold->mode)];
  UncountLimit(hold->extras().limit);
  for (const std::uint32_t place : hold->extras().places) {
    if (--crowd_->on_place[place] == 0) --crowd_->places_taken;
  }
}

// ---- waiters --------------------------------------------------------------------------------

void LockState::Enqueue(const LockRequest& request) {
  MakeCrowd();
  const bool is_new = crowd_->queue.emplace(request.position, &request).second;
  PAXOS_CHECK("S06", is_new, request.position);
  crowd_->queued_in.emplace(request.claim().mode, request.position);
  CountLimit(request.claim().limit);
}

void LockState::Dequeue(const LockRequest& request) {
  crowd_->queue.erase(request.position);
  crowd_->queued_in.erase({request.claim().mode, request.position});
  UncountLimit(request.claim().limit);
}

void LockState::CountLimit(std::uint32_t limit) {
  if (limit != 0 && crowd_->with_limit++ == 0) crowd_->limit = limit;
}

void LockState::UncountLimit(std::uint32_t limit) {
  if (limit != 0 && --crowd_->with_limit == 0) crowd_->limit = 0;
}

// ---- questions ------------------------------------------------------------------------------

const LockState::Queue& LockState::queue() const {
  static const Queue kNobody;
  return crowd_ ? crowd_->queue : kNobody;
}

std::vector<const LockRequest*> LockState::FirstOfEachMode() const {
  std::vector<const LockRequest*> firsts;
  if (!crowd_) return firsts;
  if (queue().contains(kUpgraderPosition)) firsts.push_back(queue().begin()->second);
  for (const Mode mode : kAllModes) {
    const auto first = crowd_->queued_in.upper_bound({mode, kUpgraderPosition});
    if (first != crowd_->queued_in.end() && first->first == mode)
      firsts.push_back(queue().at(first->second));
  }
  return firsts;
}

std::uint32_t LockState::CountIn(Mode mode) const {
  if (crowd_) return crowd_->in_mode[static_cast<std::size_t>(mode)];
  return only_ && only_->mode == mode ? 1 : 0;
}

std::vector<LockState::HoldAt> LockState::HoldsOf(std::string_view durable_owner, Mode mode) const {
  std::vector<HoldAt> holds;
  if (durable_owner.empty()) return holds;
  const auto is_it = [&](HoldAt hold) {
    return hold->mode == mode && hold->terms().durable_owner == durable_owner;
  };
  if (only_ && is_it(only_.get())) holds.push_back(only_.get());
  if (!crowd_) return holds;
  auto at = crowd_->durable.lower_bound({durable_owner, mode, Token{}, nullptr});
  for (; at != crowd_->durable.end() && is_it(std::get<HoldAt>(*at)); ++at)
    holds.push_back(std::get<HoldAt>(*at));
  return holds;
}

Occupancy LockState::occupancy() const {
  Occupancy occupancy{Mode::kIntentShared, granted(), 0, limit(), HoldState::kReserved};
  if (const auto first = holds(1); !first.empty()) occupancy.state = first.front()->state;
  if (!crowd_) {
    if (IsHeld()) occupancy.mode = only_->mode;
    return occupancy;
  }
  occupancy.places = crowd_->places_taken;
  if (IsHeld()) occupancy.state = crowd_->by_token.begin()->second->state;
  for (const Mode mode : kAllModes) {
    if (crowd_->granted_in_mode[static_cast<std::size_t>(mode)] > 0)
      occupancy.mode = mode >= Mode::kPermits ? mode : Join(occupancy.mode, mode);
  }
  return occupancy;
}

bool LockState::Fits(const LockRequest& request, const Claim& claim) const {
  // Of a namesake's holds, only one in the same mode can go with the claim and yet exclude it.
  if (!IsIntention(claim.mode) && !HoldsOf(request.durable_owner(), claim.mode).empty())
    return false;
  if (claim.mode == Mode::kPermits && crowd_ && crowd_->places_taken + claim.permits > claim.limit)
    return false;
  std::size_t in_the_way = 0;
  for (const Mode mode : kAllModes)
    in_the_way += AreCompatible(mode, claim.mode) ? 0 : CountIn(mode);
  const auto is_the_last = [&](const LockHold& own) {
    return !AreCompatible(own.mode, claim.mode) && --in_the_way == 0;
  };
  return in_the_way == 0 || FindOwn(request.owner(), is_the_last).has_value();
}

bool LockState::FirstWaiterFits() const {
  if (queue().empty()) return false;
  const LockRequest& first = *queue().begin()->second;
  return Fits(first, first.claim());
}

std::vector<std::uint32_t> LockState::FreePlaces(std::uint32_t count) const {
  std::vector<std::uint32_t> places;
  for (std::uint32_t place = 0; places.size() < count; ++place) {
    const bool is_taken = crowd_ && place < crowd_->on_place.size() && crowd_->on_place[place] > 0;
    if (!is_taken) places.push_back(place);
  }
  return places;
}

std::optional<LockState::HoldAt> LockState::FindGranted(Token token, Mode mode) const {
  if (!IsHeld()) return std::nullopt;
  if (!crowd_) {
    const HoldAt only = only_.get();
    return only->holder.token == token && only->mode == mode ? std::optional(only) : std::nullopt;
  }
  const auto found = crowd_->by_token.find({token, mode});
  return found == crowd_->by_token.end() ? std::nullopt : std::optional(found->second);
}

std::optional<LockState::HoldAt> LockState::FindReserved(const LockOwner& owner, Mode mode,
                                                         std::uint64_t seq) const {
  const OwnKey key{owner, ~std::uint64_t{0}, mode, seq};
  if (!crowd_) return FindOwn(owner, [&](const LockHold& hold) { return KeyOf(hold) == key; });
  const auto found = crowd_->by_owner.find(key);
  return found == crowd_->by_owner.end() ? std::nullopt : std::optional(found->second);
}

std::optional<LockState::HoldAt> LockState::FindGranted(Token token) const {
  for (const Mode mode : kAllModes) {
    if (const auto hold = FindGranted(token, mode)) return hold;
  }
  return std::nullopt;
}

// Beside a hold in X there are only those of its owner, so the search is short.
std::optional<LockState::HoldAt> LockState::FindExclusive() const {
  if (CountIn(Mode::kExclusive) == 0) return std::nullopt;
  if (!crowd_) return only_->IsGranted() ? std::optional<HoldAt>(only_.get()) : std::nullopt;
  for (const auto& [key, hold] : crowd_->by_token) {
    if (hold->mode == Mode::kExclusive) return hold;
  }
  return std::nullopt;
}

bool LockState::IsHeldWith(Token token) const {
  return std::any_of(kAllModes.begin(), kAllModes.end(),
                     [&](Mode mode) { return FindGranted(token, mode).has_value(); });
}

std::optional<Holder> LockState::OldestHolder() const {
  if (!IsHeld()) return std::nullopt;
  return crowd_ ? crowd_->by_token.begin()->second->holder : only_->holder;
}

}  // namespace lockservice
