// One lock: its holds and its queue, and what can be asked about them in O(log n). It decides
// nothing. Most locks have one hold and no waiter, so the indexes are made only when there is more.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "lockservice/objects/locks/hold.h"

namespace lockservice {

class LockState {
 public:
  using HoldAt = const LockHold*;                             // valid until it is erased
  using Queue = std::map<std::uint64_t, const LockRequest*>;  // by position

  // ---- holds. A hold is added or changed first and then indexed; it is unindexed first and then
  // changed or erased. Only its count and `nth` may change while it is indexed.
  HoldAt Add(LockHold hold);
  LockHold& Edit(HoldAt hold) { return *const_cast<LockHold*>(hold); }
  void Erase(HoldAt hold);
  void Index(HoldAt hold);
  void Unindex(HoldAt hold);

  // ---- waiters, at their positions. A request must stay as it is while it waits.
  void Enqueue(const LockRequest& request);
  void Dequeue(const LockRequest& request);

  // The first `most`, in the order in which they came.
  [[nodiscard]] std::vector<HoldAt> holds(std::size_t most = SIZE_MAX) const;
  [[nodiscard]] std::size_t hold_count() const {
    return crowd_ ? crowd_->holds.size() : only_ ? 1 : 0;
  }
  [[nodiscard]] const Queue& queue() const;
  // The upgrader, and then the first other waiter of each mode.
  [[nodiscard]] std::vector<const LockRequest*> FirstOfEachMode() const;
  // N of those who hold or wait for permits; 0 if nobody does.
  [[nodiscard]] std::uint32_t limit() const { return crowd_ ? crowd_->limit : 0; }
  [[nodiscard]] bool IsHeld() const { return granted() > 0; }
  [[nodiscard]] std::size_t granted() const {
    if (crowd_) return crowd_->by_token.size();
    return only_ && only_->IsGranted() ? 1 : 0;
  }

  // No hold but its owner's own excludes the claim, and there are enough permits.
  [[nodiscard]] bool Fits(const LockRequest& request, const Claim& claim) const;
  [[nodiscard]] bool FirstWaiterFits() const;
  // The lowest ones.
  [[nodiscard]] std::vector<std::uint32_t> FreePlaces(std::uint32_t count) const;
  [[nodiscard]] std::optional<HoldAt> FindGranted(Token token, Mode mode) const;
  // In whichever mode.
  [[nodiscard]] std::optional<HoldAt> FindGranted(Token token) const;
  // The hold in R that has this token. It is the whole of its grant.
  [[nodiscard]] std::optional<HoldAt> FindContender(Token token) const {
    const std::optional<HoldAt> hold = FindGranted(token);
    return hold && IsOfRecipe((*hold)->mode) ? hold : std::nullopt;
  }
  // The oldest granted hold in X.
  [[nodiscard]] std::optional<HoldAt> FindExclusive() const;
  [[nodiscard]] bool IsHeldWith(Token token) const;
  // Of the granted hold with the lowest token.
  [[nodiscard]] std::optional<Holder> OldestHolder() const;
  // Holds of any state.
  [[nodiscard]] std::uint32_t CountIn(Mode mode) const;
  // Likewise, in the order of their tokens.
  [[nodiscard]] std::vector<HoldAt> HoldsOf(std::string_view durable_owner, Mode mode) const;
  [[nodiscard]] Occupancy occupancy() const;

  // The first hold or reservation of `owner`, from its newest token down, that `is_it` accepts.
  template <class Predicate>
  std::optional<HoldAt> FindOwn(const LockOwner& owner, Predicate is_it) const {
    if (!crowd_) {
      const HoldAt only = only_.get();
      const bool is_own = only != nullptr && only->IsOwnedBy(owner);
      return is_own && is_it(*only) ? std::optional(only) : std::nullopt;
    }
    auto at = crowd_->by_owner.lower_bound({owner, 0, Mode{}, 0});
    for (; at != crowd_->by_owner.end() && std::get<LockOwner>(at->first) == owner; ++at) {
      if (is_it(*at->second)) return at->second;
    }
    return std::nullopt;
  }
  [[nodiscard]] std::optional<HoldAt> AnyOwn(const LockOwner& owner) const {
    return FindOwn(owner, [](const LockHold& /*hold*/) { return true; });
  }
  [[nodiscard]] std::optional<HoldAt> FindReserved(const LockOwner& owner, Mode mode,
                                                   std::uint64_t seq) const;

  // Of its newest grant, which may be over.
  [[nodiscard]] Token newest() const { return newest_; }
  void set_newest(Token token) { newest_ = token; }

 private:
  // The owner, the complement of the token, the mode, and the seq of a reservation.
  using OwnKey = std::tuple<LockOwner, std::uint64_t, Mode, std::uint64_t>;
  static OwnKey KeyOf(const LockHold& hold);
  // The durable owner first. The address only tells reservations apart.
  using DurableKey = std::tuple<std::string_view, Mode, Token, HoldAt>;
  static DurableKey DurableKeyOf(HoldAt hold);

  struct Crowd {
    std::list<std::unique_ptr<LockHold>> holds;
    std::map<HoldAt, decltype(holds)::iterator> listed_at;  // only looked up
    Queue queue;
    std::set<std::pair<Mode, std::uint64_t>> queued_in;  // the positions, by mode
    std::map<OwnKey, HoldAt> by_owner;                   // those that have a session
    std::map<std::pair<Token, Mode>, HoldAt> by_token;   // those that are granted
    std::set<DurableKey> durable;
    std::array<std::uint32_t, kAllModes.size()> in_mode{};
    std::array<std::uint32_t, kAllModes.size()> granted_in_mode{};
    std::vector<std::uint32_t> on_place;  // how many holds; those of one owner share their places
    std::uint32_t places_taken = 0;
    std::uint32_t limit = 0;
    std::uint32_t with_limit = 0;  // holds and waiters
  };
  void MakeCrowd();
  HoldAt AddToCrowd(std::unique_ptr<LockHold> hold);
  void IndexInCrowd(HoldAt hold);
  void CountLimit(std::uint32_t limit);
  void UncountLimit(std::uint32_t limit);

  std::unique_ptr<LockHold> only_;  // while there is no crowd
  Token newest_{};
  std::unique_ptr<Crowd> crowd_;  // null: no waiter, no permits, and at most one hold
};

}  // namespace lockservice
