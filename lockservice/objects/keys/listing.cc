#include "lockservice/objects/keys/listing.h"

#include <algorithm>
#include <compare>
#include <map>
#include <utility>

namespace lockservice::detail {
namespace {

std::uint64_t NumberOf(const KeyRecord& key, KeyField field) {
  switch (field) {
    case KeyField::kWrites:
      return key.writes;
    case KeyField::kCreated:
      return key.created.value();
    case KeyField::kModified:
      return key.modified.value();
    case KeyField::kVersion:
      return key.version.value();
    case KeyField::kLease:
      return key.lease.value();
    case KeyField::kToken:
      return key.token.value();
    case KeyField::kBytes:
      break;
  }
  return 0;
}

bool Holds(Relation relation, std::strong_ordering order) {
  if (relation == Relation::kLess) return std::is_lt(order);
  if (relation == Relation::kGreater) return std::is_gt(order);
  return std::is_eq(order) == (relation == Relation::kEqual);
}

bool IsWithin(Revision revision, const RevisionBounds& bounds) {
  return revision >= bounds.min && (bounds.max == Revision{} || revision <= bounds.max);
}

// Only the first `count` get their places.
void Sort(std::vector<const KeyRecord*>& keys, const ListKeys& list, std::size_t count) {
  if (!list.order) {
    if (list.descends) std::ranges::reverse(keys);
    return;
  }
  const auto rank = [field = *list.order](const KeyRecord* key) {
    return std::tuple(NumberOf(*key, field),
                      field == KeyField::kBytes ? std::string_view(key->bytes) : "",
                      std::string_view(key->name));
  };
  std::ranges::partial_sort(keys, keys.begin() + static_cast<std::ptrdiff_t>(count),
                            [&](const KeyRecord* a, const KeyRecord* b) {
                              return list.descends ? rank(b) < rank(a) : rank(a) < rank(b);
                            });
}

// The first later event of a key has the record that it had.
std::vector<const KeyRecord*> FlatKeysAt(const KeyStore& store, const KeySpan& span, Revision at) {
  std::map<std::string_view, const KeyRecord*> then;
  for (const KeyEvent& event : store.history().After(at)) {
    if (event.key().space == KeySpace::kFlat && span.Contains(event.key().name))
      then.try_emplace(event.key().name, event.before.get());
  }
  std::vector<const KeyRecord*> keys;
  auto changed = then.begin();
  for (const KeyRecord* key : store.Within(KeySpace::kFlat, span)) {
    for (; changed != then.end() && changed->first < key->name; ++changed)
      keys.push_back(changed->second);
    if (changed == then.end() || changed->first != key->name) keys.push_back(key);
  }
  for (; changed != then.end(); ++changed) keys.push_back(changed->second);
  std::erase(keys, nullptr);
  return keys;
}

}  // namespace

bool IsMet(const CompareKeys& compare, const std::vector<const KeyRecord*>& keys) {
  const bool is_of_bytes = compare.field == KeyField::kBytes;
  if (keys.empty())
    return !is_of_bytes && Holds(compare.relation, std::uint64_t{} <=> compare.number);
  return std::ranges::all_of(keys, [&](const KeyRecord* key) {
    return Holds(compare.relation, is_of_bytes ? key->bytes.compare(compare.bytes) <=> 0
                                               : NumberOf(*key, compare.field) <=> compare.number);
  });
}

KeyPage PageOf(const ListKeys& list, std::vector<const KeyRecord*> keys, std::size_t weight_max) {
  KeyPage page{.count = keys.size()};
  if (list.detail == KeyDetail::kOnlyCount) return page;
  if (list.created != RevisionBounds{} || list.modified != RevisionBounds{}) {
    std::erase_if(keys, [&](const KeyRecord* key) {
      return !IsWithin(key->created, list.created) || !IsWithin(key->modified, list.modified);
    });
  }
  const std::size_t count = std::min(keys.size(), list.limit == 0 ? SIZE_MAX : list.limit);
  const std::size_t most = std::min(count, weight_max / KeyRecord{}.weight() + 1);  // that can fit
  Sort(keys, list, most);
  page.keys.reserve(most);
  for (std::size_t weight = 0; page.keys.size() < count;) {
    const KeyRecord& stored = *keys[page.keys.size()];
    KeyRecord key = list.detail == KeyDetail::kWithoutBytes ? WithoutBytes(stored) : stored;
    weight += key.weight();
    if (weight > weight_max) break;
    page.keys.push_back(std::move(key));
  }
  page.more = page.keys.size() < keys.size();
  return page;
}

KeyPage Read(const KeyStore& store, const ReadKeys& read) {
  if (read.lease != paxos::SessionId{}) {
    std::vector<const KeyRecord*> keys = store.OfLease(read.lease);
    std::erase_if(keys, [&](const KeyRecord* key) { return key->space != read.space; });
    std::ranges::sort(keys, {}, &KeyRecord::name);
    return PageOf(read.list, std::move(keys), read.weight_max);
  }
  if (read.at == Revision{} || read.space != KeySpace::kFlat)
    return PageOf(read.list, store.Within(read.space, read.list.span), read.weight_max);
  // A grant is no event, so the history cannot tell when a key got its token.
  std::vector<const KeyRecord*> keys = FlatKeysAt(store, read.list.span, read.at);
  std::deque<KeyRecord> untied;
  for (const KeyRecord*& key : keys) {
    if (!key->tie && key->token == Token{}) continue;
    KeyRecord& copy = untied.emplace_back(*key);
    copy.tie.reset();
    copy.token = {};
    key = &copy;
  }
  return PageOf(read.list, std::move(keys), read.weight_max);
}

}  // namespace lockservice::detail
