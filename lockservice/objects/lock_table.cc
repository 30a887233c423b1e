#include "lockservice/objects/lock_table.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/keys/listing.h"
#include "lockservice/objects/keys/recipes.h"
#include "lockservice/objects/leases/lease_actions.h"
#include "lockservice/objects/lock_table_parts.h"
#include "lockservice/objects/one_of.h"
#include "lockservice/objects/rules.h"

namespace lockservice {
namespace {

using paxos::LateReply;

// ZooKeeper's sequence numbers have 31 bits, so a restore can skip only so many of them.
constexpr std::uint64_t kSkippedPerEpoch = 10'000'000;
constexpr std::uint64_t kTokensPerSkipped = 500'000;  // two for each second of the clock

// [S19] The client of such a lease never renews, so no wait makes it stop trusting its lock.
bool HitsEndlessLease(const LockTableParts& table, const Break& breaking,
                      const std::set<Token>& readers) {
  for (const auto* hold : table.locks.Look(breaking.name).holds()) {
    const Token token = hold->holder.token;
    const bool is_meant =
        breaking.token == Token{} || token == breaking.token || readers.contains(token);
    if (!is_meant || !hold->HasSession() || hold->state == HoldState::kReserved) continue;
    const auto lease = table.leases.all().find(hold->holder.session);
    if (lease != table.leases.all().end() && lease->second.ttl == kEndless) return true;
  }
  return false;
}

// One function for each operation. None: the call waits.
struct Execute {
  LockTableParts& table;
  const paxos::CallContext& call;

  std::optional<OperationReply> operator()(Acquire& acquire) const {
    if (!IsName(acquire.name)) return LockError::kBadName;  // S25
    if (acquire.note.size() > kNoteBytesMax) return LockError::kNoteTooLong;
    if (const auto granted = table.locks.GrantIfFree(call.session, acquire)) return *granted;
    return table.locks.Acquire(detail::RequestForAcquire(call, std::move(acquire)));
  }
  std::optional<OperationReply> operator()(Release& release) const {
    if (!IsName(release.name)) return LockError::kBadName;
    return table.locks.Apply(call.session, release);
  }
  std::optional<OperationReply> operator()(Touch& /*touch*/) const { return Touched{}; }
  std::optional<OperationReply> operator()(Take& take) const {
    return table.locks.Acquire(RequestFor(call, std::move(take)));
  }
  template <detail::OneOf<Give, Confirm> GiveOrConfirm>
  std::optional<OperationReply> operator()(GiveOrConfirm& operation) const {
    operation.claims = *Flatten(std::move(operation.claims));
    return table.locks.Apply(call.session, operation);
  }
  // [S34] The later contenders of a recipe only wait. Some would go on to work with a broken lease.
  std::optional<OperationReply> operator()(Break& breaking) const {
    const bool names_none = breaking.token == Token{};
    for (const auto* hold : table.locks.Look(breaking.name).holds()) {
      if (table.leases.IsCounter(hold->holder.session) && (names_none || !breaking.at_once))
        return table.locks.Deny(Denial::kWriteLocked, breaking.name);
      const bool is_older = breaking.token == Token{} || hold->holder.token < breaking.token;
      if (names_none && IsOfRecipe(hold->mode) && is_older) breaking.token = hold->holder.token;
    }
    std::set<Token> readers;
    if (names_none && detail::RulesAt(call.levels).breaks_all_workers)  // [U1]
      readers = detail::WorkersAt(table.values.keys(), breaking.name);
    readers.erase(breaking.token);
    // [U1] No server of 0.6 takes part in a log with an opening, however low its core level is.
    const bool denies_endless = detail::RulesAt(call.levels).denies_endless_breaks ||
                                table.locks.opening_token() != Token{};
    if (!breaking.at_once && denies_endless && HitsEndlessLease(table, breaking, readers))
      return table.locks.Deny(Denial::kBusy, breaking.name);
    table.leases.BeforeBreak(breaking);
    OperationReply reply = table.locks.Apply(breaking);
    for (const Token token : readers) {
      breaking.token = token;
      table.leases.BeforeBreak(breaking);
      std::get<Released>(reply).count += std::get<Released>(table.locks.Apply(breaking)).count;
    }
    table.leases.AfterBreak();
    return reply;
  }
  std::optional<OperationReply> operator()(Transact& transact) const {
    return ApplyTransaction(table, call, std::move(transact));
  }
  std::optional<OperationReply> operator()(LeaseCall& lease_call) const {
    return detail::LeaseActions(table.leases, call, lease_call.tenant).Apply(lease_call.action);
  }
  std::optional<OperationReply> operator()(Traced& traced) const {
    const bool is_of_lease = std::holds_alternative<LeaseCall>(traced.operation);
    const paxos::SessionId session = is_of_lease ? LeaseId{call.index.value()} : call.session;
    if (is_of_lease && detail::RulesAt(call.levels).records_force) {  // [U1]
      const auto& inner = std::get<LeaseCall>(traced.operation);
      if (detail::MayBeForce(inner)) table.locks.force() = detail::Force::Of(inner, traced.origin);
    }
    table.locks.origins().Add(session, std::move(traced.origin));
    std::optional<OperationReply> reply = std::visit(*this, traced.operation);
    if (is_of_lease && !table.leases.IsAlive(session)) table.locks.origins().OnSessionEnd(session);
    return reply;
  }
};

struct LookUp {
  const LockTableParts& table;

  QueryReply operator()(const GetValue& get) const { return table.values.Answer(get); }
  QueryReply operator()(const ListValues& list) const { return table.values.Answer(list); }
  QueryReply operator()(const DescribeLease& describe) const {
    return table.leases.Answer(describe);
  }
  // The server fills it in, since it has the sessions.
  QueryReply operator()(const detail::OpaqueQuery& /*query*/) const { return ValueView{}; }
  // Below kObjectsLevel there is nothing to tell, and the reader stays where it is.
  QueryReply operator()(const ReadEvents& read) const {
    if (!table.events.is_started()) return EventPage{.through = read.after};
    EventPage page = table.events.Read(read, table.now.index);
    // Nothing has happened before the opening of a cluster that began empty.
    const paxos::CommandIndex opening{table.locks.opening_token().value()};
    if (read.after == EventPosition{} && table.events.forgotten().index < opening)
      page.compacted = false;
    return page;
  }
  template <detail::OneOf<Check, GetLock, ListLocks, ListModes, GetQueue, GetSession, GetTotals,
                          DescribeLock>
                AboutLocks>
  QueryReply operator()(const AboutLocks& query) const {
    return table.locks.Answer(query);
  }
};

bool IsUnderstood(const Operation& operation, const paxos::Levels& levels) {
  if (!NeedsObjectsLevel(operation)) return true;
  return detail::RulesAt(levels).Knows(detail::LevelOf(operation)) &&
         ValidateOperation(operation).ok();  // [U1]
}

template <class Plain>
std::optional<OperationReply> ExecutePlain(const Execute& execute, std::string_view payload) {
  paxos::Result<Plain> operation = paxos::Decode<Plain>(payload.substr(1));
  if (!operation) return LockError::kBadOperation;
  return execute(*operation);
}

// The three operations of the first level are most of all. They are read without the variant, which
// would cost as much as executing them.
std::optional<OperationReply> ReadAndExecute(const Execute& execute, std::string_view payload) {
  if (paxos::BeginsAs<Acquire, Operation>(payload)) return ExecutePlain<Acquire>(execute, payload);
  if (paxos::BeginsAs<Release, Operation>(payload)) return ExecutePlain<Release>(execute, payload);
  if (paxos::BeginsAs<Touch, Operation>(payload)) return ExecutePlain<Touch>(execute, payload);
  paxos::Result<Operation> operation = paxos::Decode<Operation>(payload);
  if (!operation || !IsUnderstood(*operation, execute.call.levels)) return LockError::kBadOperation;
  return std::visit(execute, *operation);
}

}  // namespace

LockTable::LockTable(const LockTableOptions& options)
    : parts_(std::make_unique<LockTableParts>(options)) {}

LockTable::~LockTable() = default;

// ---- commands -------------------------------------------------------------------------------

void LockTable::BeforeCommand(const paxos::ApplyContext& context) {
  if (parts_->now.index == paxos::CommandIndex{} && context.index.value() >= kTokensPerEpoch) {
    // A snapshot of the first level has no index, and one of a restored cluster has a token.
    if (last_token() == Token{} || parts_->events.is_started()) Open(context.index);
  }
  parts_->now = context;
  if (detail::RulesAt(context.levels).records_events && !parts_->events.is_started()) {
    const Token opening = parts_->locks.opening_token();
    const paxos::CommandIndex first{last_token() == opening ? opening.value()
                                                            : context.index.value()};
    parts_->events.Start(first == paxos::CommandIndex{} ? EventPosition{} : EndOf(first.prev()));
  }
  parts_->values.keys().Revise();
}

// [S24] Here, and not in `lockd restore`, since one cluster file may be used twice.
void LockTable::Open(paxos::CommandIndex first) {
  const Token opening{first.value()};
  LockTable opened(parts_->options);
  opened.GoOnFrom(std::max(opening, last_token()));
  opened.parts_->locks.set_opening_token(opening);
  if (parts_->events.is_started()) {
    opened.CopyDurable(*this, first);
    const std::uint64_t since = std::max(last_token(), kLeastOpening).value();
    opened.parts_->values.keys().Renumber((std::max(first.value(), since) - since) /
                                          kTokensPerSkipped);
  }
  Swap(opened);
}

paxos::CallOutcome LockTable::Apply(const paxos::CallContext& context, std::string_view payload) {
  BeforeCommand({context.index, context.log_time, context.levels});
  const std::optional<OperationReply> reply = ReadAndExecute({*parts_, context}, payload);
  if (std::optional<detail::Force>& force = parts_->locks.force()) {
    if (on_force_ && !force->ended.empty()) on_force_(*force);
    force.reset();
  }
  // A call that waits has made no lock freer, and must not be answered late by its own command.
  if (!reply) return {};
  if (detail::LacksRoomForKeys(*reply) || detail::LacksRoomForLocks(*reply)) ++refusals_;
  return {paxos::Encode(*reply), Serve()};
}

std::vector<LateReply> LockTable::OnCancel(const paxos::CallContext& context,
                                           std::uint64_t target) {
  BeforeCommand({context.index, context.log_time, context.levels});
  if (!parts_->leases.Withdraw(context.session, target))
    parts_->locks.Withdraw(context.session, target);
  return Serve();
}

std::vector<LateReply> LockTable::OnSessionsEnd(const paxos::ApplyContext& context,
                                                const std::vector<paxos::SessionId>& ended) {
  return End(context, ended, Change::kReleased);
}

std::vector<LateReply> LockTable::OnSessionsExpire(const paxos::ApplyContext& context,
                                                   const std::vector<paxos::SessionId>& ended) {
  return End(context, ended, Change::kExpired);
}

// Nobody that ends here stands in any queue when the locks are handed on (S07).
std::vector<LateReply> LockTable::End(const paxos::ApplyContext& context,
                                      const std::vector<paxos::SessionId>& ended, Change how) {
  BeforeCommand(context);
  for (const paxos::SessionId session : ended) {
    parts_->locks.WithdrawAll(session);
    parts_->leases.WithdrawAll(session);
  }
  for (const paxos::SessionId session : ended) {
    parts_->values.EndSession(session);
    parts_->locks.EndSession(session, how);
    parts_->locks.Serve();
  }
  return parts_->leases.TakeLate();
}

std::vector<LateReply> LockTable::OnTick(const paxos::ApplyContext& context) {
  BeforeCommand(context);
  parts_->locks.FireTimers();
  parts_->leases.Expire();
  parts_->values.keys().SweepContainers();
  return Serve();
}

std::vector<LateReply> LockTable::Serve() {
  if (!parts_->locks.HasMoreToDo() && !parts_->leases.has_late()) return {};
  parts_->leases.EndBroken();
  parts_->locks.Serve();
  return parts_->leases.TakeLate();
}

// ---- reads ----------------------------------------------------------------------------------

std::optional<paxos::LogTime> LockTable::NextTickDue() const {
  std::optional<paxos::LogTime> first;
  for (const auto& due :
       {parts_->locks.next_due(), parts_->leases.next_due(), parts_->values.keys().next_due()}) {
    if (due && (!first || due < first)) first = due;
  }
  return first;
}

bool LockTable::IsRevoked(paxos::SessionId session) const {
  return parts_->locks.IsRevoked(session);
}

std::size_t LockTable::WeightOf(paxos::SessionId session) const {
  return parts_->locks.WeightOf(session) + parts_->leases.WeightOf(session) +
         parts_->values.CountOf(session);
}

QueryReply LockTable::Answer(const Query& query) const {
  return std::visit(LookUp{*parts_}, query);
}

std::optional<KeyPage> LockTable::Read(const ReadKeys& read) const {
  if (read.at != Revision{} && read.at < oldest_revision()) return std::nullopt;
  return detail::Read(parts_->values.keys(), read);
}

// A log without an opening has begun at 0, or at its epoch.
Token LockTable::first_token() const {
  if (const Token opening = parts_->locks.opening_token(); opening != Token{}) return opening;
  const std::uint64_t newest = last_token().value();
  return Token{newest - newest % kTokensPerEpoch};
}

Revision LockTable::oldest_revision() const {
  return std::max(key_history().forgotten(), first_token());
}

std::size_t LockTable::SearchCostOf(const Query& query) const {
  constexpr std::size_t kBytesPerLock = 64;
  if (const auto* read = std::get_if<ReadEvents>(&query)) return parts_->events.CostOf(*read);
  const bool lists =
      std::holds_alternative<ListLocks>(query) || std::holds_alternative<ListModes>(query);
  return lists ? kBytesPerLock * parts_->locks.unlisted() : 0;
}

Token LockTable::last_token() const { return parts_->locks.last_token(); }

std::vector<LockView> LockTable::Held() const { return parts_->locks.Held(); }

std::optional<paxos::LogTime> LockTable::OldestWait() const { return parts_->locks.OldestWait(); }

std::size_t LockTable::value_count() const { return parts_->values.size(); }

std::size_t LockTable::value_bytes() const { return parts_->values.keys().all().bytes; }

std::size_t LockTable::lease_count() const { return parts_->leases.size(); }

std::vector<LeaseId> LockTable::LeasesOf(const Tenant& tenant) const {
  std::vector<LeaseId> own;
  for (const auto& [id, lease] : parts_->leases.all()) {
    if (lease.tenant == tenant) own.push_back(id);
  }
  return own;
}

std::vector<NamedHolder> LockTable::HoldersOf(const Tenant& tenant, const std::string& lock,
                                              const std::string& note_prefix) const {
  return parts_->leases.holders().Find(tenant, lock, note_prefix);
}

bool LockTable::IsLease(LeaseId lease) const { return parts_->leases.IsAlive(lease); }

const Origin& LockTable::RecallOrigin(paxos::SessionId session) const {
  return parts_->locks.origins().Recall(session);
}

bool LockTable::HasOrigin(paxos::SessionId session) const {
  return !parts_->locks.origins().Of(session).empty();
}

std::chrono::milliseconds LockTable::LongestLeaseTtl(paxos::LogTime log_time) const {
  return parts_->leases.longest_ttl(log_time);
}

const EventLog& LockTable::events() const { return parts_->events; }

const detail::KeyHistory& LockTable::key_history() const { return parts_->values.keys().history(); }

const detail::RedisMaster& LockTable::redis_master() const { return parts_->leases.redis_master(); }
const detail::KeyStore& LockTable::key_store() const { return parts_->values.keys(); }

// ---- copies ---------------------------------------------------------------------------------

std::unique_ptr<paxos::SessionStateMachine> LockTable::MakeEmpty() const {
  return std::make_unique<LockTable>(parts_->options);
}

void LockTable::Swap(paxos::SessionStateMachine& other) {
  parts_.swap(dynamic_cast<LockTable&>(other).parts_);
}

void LockTable::GoOnFrom(Token last) { parts_->locks.GoOnFrom(last); }

void LockTable::CopyDurable(const LockTable& from, paxos::CommandIndex last) {
  parts_->now.index = last;
  parts_->events.Start(EndOf(last));
  parts_->locks.CopyDurable(from.parts_->locks);
  parts_->values.CopyDurable(from.parts_->values);
  parts_->leases.CopyEndless(from.parts_->leases);
  if (value_count() > 0 && from.parts_->values.keys().has_revisions())
    parts_->values.keys().ForgetHistory();
}

void LockTable::RenumberKeys(std::uint64_t epochs) {
  parts_->values.keys().Renumber(epochs * kSkippedPerEpoch);
}

}  // namespace lockservice
