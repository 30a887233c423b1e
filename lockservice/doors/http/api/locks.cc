// Lists and searches locks. It walks through the names in slices, so that the loop stays free for
// other work, and keeps only the locks that would be on the page.
#include <algorithm>
#include <clocale>
#include <cstring>
#include <cwctype>
#include <map>
#include <tuple>
#include <utility>

#include "lockservice/access/rules.h"
#include "lockservice/doors/encodings.h"
#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/reading.h"
#include "lockservice/doors/http/api/views.h"

namespace lockservice::doors::http {
namespace {

constexpr std::uint32_t kLocksOfASlice = 256;

enum class LockOrder : std::uint8_t { kByName, kByWaiters, kByAge, kStuckFirst };

// Without the locale C.UTF-8, only the letters of ASCII have two cases.
std::uint32_t WithoutCase(std::uint32_t point) {
  static auto* const kUnicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return kUnicode == nullptr ? point : towlower_l(towupper_l(point, kUnicode), kUnicode);
}

// UTF-8 in one case of its letters. Other bytes stay.
std::string WithoutCase(std::string_view text) {
  std::string lower = LowerCase(text);
  if (std::ranges::all_of(lower, [](unsigned char byte) { return byte < 0x80; })) return lower;
  std::string folded;
  for (std::string_view rest = lower; !rest.empty();) {
    const Character character = TakeCharacter(rest);
    if (character.bytes.size() == 1) {
      folded += character.bytes;
      continue;
    }
    const std::uint32_t point = WithoutCase(character.point.value_or(0));
    constexpr std::array<std::uint32_t, 3> kEnds{0x80, 0x800, 0x10000};
    constexpr std::array<std::uint32_t, 4> kLeads{0, 0xc0, 0xe0, 0xf0};
    auto tail = static_cast<std::size_t>(std::ranges::upper_bound(kEnds, point) - kEnds.begin());
    folded += static_cast<char>(kLeads.at(tail) | point >> (6 * tail));
    while (tail-- > 0) folded += static_cast<char>(0x80U | (point >> (6 * tail) & 0x3fU));
  }
  return folded;
}

struct WantedLocks {
  explicit WantedLocks(Parameters& given) {
    constexpr std::array<std::string_view, 4> kOrders{"name", "waiters", "age", "stuck"};
    prefix = given.Bytes("prefix").value_or("");
    after = given.Bytes("after").value_or("");
    search = given.Bytes("search").value_or("");
    is_of_readable = given.Flag("readable");
    needs_waiters = given.Flag("waiters");
    folds_trees = given.Flag("fold_trees");
    if (const auto index = given.Choice("mode", kModeWords)) mode = kAllModes.at(*index);
    older_than = given.Duration("older_than");
    order = static_cast<LockOrder>(given.Choice("sort", kOrders).value_or(0));
    limit = given.Limit();
    if (search.size() > kNameBytesMax) given.Refuse("search: has at most 512 bytes");
    search = WithoutCase(search);
  }

  std::string prefix;
  std::string after;
  std::string search;  // in lower case
  bool is_of_readable = false;
  bool needs_waiters = false;
  bool folds_trees = false;
  std::optional<Mode> mode;
  std::optional<paxos::Duration> older_than;
  LockOrder order = LockOrder::kByName;
  std::size_t limit = 0;
};

// std::string::find may take the product of the two lengths, and a note has up to 64 KiB.
bool HasText(std::string_view text, const std::string& lower_part) {
  const std::string lower = WithoutCase(text);
  return memmem(lower.data(), lower.size(), lower_part.data(), lower_part.size()) != nullptr;
}

// The prefixes to walk through, of which the last comes first. There is always one, so that a
// caller who may read none is refused.
std::vector<std::string> PrefixesOf(const WantedLocks& wanted,
                                    const std::vector<std::string>& readable) {
  std::vector<std::string> prefixes;
  for (const std::string& prefix : readable) {
    if (wanted.is_of_readable && prefix.starts_with(wanted.prefix)) prefixes.push_back(prefix);
  }
  if (prefixes.empty()) return {wanted.prefix};
  std::ranges::reverse(prefixes);
  return prefixes;
}

class LockSearch {
 public:
  LockSearch(Exchange& exchange, WantedLocks wanted)
      : exchange_(exchange),
        wanted_(std::move(wanted)),
        readable_(exchange.context().gateway.RightsOf(exchange.caller()).read),
        prefixes_(PrefixesOf(wanted_, readable_)),
        slice_{prefixes_.back(), wanted_.after, kLocksOfASlice, true},
        reading_(exchange, ListModes{prefixes_.back(), wanted_.after, 1, true}) {}

  void Begin(Freshness freshness) {
    reading_.Begin(freshness, [this] { exchange_.Yield(Work::kLong, [this] { ReadSlice(); }); });
  }

 private:
  // The lowest comes first.
  using Rank = std::tuple<std::int64_t, bool, std::int64_t, std::string>;

  void ReadSlice() {
    const std::optional<LockModes> slice = reading_.Look<LockModes>(slice_);
    if (!slice) return;
    for (std::size_t i = 0; i < slice->locks.size(); ++i) {
      if (Matches(slice->locks[i], slice->occupancies[i]))
        Offer(slice->locks[i], slice->occupancies[i], slice->origins.at(i));
    }
    if (!slice->more) prefixes_.pop_back();
    if (prefixes_.empty() || (cut_ && wanted_.order == LockOrder::kByName)) return Finish();
    slice_.prefix = prefixes_.back();
    if (slice->more) slice_.after = slice->locks.back().name;
    exchange_.Yield(Work::kLong, [this] { ReadSlice(); });
  }

  [[nodiscard]] bool Matches(const LockView& lock, const Occupancy& occupancy) const {
    if (wanted_.needs_waiters && lock.waiting == 0) return false;
    if (wanted_.mode && (occupancy.holds == 0 || occupancy.mode != *wanted_.mode)) return false;
    if (wanted_.older_than &&
        (!lock.holder || reading_.now() - lock.holder->since < *wanted_.older_than))
      return false;
    if (wanted_.folds_trees && IsOnlyAnAncestor(lock, occupancy)) return false;
    return wanted_.search.empty() || HasText(lock.name, wanted_.search) ||
           (lock.holder && HasText(lock.holder->note, wanted_.search));
  }

  // Of the slice's state, which has not changed since. None: the caller may not know.
  template <class Answer>
  [[nodiscard]] std::optional<Answer> Glance(const Query& query) const {
    paxos::Result<StaleResult> read = exchange_.Peek(query);
    if (!read.has_value()) return std::nullopt;
    return std::get<Answer>(std::move(read->reply));
  }

  [[nodiscard]] LockModes FirstThatBeginsWith(const std::string& prefix) const {
    return Glance<LockModes>(ListModes{prefix, "", 1, true}).value_or(LockModes{});
  }

  // A tree lock on "db/t" also holds "db", with an intention (S28).
  [[nodiscard]] bool IsOnlyAnAncestor(const LockView& lock, const Occupancy& occupancy) const {
    return lock.holder && lock.waiting == 0 && IsIntention(occupancy.mode) &&
           lock.name.size() < kNameBytesMax && !FirstThatBeginsWith(lock.name + "/").locks.empty();
  }

  [[nodiscard]] bool IsInATree(const LockView& lock) const {
    const std::string parent = lock.name.substr(0, lock.name.rfind('/'));
    if (!lock.holder || parent.empty() || parent == lock.name || !LiesWithin(parent, readable_) ||
        Glance<TokenStanding>(Check{parent, lock.holder->token}) != TokenStanding::kValid)
      return false;
    const LockModes above = FirstThatBeginsWith(parent);
    return !above.locks.empty() && IsIntention(above.occupancies.front().mode);
  }

  // No timer runs for its oldest hold, and the end of no process frees it.
  [[nodiscard]] bool IsEndless(const LockView& lock, const Occupancy& occupancy) const {
    if (!lock.holder) return false;
    if (occupancy.state == HoldState::kLeft) {
      const LockDetail detail = Glance<LockDetail>(DescribeLock{lock.name}).value_or(LockDetail{});
      return std::ranges::any_of(detail.holds, [](const HoldView& hold) {
        return hold.state == HoldState::kLeft && hold.terms.max_hold.count() == 0;
      });
    }
    const std::optional<LeaseView> view = Glance<LeaseView>(DescribeLease{lock.name});
    return view && view->lease && view->lease->ttl == kEndless;
  }

  [[nodiscard]] Rank RankOf(const LockView& lock, const Occupancy& occupancy) const {
    if (wanted_.order == LockOrder::kByName) return {0, false, 0, lock.name};
    const bool is_later = wanted_.order != LockOrder::kStuckFirst || !IsEndless(lock, occupancy);
    const std::uint64_t waiting = wanted_.order == LockOrder::kByAge ? 0 : lock.waiting;
    return {-static_cast<std::int64_t>(waiting), is_later,
            lock.holder ? lock.holder->since.time_since_epoch().count() : INT64_MAX, lock.name};
  }

  void Offer(const LockView& lock, const Occupancy& occupancy, const Origin& origin) {
    ++matched_;
    Rank rank = RankOf(lock, occupancy);
    if (cut_ && rank > *cut_) return;
    bytes_ += page_.emplace(std::move(rank), JsonOf(lock, occupancy, origin)).first->second.size();
    while (page_.size() > wanted_.limit || bytes_ > kPageBytesMax) {
      auto last = page_.extract(std::prev(page_.end()));
      bytes_ -= last.mapped().size();
      cut_ = std::move(last.key());
    }
  }

  [[nodiscard]] std::string JsonOf(const LockView& lock, const Occupancy& occupancy,
                                   const Origin& origin) const {
    JsonObject json;
    json.Bytes("name", lock.name).Text("mode", WordFor(occupancy.mode));
    json.Text("state", Name(occupancy.state));
    json.Number("holding", occupancy.holds).Number("waiting", lock.waiting);
    if (occupancy.limit > 0)
      json.Number("places", occupancy.places).Number("limit", occupancy.limit);
    if (IsEndless(lock, occupancy)) json.Flag("endless", true);
    if (wanted_.folds_trees && IsInATree(lock)) json.Flag("tree", true);
    if (lock.holder) {
      json.Json("holder", HolderJson(exchange_, lock.name, *lock.holder, origin, occupancy.state,
                                     reading_.now()));
    }
    return json.Close();
  }

  void Finish() {
    std::vector<std::string> locks;
    for (auto& [rank, lock] : page_) locks.push_back(std::move(lock));
    JsonObject json;
    json.List("locks", locks).Flag("more", cut_.has_value());
    if (wanted_.order != LockOrder::kByName) {
      json.Number("matched", matched_);
    } else if (cut_) {
      json.Bytes("next", std::get<std::string>(page_.rbegin()->first));
    }
    exchange_.Reply({200, json.Json("read", reading_.Json()).Line()});
  }

  Exchange& exchange_;
  WantedLocks wanted_;
  std::vector<std::string> readable_;  // prefixes
  std::vector<std::string> prefixes_;  // that are still to be read
  ListModes slice_;
  Reading reading_;
  std::map<Rank, std::string> page_;
  std::size_t bytes_ = 0;
  std::optional<Rank> cut_;  // the first lock that did not fit the page
  std::uint64_t matched_ = 0;
};

}  // namespace

void ServeLocks(Exchange& exchange, Parameters& given) {
  WantedLocks wanted(given);
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  exchange.Keep<LockSearch>(exchange, std::move(wanted)).Begin(freshness);
}

}  // namespace lockservice::doors::http
