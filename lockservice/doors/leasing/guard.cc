#include "lockservice/doors/leasing/guard.h"

#include <memory>
#include <utility>
#include <vector>

namespace lockservice::doors::leasing {
namespace {

class GuardedEdit {
 public:
  GuardedEdit(const Steps& steps, EditKeys edit, LeaseId believed, Then<Edited> then)
      : steps_(steps), edit_(std::move(edit)), believed_(believed), then_(std::move(then)) {}

  // The table evaluates the comparisons of all branches first, so the proofs can be the last step.
  void Send() {
    EditKeys edit = edit_;
    if (!proofs_.comparisons.empty()) edit.steps.emplace_back(proofs_);
    steps_.Edit(std::move(edit), believed_, [this](const Edited& edited) {
      if (edited.fault != EditFault::kGuarded) return then_(edited);
      steps_.CatchUp([this, edited] { Judge(edited); });
    });
  }

 private:
  // The live locks of the caller that a step would free or move.
  [[nodiscard]] std::vector<const KeyRecord*> LocksHitBy(const EditStep& step) const {
    const auto* put = std::get_if<PutKey>(&step);
    const auto* deletion = std::get_if<DeleteKeys>(&step);
    const bool moves = put != nullptr && !put->claim && put->lease.value_or(LeaseId{}) != LeaseId{};
    if (!moves && deletion == nullptr) return {};
    const lockservice::detail::KeyStore& store = steps_.feed().store;
    std::vector<const KeyRecord*> keys =
        store.Within(KeySpace::kFlat, moves ? KeySpan{put->name} : deletion->span,
                     store.options().keys_per_edit_max);
    std::erase_if(keys, [&](const KeyRecord* key) {
      if (!HoldsAlone(*key) || key->tie->lock != key->name) return true;
      const Sight sight = steps_.Glance(key->name).value_or(Sight{});
      return !sight.IsLive(key->lease) ||
             sight.lease->tenant != steps_.exchange().caller().tenant();
    });
    return keys;
  }

  void Judge(const Edited& refused) {
    const EditStep& step = edit_.steps.at(refused.failed_step);
    const auto* put = std::get_if<PutKey>(&step);
    Disputes& disputes = steps_.gateway().disputes();
    const std::size_t proofs_before = proofs_.comparisons.size();
    std::set<LeaseId> leases;
    bool is_refused = false;
    for (const KeyRecord* key : LocksHitBy(step)) {
      leases.insert(key->lease);
      if (!key->tie->is_guarded || !judged_.insert(key->name).second) continue;
      proofs_.comparisons.push_back(
          {{key->name}, KeyField::kToken, Relation::kEqual, key->token.value()});
      if (put != nullptr && !key->bytes.empty() && put->bytes == key->bytes) continue;
      disputes.Report(steps_.exchange().context(), steps_.exchange().caller().door, key->name);
      is_refused = disputes.refuses();
    }
    if (!is_refused) return proofs_.comparisons.size() > proofs_before ? Send() : then_(refused);
    // The edit's other locks are left to expire too. Walking all its ranges could take long.
    for (const EditStep& other : edit_.steps) {
      const auto* deletion = std::get_if<DeleteKeys>(&other);
      if (deletion == nullptr || deletion->span.end) continue;
      for (const KeyRecord* key : LocksHitBy(other)) leases.insert(key->lease);
    }
    Contest(steps_, leases, [this, refused] { then_(refused); });
  }

  const Steps steps_;
  const EditKeys edit_;
  const LeaseId believed_;
  const Then<Edited> then_;
  Branch proofs_;
  std::set<std::string> judged_;
};

}  // namespace

void EditUnderGuard(const Steps& steps, EditKeys edit, LeaseId believed, Then<Edited> then) {
  steps.exchange().Keep<GuardedEdit>(steps, std::move(edit), believed, std::move(then)).Send();
}

void Contest(const Steps& steps, const std::set<LeaseId>& leases, const Then<>& then) {
  if (leases.empty()) return then();
  const auto left = std::make_shared<std::size_t>(leases.size());
  for (const LeaseId lease : leases) {
    steps.Act(ContestLease{lease}, [left, then](const OperationReply& /*reply*/) {
      if (--*left == 0) then();
    });
  }
}

}  // namespace lockservice::doors::leasing
