#include "lockservice/objects/edit.h"

#include <array>

namespace lockservice {
namespace {

using paxos::Status;

constexpr std::size_t kNumberDigitsMax = 20;

Status Nonsense(std::string why) { return {paxos::ErrorCode::kInvalidArgument, std::move(why)}; }

Status ValidateKeyName(KeySpace space, const std::string& name) {
  if (Status valid = ValidateName(name); !valid.ok() || space == KeySpace::kFlat) return valid;
  if (name.starts_with('/') && !name.ends_with('/') && name.find("//") == std::string::npos)
    return Status::Ok();
  return Nonsense("a path begins with \"/\", and has no empty part");
}

Status ValidateNumberedName(KeySpace space, const std::string& beginning) {
  return ValidateKeyName(space, beginning + std::string(kNumberDigitsMax, '0'));
}

struct ValidateStep {
  KeySpace space;
  std::size_t steps_behind;

  Status operator()(const CompareKeys& compare) const {
    if (!IsKnown(compare.field) || !IsKnown(compare.relation))
      return Nonsense("there is no such comparison");
    return Validate(compare.span);
  }
  Status operator()(const Branch& branch) const {
    for (const CompareKeys& compare : branch.comparisons) {
      if (Status valid = (*this)(compare); !valid.ok()) return valid;
    }
    if (std::size_t{branch.then_steps} + branch.else_steps <= steps_behind) return Status::Ok();
    return Nonsense("a branch counts more steps than follow it");
  }
  Status operator()(const DeleteKeys& deletion) const {
    if (space == KeySpace::kTree && !deletion.span.first.starts_with('/'))
      return Nonsense("the root cannot be deleted");
    return Validate(deletion.span);
  }
  Status operator()(const ListKeys& list) const {
    if (!IsKnown(list.order.value_or(KeyField{})) || !IsKnown(list.detail))
      return Nonsense("there is no such order or detail of a listing");
    return Validate(list.span);
  }
  Status operator()(const PutKey& put) const {
    if (put.is_sequential && (space != KeySpace::kTree || !put.lease))
      return Nonsense("a sequential key is a new key of the tree");
    Status valid = put.is_sequential ? ValidateNumberedName(space, put.name)
                                     : ValidateKeyName(space, put.name);
    if (valid.ok() && put.bytes) valid = ValidateSize("the value", *put.bytes, kValueBytesMax);
    if (!valid.ok()) return valid;
    if (!IsKnown(put.shows) || !FitsItsKind(put))
      return Nonsense("no put makes a key of that kind in that space");
    return put.claim ? ValidateClaimOf(put, *put.claim) : Status::Ok();
  }

  [[nodiscard]] bool FitsItsKind(const PutKey& put) const {
    if (put.kind == KeyKind::kOutlivesLease) return space == KeySpace::kFlat && put.lease;
    if (put.kind == KeyKind::kContainer)
      return space == KeySpace::kTree && put.lease == paxos::SessionId{};
    return put.kind == KeyKind::kPlain;
  }
  [[nodiscard]] Status ValidateClaimOf(const PutKey& put, const KeyClaim& claim) const {
    if (put.lease.value_or(paxos::SessionId{}) == paxos::SessionId{})
      return Nonsense("a claim needs a lease");
    Status valid =
        Validate(Take{.claims = {Claim{claim.lock}}, .terms = {.lock_delay = claim.lock_delay}});
    if (!valid.ok() || claim.placeholder.empty()) return valid;
    if (claim.token != Token{} || claim.lock_delay.count() != 0)
      return Nonsense("a claim that waits has no token and no lock-delay");
    if (space == KeySpace::kTree && ParentOf(claim.placeholder) != ParentOf(put.name))
      return Nonsense("a placeholder has the same parent as its key");
    return ValidateNumberedName(space, claim.placeholder);
  }
};

}  // namespace

const char* Name(EditFault fault) {
  constexpr std::array kNames{"none",
                              "a comparison is not met",
                              "the lease has ended",
                              "the lease or the lock is another user's or another door's",
                              "the session has moved to another connection",
                              "the lock is busy",
                              "one request takes at most one lock",
                              "a held key is freed only after a comparison that names its holder",
                              "the key is locked against writes",
                              "the key exists",
                              "the parent does not exist",
                              "the parent ends with a lease",
                              "the key has children",
                              "there is no room for more keys or locks",
                              "the request covers too many keys, or its answer is too large"};
  return IsKnown(fault) ? kNames.at(static_cast<std::size_t>(fault)) : "unknown";
}

// An end may be the longest name and one byte more.
Status Validate(const KeySpan& span) {
  Status valid = ValidateSize("the name", span.first, kNameBytesMax + (span.end ? 1 : 0));
  return valid.ok() && span.end ? ValidateSize("the end", *span.end, kNameBytesMax + 1) : valid;
}

Status Validate(const EditKeys& edit) {
  if (!IsKnown(edit.space)) return Nonsense("there is no such space of keys");
  std::size_t parts = edit.steps.size();
  for (std::size_t i = 0; i < edit.steps.size() && parts <= kEditPartsMax; ++i) {
    Status valid = std::visit(ValidateStep{edit.space, edit.steps.size() - i - 1}, edit.steps[i]);
    if (!valid.ok()) return valid;
    if (const auto* branch = std::get_if<Branch>(&edit.steps[i]))
      parts += branch->comparisons.size();
  }
  if (parts <= kEditPartsMax) return Status::Ok();
  return Nonsense("an edit has at most " + std::to_string(kEditPartsMax) + " parts");
}

}  // namespace lockservice
