#include "lockservice/access/access.h"

#include <algorithm>
#include <array>
#include <variant>
#include <vector>

#include "lockservice/access/logins.h"
#include "lockservice/access/secrets.h"
#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/leases/upkeep.h"
#include "lockservice/objects/one_of.h"

namespace lockservice {
namespace {

paxos::Status NotPermitted(std::string why) {
  return {paxos::ErrorCode::kNotPermitted, std::move(why)};
}

constexpr const char* kNeedsCertificate =
    "this server has TLS and no access file, so all callers need a client certificate, also on its "
    "own machine, and may then do everything; `lockd certs --user NAME` makes one, and tokens need "
    "`lockd run --access`";

// It looks at all of them, wherever the digest is.
bool HasDigest(const UserRule& user, std::string_view digest) {
  const auto is_it = [digest](const std::string& each) { return AreEqualDigests(each, digest); };
  return std::count_if(user.token_digests.begin(), user.token_digests.end(), is_it) > 0;
}

// Redis clients that are given only a password call themselves "default".
bool NamesAUser(const Credentials& credentials) {
  return !credentials.user.empty() &&
         (credentials.door != Door::kRedis || credentials.user != "default");
}

// The name goes into a line of some protocol, and has not been validated yet.
std::string QuotedInRefusal(std::string_view name) {
  std::string shown(name.substr(0, kNameBytesMax));
  std::replace_if(
      shown.begin(), shown.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return '"' + shown + '"';
}

std::string InWords(const Need& need) {
  if (need.right == Right::kAdminister) return "administer";
  const std::string verb = need.right == Right::kRead   ? "read "
                           : need.right == Right::kTake ? "take "
                                                        : "break ";
  if (need.reach == Reach::kSome) return verb + "anything";
  if (need.reach == Reach::kPrefix && need.name.empty()) return verb + "all names; name a prefix";
  if (need.reach == Reach::kPrefix)
    return verb + "all names that begin with " + QuotedInRefusal(need.name);
  const bool is_ancestor = need.reach == Reach::kRoot && need.right == Right::kTake;
  return verb + (is_ancestor ? "the tree below " : "") + QuotedInRefusal(need.name);
}

std::string WhyNot(const Caller& caller, const Need& need) {
  if (!caller.user.empty()) return "user " + caller.user + " may not " + InWords(need);
  return "without a token or a client certificate, a caller may not " + InWords(need);
}

// An administrator may name another tenant in order to remove what clients have left: a lease of
// any door, or keys.
std::optional<Demand> DemandOfRemoval(const Caller& caller, const Operation& operation) {
  const auto* call = std::get_if<LeaseCall>(&operation);
  const auto* opaque = call != nullptr ? std::get_if<detail::OpaqueAction>(&call->action) : nullptr;
  if (opaque != nullptr && !IsScriptCommit(*opaque)) return DemandOf(operation);
  if (call == nullptr || call->tenant == caller.tenant()) return std::nullopt;

  const Need administers{Right::kAdminister, Reach::kSome, {}};
  const bool is_native = caller.door == Door::kNative;
  if (std::holds_alternative<CloseLease>(call->action) && is_native)
    return Demand{"remove session", Audited::kAlways, {administers}};
  const auto* edit = std::get_if<EditKeys>(&call->action);
  if (edit == nullptr || !is_native || call->tenant != Tenant{}) return std::nullopt;
  Demand demand{"remove keys", Audited::kAlways, {administers}};
  for (const EditStep& step : edit->steps) {
    const auto* deletion = std::get_if<DeleteKeys>(&step);
    if (deletion == nullptr && !std::holds_alternative<CompareKeys>(step)) return std::nullopt;
    if (deletion != nullptr)
      demand.needs.push_back({Right::kAdminister, Reach::kName, deletion->span.first});
  }
  return demand;
}

// 0 if the call removes something else.
paxos::SessionId SessionRemovedBy(const LeaseCall& call) {
  if (const auto* close = std::get_if<CloseLease>(&call.action)) return close->lease;
  const auto* opaque = std::get_if<detail::OpaqueAction>(&call.action);
  if (opaque == nullptr) return {};
  const auto action = paxos::Decode<detail::UpkeepAction>(opaque->bytes);
  if (!action) return {};
  if (const auto* expire = std::get_if<detail::ExpireLease>(&*action)) return expire->lease;
  const auto* revoke = std::get_if<detail::RevokeIfIdle>(&*action);
  return revoke != nullptr ? revoke->session : paxos::SessionId{};
}

AuditEntry EntryFor(const Caller& caller, const Demand& demand) {
  AuditEntry entry{caller.user, caller.door, caller.remote, demand.action};
  for (const Need& need : demand.needs) {
    const bool is_repeated = !entry.names.empty() && entry.names.back() == need.name;
    if (need.reach != Reach::kSome && !is_repeated) entry.names.emplace_back(need.name);
  }
  return entry;
}

struct Concealer {
  const Rights& rights;
  const std::string& user;

  [[nodiscard]] bool MayRead(std::string_view name) const {
    return IsMet({Right::kRead, Reach::kRoot, name}, rights);
  }
  void Hide(std::vector<CycleLink>& cycle) const {
    for (CycleLink& link : cycle) {
      if (!MayRead(link.name)) link.name = kConcealed;
    }
  }

  // It may name what a durable owner has left behind elsewhere.
  void operator()(Denied& denied) const {
    Hide(denied.cycle);
    if (!MayRead(denied.name))
      denied = Denied{{}, 0, denied.why, std::string(kConcealed), 0, {}, denied.cycle};
  }
  void operator()(LockDetail& lock) const { Hide(lock.cycle); }
  // Session ids can be guessed, so the origin shows only beside a lock, or to its own user.
  void operator()(SessionView& session) const {
    std::erase_if(session.holds, [this](const LockView& lock) { return !MayRead(lock.name); });
    std::erase_if(session.waits, [this](const AwaitedLock& lock) { return !MayRead(lock.name); });
    const bool is_own = !user.empty() && session.origin.user == user;
    if (session.holds.empty() && session.waits.empty() && !is_own) session.origin = {};
  }
  // With a holder, it was asked for by a name that the caller may read.
  void operator()(LeaseView& view) const {
    if (view.holder || !view.lease || view.lease->tenant.user == user) return;
    view.lease->tenant.user = kConcealed;
    view.lease->label.clear();
  }

  template <detail::OneOf<LockError, Granted, Busy, Released, Touched, Taken, Committed, Leased,
                          Edited, TokenStanding, LockView, LockViews, LockModes, QueueView, Totals,
                          ValueView, ValueViews, EventPage>
                OfNamesAsked>
  void operator()(OfNamesAsked& /*reply*/) const {}
};

}  // namespace

// ---- who it is ------------------------------------------------------------------------------

// A name that no user has is not logged: it may be a token in the wrong place.
paxos::Result<Caller> Access::Admit(const Credentials& credentials) {
  paxos::Result<Caller> caller = Identify(credentials);
  if (caller.has_value()) return caller;
  const bool is_known = rules_ && rules_->users.contains(credentials.user);
  return Refuse({credentials.door, credentials.remote, is_known ? credentials.user : ""}, {"login"},
                caller.error().message());
}

paxos::Result<Caller> Access::Identify(const Credentials& credentials) const {
  paxos::Result<Caller> caller = Caller{credentials.door, credentials.remote};
  if (rules_ && !credentials.token.empty()) {
    caller = ByToken(*std::move(caller), credentials.token);
  } else if (credentials.certificate) {
    caller = ByCertificate(*std::move(caller), *credentials.certificate);
  } else if (IsShutOut(*caller)) {
    return NotPermitted(kNeedsCertificate);
  }
  if (rules_ && caller.has_value() && NamesAUser(credentials) && credentials.user != caller->user)
    return NotPermitted("wrong token or user");
  return caller;
}

paxos::Result<Caller> Access::ByToken(Caller caller, std::string_view token) const {
  caller.token_digest = DigestOfToken(token);
  for (const auto& [name, user] : rules_->users) {
    if (HasDigest(user, caller.token_digest)) caller.user = name;
  }
  if (caller.user.empty()) return NotPermitted("wrong token or user");
  return caller;
}

paxos::Result<Caller> Access::ByCertificate(Caller caller,
                                            const paxos::net::Certified& named) const {
  if (named.cluster != options_.cluster)
    return NotPermitted("the certificate is for another cluster");
  caller.is_server = named.role == paxos::net::Certified::Role::kServer;
  caller.node = named.node;
  if (caller.is_server && !IsMember(named.node))
    return NotPermitted("the certificate is for a server that is no member of this cluster");
  caller.user = caller.is_server ? kServerUser : named.user;
  if (caller.user.empty() || caller.user.size() > kUserBytesMax || FindRights(caller) == nullptr) {
    return NotPermitted("the access file has no user " + QuotedInRefusal(named.user) +
                        " with \"certificate\": true");
  }
  return caller;
}

// ---- what it may do -------------------------------------------------------------------------

const Rights* Access::FindRights(const Caller& caller) const {
  if (!caller.earlier || !Restricts(caller)) return FindRightsOfLogin(caller);
  std::optional<Rights>& sum = caller.earlier->sum;
  if (std::exchange(caller.earlier->rules_version, rules_version_) != rules_version_) {
    sum.reset();
    for (const Caller& login : detail::LoginsOf(caller)) {
      if (const Rights* rights = FindRightsOfLogin(login))
        sum = detail::SumOfRights(sum.value_or(Rights{}), *rights);
    }
  }
  return sum ? &*sum : nullptr;
}

const Rights* Access::FindRightsOfLogin(const Caller& caller) const {
  static const Rights all = Rights::All();
  if (IsShutOut(caller)) return nullptr;
  if (!Restricts(caller)) return &all;
  if (caller.user.empty()) return &rules_->anonymous;
  const auto found = rules_->users.find(caller.user);
  if (found == rules_->users.end()) return nullptr;
  const UserRule& user = found->second;
  const bool is_valid =
      caller.token_digest.empty() ? user.has_certificate : HasDigest(user, caller.token_digest);
  return is_valid ? &user.rights : nullptr;
}

const Rights& Access::RightsOf(const Caller& caller) const {
  static const Rights none;
  const Rights* rights = FindRights(caller);
  return rights != nullptr ? *rights : none;
}

paxos::Status Access::Permit(const Caller& caller, Right right, std::string_view prefix) {
  if (!Restricts(caller)) return paxos::Status::Ok();
  constexpr std::array kActions{"read", "take", "break", "administer"};
  const Need need{right, right == Right::kAdminister ? Reach::kSome : Reach::kPrefix, prefix};
  return Permit(caller,
                Demand{kActions.at(static_cast<std::size_t>(right)), Audited::kNever, {need}});
}

paxos::Status Access::Permit(const Caller& caller, const Operation& operation) {
  if (!Restricts(caller)) return paxos::Status::Ok();
  if (std::holds_alternative<Traced>(operation))
    return Refuse(caller, DemandOf(operation), "only servers may say where a call comes from");
  if (const auto removal = DemandOfRemoval(caller, operation)) return Permit(caller, *removal);
  const auto* call = std::get_if<LeaseCall>(&operation);
  if (call != nullptr && call->tenant != caller.tenant()) {
    return Refuse(caller, DemandOf(operation),
                  "the tenant of a lease must be the caller: user \"" + caller.user +
                      "\" at the door " + Name(caller.door));
  }
  return Permit(caller, DemandOf(operation));
}

paxos::Status Access::Permit(const Caller& caller, const Query& query) {
  return Restricts(caller) ? Permit(caller, DemandOf(query)) : paxos::Status::Ok();
}

paxos::Status Access::Permit(const Caller& caller, const Demand& demand) {
  const Rights* rights = FindRights(caller);
  if (rights == nullptr) {
    if (caller.is_server) return Refuse(caller, demand, "this server was removed from the cluster");
    if (caller.user.empty()) return Refuse(caller, demand, kNeedsCertificate);
    return Refuse(caller, demand,
                  std::string(caller.token_digest.empty() ? "the certificate" : "this token") +
                      " of user " + caller.user + " is no longer accepted");
  }
  for (const Need& need : demand.needs) {
    if (!IsMet(need, *rights)) return Refuse(caller, demand, WhyNot(caller, need));
  }
  return paxos::Status::Ok();
}

// ---- the audit log --------------------------------------------------------------------------

paxos::Status Access::Refuse(const Caller& caller, const Demand& demand, std::string why) {
  if (options_.audit != nullptr) {
    AuditEntry entry = EntryFor(caller, demand);
    entry.why = why;
    options_.audit->RecordRefusal(std::move(entry));
  }
  return NotPermitted(std::move(why));
}

std::unique_ptr<AuditedCall> Access::Follow(const Caller& caller, const Operation& operation) {
  const auto* breaking = std::get_if<Break>(&operation);
  if (options_.audit == nullptr || (caller.is_server && caller.door == Door::kNative))
    return nullptr;
  if (const auto removal = DemandOfRemoval(caller, operation)) {
    std::unique_ptr<AuditedCall> followed = Follow(caller, *removal);
    if (followed != nullptr)
      followed->set_session(SessionRemovedBy(std::get<LeaseCall>(operation)));
    return followed;
  }
  if (breaking == nullptr) {
    if (options_.audit->scope() != AuditScope::kAll) return nullptr;
    std::unique_ptr<AuditedCall> followed = Follow(caller, DemandOf(operation));
    const auto* call = detail::Find<LeaseCall>(operation);
    if (followed != nullptr && call != nullptr &&
        (std::holds_alternative<LeaveHold>(call->action) ||
         std::holds_alternative<DrawPermits>(call->action)))
      followed->set_has_empty_reply();
    return followed;
  }
  AuditEntry entry = EntryFor(caller, DemandOf(operation));
  entry.reason = breaking->reason;
  entry.token = breaking->token;
  return std::make_unique<AuditedCall>(*options_.audit, std::move(entry));
}

std::unique_ptr<AuditedCall> Access::Follow(const Caller& caller, const Demand& demand) {
  if (options_.audit == nullptr || demand.audited == Audited::kNever) return nullptr;
  if (demand.audited == Audited::kWithAll && options_.audit->scope() != AuditScope::kAll)
    return nullptr;
  return std::make_unique<AuditedCall>(*options_.audit, EntryFor(caller, demand));
}

// ---- what it may see ------------------------------------------------------------------------
// Most answers speak only of the names that were asked about. The others are cut down here to what
// the caller may read.

bool Access::ReadsAll(const Caller& caller) const {
  return !Restricts(caller) || LiesWithin("", RightsOf(caller).read);
}

void Access::Conceal(const Caller& caller, OperationReply& reply) const {
  if (!ReadsAll(caller)) std::visit(Concealer{RightsOf(caller), caller.user}, reply);
}

void Access::Conceal(const Caller& caller, QueryReply& reply) const {
  if (!ReadsAll(caller)) std::visit(Concealer{RightsOf(caller), caller.user}, reply);
}

}  // namespace lockservice
