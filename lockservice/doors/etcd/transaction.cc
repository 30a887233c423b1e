#include "lockservice/doors/etcd/transaction.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "lockservice/doors/etcd/rehearsal.h"
#include "lockservice/doors/leasing/guard.h"
#include "lockservice/objects/keys/listing.h"

namespace lockservice::doors::etcd {
namespace {

constexpr int kRoundsMax = 6;
constexpr std::string_view kHeldKeyStays =
    "A key that is a lock cannot be put without a lease. If its previous holder has expired, and "
    "may come late, it is deleted or given another lease only by a kv/txn that compares its value, "
    "lease or revision. A put with its value may give it another lease too. `lockctl ls` shows "
    "the locks, and `lockctl break` ends one";
constexpr std::string_view kHeldBelow =
    "a key that is created with a lease is the lock of its name, and a Lock, a Mutex or an "
    "election holds that name";

// The step that takes or frees one lock, in a transaction that otherwise only compares and reads
// that key. Null: it has another shape.
template <class Step>
const Step* OnlyWriteOf(const Translation& translation) {
  const std::vector<EditStep>& steps = translation.steps();
  const auto& branch = std::get<Branch>(steps.front());
  const Step* write = branch.then_steps > 0 ? std::get_if<Step>(&steps[1]) : nullptr;
  if (write == nullptr || branch.comparisons.size() > 1 || !translation.pasts().empty())
    return nullptr;
  KeySpan span;
  if constexpr (std::same_as<Step, PutKey>) {
    span = {write->name};
  } else {
    span = write->span;
    if (branch.then_steps > 1) return nullptr;
  }
  const auto reads_it = [&span](const EditStep& step) {
    return std::holds_alternative<ListKeys>(step) && std::get<ListKeys>(step).span == span;
  };
  const bool compares_it = branch.comparisons.empty() || branch.comparisons.front().span == span;
  const bool fits =
      !span.end && compares_it && std::all_of(steps.begin() + 2, steps.end(), reads_it);
  return fits ? write : nullptr;
}

void FindRanges(TxnResponse& response, std::vector<RangeResponse*>& ranges) {
  for (ResponseOp& part : response.responses) {
    if (part.range) ranges.push_back(&*part.range);
    if (part.txn) FindRanges(*part.txn, ranges);
  }
}

class Transaction {
 public:
  Transaction(const Call& call, TxnRequest txn, std::function<void(TxnResponse)> then)
      : call_(call), txn_(std::move(txn)), translation_(call_, txn_), then_(std::move(then)) {}

  void Begin() {
    paxos::Status fit = translation_.mistake();
    if (const PutKey* put = translation_.claiming_put(); put != nullptr && fit.ok()) {
      fit = ValidateSize("the value", put->bytes.value_or(""), kValueBytesMax);
      if (fit.ok()) fit = call_.Permit(Right::kTake, put->name);
    }
    if (!fit.ok()) return call_.Fail(fit);
    const auto may_write = [](const EditStep& step) {
      return std::holds_alternative<PutKey>(step) || std::holds_alternative<DeleteKeys>(step);
    };
    std::ranges::any_of(translation_.steps(), may_write) ? Run() : RunAfresh();
  }

 private:
  void RunAfresh() {
    if (++rounds_ > kRoundsMax)
      return call_.Fail({paxos::ErrorCode::kOverloaded, "the keys keep changing; try again"});
    call_.CatchUp([this] {
      is_fresh_ = true;
      Run();
    });
  }

  // As Steps::CostOf: of all that it goes through, and of what its answer may show.
  struct Cost {
    std::size_t walk = 0;
    std::size_t answer = 0;
  };
  [[nodiscard]] Cost Weigh() const {
    constexpr std::size_t kFewSteps = 4;
    const std::vector<EditStep>& steps = translation_.steps();
    Cost cost;
    const auto walk = [&](const KeySpan& span, Revision at) {
      if (cost.walk > leasing::kCountedBytesMax) return cost.walk;
      const bool is_plain = !span.end && at == Revision{} && steps.size() <= kFewSteps;
      const std::size_t bytes = is_plain ? 0 : call_.CostOf(span, at);
      cost.walk += bytes;
      return bytes;
    };
    for (std::size_t at = 0; at < steps.size() && cost.answer <= leasing::kCountedBytesMax; ++at) {
      if (const auto* deletion = std::get_if<DeleteKeys>(&steps[at])) walk(deletion->span, {});
      if (const auto* branch = std::get_if<Branch>(&steps[at])) {
        for (const CompareKeys& compare : branch->comparisons) walk(compare.span, {});
      }
      const auto* list = std::get_if<ListKeys>(&steps[at]);
      if (list == nullptr) continue;
      const auto past = translation_.pasts().find(at);
      const std::size_t bytes =
          walk(list->span, past != translation_.pasts().end() ? past->second : Revision{});
      // The recipes of locks ask for the first or the last of many waiters.
      const bool shows_one = (list->limit == 1 || !list->span.end) && steps.size() <= 2 * kFewSteps;
      const std::size_t most = list->limit == 0 ? bytes : list->limit * kValueBytesMax;
      if (list->detail != KeyDetail::kOnlyCount && !shows_one) cost.answer += std::min(bytes, most);
    }
    return cost;
  }

  void Run() {
    const Cost cost = Weigh();
    answer_cost_ = cost.answer;
    call_.WhenMayWalk(cost.walk, [this] { Rehearse(); });
  }

  // A recipe's key is nearly always new, also if this server has not seen the last one go yet.
  void Rehearse() {
    Rehearsal rehearsal(call_, translation_, changed_);
    if (!rehearsal.trouble().ok()) return Fail(rehearsal.trouble());
    const bool joins_recipe = translation_.claiming() && translation_.claiming()->is_recipe;
    const bool writes = rehearsal.writes() || joins_recipe;
    if (writes && std::exchange(has_asked_for_room_, false)) call_.exchange().GiveBackRoom();
    if (!is_fresh_ && (!writes || rehearsal.depends_on_holds())) return RunAfresh();
    const auto* deletion = OnlyWriteOf<DeleteKeys>(translation_);
    if (deletion != nullptr && !changed_.contains(deletion->span.first) &&
        rehearsal.Look(deletion->span.first).hold)
      return FreeWithoutKey(rehearsal, deletion->span.first);
    if (IsHeldBelow(rehearsal)) return call_.Refuse(Code::kFailedPrecondition, kHeldBelow);
    if (!writes) return AnswerRead(rehearsal);
    if (!translation_.pasts().empty())
      return call_.RefuseUnoffered("A kv/txn that writes cannot read a past revision");
    if (rehearsal.rests_on_a_hold()) {
      return call_.Refuse(
          Code::kFailedPrecondition,
          "a kv/txn that writes cannot rest on a lock that has no key of this door");
    }
    const PutKey* put = translation_.claiming_put();
    if (put != nullptr && rehearsal.claims()) {
      if (const KeyLook& look = rehearsal.Look(put->name); look.IsLeftOver())
        return RemoveLeftOver(*look.stored);
    }
    Send(rehearsal.Edit());
  }

  // In etcd the try would succeed. Here it would leave the name without a lock once the other
  // holder
  // goes, and a mere "no" would claim that the key exists.
  bool IsHeldBelow(Rehearsal& rehearsal) const {
    const PutKey* put = translation_.claiming_put();
    if (put == nullptr || !put->claim || !put->claim->placeholder.empty()) return false;
    return (rehearsal.claims() || changed_.contains(put->name)) &&
           rehearsal.Look(put->name).is_held_below;
  }

  // ---- reading
  void AnswerRead(Rehearsal& rehearsal) {
    for (const auto& [step, past] : translation_.pasts()) {
      if (past > std::max(call_.feed().revision, Revision{1})) {
        return call_.Refuse(Code::kOutOfRange,
                            "etcdserver: mvcc: required revision is a future revision");
      }
    }
    const bool is_long = answer_cost_ > leasing::kShortListingBytes;
    if (is_long && !std::exchange(has_asked_for_room_, true))
      return call_.exchange().WhenRoomForLongAnswer(answer_cost_, [this] { Rehearse(); });
    results_ = rehearsal.Results();
    if (!rehearsal.trouble().ok()) return Fail(rehearsal.trouble());
    if (translation_.claiming()) call_.gateway().CountBusy(Door::kEtcd);
    const Revision revision = call_.feed().revision;
    if (!is_long) return then_(translation_.ResponseOf(results_, revision));
    call_.exchange().Yield(Work::kLong, [this, revision] {
      response_ = translation_.ResponseOf(std::exchange(results_, {}), revision);
      FindRanges(response_, unencoded_);
      EncodeAndAnswer();
    });
  }

  void EncodeAndAnswer() {
    if (unencoded_.empty()) return then_(std::move(response_));
    RangeResponse& range = *unencoded_.back();
    unencoded_.pop_back();
    call_.Encode(range.kvs, range.encoded,
                 [this] { call_.exchange().Yield(Work::kLong, [this] { EncodeAndAnswer(); }); });
  }

  void Fail(const paxos::Status& why) const {
    if (why.code() != paxos::ErrorCode::kNotFound) return call_.Fail(why);
    call_.Refuse(Code::kOutOfRange, "etcdserver: mvcc: required revision has been compacted");
  }

  // ---- editing
  void RemoveLeftOver(const KeyRecord& key) {
    const CompareKeys same{{key.name}, KeyField::kModified, Relation::kEqual, key.modified.value()};
    call_.Edit({.steps = {same, DeleteKeys{{key.name}}}}, {},
               [this, name = key.name](const Edited& edited) {
                 if (is_fresh_ && edited.fault == EditFault::kWriteLocked) changed_.insert(name);
                 RunAfresh();
               });
  }

  void Send(EditKeys edit) {
    std::vector<std::string> pinned;
    for (std::size_t at = 0; at + translation_.steps().size() < edit.steps.size(); ++at)
      pinned.push_back(std::get<CompareKeys>(edit.steps[at]).span.first);
    const PutKey* put = translation_.claiming_put();
    const LeaseId believed = put != nullptr ? put->lease.value_or(LeaseId{}) : LeaseId{};
    const bool has_writer = edit.writer != LeaseId{};
    leasing::EditUnderGuard(
        call_, std::move(edit), believed,
        [this, pinned, has_writer, sent = call_.exchange().now()](const Edited& edited) {
          if (edited.fault == EditFault::kNone) return AnswerEdit(edited, pinned, sent);
          if (edited.failed_step >= pinned.size())
            return OnFault(edited.fault, edited.failed_step - pinned.size());
          const bool is_of_writer = has_writer && edited.fault == EditFault::kNoLease;
          if (is_fresh_ && !is_of_writer) changed_.insert(pinned[edited.failed_step]);
          RunAfresh();
        });
  }

  void AnswerEdit(const Edited& edited, const std::vector<std::string>& pinned,
                  paxos::Instant sent) {
    const std::vector results(edited.results.begin() + std::ssize(pinned), edited.results.end());
    if (translation_.ReachesClaim(results))
      call_.gateway().CountGrant(Door::kEtcd, call_.exchange().now() - sent);
    then_(translation_.ResponseOf(results, edited.revision));
  }

  void OnFault(EditFault fault, std::size_t step) {
    const auto& claiming = translation_.claiming();
    const bool is_of_try = claiming && claiming->put == step && !claiming->is_recipe;
    if (is_of_try && (fault == EditFault::kBusy || fault == EditFault::kWriteLocked)) {
      changed_.insert(translation_.claiming_put()->name);
      return RunAfresh();
    }
    if (fault == EditFault::kFull && TriesOneLock()) return TakeWithoutKey();
    switch (fault) {
      case EditFault::kUnmet:
        return call_.Refuse(Code::kInvalidArgument, "etcdserver: key not found");
      case EditFault::kNoLease:
        return call_.Refuse(Code::kNotFound, kLeaseNotFound);
      case EditFault::kGuarded:
        return call_.RefuseUnoffered(kHeldKeyStays);
      case EditFault::kOtherTenant:
        return call_.Fail({paxos::ErrorCode::kNotPermitted, Name(fault)});
      case EditFault::kFull:
        return call_.Refuse(Code::kResourceExhausted, "etcdserver: mvcc: database space exceeded");
      case EditFault::kWriteLocked:
        return call_.Refuse(Code::kFailedPrecondition, leasing::kLockedByAnother);
      case EditFault::kTooLarge:
        return call_.Refuse(Code::kResourceExhausted, Name(fault));
      default:
        return call_.Refuse(Code::kFailedPrecondition, Name(fault));
    }
  }

  // ---- holds without keys
  [[nodiscard]] bool TriesOneLock() const {
    const auto* put = OnlyWriteOf<PutKey>(translation_);
    return put != nullptr && put->claim && !translation_.claiming()->is_recipe;
  }

  // The answer's revision is the token, which clients take from there.
  void TakeWithoutKey() {
    const PutKey& put = *translation_.claiming_put();
    KeyRecord key{.name = put.name,
                  .bytes = put.bytes.value_or(""),
                  .lease = put.lease.value_or(LeaseId{}),
                  .writes = 1};
    call_.Try({key.lease, TakeOfName(key.name, key.bytes)}, [this, key](const auto& tried) mutable {
      if (tried.busy) {
        changed_.insert(key.name);
        return RunAfresh();
      }
      if (!tried.granted) return call_.Refuse(Code::kNotFound, kLeaseNotFound);
      key.created = key.modified = *tried.granted;
      std::vector<StepResult> results;
      for (const EditStep& step : translation_.steps()) {
        const auto* list = std::get_if<ListKeys>(&step);
        results.push_back(
            {true, list ? lockservice::detail::PageOf(*list, {&key}, SIZE_MAX) : KeyPage{}});
      }
      then_(translation_.ResponseOf(results, key.created));
    });
  }

  // Only a comparison or an owner key says whose lock is meant. By its name alone, a client that
  // comes late would free its successor's. Notes are public, so the lock of another door or user
  // is not freed even if the value is equal. A lock that is lost is freed, but the answer is no.
  void FreeWithoutKey(Rehearsal& rehearsal, const std::string& key) {
    const KeyLook& look = rehearsal.Look(key);
    const auto& comparisons = std::get<Branch>(translation_.steps().front()).comparisons;
    const bool fits =
        comparisons.empty() || lockservice::detail::IsMet(comparisons.front(), {&*look.hold});
    const bool is_unguarded = key != look.lock;
    const bool names_holder =
        is_unguarded || (!comparisons.empty() && comparisons.front().field != KeyField::kWrites &&
                         comparisons.front().relation == Relation::kEqual);
    if (fits && !names_holder && !look.IsLost()) return call_.RefuseUnoffered(kHeldKeyStays);
    const std::vector<StepResult> results = rehearsal.Results();
    changed_.insert(key);
    if (!fits || !names_holder || !look.sight.IsOf(Door::kEtcd)) return Run();
    if (!call_.MayActOn(*look.sight.lease)) return;
    call_.Free(look.lock, look.sight, [this, results](bool was_held) {
      was_held ? then_(translation_.ResponseOf(results, call_.feed().revision)) : RunAfresh();
    });
  }

  const Call call_;
  const TxnRequest txn_;
  const Translation translation_;
  const std::function<void(TxnResponse)> then_;
  bool is_fresh_ = false;  // this server has caught up since the request came
  int rounds_ = 0;
  std::size_t answer_cost_ = 0;
  bool has_asked_for_room_ = false;
  std::vector<StepResult> results_;        // of a read
  TxnResponse response_;                   // of a read
  std::vector<RangeResponse*> unencoded_;  // its parts
  std::set<std::string> changed_;          // as a Rehearsal takes them
};

}  // namespace

void CarryOut(const Call& call, TxnRequest txn, std::function<void(TxnResponse)> then) {
  call.exchange().Keep<Transaction>(call, std::move(txn), std::move(then)).Begin();
}

}  // namespace lockservice::doors::etcd
