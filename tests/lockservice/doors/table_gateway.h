// A gateway on a lock table in this process, for tests of doors. It keeps the contract of
// doors/gateway.h, and its log time moves only when the test says so.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "lockservice/access/access.h"
#include "lockservice/doors/gateway.h"
#include "lockservice/doors/gateway/outcomes.h"
#include "lockservice/doors/overview.h"
#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/lock_table.h"
#include "lockservice/server/checks.h"

namespace lockservice::doors {

class TableGateway final : public Gateway, public Overview {
 public:
  // ---- for the test
  // Calls the callbacks that are due, until there are none.
  void Deliver() {
    for (bool is_busy = true; is_busy;) {
      is_busy = false;
      for (auto at = asked_.begin(); at != asked_.end() && !is_busy; ++at) {
        Ripen(at->first, at->second);
        if (!at->second.tell) continue;
        const auto tell = std::move(at->second.tell);
        asked_.erase(at);
        tell();
        is_busy = true;
        break;
      }
    }
  }
  void Advance(paxos::Duration by) {
    now_ += by;
    Hear(table.OnTick({++index_, now_, levels}));
    Deliver();
  }
  // As a native client with session 1 would. None: it waits, and nobody hears of its grant.
  std::optional<OperationReply> Native(const Operation& operation) {
    const auto reply = Apply(paxos::SessionId{1}, ++last_id_, operation);
    return reply ? std::optional(*paxos::Decode<OperationReply>(*reply)) : std::nullopt;
  }

  LockTable table{LockTableOptions{}};
  std::shared_ptr<Access> access = std::make_shared<Access>();
  std::optional<paxos::Duration> age = paxos::Duration{};  // of the state that Peek reads
  paxos::Status failure{};  // of every call and read, while it is not ok
  paxos::Status failure_of_edits{};
  // Lower it only to make the state of an old log. The real gateway is shut below the floor.
  paxos::Levels levels{paxos::kCoreLevel, kLockTableLevel};
  ServerFacts shown{.status = {.verdict = paxos::ServerVerdict{
                                   .state = paxos::ServerState::kServing, .is_ready = true}}};
  std::vector<Member> members{};
  paxos::MembersStatus listed{};
  paxos::Instant judged = paxos::kNever;
  Origin origin{};  // of every session
  bool cut_off = false;
  DoorCounts counted{};  // only calls and reads are counted
  int yields = 0;
  std::function<void()> after_yield{};

  // ---- Gateway
  paxos::Result<Caller> Admit(const Credentials& credentials) override {
    return access->Admit(credentials);
  }
  paxos::Status Permit(const Caller& caller, Right right, std::string_view prefix) override {
    return access->Permit(caller, right, prefix);
  }
  Rights RightsOf(const Caller& caller) override { return access->RightsOf(caller); }
  [[nodiscard]] paxos::Status CheckReady() const override { return failure; }
  [[nodiscard]] bool is_cut_off() const override { return cut_off; }
  Pending Call(const Caller& caller, Operation operation, std::optional<paxos::Duration> wait_max,
               OnReply on_reply) override {
    ++counted.calls;
    const std::uint64_t id = ++last_id_;
    auto* call = std::get_if<LeaseCall>(&operation);
    if (call != nullptr) call->tenant = caller.tenant();
    paxos::Status fit = ValidateNewOperation(operation);
    if (fit.ok()) fit = access->Permit(caller, operation);
    if (fit.ok()) fit = failure;
    if (fit.ok() && call != nullptr && std::holds_alternative<EditKeys>(call->action))
      fit = failure_of_edits;
    Asked& asked = asked_[id] = {std::move(on_reply), operation};
    if (wait_max) asked.until = now_ + *wait_max;
    if (!fit.ok()) {
      asked.tell = [on = asked.on_reply, fit] { on(fit); };
    } else if (const auto reply = Apply(kSession, id, operation)) {
      Answer(asked, *paxos::Decode<OperationReply>(*reply));
    }
    return {*this, id};
  }
  [[nodiscard]] paxos::Instant judged_at() const override { return judged; }
  Pending Read(const Caller& caller, Query query, OnRead on_read) override {
    ++counted.reads;
    const std::uint64_t id = ++last_id_;
    Asked& asked = asked_[id] = {.on_read = std::move(on_read), .query = query, .until = now_};
    const auto peeked = Peek(caller, query);
    const paxos::Status fit = peeked.has_value() ? failure : peeked.error();
    if (!fit.ok()) asked.tell = [on = asked.on_read, fit] { on(fit); };
    if (const auto* events = std::get_if<ReadEvents>(&query))
      asked.until = now_ + std::min(events->wait, kWatchWaitMax);
    return {*this, id};
  }
  paxos::Result<StaleResult> Peek(const Caller& caller, const Query& query) override {
    if (const auto refused = RefuseMalformed(ReadRequest{query}))
      return paxos::Status(paxos::ErrorCode::kInvalidArgument, refused->why);
    if (paxos::Status may = access->Permit(caller, query); !may.ok()) return may;
    return StaleResult{{table.Answer(query), index_, now_}, age};
  }
  paxos::Result<KeyPage> PeekKeys(const Caller& caller, const ReadKeys& read) override {
    return ReadKeysFor(caller, read, table, *access);
  }
  [[nodiscard]] std::vector<LeaseId> PeekLeases(const Caller& caller) const override {
    return table.LeasesOf(caller.tenant());
  }
  [[nodiscard]] std::vector<NamedHolder> PeekHolders(
      const Caller& caller, const std::string& lock,
      const std::string& note_prefix) const override {
    return table.HoldersOf(caller.tenant(), lock, note_prefix);
  }
  [[nodiscard]] Origin RecallOrigin(paxos::SessionId /*session*/) const override { return origin; }
  [[nodiscard]] KeyFeed feed() const override {
    return {index_,         table.last_token(),   table.oldest_revision(), table.key_store(),
            table.events(), table.redis_master(), table.first_token()};
  }
  Pending WhenApplied(paxos::CommandIndex index, OnApplied on_applied) override {
    asked_[++last_id_] = {.awaited = index, .on_applied = std::move(on_applied)};
    return {*this, last_id_};
  }
  Pending Yield(const Caller& /*caller*/, Work /*work*/, std::function<void()> then) override {
    asked_[++last_id_].tell = [this, then = std::move(then)] {
      ++yields;
      if (after_yield) after_yield();
      then();
    };
    return {*this, last_id_};
  }

  // ---- Overview
  [[nodiscard]] ServerFacts facts() const override { return shown; }
  [[nodiscard]] ServerIdentity identity() const override { return {shown.cluster}; }
  [[nodiscard]] const DoorCounts& counts(Door /*door*/) const override { return counted; }
  [[nodiscard]] paxos::MembersStatus membership() const override { return listed; }
  std::vector<Member> Members() override { return members; }

 private:
  static constexpr paxos::SessionId kSession{2};

  struct Asked {
    OnReply on_reply{};
    Operation operation{};
    OnRead on_read{};
    Query query{};
    std::optional<paxos::LogTime> until{};
    std::function<void()> tell{};
    paxos::CommandIndex awaited{};
    OnApplied on_applied{};
  };

  void Forget(std::uint64_t id) override {
    const auto asked = asked_.extract(id);
    if (asked && asked.mapped().on_reply && !asked.mapped().tell) Cancel(id);
  }

  std::optional<std::string> Apply(paxos::SessionId session, std::uint64_t seq,
                                   const Operation& operation) {
    auto outcome = table.Apply({++index_, now_, session, seq, levels}, paxos::Encode(operation));
    Hear(outcome.late);
    return outcome.reply;
  }
  void Cancel(std::uint64_t id) {
    Hear(table.OnCancel({++index_, now_, kSession, ++last_id_, levels}, id));
  }
  void Hear(const std::vector<paxos::LateReply>& replies) {
    for (const paxos::LateReply& late : replies) {
      if (late.session != kSession) continue;
      Asked& asked = asked_.at(late.seq);
      auto reply = *paxos::Decode<OperationReply>(late.payload);
      const auto& call = std::get<LeaseCall>(asked.operation);
      auto* leased = std::get_if<Leased>(&reply);
      if (const auto* open = std::get_if<OpenLease>(&call.action); open && leased) {
        Apply(kSession, ++last_id_, LeaseCall{call.tenant, RenewLease{leased->lease}});
        leased->ttl = open->ttl;
      }
      Answer(asked, reply);
    }
  }
  static void Answer(Asked& asked, const OperationReply& reply) {
    const auto result = std::visit([](const auto& each) { return CallResult(each); }, reply);
    asked.tell = [on = asked.on_reply, result] { on(ReplyOf(result, "")); };
  }

  // Answers a read, and ends a wait whose time is over.
  void Ripen(std::uint64_t id, Asked& asked) {
    if (asked.tell) return;
    const bool is_due = asked.until && *asked.until <= now_;
    if (asked.on_applied) {
      if (asked.awaited <= index_) asked.tell = [on = asked.on_applied] { on({}); };
    } else if (asked.on_read) {
      const ReadResult result{table.Answer(asked.query), index_, now_};
      if (is_due || !std::get<EventPage>(result.reply).events.empty())
        asked.tell = [on = asked.on_read, result] { on(result); };
    } else if (is_due) {
      Cancel(id);
      const std::string name = TakeOf(std::get<LeaseCall>(asked.operation))->claims.front().name;
      const auto view = std::get<LockView>(table.Answer(GetLock{name}));
      Answer(asked, Denied{view.holder, view.waiting, Denial::kBusy, name});
    }
  }

  std::map<std::uint64_t, Asked> asked_;
  std::uint64_t last_id_ = 0;
  paxos::CommandIndex index_{10};
  paxos::LogTime now_ = paxos::LogTime{} + std::chrono::seconds{1};
};

}  // namespace lockservice::doors
