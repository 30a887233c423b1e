#include "lockservice/doors/etcd/contender.h"

#include <algorithm>
#include <utility>

namespace lockservice::doors::etcd {
namespace {

EditKeys GivingWayTo(const KeyRecord* rival, const KeyRecord& own) {
  const auto is_there = [](const KeyRecord& key) {
    return CompareKeys{{key.name}, KeyField::kCreated, Relation::kEqual, key.created.value()};
  };
  return {.steps = {is_there(*rival), is_there(own), DeleteKeys{{own.name}}}};
}

}  // namespace

Contender::Contender(const Call& call, LockRequest request, std::string note, Then<Outcome> then)
    : call_(call), request_(std::move(request)), note_(std::move(note)), then_(std::move(then)) {}

Contender::~Contender() {
  const KeyRecord* own = keeper_ ? OwnKey() : nullptr;
  const KeyRecord* rival = own != nullptr ? FindRival() : nullptr;
  if (!keeper_ || rival == nullptr) return;
  static_cast<void>(gateway_.Call(*keeper_, LeaseCall{{}, GivingWayTo(rival, *own)}, std::nullopt,
                                  [](const auto& /*reply*/) {}));
}

// The put of the owner key finds the rivals that this server has not seen yet.
void Contender::Begin() {
  paxos::Status fit = Validate(TakeOfName(request_.name, note_));
  if (fit.ok()) fit = call_.Permit(Right::kTake, request_.name);
  if (!fit.ok()) return call_.Fail(fit);
  const KeyRecord* own = OwnKey();
  const bool is_plain = FindRival() == nullptr && (own == nullptr || leasing::HoldsAlone(*own));
  is_plain ? Take() : call_.CatchUp([this] { LookForRivals(); });
}

const KeyRecord* Contender::OwnKey() const {
  return gateway_.feed().store.Find(KeySpace::kFlat, key_);
}

// The contender of a lock such as "NAME/4711" looks only at the keys below that longer name. So it
// never believes that it holds NAME, and matters only if it came first, as in etcd.
//
// Once the own key holds the lock, all calls of its lease must agree, or one would delete the key
// with which another was answered. So its flags keep `asked_`, until its holder writes it again.
std::optional<Version> Contender::DeeperLocksCountUpTo() const {
  const KeyRecord* own = OwnKey();
  if (own == nullptr || !leasing::HoldsAlone(*own)) return asked_;
  if (own->writes > 1) return Version{};
  return own->flags != 0 ? std::optional(Version{own->flags}) : std::nullopt;
}

// A lease that has its place by a Mutex keeps that place, and waits for all keys before it.
const KeyRecord* Contender::FindRival() const {
  const KeyRecord* own = OwnKey();
  const bool is_of_mutex = own != nullptr && own->tie && IsOfRecipe(own->tie->mode);
  const std::optional<Version> newest = DeeperLocksCountUpTo();
  const KeyRecord* rival = nullptr;
  gateway_.feed().store.ForFlatFrom(below_.first, [&](const KeyRecord& key) {
    if (!below_.Contains(key.name)) return false;
    const bool is_deeper = key.tie && key.tie->lock != key.name && below_.Contains(key.tie->lock);
    if (is_deeper && newest && key.first_version > *newest) return true;
    if (own == nullptr && found_ && key.first_version > *found_) return true;
    const bool is_in_queue = !is_of_mutex && key.tie && key.tie->lock == request_.name;
    if (&key != own && !is_in_queue && (own == nullptr || key.first_version <= own->first_version))
      rival = &key;
    return rival == nullptr;
  });
  return rival;
}

void Contender::LookForRivals() {
  // A Campaign passes no key, since the oldest key names the leader.
  if (!asked_ && note_ == kLockNote) asked_ = call_.feed().applied;
  if (const KeyRecord* rival = FindRival()) {
    if (!found_) found_ = call_.feed().applied;
    return WaitFor(*rival, [this] { LookForRivals(); });
  }
  const KeyRecord* own = OwnKey();
  if (own == nullptr || !own->tie || !IsOfRecipe(own->tie->mode) || own->Waits()) return Take();
  PutOwnerKey({{own->token, 2}});
}

void Contender::WaitFor(const KeyRecord& rival, Then<> then) {
  ticket_ = call_.follower().When(gateway_, {rival.name},
                                  [this, then = std::move(then)](const auto& woken) {
                                    stop_ = {};
                                    if (!woken.has_value()) return call_.Fail(woken.error());
                                    call_.exchange().Yield(Work::kShort, then);
                                  });
  stop_ = gateway_.WhenStopping([this](const paxos::Status& why) { GiveUp(why); });
  if (!std::exchange(watches_lease_, true)) WatchLease();
}

void Contender::GiveUp(const paxos::Status& why) {
  ticket_.reset();
  const KeyRecord* own = keeper_ ? OwnKey() : nullptr;
  const KeyRecord* rival = FindRival();
  if (own == nullptr) return call_.Fail(why);
  if (rival == nullptr) return PutOwnerKey({{own->token, 2}});
  call_.Edit(GivingWayTo(rival, *own), {}, [this, why](const Edited& edited) {
    edited.fault == EditFault::kUnmet ? call_.CatchUp([this, why] { GiveUp(why); })
                                      : call_.Fail(why);
  });
}

// An older key of the lock's queue waits for this call, and a rival may wait for that key.
bool Contender::MayWaitWith(const KeyRecord& own) const {
  const auto is_queued = [&](const KeyRecord* key) {
    return key->tie && key->tie->lock == request_.name && key->first_version < own.first_version;
  };
  return found_ &&
         std::ranges::none_of(gateway_.feed().store.Within(KeySpace::kFlat, below_), is_queued);
}

void Contender::WatchLease() {
  call_.LookAt(lease_, [this](const leasing::Sight& sight) {
    if (!sight.IsLive(lease_)) return then_({lease_});
    call_.exchange().After(std::chrono::seconds{1}, [this] { WatchLease(); });
  });
}

void Contender::Take() {
  LeaseAction action = TakeInLease{lease_, TakeOfName(request_.name, note_)};
  // A lease that has the lock by a kv/txn would wait for itself. Few do, so this looks only later.
  call_.exchange().After(std::chrono::milliseconds{200}, [this] {
    const KeyRecord* key = gateway_.feed().store.Find(KeySpace::kFlat, request_.name);
    if (key != nullptr && key->tie && key->tie->lock == key->name && key->lease == lease_)
      PutOwnerKey({{key->token, 2}});
  });
  call_.Act(std::move(action), [this](const OperationReply& reply) {
    const auto* leased = std::get_if<Leased>(&reply);
    if (leased == nullptr || !leased->taken) return then_({lease_});
    if (!IsName(key_)) return then_({leased->lease});
    PutOwnerKey(*leased->taken);
  });
}

// A broken lease keeps its places in queues (S19), so only this shows that the grant is alive.
void Contender::PutOwnerKey(const Taken& taken) {
  const PutKey put{.name = key_,
                   .bytes = request_.value,
                   .flags = asked_.value_or(Version{}).value(),
                   .lease = lease_,
                   .claim = KeyClaim{.lock = request_.name, .token = taken.token}};
  Branch is_there{{{{key_}, KeyField::kToken, Relation::kEqual, taken.token.value()}}, 0, 1};
  if (note_ != kLockNote)
    is_there.comparisons.push_back({{key_}, KeyField::kBytes, Relation::kEqual, 0, request_.value});
  const ListKeys own{.span = {key_}, .detail = KeyDetail::kWithoutBytes};
  const ListKeys all{.span = below_, .detail = KeyDetail::kOnlyCount};
  call_.Edit(
      {.steps = {is_there, put, own, all}, .writer = lease_}, lease_,
      [this, taken](const Edited& edited) {
        if (edited.fault != EditFault::kNone) return then_({lease_, taken, edited.fault});
        const Outcome outcome{lease_, taken, {}, edited.results.at(2).page.keys.at(0).created};
        if (edited.results.back().page.count == 1) return then_(outcome);
        call_.CatchUp([this, outcome] { YieldToRivals(outcome); });
      },
      [this, taken](const paxos::Status& why) { FailWithoutKey(taken, why); });
}

// After other errors the client asks again, and finds its grant. After this one it gives up, and
// its lease would hold the lock unseen.
void Contender::FailWithoutKey(const Taken& taken, const paxos::Status& why) {
  if (why.code() != paxos::ErrorCode::kInvalidArgument || taken.count > 1) return call_.Fail(why);
  call_.Act(FreeHeld{{request_.name}, {taken.token}},
            [this, why](const OperationReply& /*reply*/) { call_.Fail(why); });
}

// Another call with this lease is answered once the rival has gone, and must then keep the lock.
void Contender::YieldToRivals(const Outcome& outcome) {
  const KeyRecord* own = OwnKey();
  keeper_.reset();
  if (own == nullptr || own->created != outcome.created) {
    found_.reset();
    return LookForRivals();
  }
  const KeyRecord* rival = FindRival();
  if (rival == nullptr) {
    return call_.LookAt(lease_, [this, outcome](const leasing::Sight& sight) {
      then_(sight.IsLive(lease_) ? outcome : Outcome{lease_});
    });
  }
  // The key is as old as its token, so a rival that has come since the grant waits for it.
  if (rival->created < own->created && MayWaitWith(*own)) {
    keeper_ = call_.exchange().caller();
    return WaitFor(*rival, [this, outcome] { YieldToRivals(outcome); });
  }
  call_.Edit(GivingWayTo(rival, *own), {}, [this, outcome](const Edited& edited) {
    if (edited.fault != EditFault::kNone && edited.fault != EditFault::kUnmet)
      return call_.Refuse(Code::kUnknown, Name(edited.fault));
    call_.CatchUp([this, outcome] { YieldToRivals(outcome); });
  });
}

}  // namespace lockservice::doors::etcd
