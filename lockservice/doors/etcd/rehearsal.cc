#include "lockservice/doors/etcd/rehearsal.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/keys/listing.h"

namespace lockservice::doors::etcd {
namespace {

// Keys and events that are gone through before a further range is refused. The loop waits
// meanwhile.
constexpr std::size_t kWorkMax = 500'000;
constexpr std::size_t kBytesOfAStep = 256;

std::vector<const KeyRecord*> OneOrNone(const KeyRecord* key) {
  return key != nullptr ? std::vector{key} : std::vector<const KeyRecord*>{};
}

}  // namespace

Rehearsal::Rehearsal(const Call& call, const Translation& translation,
                     const std::set<std::string>& changed)
    : call_(call),
      translation_(translation),
      changed_(changed),
      results_(translation.steps().size()),
      is_skipped_(translation.steps().size()) {
  for (std::size_t at = 0; at < results_.size(); ++at) {
    if (is_skipped_[at]) continue;
    const EditStep& step = translation.steps()[at];
    if (const auto* branch = std::get_if<Branch>(&step)) {
      const bool is_met = results_[at].is_met = AreMet(at, *branch);
      const std::size_t first = at + 1 + (is_met ? branch->then_steps : 0);
      std::fill_n(is_skipped_.begin() + static_cast<std::ptrdiff_t>(first),
                  is_met ? branch->else_steps : branch->then_steps, true);
    }
    if (const auto* deletion = std::get_if<DeleteKeys>(&step)) Delete(*deletion);
    writes_ = writes_ || std::holds_alternative<PutKey>(step);
  }
}

const KeyLook& Rehearsal::Look(const std::string& key) {
  if (const auto found = looks_.find(key); found != looks_.end()) return found->second;
  paxos::Result<KeyLook> look = LookAtKey(call_, key);
  if (!look.has_value() && trouble_.ok()) trouble_ = look.error();
  return looks_[key] = look.has_value() ? *std::move(look) : KeyLook{};
}

bool Rehearsal::Tries(const std::string& key) const {
  const PutKey* put = translation_.claiming_put();
  return put != nullptr && put->claim->lock == key;
}

// ---- the way through the branches -----------------------------------------------------------

// A try must not reach its put while the lock is not free, whatever keys there are.
bool Rehearsal::AreMet(std::size_t at, const Branch& branch) {
  const auto& claiming = translation_.claiming();
  if (claiming && claiming->branch == at && !claiming->is_recipe) {
    const std::string& key = translation_.claiming_put()->name;
    const KeyLook& look = Look(key);
    if (look.is_held_below) {
      depends_on_holds_ = true;
    } else if (!look.sight.is_free || changed_.contains(key)) {
      depends_on_holds_ = true;
      if (claiming->if_met || look.shown() == nullptr || look.hold)
        return decided_[at] = !claiming->if_met;
    } else if (look.shown() == nullptr) {
      pins_.emplace_back(CompareKeys{{key}, KeyField::kWrites, Relation::kEqual, 0});
    }
  }
  for (const CompareKeys& compare : branch.comparisons) {
    if (!IsMet(at, compare)) return false;
  }
  for (const CompareKeys& compare : branch.comparisons) {
    if (compare.span.end) continue;
    const KeyLook& look = Look(compare.span.first);
    rests_on_a_hold_ = rests_on_a_hold_ || look.hold;
    if (compare.relation == Relation::kEqual && compare.field != KeyField::kWrites) Pin(look);
  }
  return true;
}

bool Rehearsal::IsMet(std::size_t at, const CompareKeys& compare) {
  if (compare.span.end) {
    const KeyPage page = Peek({.list = {compare.span}});
    std::vector<const KeyRecord*> keys;
    keys.reserve(page.keys.size());
    for (const KeyRecord& key : page.keys) keys.push_back(&key);
    return lockservice::detail::IsMet(compare, keys);
  }
  const std::string& key = compare.span.first;
  const KeyLook& look = Look(key);
  const bool is_barred = look.IsLost() || changed_.contains(key);
  const bool is_met = !is_barred && lockservice::detail::IsMet(compare, OneOrNone(look.shown()));
  if (!is_barred && !look.hold) return is_met;
  depends_on_holds_ = true;
  if (!is_met) decided_[at] = false;
  return is_met;
}

void Rehearsal::Delete(const DeleteKeys& deletion) {
  if (deletion.span.end) {
    writes_ = writes_ || Peek({.list = {deletion.span, {}, false, 0, KeyDetail::kOnlyCount}}).count;
    return;
  }
  const KeyLook& look = Look(deletion.span.first);
  depends_on_holds_ = depends_on_holds_ || look.hold;
  if (look.shown() == nullptr || changed_.contains(deletion.span.first)) return;
  writes_ = true;
  // A pin is a comparison that lifts the guard.
  if (look.stored && look.stored->tie && !look.stored->tie->is_guarded) Pin(look);
}

// With its lease as the writer, the edit fails if the lock is broken by then.
void Rehearsal::Pin(const KeyLook& look) {
  if (!look.stored || !leasing::HoldsAlone(*look.stored) || look.hold) return;
  depends_on_holds_ = true;
  pins_.emplace_back(CompareKeys{
      {look.stored->name}, KeyField::kToken, Relation::kEqual, look.stored->token.value()});
  if (look.sight.lease && look.sight.lease->tenant == call_.exchange().caller().tenant())
    writer_ = look.stored->lease;
}

EditKeys Rehearsal::Edit() const {
  EditKeys edit{.steps = pins_, .writer = writer_};
  edit.steps.insert(edit.steps.end(), translation_.steps().begin(), translation_.steps().end());
  for (const auto& [at, is_met] : decided_) {
    std::vector<CompareKeys>& all = std::get<Branch>(edit.steps[pins_.size() + at]).comparisons;
    all = is_met ? std::vector<CompareKeys>{} : std::vector{Never(all.front().span)};
  }
  return edit;
}

// ---- results --------------------------------------------------------------------------------

std::vector<StepResult> Rehearsal::Results() {
  std::size_t weight = 0;
  for (std::size_t at = 0; at < results_.size() && trouble_.ok(); ++at) {
    if (is_skipped_[at]) continue;
    const EditStep& step = translation_.steps()[at];
    const auto* deletion = std::get_if<DeleteKeys>(&step);
    if (deletion != nullptr && writes_) {
      const KeyDetail detail = deletion->shows_former ? KeyDetail::kAll : KeyDetail::kOnlyCount;
      results_[at].page = List({.span = deletion->span, .detail = detail}, {});
    } else if (const auto* list = std::get_if<ListKeys>(&step)) {
      const auto past = translation_.pasts().find(at);
      results_[at].page = List(*list, past != translation_.pasts().end() ? past->second : Token{});
    }
    for (const KeyRecord& key : results_[at].page.keys) weight += key.weight();
    if (weight > leasing::kListingBytesMax) trouble_ = leasing::ListingIsTooLarge();
  }
  return std::move(results_);
}

// A client whose try has failed counts on finding the key, also if the lock has no holder to show.
KeyPage Rehearsal::List(const ListKeys& list, Revision at) {
  if (list.span.end || at != Revision{}) return Peek({.list = list, .at = at});
  const KeyRecord blank{.name = list.span.first, .writes = 1};
  const KeyRecord* key = Look(blank.name).shown();
  if (key == nullptr && Tries(blank.name) && decided_.contains(translation_.claiming()->branch))
    key = &blank;
  return lockservice::detail::PageOf(list, OneOrNone(key), SIZE_MAX);
}

KeyPage Rehearsal::Peek(const ReadKeys& read) {
  if (work_ > kWorkMax && trouble_.ok())
    trouble_ = {paxos::ErrorCode::kInvalidArgument, Name(EditFault::kTooLarge)};
  paxos::Result<KeyPage> page = trouble_.ok() ? call_.ListKeysNow(read) : trouble_;
  if (!page.has_value()) {
    trouble_ = page.error();
    return {};
  }
  work_ += page->count + (read.at != Revision{} ? call_.feed().history.After(read.at).size() : 0);
  for (const KeyRecord& key : page->keys) work_ += key.bytes.size() / kBytesOfAStep;
  return *std::move(page);
}

}  // namespace lockservice::doors::etcd
