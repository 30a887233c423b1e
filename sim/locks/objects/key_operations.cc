#include "sim/locks/objects/key_operations.h"

#include <array>
#include <iterator>

namespace paxos::sim {

using lockservice::KeyField;
using lockservice::KeyKind;
using lockservice::KeySpace;
using lockservice::KeySpan;
using lockservice::LeaseId;

// The compilers evaluate arguments in different orders, but the fields of a braced list in the
// same.
lockservice::LeaseCall KeyOperations::Call() {
  lease_ = objects_.SomeLease();
  for (int tries = 3; lease_.is_for_one_grant && tries > 0; --tries) lease_ = objects_.SomeLease();
  space_ = In16(6) ? KeySpace::kTree : KeySpace::kFlat;
  if (spec_.leases().size() < 3 && In16(8)) {
    const auto door = In16(8) ? lockservice::Door::kEtcd : lockservice::Door::kZooKeeper;
    return {{door}, lockservice::OpenLease{In16(1) ? lockservice::kEndless : objects_.Ttl()}};
  }
  if (auto move = In16(4) ? MoveOfAHold() : std::nullopt) return *std::move(move);
  if (random_.Chance(1, 32)) return {lease_.tenant, lockservice::ResumeLease{lease_.id}};
  lockservice::EditKeys edit{.space = space_, .date = static_cast<std::int64_t>(random_.Below(3))};
  const std::uint64_t dice = random_.Below(16);
  if (dice < 5) Contend(edit.steps);
  if (dice >= 4 && dice < 9) Release(edit.steps);
  while (edit.steps.empty() || In16(3)) AddAnyStep(edit.steps, 0);
  if (In16(3)) {
    edit.writer = lease_.id;
    edit.resumes = In16(4) ? 1 : spec_.ResumesOf(lease_.id);
  }
  if (!Validate(edit).ok()) return Call();
  return {In16(1) ? objects_.Tenant() : lease_.tenant, edit};
}

lockservice::ReadKeys KeyOperations::Read() {
  space_ = In16(6) ? KeySpace::kTree : KeySpace::kFlat;
  return {space_, List(), In16(8) ? SomeRevision() : lockservice::Revision{},
          In16(2) ? objects_.SomeLease().id : LeaseId{}, In16(2) ? 200 : SIZE_MAX};
}

// As a recipe does: the key, and then a look at who is first.
void KeyOperations::Contend(Steps& steps) {
  const std::string lock = objects_.Name();
  const std::string folder = IsInTree() ? "/t/" : lock + '/';
  constexpr std::array kStems{"lock-",      "_c_a-lock-", "a__lock__",
                              "a__rlock__", "b__rlock__", "my-lock-"};
  const std::string name =
      folder + (IsInTree() ? kStems.at(spec_.index().value() % kStems.size()) : ToText(lease_.id));
  if (IsInTree() && !spec_.keys().all().contains({space_, "/t"})) {
    steps.emplace_back(
        lockservice::PutKey{.name = "/t", .lease = LeaseId{}, .kind = KeyKind::kContainer});
  }
  if (!IsInTree()) steps.emplace_back(lockservice::Branch{{{{name}, KeyField::kCreated}}, 1, 0});
  steps.emplace_back(lockservice::PutKey{.name = name,
                                         .bytes = Bytes(),
                                         .lease = lease_.id,
                                         .claim = lockservice::KeyClaim{lock, folder + "w"},
                                         .is_sequential = IsInTree()});
  steps.emplace_back(
      lockservice::ListKeys{KeySpan::OfPrefix(folder), KeyField::kCreated, false, 1});
}

// It needs a granted key, a second lease of its tenant and a true comparison, which seldom meet.
std::optional<lockservice::LeaseCall> KeyOperations::MoveOfAHold() const {
  for (const auto& [place, key] : spec_.keys().all()) {
    if (key.space != KeySpace::kFlat || !key.tie || key.token == lockservice::Token{}) continue;
    const auto owner = spec_.leases().find(key.lease);
    if (owner == spec_.leases().end()) continue;
    for (const auto& [id, lease] : spec_.leases()) {
      if (lease.tenant != owner->second.tenant || id == key.lease) continue;
      lockservice::EditKeys edit{.space = KeySpace::kFlat};
      edit.steps.emplace_back(lockservice::CompareKeys{{key.name},
                                                       KeyField::kLease,
                                                       lockservice::Relation::kEqual,
                                                       FieldOf(key, KeyField::kLease).first});
      edit.steps.emplace_back(lockservice::PutKey{.name = key.name, .lease = id});
      if (Validate(edit).ok()) return lockservice::LeaseCall{lease.tenant, edit};
    }
  }
  return std::nullopt;
}

// Or it hands the key to another lease.
void KeyOperations::Release(Steps& steps) {
  const LockSpec::Key* key = AnyKey();
  for (int tries = 3; key != nullptr && !key->tie && tries > 0; --tries) key = AnyKey();
  if (key == nullptr) return;
  if (spec_.leases().contains(key->lease)) lease_ = spec_.leases().at(key->lease);
  if (In16(10)) steps.emplace_back(Compare({key->name}));
  if (IsInTree() || In16(key->tie && key->token != lockservice::Token{} ? 8 : 14)) {
    steps.emplace_back(lockservice::DeleteKeys{{key->name}});
    return;
  }
  LeaseId next;
  for (const auto& [id, lease] : spec_.leases()) {
    if (lease.tenant == lease_.tenant && id != lease_.id && In16(10)) next = id;
  }
  steps.emplace_back(lockservice::PutKey{.name = key->name, .lease = next});
}

void KeyOperations::AddAnyStep(Steps& steps, std::uint64_t depth) {
  const std::uint64_t dice = random_.Below(depth < 2 ? 16 : 14);
  if (dice < 8) {
    steps.emplace_back(Put());
  } else if (dice < 11) {
    steps.emplace_back(lockservice::DeleteKeys{Span(), In16(6)});
  } else if (dice < 13) {
    steps.emplace_back(List());
  } else if (dice < 14) {
    steps.emplace_back(Compare(Span()));
  } else {
    lockservice::Branch branch;
    while (In16(branch.comparisons.empty() ? 15 : 5)) branch.comparisons.push_back(Compare(Span()));
    const std::size_t at = steps.size();
    steps.emplace_back();
    for (std::uint32_t* count : {&branch.then_steps, &branch.else_steps}) {
      const std::size_t begin = steps.size();
      while (In16(9)) AddAnyStep(steps, depth + 1);
      *count = static_cast<std::uint32_t>(steps.size() - begin);
    }
    steps[at] = branch;
  }
}

lockservice::PutKey KeyOperations::Put() {
  lockservice::PutKey put{.name = Name(),
                          .flags = random_.Below(2),
                          .shows = static_cast<lockservice::PutShows>(random_.Below(3))};
  if (In16(14)) put.bytes = Bytes();
  if (In16(4)) return put;
  put.lease = In16(IsInTree() ? 7 : 4) ? LeaseId{} : lease_.id;
  if (IsInTree() && put.lease == LeaseId{} && In16(8)) put.kind = KeyKind::kContainer;
  if (!IsInTree() && In16(5)) put.kind = KeyKind::kOutlivesLease;
  put.is_sequential = IsInTree() && put.lease != LeaseId{} && In16(4);
  if (put.lease != LeaseId{} && In16(10)) put.claim = ClaimFor(put.name);
  return put;
}

lockservice::KeyClaim KeyOperations::ClaimFor(const std::string& name) {
  lockservice::KeyClaim claim{.lock = In16(12) && IsObjectName(name) ? name : objects_.Name(),
                              .is_guarded = In16(8)};
  const auto holds = spec_.HoldsOf(lease_.id);
  if (!holds.empty() && In16(6)) {
    const LockSpec::Hold& hold = *holds[random_.Below(holds.size())];
    claim.lock = hold.claim.name;
    claim.token = hold.holder.token;
  } else if (In16(4)) {
    claim.placeholder = name + (name.size() % 2 == 0 ? "w" : "0");
  } else if (In16(4)) {
    claim.lock_delay = kTermMax / 4;
  }
  return claim;
}

// Mostly with what the first key of the span has.
lockservice::CompareKeys KeyOperations::Compare(const KeySpan& span) {
  const auto field = static_cast<KeyField>(random_.Below(7));
  const auto found = spec_.keys().all().lower_bound({space_, span.first});
  const auto [number, bytes] = FieldOf(
      found == spec_.keys().all().end() || In16(2) ? LockSpec::Key{} : found->second, field);
  return {span, field, static_cast<lockservice::Relation>(In16(10) ? 0 : random_.Below(4)), number,
          bytes};
}

lockservice::ListKeys KeyOperations::List() {
  const auto bound = [this] { return In16(2) ? SomeRevision() : lockservice::Revision{}; };
  return {In16(4) && !IsInTree() ? KeySpan{"", ""} : Span(),
          In16(8) ? std::optional(static_cast<KeyField>(random_.Below(7))) : std::nullopt,
          In16(5),
          static_cast<std::uint32_t>(In16(8) ? 0 : random_.Below(3)),
          static_cast<lockservice::KeyDetail>(In16(10) ? 0 : random_.Below(3)),
          {bound(), bound()},
          {bound(), bound()}};
}

KeySpan KeyOperations::Span() {
  const std::string name = Name();
  if (In16(9)) return {name};
  if (In16(2)) return {name, In16(8) ? Name() : ""};
  if (!IsInTree()) return KeySpan::OfPrefix(name);
  return KeySpan::OfChildren(In16(8) ? name : std::string(lockservice::ParentOf(name)));
}

std::string KeyOperations::Name() {
  constexpr std::array kPaths{"/t", "/u", "/u/a", "/u/b", "/u/a/c", "/t/a"};
  const LockSpec::Key* key = In16(4) ? AnyKey() : nullptr;
  if (key != nullptr && !key->name.empty() && key->name.size() < 30) return key->name;
  if (IsInTree()) return kPaths.at(random_.Below(kPaths.size()));
  return In16(4) ? objects_.KeyTake().claims.front().name : objects_.Name();
}

std::string KeyOperations::Bytes() { return std::string(random_.Below(In16(2) ? 40 : 3), '7'); }

const LockSpec::Key* KeyOperations::AnyKey() {
  std::vector<const LockSpec::Key*> keys;
  for (const auto& [place, key] : spec_.keys().all()) {
    if (key.space == space_) keys.push_back(&key);
  }
  return keys.empty() ? nullptr : keys[random_.Below(keys.size())];
}

lockservice::Revision KeyOperations::SomeRevision() {
  const std::uint64_t beyond = spec_.last_token().value() + 1;
  return lockservice::Revision{beyond - std::min(beyond, random_.Below(30))};
}

}  // namespace paxos::sim
