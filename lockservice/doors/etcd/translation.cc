#include "lockservice/doors/etcd/translation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <utility>

namespace lockservice::doors::etcd {
namespace {

bool IsMetOnlyIfAbsent(const CompareKeys& compare) {
  return !compare.span.end && compare.field <= KeyField::kModified &&
         compare.number == (compare.relation == Relation::kLess ? 1 : 0) &&
         (compare.relation == Relation::kEqual || compare.relation == Relation::kLess);
}

bool IsMetUnlessAbsent(const CompareKeys& compare) {
  return !compare.span.end && compare.field <= KeyField::kModified && compare.number == 0 &&
         (compare.relation == Relation::kNotEqual || compare.relation == Relation::kGreater);
}

// clientv3's other recipes end a key in the time, in nanoseconds. No successor has that key.
bool EndsInATime(std::string_view key) {
  const std::string_view last = key.substr(key.rfind('/') + 1);
  return last.size() == 19 && last.find_first_not_of("0123456789") == std::string_view::npos;
}

// Go writes the ID in hexadecimal, and npm's etcd3 in decimal.
KeyClaim ClaimFor(const PutRequest& put) {
  for (const std::string& id : {fmt::format("{:x}", put.lease), std::to_string(put.lease)}) {
    if (!put.key.ends_with(id)) continue;
    const std::string front = put.key.substr(0, put.key.size() - id.size());
    if (front.size() < 2 || !front.ends_with('/')) return {.lock = put.key};
    return {.lock = front.substr(0, front.size() - 1), .placeholder = front + "waits-"};
  }
  return {.lock = put.key, .is_guarded = !EndsInATime(put.key)};
}

struct Writes {
  std::set<std::string_view> puts{};
  std::vector<KeySpan> deletes{};
  bool has_twice = false;

  [[nodiscard]] bool Meets(const std::set<std::string_view>& other_puts) const {
    return std::ranges::any_of(other_puts, [this](std::string_view key) {
      return puts.contains(key) || std::ranges::any_of(deletes, [key](const KeySpan& span) {
               return span.Contains(key);
             });
    });
  }
  void Add(Writes other) {
    puts.merge(other.puts);
    deletes.insert(deletes.end(), other.deletes.begin(), other.deletes.end());
    has_twice = has_twice || other.has_twice;
  }
};

// A key has at most one event in a revision.
Writes WritesOf(const TxnRequest& txn) {
  Writes of_both;
  for (const std::vector<RequestOp>* operations : {&txn.success, &txn.failure}) {
    Writes all;
    for (const RequestOp& each : *operations) {
      Writes next = each.txn ? WritesOf(*each.txn) : Writes{};
      if (each.put) next.puts.insert(each.put->key);
      if (each.deletion)
        next.deletes.push_back(SpanOf(each.deletion->key, each.deletion->range_end));
      next.has_twice = next.has_twice || all.Meets(next.puts) || next.Meets(all.puts);
      all.Add(std::move(next));
    }
    of_both.Add(std::move(all));
  }
  return of_both;
}

}  // namespace

CompareKeys Never(KeySpan span) { return {std::move(span), KeyField::kWrites, Relation::kLess, 0}; }

Translation::Translation(const Call& call, const TxnRequest& txn) : call_(call), txn_(txn) {
  Add(txn, {});
  if (steps_.size() > kEditPartsMax) Refuse("etcdserver: too many operations in txn request");
  if (mistake_.ok() && WritesOf(txn).has_twice)
    Refuse("etcdserver: duplicate key given in txn request");
}

const PutKey* Translation::claiming_put() const {
  return claiming_ ? &std::get<PutKey>(steps_[claiming_->put]) : nullptr;
}

// ---- requests -------------------------------------------------------------------------------

void Translation::Add(const TxnRequest& txn, const Absent& absent) {
  const std::size_t at = step_of_[&txn] = steps_.size();
  Branch branch;
  Absent absent_then = absent;
  for (const Compare& compare : txn.compare) {
    if (IsMetOnlyIfAbsent(branch.comparisons.emplace_back(ComparisonOf(compare))))
      absent_then.emplace(compare.key, Finding{at, true});
  }
  Absent absent_else = absent;
  if (txn.compare.size() == 1 && IsMetUnlessAbsent(branch.comparisons.front()))
    absent_else.emplace(txn.compare.front().key, Finding{at, false});
  steps_.emplace_back();
  Add(txn.success, absent_then);
  branch.then_steps = static_cast<std::uint32_t>(steps_.size() - at - 1);
  Add(txn.failure, absent_else);
  branch.else_steps = static_cast<std::uint32_t>(steps_.size() - at - 1 - branch.then_steps);
  steps_[at] = std::move(branch);
}

void Translation::Add(const std::vector<RequestOp>& operations, const Absent& absent) {
  for (const RequestOp& operation : operations) {
    if (operation.range) {
      Add(*operation.range);
    } else if (operation.put) {
      Add(*operation.put, absent);
    } else if (const auto& deletion = operation.deletion) {
      steps_.emplace_back(
          DeleteKeys{CheckedSpan(deletion->key, deletion->range_end), deletion->prev_kv});
    } else if (operation.txn) {
      Add(*operation.txn, absent);
    } else {
      Refuse("etcdserver: key not found");
    }
    step_of_[&operation] = steps_.size() - 1;
  }
}

void Translation::Add(const RangeRequest& range) {
  using enum KeyField;
  constexpr std::array<std::optional<KeyField>, 5> kOrders{std::nullopt, kWrites, kCreated,
                                                           kModified, kBytes};
  constexpr std::int64_t kLimitMax = std::numeric_limits<std::uint32_t>::max();
  if (range.revision > 0) pasts_[steps_.size()] = RevisionOf(range.revision);
  steps_.emplace_back(ListKeys{
      .span = CheckedSpan(range.key, range.range_end),
      .order = kOrders.at(static_cast<std::size_t>(range.sort_target)),
      .descends = range.sort_order == SortOrder::kDescend,
      .limit = static_cast<std::uint32_t>(std::clamp<std::int64_t>(range.limit, 0, kLimitMax)),
      .detail = range.count_only  ? KeyDetail::kOnlyCount
                : range.keys_only ? KeyDetail::kWithoutBytes
                                  : KeyDetail::kAll,
      .created = {RevisionOf(range.min_create_revision), RevisionOf(range.max_create_revision)},
      .modified = {RevisionOf(range.min_mod_revision), RevisionOf(range.max_mod_revision)}});
}

void Translation::Add(const PutRequest& put, const Absent& absent) {
  KeySpan span = CheckedSpan(put.key, "");
  if (put.ignore_value && !put.value.empty()) Refuse("etcdserver: value is provided");
  if (put.ignore_lease && put.lease != 0) Refuse("etcdserver: lease is provided");
  if (put.ignore_value || put.ignore_lease)
    steps_.emplace_back(CompareKeys{std::move(span), KeyField::kWrites, Relation::kGreater, 0});
  PutKey step{.name = put.key, .shows = put.prev_kv ? PutShows::kFormer : PutShows::kNothing};
  if (!put.ignore_value) step.bytes = put.value;
  if (!put.ignore_lease) step.lease = call_.LeaseOf(put.lease);
  const auto found_absent = absent.find(put.key);
  if (put.lease != 0 && found_absent != absent.end()) {
    if (claiming_)
      Refuse(
          "a kv/txn takes at most one lock: only one key may be put with a lease if it is absent");
    step.claim = ClaimFor(put);
    claiming_ = {found_absent->second.branch, found_absent->second.if_met, steps_.size(),
                 !step.claim->placeholder.empty()};
  }
  steps_.emplace_back(std::move(step));
}

CompareKeys Translation::ComparisonOf(const Compare& compare) {
  using enum KeyField;
  using enum Relation;
  constexpr std::array kFields{kWrites, kCreated, kModified, kBytes, kLease};
  constexpr std::array kRelations{kEqual, kGreater, kLess, kNotEqual};
  CompareKeys comparison{CheckedSpan(compare.key, compare.range_end),
                         kFields.at(static_cast<std::size_t>(compare.target)),
                         kRelations.at(static_cast<std::size_t>(compare.result))};
  if (comparison.field == kBytes) {
    comparison.bytes = compare.value;
  } else if (comparison.field == kLease) {
    comparison.number = call_.LeaseOf(compare.lease).value();
  } else {
    const std::array numbers{compare.version, compare.create_revision, compare.mod_revision};
    const std::int64_t number = numbers.at(static_cast<std::size_t>(compare.target));
    // A negative number becomes one that is greater than all, so the order turns round.
    comparison.number = static_cast<std::uint64_t>(number);
    if (number < 0 && comparison.relation >= kLess)
      comparison.relation = comparison.relation == kLess ? kGreater : kLess;
  }
  return comparison;
}

KeySpan Translation::CheckedSpan(const std::string& key, const std::string& range_end) {
  if (key.empty()) Refuse(kNoKey);
  return SpanOf(key, range_end);
}

void Translation::Refuse(std::string_view why) {
  if (mistake_.ok()) mistake_ = {paxos::ErrorCode::kInvalidArgument, std::string(why)};
}

// ---- responses ------------------------------------------------------------------------------

TxnResponse Translation::ResponseOf(const std::vector<StepResult>& results,
                                    Revision revision) const {
  const Header header = call_.Head(revision);
  TxnResponse response = Respond(txn_, results, {.revision = header.revision});
  response.header = header;
  return response;
}

TxnResponse Translation::Respond(const TxnRequest& txn, const std::vector<StepResult>& results,
                                 const Header& header) const {
  TxnResponse response{.succeeded = results.at(step_of_.at(&txn)).is_met};
  for (const RequestOp& operation : response.succeeded ? txn.success : txn.failure) {
    const KeyPage& page = results.at(step_of_.at(&operation)).page;
    const auto count = static_cast<std::int64_t>(page.count);
    ResponseOp& part = response.responses.emplace_back();
    if (operation.range) {
      part.range = {header, Show(page), page.more, count};
    } else if (operation.put) {
      part.put = {header};
      if (!page.keys.empty()) part.put->prev_kv = call_.Show(page.keys.front());
    } else if (operation.deletion) {
      part.deletion = {header, count, Show(page)};
    } else {
      part.txn = std::make_shared<TxnResponse>(Respond(*operation.txn, results, header));
    }
  }
  return response;
}

std::vector<KeyValue> Translation::Show(const KeyPage& page) const {
  std::vector<KeyValue> shown;
  shown.reserve(page.keys.size());
  for (const KeyRecord& key : page.keys) shown.push_back(call_.Show(key));
  return shown;
}

}  // namespace lockservice::doors::etcd
