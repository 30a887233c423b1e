#include "lockservice/doors/leasing/steps.h"

#include <memory>
#include <utility>

#include "lockservice/access/demands.h"

namespace lockservice::doors::leasing {
namespace {

using std::chrono::milliseconds;

constexpr int kRenewalsMax = 3;

Sight SightOf(const ReadResult& read) {
  return {std::get<LeaseView>(read.reply), read.index, read.log_time};
}

paxos::Status OfAnotherUser() {
  return {paxos::ErrorCode::kNotPermitted, "only the user who opened a lease may act on it"};
}

paxos::Status TooSlow() {
  return {paxos::ErrorCode::kTimeout, "the cluster answers too slowly for this TTL"};
}

}  // namespace

paxos::Status ListingIsTooLarge() {
  return {paxos::ErrorCode::kInvalidArgument, "the keys take more than " +
                                                  std::to_string(kListingBytesMax >> 20) +
                                                  " MiB; ask for fewer at a time"};
}

bool Steps::MayActOn(const LeaseFacts& lease) const {
  if (lease.tenant == exchange_->caller().tenant()) return true;
  Fail(OfAnotherUser());
  return false;
}

bool Steps::MayRead(std::string_view prefix) const {
  return IsMet({Right::kRead, Reach::kPrefix, prefix}, gateway().RightsOf(exchange_->caller()));
}

void Steps::Describe(DescribeLease describe, Then<Sight> then) const {
  Read(std::move(describe),
       [then = std::move(then)](const ReadResult& read) { then(SightOf(read)); });
}

void Steps::LookAt(const std::string& name, Then<Sight> then) const {
  Describe({.name = name}, std::move(then));
}

void Steps::LookAt(LeaseId lease, Then<Sight> then) const {
  Describe({.lease = lease}, std::move(then));
}

std::optional<Sight> Steps::Glance(const std::string& name) const {
  const paxos::Result<StaleResult> peeked = exchange_->Peek(DescribeLease{name});
  return peeked.has_value() ? std::optional(SightOf(*peeked)) : std::nullopt;
}

paxos::Result<std::optional<KeyRecord>> Steps::FindKey(const std::string& name) const {
  paxos::Result<KeyPage> page = gateway().PeekKeys(exchange_->caller(), {.list = {{name}}});
  if (!page.has_value()) return page.error();
  if (page->keys.empty()) return std::optional<KeyRecord>();
  return std::optional(std::move(page->keys.front()));
}

paxos::Result<KeyPage> Steps::ListKeysNow(ReadKeys read) const {
  read.weight_max = kListingBytesMax;
  paxos::Result<KeyPage> page = gateway().PeekKeys(exchange_->caller(), read);
  const bool is_cut = page.has_value() && page->more &&
                      (read.list.limit == 0 || page->keys.size() < read.list.limit);
  if (is_cut) return ListingIsTooLarge();
  return page;
}

std::size_t Steps::CostOf(const KeySpan& span, Revision at) const {
  constexpr std::size_t kCostOfAnEvent = 8;
  std::size_t cost = 0;
  if (at != Revision{}) {
    for (const lockservice::detail::KeyEvent& event : feed().history.After(at)) {
      if (cost > kCountedBytesMax) return cost;
      cost += event.before && span.Contains(event.before->name) ? event.before->weight()
                                                                : kCostOfAnEvent;
    }
  }
  feed().store.ForFlatFrom(span.first, [&](const KeyRecord& key) {
    return span.Contains(key.name) && (cost += key.weight()) <= kCountedBytesMax;
  });
  return cost;
}

std::size_t Steps::CostOfLeases() const {
  return gateway().PeekLeases(exchange_->caller()).size() * kLabelBytesMax;
}

void Steps::WhenMayWalk(std::size_t cost, Then<> then) const {
  cost <= kShortListingBytes ? then() : exchange_->Yield(Work::kLong, std::move(then));
}

void Steps::CatchUp(Then<> then) const {
  exchange_->CatchUp(GetTotals{}, [then = std::move(then)](const ReadResult& /*read*/) { then(); });
}

void Steps::Edit(EditKeys edit, LeaseId believed, Then<Edited> then,
                 Then<paxos::Status> on_error) const {
  auto on_reply = [*this, believed, sent = Now(), then = std::move(then)](const auto& reply) {
    const auto* edited = std::get_if<Edited>(&reply);
    if (edited == nullptr) return Fail({paxos::ErrorCode::kInternal, "no key was edited"});
    if (edited->fault != EditFault::kNone) return then(*edited);
    exchange_->NoteEffect();
    if (believed == LeaseId{} || !IsLate(sent, {})) return then(*edited);
    LookAt(believed, [*this, believed, then, late = *edited](const Sight& sight) {
      sight.IsLive(believed) ? then(late) : Fail(TooSlow());
    });
  };
  Send({{}, std::move(edit)}, std::move(on_reply), std::move(on_error));
}

void Steps::Act(LeaseAction action, Then<OperationReply> then) const {
  Send({{}, std::move(action)}, std::move(then));
}

void Steps::Send(LeaseCall call, Then<OperationReply> then, Then<paxos::Status> on_error) const {
  exchange_->Call(std::move(call), std::nullopt,
                  [*this, then = std::move(then),
                   on_error = std::move(on_error)](const paxos::Result<OperationReply>& reply) {
                    if (!reply.has_value())
                      return on_error ? on_error(reply.error()) : Fail(reply.error());
                    const auto* error = std::get_if<LockError>(&*reply);
                    if (error != nullptr && *error == LockError::kNotOwner)
                      return Fail(OfAnotherUser());
                    if (std::holds_alternative<Leased>(*reply)) exchange_->NoteEffect();
                    then(*reply);
                  });
}

// It jumps ahead at a resume, since the clock may have missed a part of the suspend.
paxos::Instant Steps::Now() const { return exchange_->now() + gateway().clock_excess(); }

// An answer may use up half of the padding. The rest is for the way to the client and for drift.
bool Steps::IsLate(paxos::Instant sent, milliseconds asked) const {
  return Now() - sent > asked / 20 + milliseconds{500};
}

void Steps::Open(milliseconds asked, std::string label, Then<LeaseId> then) const {
  const paxos::Instant sent = Now();
  Act(OpenLease{Padded(asked), std::move(label)},
      [*this, asked, sent, then = std::move(then)](const OperationReply& reply) {
        const auto* leased = std::get_if<Leased>(&reply);
        if (leased == nullptr) return Fail({paxos::ErrorCode::kInternal, "no lease was opened"});
        if (asked == kEndless || !IsLate(sent, asked)) return then(leased->lease);
        Renew(leased->lease, [*this, then, lease = leased->lease](const auto& ttl) {
          ttl ? then(lease) : Fail(TooSlow());
        });
      });
}

void Steps::Renew(LeaseId lease, Then<std::optional<milliseconds>> then) const {
  RenewInTime(lease, kRenewalsMax, std::move(then));
}

void Steps::RenewInTime(LeaseId lease, int tries, Then<std::optional<milliseconds>> then) const {
  if (tries == 0) return Fail(TooSlow());
  const paxos::Instant sent = Now();
  Act(RenewLease{lease},
      [*this, lease, tries, sent, then = std::move(then)](const OperationReply& reply) {
        const auto* leased = std::get_if<Leased>(&reply);
        if (leased == nullptr || leased->ttl == kTtlOfEnded) return then(std::nullopt);
        const milliseconds asked = Unpadded(leased->ttl);
        if (asked == kEndless || !IsLate(sent, asked)) return then(asked);
        RenewInTime(lease, tries - 1, then);
      });
}

void Steps::Try(TakeInLease in, Then<Tried> then) const {
  const std::string name = in.take.claims.front().name;
  in.take.queueing = Queueing::kTry;
  paxos::Status fit = Validate(in.take);
  if (fit.ok()) fit = Permit(Right::kTake, name);
  if (!fit.ok()) return Fail(fit);
  const std::optional<Sight> glanced = Glance(name);
  if (!glanced || glanced->is_free) return TakeNow(in, std::move(then));
  LookAt(name, [*this, in = std::move(in), then = std::move(then)](const Sight& sight) {
    if (sight.is_free) return TakeNow(in, then);
    // Consul tells a session that holds the key already that it has got it.
    if (!sight.IsOf(Door::kConsul) || !sight.IsLive(in.lease))
      gateway().CountBusy(exchange_->caller().door);
    then({.busy = sight});
  });
}

// A grant whose answer is late may be over, so it is looked up before the client hears of it.
void Steps::TakeNow(const TakeInLease& in, Then<Tried> then) const {
  Act(in, [*this, name = in.take.claims.front().name, lease = in.lease, sent = Now(),
           then = std::move(then)](const OperationReply& reply) {
    if (std::holds_alternative<Denied>(reply))
      return LookAt(name, [then](const Sight& sight) { then({.busy = sight}); });
    const auto* leased = std::get_if<Leased>(&reply);
    if (leased == nullptr) return then({});
    const Token token = leased->taken->token;
    if (!IsLate(sent, {})) return then({.granted = token});
    LookAt(name, [then, lease, token](const Sight& sight) {
      const bool is_held = sight.IsLive(lease) && sight.holder->token == token;
      then(is_held ? Tried{.granted = token} : Tried{.busy = sight});
    });
  });
}

void Steps::Rewrite(const RewriteHeld& rewrite, Then<OperationReply> then) const {
  Act(rewrite, [*this, name = rewrite.name, token = rewrite.token, sent = Now(),
                then = std::move(then)](const OperationReply& reply) {
    if (!IsLate(sent, {})) return then(reply);
    LookAt(name, [then, token, reply](const Sight& sight) {
      const bool is_held = sight.holder && sight.holder->token == token && !sight.IsLost();
      then(is_held ? reply : OperationReply(LockError::kNotHeld));
    });
  });
}

// Clients use a value or a lease for one grant after another. Without the token, a call that is
// held up on its way to the leader could free a later one.
void Steps::Free(const std::string& name, const Sight& seen, Then<bool> then) const {
  Act(FreeHeld{{name}, Proof{.token = seen.holder->token}},
      [was_lost = seen.IsLost(), then = std::move(then)](const OperationReply& reply) {
        const auto* leased = std::get_if<Leased>(&reply);
        then(leased != nullptr && leased->count > 0 && !was_lost);
      });
}

}  // namespace lockservice::doors::leasing
