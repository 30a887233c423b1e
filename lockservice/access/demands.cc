#include "lockservice/access/demands.h"

#include <algorithm>
#include <string>
#include <variant>

#include "lockservice/access/rules.h"
#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/leases/upkeep.h"
#include "lockservice/objects/one_of.h"

namespace lockservice {
namespace {

constexpr Need kMayTakeSome{Right::kTake, Reach::kSome};
constexpr Need kMayReadSome{Right::kRead, Reach::kSome};

Demand OfAdministering(const char* action) {
  return {action, Audited::kAlways, {{Right::kAdminister, Reach::kSome}}};
}

// S28: a tree claim also holds the ancestors of its name, where it keeps out whoever wants a whole
// subtree. So it needs the right to the whole tree, and its topmost ancestor stands for all.
void AddNeeds(const std::vector<Claim>& claims, std::vector<Need>& needs) {
  for (const Claim& claim : claims) {
    const std::string_view name = claim.name;
    needs.push_back({Right::kTake, IsIntention(claim.mode) ? Reach::kRoot : Reach::kName, name});
    const std::size_t slash = claim.tree ? name.find('/', 1) : std::string_view::npos;
    if (slash != std::string_view::npos)
      needs.push_back({Right::kTake, Reach::kRoot, name.substr(0, slash)});
  }
}

Demand OfClaims(const char* action, Audited audited, const std::vector<Claim>& claims) {
  Demand demand{action, audited};
  AddNeeds(claims, demand.needs);
  return demand;
}

Demand OfNames(const char* action, Audited audited, const std::vector<std::string>& names) {
  Demand demand{action, audited};
  for (const std::string& name : names) demand.needs.push_back({Right::kTake, Reach::kName, name});
  return demand;
}

Demand OfReading(const char* action, Reach reach, std::string_view name) {
  return {action, Audited::kNever, {{Right::kRead, reach, name}}};
}

// A span that is no prefix needs the right to the prefix around it.
Need NeedFor(Right right, const KeySpan& span) {
  return {right, span.end ? Reach::kPrefix : Reach::kName, span.prefix()};
}

struct AddNeedsOfStep {
  std::vector<Need>& needs;
  KeySpace space;

  template <detail::OneOf<CompareKeys, ListKeys> Reading>
  void operator()(const Reading& step) const {
    needs.push_back(NeedFor(Right::kRead, step.span));
  }
  void operator()(const Branch& branch) const {
    for (const CompareKeys& compare : branch.comparisons) (*this)(compare);
  }
  void operator()(const DeleteKeys& deletion) const {
    needs.push_back(NeedFor(Right::kTake, deletion.span));
  }
  // Whoever may put the keys below "jobs/" may use the recipe that locks "jobs".
  void operator()(const PutKey& put) const {
    // ZooKeeper's clients create the missing ancestors of their nodes.
    const bool is_empty_parent = space == KeySpace::kTree && put.lease == LeaseId{} &&
                                 !put.is_sequential && put.bytes.value_or("").empty();
    needs.push_back({Right::kTake, is_empty_parent ? Reach::kAncestor : Reach::kName, put.name});
    if (!put.claim) return;
    const bool is_try = put.claim->placeholder.empty() && put.claim->token == Token{};
    const bool is_below = !is_try && put.name.starts_with(put.claim->lock + '/');
    needs.push_back({Right::kTake, is_below ? Reach::kRoot : Reach::kName, put.claim->lock});
    if (!put.claim->placeholder.empty())
      needs.push_back({Right::kTake, Reach::kPrefix, put.claim->placeholder});
  }
};

struct DemandTable {
  // ---- operations
  Demand operator()(const Acquire& acquire) const {
    return {"take", Audited::kWithAll, {{Right::kTake, Reach::kName, acquire.name}}};
  }
  Demand operator()(const Release& release) const {
    return {"release", Audited::kWithAll, {{Right::kTake, Reach::kName, release.name}}};
  }
  Demand operator()(const Touch&) const { return {"renew", Audited::kNever, {kMayTakeSome}}; }
  Demand operator()(const Take& take) const {
    return OfClaims("take", Audited::kWithAll, take.claims);
  }
  Demand operator()(const Give& give) const {
    return OfClaims("release", Audited::kWithAll, give.claims);
  }
  Demand operator()(const Confirm& confirm) const {
    return OfClaims("confirm", Audited::kNever, confirm.claims);
  }
  Demand operator()(const Break& breaking) const {
    return {"break", Audited::kAlways, {{Right::kBreak, Reach::kName, breaking.name}}};
  }
  Demand operator()(const Transact& transact) const {
    Demand demand{"write", Audited::kWithAll, {kMayTakeSome}};
    for (const Condition& check : transact.checks)
      demand.needs.push_back(std::visit(Part{}, check));
    for (const ValueWrite& write : transact.writes)
      demand.needs.push_back(std::visit(Part{}, write));
    if (transact.take) AddNeeds(transact.take->claims, demand.needs);
    for (const Give& give : transact.gives) AddNeeds(give.claims, demand.needs);
    return demand;
  }
  Demand operator()(const LeaseCall& call) const { return std::visit(*this, call.action); }
  Demand operator()(const Traced& traced) const { return std::visit(*this, traced.operation); }

  // ---- actions on leases. Whose the lease is, is checked when they are applied.
  Demand operator()(const OpenLease& open) const {
    return open.take ? (*this)(*open.take) : Demand{"open", Audited::kNever, {kMayTakeSome}};
  }
  Demand operator()(const RenewLease&) const { return {"renew", Audited::kNever, {kMayTakeSome}}; }
  Demand operator()(const ResumeLease&) const { return (*this)(RenewLease{}); }
  Demand operator()(const EditKeys& edit) const {
    Demand demand{"write", Audited::kWithAll, {kMayReadSome}};
    for (const EditStep& step : edit.steps)
      std::visit(AddNeedsOfStep{demand.needs, edit.space}, step);
    return demand;
  }
  Demand operator()(const CloseLease&) const {
    return {"close", Audited::kWithAll, {kMayTakeSome}};
  }
  [[nodiscard]] Demand OfScript(const std::shared_ptr<const detail::ScriptCommit>& commit) const {
    Demand demand = (*this)(commit->together);
    demand.decoded = commit;
    for (const VersionIs& version : commit->versions) demand.needs.push_back(Part{}(version));
    for (const detail::NewNote& change : commit->notes)
      demand.needs.push_back({Right::kTake, Reach::kName, change.name});
    for (const detail::CompanionWrite& write : commit->companions)
      demand.needs.push_back({Right::kTake, Reach::kName, write.name});
    for (const std::string& name : commit->new_tokens)
      demand.needs.push_back({Right::kTake, Reach::kName, name});
    return demand;
  }
  Demand operator()(const detail::OpaqueAction& opaque) const {
    if (std::optional<detail::ScriptCommit> commit = ScriptCommitIn(opaque))
      return OfScript(std::make_shared<detail::ScriptCommit>(*std::move(commit)));
    const bool removes = !paxos::BeginsAs<detail::RedisMaster, detail::UpkeepAction>(opaque.bytes);
    return {removes ? "remove session" : "name master",
            removes ? Audited::kAlways : Audited::kNever,
            {{Right::kAdminister, Reach::kSome, {}}}};
  }
  Demand operator()(const ContestLease&) const {
    return {"contest", Audited::kNever, {kMayTakeSome}};
  }
  Demand operator()(const EnterHold& enter) const {
    return {"take", Audited::kWithAll, {{Right::kTake, Reach::kName, enter.claim.name}}};
  }
  Demand operator()(const LeaveHold& leave) const {
    return {"release", Audited::kWithAll, {{Right::kTake, Reach::kName, leave.name}}};
  }
  Demand operator()(const DrawPermits& draw) const {
    return {"take", Audited::kWithAll, {{Right::kTake, Reach::kName, draw.name}}};
  }
  Demand operator()(const ActTogether& together) const {
    Demand demand{"write", Audited::kWithAll, {kMayTakeSome}};
    for (const LockStanding& lock : together.expected)
      demand.needs.push_back({Right::kRead, Reach::kName, lock.name});
    for (const ActTogether::Step& step : together.steps) {
      for (const Need& need : std::visit(*this, step).needs) demand.needs.push_back(need);
    }
    return demand;
  }
  Demand operator()(const TakeInLease& in) const { return (*this)(in.take); }
  Demand operator()(const KeepHeld& keep) const {
    return OfNames("renew", Audited::kNever, keep.names);
  }
  Demand operator()(const RetimeHeld& retime) const { return (*this)(retime.keep); }
  Demand operator()(const FreeHeld& free) const {
    return OfNames("release", Audited::kWithAll, free.names);
  }
  Demand operator()(const RewriteHeld& rewrite) const {
    const bool releases = rewrite.sequel == Sequel::kHoldIsReleased;
    return {releases ? "release" : "write",
            Audited::kWithAll,
            {{Right::kTake, Reach::kName, rewrite.name}}};
  }

  // ---- queries. Access::Conceal takes other names out of their answers.
  Demand operator()(const Check& q) const { return OfReading("read", Reach::kRoot, q.name); }
  Demand operator()(const GetLock& q) const { return OfReading("read", Reach::kRoot, q.name); }
  Demand operator()(const GetQueue& q) const { return OfReading("read", Reach::kRoot, q.name); }
  Demand operator()(const DescribeLock& q) const { return OfReading("read", Reach::kRoot, q.name); }
  Demand operator()(const GetValue& q) const { return OfReading("read", Reach::kName, q.name); }
  Demand operator()(const ListLocks& q) const {
    return OfReading("list", Reach::kPrefix, q.prefix);
  }
  Demand operator()(const ListModes& q) const {
    return OfReading("list", Reach::kPrefix, q.prefix);
  }
  Demand operator()(const ListValues& q) const {
    return OfReading("list", Reach::kPrefix, q.prefix);
  }
  Demand operator()(const ReadEvents& q) const {
    // No event comes after the last position. lockctl asks so for the index, or for the log's
    // level.
    if (q == ReadEvents{.is_prefix = true, .after = EndOf(paxos::CommandIndex(UINT64_MAX))})
      return OfReading("watch", Reach::kSome, {});
    return OfReading("watch", q.is_prefix ? Reach::kPrefix : Reach::kName, q.name);
  }
  Demand operator()(const DescribeLease& q) const {
    return OfReading("read", q.name.empty() ? Reach::kSome : Reach::kRoot, q.name);
  }
  Demand operator()(const GetSession&) const { return {"read", Audited::kNever, {kMayReadSome}}; }
  Demand operator()(const GetTotals&) const { return {"read", Audited::kNever, {kMayReadSome}}; }
  Demand operator()(const detail::OpaqueQuery&) const { return OfAdministering("list all"); }

  // ---- requests. The Server checks whose a session is.
  Demand operator()(const OpenRequest&) const { return {"open", Audited::kNever, {kMayTakeSome}}; }
  Demand operator()(const CallRequest&) const { return {"call", Audited::kNever, {kMayTakeSome}}; }
  Demand operator()(const CancelRequest&) const {
    return {"cancel", Audited::kNever, {kMayTakeSome}};
  }
  Demand operator()(const KeepAliveRequest&) const {
    return {"renew", Audited::kNever, {kMayTakeSome}};
  }
  Demand operator()(const CloseRequest&) const {
    return {"close", Audited::kWithAll, {kMayTakeSome}};
  }
  Demand operator()(const ReadRequest& read) const { return std::visit(*this, read.query); }
  Demand operator()(const StaleReadRequest& read) const { return std::visit(*this, read.query); }
  Demand operator()(const LocalReadRequest& read) const { return std::visit(*this, read.query); }
  // Every client must find the leader. Only administrators are told the details.
  Demand operator()(const StatusRequest&) const { return {"status"}; }
  Demand operator()(const LoginRequest&) const { return {"login"}; }
  Demand operator()(const IntroduceRequest&) const { return {"introduce"}; }
  Demand operator()(const MembersRequest&) const { return {"members"}; }
  Demand operator()(const ChangeMembersRequest& r) const { return std::visit(*this, r.change); }
  Demand operator()(const HandOverRequest&) const { return OfAdministering("hand over"); }

  // ---- changes of members
  Demand operator()(const paxos::AddMember& add) const {
    const bool replaces = add.member.replaces != paxos::NodeId{};
    return OfAdministering(replaces ? "replace member" : "add member");
  }
  Demand operator()(const paxos::RemoveMember&) const { return OfAdministering("remove member"); }
  Demand operator()(const paxos::UpdateMember&) const { return OfAdministering("set member"); }

  // ---- the checks and writes of a transaction
  struct Part {
    Need operator()(const VersionIs& is) const { return {Right::kRead, Reach::kName, is.name}; }
    Need operator()(const HeldWith& held) const { return {Right::kRead, Reach::kName, held.name}; }
    Need operator()(const PutValue& put) const { return {Right::kTake, Reach::kName, put.name}; }
    Need operator()(const DeleteValue& del) const { return {Right::kTake, Reach::kName, del.name}; }
    Need operator()(const AddToValue& add) const { return {Right::kTake, Reach::kName, add.name}; }
  };
};

}  // namespace

Demand DemandOf(const Operation& operation) { return std::visit(DemandTable{}, operation); }

Demand DemandOf(const Query& query) { return std::visit(DemandTable{}, query); }

Demand DemandOf(const KeySpan& span) {
  return {"read", Audited::kNever, {NeedFor(Right::kRead, span)}};
}

// The keys of a lease are sifted afterwards.
Demand DemandOf(const ReadKeys& read) {
  if (read.lease != LeaseId{}) return {"read", Audited::kNever, {kMayReadSome}};
  const bool is_stat =
      read.space == KeySpace::kTree && !read.list.span.end && read.list.detail != KeyDetail::kAll;
  return is_stat ? OfReading("read", Reach::kAncestor, read.list.span.first)
                 : DemandOf(read.list.span);
}

Demand DemandOf(const RequestBody& request) { return std::visit(DemandTable{}, request); }

Demand DemandOf(const BackupRequest& /*request*/) { return OfAdministering("backup"); }

bool IsMet(const Need& need, const Rights& rights) {
  if (need.right == Right::kAdminister) return rights.administers;
  const std::vector<std::string>& prefixes = need.right == Right::kRead   ? rights.read
                                             : need.right == Right::kTake ? rights.take
                                                                          : rights.breaks;
  if (need.reach == Reach::kSome) return !prefixes.empty() || !rights.breaks.empty();
  if (LiesWithin(need.name, prefixes)) return true;
  const std::string below = std::string(need.name) + '/';
  if (need.reach != Reach::kAncestor)
    return need.reach == Reach::kRoot && LiesWithin(below, prefixes);
  return std::ranges::any_of(prefixes,
                             [&](const std::string& prefix) { return prefix.starts_with(below); });
}

}  // namespace lockservice
