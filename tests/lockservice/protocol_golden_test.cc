// Pins the client protocol: each kind of request and response in its frame, byte for byte. What
// the files are and how to write them anew is said in tests/net/golden.h.
#include <gtest/gtest.h>

#include <string>

#include "lockservice/backup.h"
#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/leases/upkeep.h"
#include "lockservice/protocol.h"
#include "lockservice/server/server.h"
#include "tests/lockservice/objects/lock_log.h"
#include "tests/net/golden.h"

namespace lockservice::protocol_golden_test {
namespace {

using paxos::FrameType;
using paxos::SessionId;
using std::chrono::milliseconds;

constexpr RequestId kId{300};
constexpr SessionId kSession{0x51};
constexpr OwnerId kOwner{7};
constexpr Token kToken{(std::uint64_t{1} << 48) + 5};

Holder SampleHolder() {
  return {.session = kSession,
          .owner = kOwner,
          .token = kToken,
          .count = 2,
          .since = paxos::LogTime(milliseconds(1500)),
          .note = "why"};
}

LockView SampleLock() { return {.name = "jobs/nightly", .holder = SampleHolder(), .waiting = 3}; }

void ExpectRequestPinned(const std::string& name, const RequestBody& body) {
  golden::ExpectPinned("lockservice", "Request." + name, FrameType::kClientRequest,
                       Request{kId, body});
}

void ExpectResponsePinned(const std::string& name, const ResponseBody& body) {
  golden::ExpectPinned("lockservice", "Response." + name, FrameType::kClientResponse,
                       Response{kId, body});
}

void ExpectResultPinned(const std::string& name, const paxos::SessionResult& result) {
  ExpectResponsePinned("Result." + name, CommandResult{result, paxos::CommandIndex(99)});
}

void ExpectReplyPinned(const std::string& name, const OperationReply& reply) {
  ExpectResultPinned(name, paxos::CallAnswered{paxos::Encode(reply)});
}

void ExpectReadPinned(const std::string& name, const QueryReply& reply) {
  ExpectResponsePinned("Read." + name, ReadResult{reply, paxos::CommandIndex(99)});
}

TEST(ProtocolGoldenTest, SessionRequests) {
  ExpectRequestPinned("Open", OpenRequest{{0x11, 0x22}, milliseconds(10'000)});
  ExpectRequestPinned("KeepAlive", KeepAliveRequest{kSession});
  ExpectRequestPinned("Cancel", CancelRequest{kSession, 10, 6, 7});
  ExpectRequestPinned("Close", CloseRequest{kSession});
  ExpectRequestPinned("Status", StatusRequest{});
}

TEST(ProtocolGoldenTest, Calls) {
  ExpectRequestPinned(
      "Call.Acquire.try",
      CallRequest{kSession, 7, 6, Acquire{"jobs/nightly", kOwner, Queueing::kTry, "why"}});
  ExpectRequestPinned(
      "Call.Acquire.wait",
      CallRequest{kSession, 7, 6, Acquire{"jobs/nightly", kOwner, Queueing::kWait, ""}});
  ExpectRequestPinned("Call.Release",
                      CallRequest{kSession, 8, 7, Release{"jobs/nightly", kOwner, kToken}});
  ExpectRequestPinned("Call.Touch", CallRequest{kSession, 9, 8, Touch{}});
}

TEST(ProtocolGoldenTest, Reads) {
  ExpectRequestPinned("Read.Check", ReadRequest{Check{"jobs/nightly", kToken}});
  ExpectRequestPinned("Read.Get", ReadRequest{GetLock{"jobs/nightly"}});
  ExpectRequestPinned("Read.List", ReadRequest{ListLocks{"jobs/", "jobs/a", 10}});
  ExpectRequestPinned("Read.Queue", ReadRequest{GetQueue{"jobs/nightly"}});
  ExpectRequestPinned("Read.Session", ReadRequest{GetSession{kSession}});
  ExpectRequestPinned("Read.Totals", ReadRequest{GetTotals{}});
}

TEST(ProtocolGoldenTest, Responses) {
  ExpectResponsePinned("Waiting", Waiting{});
  ExpectResponsePinned("NotLeader.hint", NotLeader{paxos::NodeId(3), "10.0.0.3:7201"});
  ExpectResponsePinned("NotLeader", NotLeader{});
  ExpectResponsePinned("Retry", RetryReason::kSuperseded);
  ExpectResponsePinned("Refused", Refused{"the lock name is empty"});
  ExpectResponsePinned("Status", StatusResult{.node = paxos::NodeId(1),
                                              .name = "n1",
                                              .role = "leader",
                                              .leader = paxos::NodeId(1),
                                              .leader_address = "127.0.0.1:7201",
                                              .promised = paxos::Ballot{5, paxos::NodeId(1)},
                                              .chosen_prefix = paxos::Slot(20),
                                              .applied = paxos::CommandIndex(99),
                                              .durable = paxos::PersistSeq(77),
                                              .log_bytes = 4096,
                                              .log_time = paxos::LogTime(milliseconds(1500)),
                                              .sessions = 2,
                                              .connections = 3});
}

TEST(ProtocolGoldenTest, Results) {
  ExpectResultPinned("Opened", paxos::SessionOpened{kSession, milliseconds(10'000)});
  ExpectResultPinned("Renewed", paxos::SessionsRenewed{{kSession, SessionId(0x52)}});
  ExpectResultPinned("Closed", paxos::SessionClosed{});
  ExpectResultPinned(
      "Cancelled",
      paxos::CallCancelled{paxos::Encode(paxos::SessionResult(paxos::SessionError::kCancelled))});
  ExpectResultPinned("Expired", paxos::SessionError::kExpired);
}

TEST(ProtocolGoldenTest, Replies) {
  ExpectReplyPinned("Granted", Granted{.token = kToken, .count = 1});
  ExpectReplyPinned("Busy", Busy{.holder = SampleHolder(), .waiting = 3});
  ExpectReplyPinned("Released", Released{.count = 1});
  ExpectReplyPinned("Touched", Touched{});
  ExpectReplyPinned("LockError", LockError::kStaleToken);
}

TEST(ProtocolGoldenTest, ReadAnswers) {
  ExpectReadPinned("Check", TokenStanding::kStale);
  ExpectReadPinned("Lock", SampleLock());
  ExpectReadPinned("Locks", LockViews{.locks = {SampleLock(), LockView{}}, .more = true});
  ExpectReadPinned("Queue", QueueView{.holder = SampleHolder(),
                                      .waiters = {Waiter{.session = SessionId(0x52),
                                                         .seq = 4,
                                                         .owner = kOwner,
                                                         .since = paxos::LogTime(milliseconds(9)),
                                                         .note = "next"}},
                                      .waiting = 1});
  ExpectReadPinned("Session", SessionView{.alive = true, .holds = {SampleLock()}, .more = false});
  ExpectReadPinned("Totals",
                   Totals{.sessions = 2, .locks_held = 1, .waiting = 3, .last_token = kToken});
}

// The status has only two fields, so that later ones do not change the bytes.
TEST(ProtocolGoldenTest, ReasonsAndFields) {
  const auto expect_pinned = [](const std::string& name, const ResponseBody& body) {
    std::string bytes;
    paxos::BinaryWriter(&bytes, VersionFor(kReasonsClientLevel)).Write(body);
    golden::ExpectBytesPinned("lockservice", name + ".level11", name, bytes);
  };
  expect_pinned("Refused", Refused{"no", paxos::ErrorReason::kForbidden});
  expect_pinned("Change", ChangeResult{paxos::detail::RefuseChange(
                              "no", paxos::ErrorReason::kEarlierChange)});
  paxos::NodeStatus whole = paxos::detail::DecodeFields("");
  for (const char* name : {"log_bytes", "causes"}) whole.unknown.erase(name);
  whole.log_bytes = 300;
  whole.verdict =
      paxos::detail::VerdictFor(paxos::ServerState::kForked, paxos::VerdictCause::kFork, "why");
  expect_pinned("Status", StatusResult{.verdict = whole.verdict, .whole = whole});
}

TEST(ProtocolGoldenTest, Backups) {
  const paxos::LogPosition position{paxos::Ballot{5, paxos::NodeId(1)},
                                    paxos::LogTime(milliseconds(1500)),
                                    paxos::CommandIndex(99),
                                    {2, 1}};
  const paxos::SnapshotInfo snapshot{paxos::Slot(20), position, 0x11, 300, 0x22};
  golden::ExpectPinned("lockservice", "Backup.Request", FrameType::kBackupRequest,
                       BackupRequest{snapshot, 7});
  golden::ExpectPinned("lockservice", "Backup.Part", FrameType::kBackupPart,
                       BackupPart{snapshot, 7, "state", "why not"});
}

// Peers send each other parts of it, so every machine and compiler must write the same.
TEST(ProtocolGoldenTest, TheStateInASnapshot) {
  LockLog log;
  const SessionId holder = log.Open();
  for (const char* name : {"\xff", "y", "x", "x"}) log.Take(holder, name);
  log.Pass(milliseconds(1500));
  log.Call(log.Open(), Acquire{"x", kOwner, Queueing::kWait, "why"});
  golden::ExpectBytesPinned("lockservice", "Snapshot",
                            "two sessions, four replies, three locks, a waiter",
                            log.sessions().Snapshot());
}

Take SampleTake() {
  return {{{"a/b", Mode::kPermits, 2, 3, true}},
          kOwner,
          Queueing::kWait,
          "why",
          {"job", milliseconds(1), milliseconds(2), milliseconds(3)}};
}

TEST(ProtocolGoldenTest, RequestsOfLevel2) {
  const Give give{{{"x", Mode::kShared}}, kOwner, kToken, true};
  const Transact transact{kOwner,
                          {VersionIs{"v", Version(9)}, HeldWith{"x", kToken}},
                          {PutValue{"u", "1", true}, DeleteValue{"v"}, AddToValue{"w", -2}},
                          SampleTake(),
                          {give}};
  const std::vector<Operation> operations{SampleTake(), give, Confirm{give.claims, kOwner, kToken},
                                          Break{"x", "why", kToken, true}, transact};
  golden::ExpectBytesPinned("lockservice", "Operations.level2", "one of each",
                            paxos::Encode(operations));
  const std::vector<Query> queries{DescribeLock{"x"}, GetValue{"v"}, ListValues{"p", "q", 3},
                                   ReadEvents{"p", true, {Version(9), 2}, milliseconds(4), 5}};
  golden::ExpectBytesPinned("lockservice", "Queries.level2", "one of each", paxos::Encode(queries));
  ExpectRequestPinned("StaleRead", StaleReadRequest{GetTotals{}});
  ExpectResponsePinned("Stale", StaleResult{{Totals{}, Version(9)}, milliseconds(4)});
}

TEST(ProtocolGoldenTest, AReadWithAGreatestAge) {
  ExpectRequestPinned("LocalRead", LocalReadRequest{GetTotals{}, milliseconds(4)});
}

TEST(ProtocolGoldenTest, AListWithModes) {
  const LockModes modes{{{LockView{"x"}}, true}, {{Mode::kPermits, 2, 3, 4}}};
  golden::ExpectBytesPinned(
      "lockservice", "ListModes.level2", "the query and its answer",
      paxos::Encode(Query(ListModes{"p", "q", 3, true})) + paxos::Encode(QueryReply(modes)));
}

// The sessions keep their replies, so these are pinned too.
TEST(ProtocolGoldenTest, TheStateAndTheAnswersOfLevel2) {
  LockLog log;
  log.RaiseLevel();
  log.Pass(milliseconds(1500));
  const SessionId holder = log.Open();
  const SessionId waiter = log.Open();
  log.Call(holder, SampleTake());
  log.Call(
      waiter,
      Transact{kOwner, {}, {PutValue{"u", "1", true}, AddToValue{"v"}}, Take{{{"x"}}, kOwner}});
  log.Call(waiter, SampleTake());
  log.Call(waiter, Take{{{"a/b"}}, kOwner});
  log.Call(holder, Take{{{"x"}}, kOwner});
  log.Call(holder, Break{"x", "why"});
  golden::ExpectBytesPinned("lockservice", "Snapshot.level2",
                            "permits, a reservation, a deadlock, a break, values",
                            log.sessions().Snapshot());
  std::string answers;
  for (const Query& query :
       std::vector<Query>{DescribeLock{"a/b"}, GetValue{"u"}, ListValues{}, ReadEvents{"x"}})
    answers += paxos::Encode(log.locks().Answer(query));
  golden::ExpectBytesPinned("lockservice", "Answers.level2", "one of each", answers);
}

TEST(ProtocolGoldenTest, RequestsAndRepliesOfLevel3) {
  const Proof proof{kToken, "why", kSession};
  const Take take{{{"x"}}, kOwner, Queueing::kTry, "why"};
  std::vector<Operation> operations;
  for (const LeaseAction& action : std::vector<LeaseAction>{
           OpenLease{milliseconds(4), "label", take}, RenewLease{kSession}, CloseLease{kSession},
           TakeInLease{kSession, take}, KeepHeld{{"x", "y"}, proof, milliseconds(5), true},
           FreeHeld{{"x"}, proof}})
    operations.emplace_back(LeaseCall{{Door::kConsul, "user"}, action});
  golden::ExpectBytesPinned("lockservice", "Operations.level3", "one of each action",
                            paxos::Encode(operations));
  ExpectRequestPinned("Read.Lease", ReadRequest{DescribeLease{"x", kSession}});
  ExpectReplyPinned("Leased", Leased{kSession, milliseconds(4), Taken{{kToken, 1}}, 2});
  const LeaseFacts facts{kSession, {Door::kHttp, "user"},           milliseconds(4),
                         "label",  paxos::LogTime(milliseconds(9)), true};
  ExpectReadPinned("Lease", LeaseView{facts, true, SampleHolder(), false, kToken});
}

TEST(ProtocolGoldenTest, RequestsAndAnswersAboutMembers) {
  using paxos::NodeId;
  const paxos::MemberInfo member{NodeId(4), "n4", "h:1", "h:2", 5, paxos::MemberRole::kLearner,
                                 NodeId(3), true};
  ExpectRequestPinned("Members", MembersRequest{});
  ExpectRequestPinned("Members.Add", ChangeMembersRequest{paxos::AddMember{member}});
  ExpectRequestPinned("Members.Remove", ChangeMembersRequest{paxos::RemoveMember{NodeId(3)}});
  ExpectRequestPinned("Members.Update",
                      ChangeMembersRequest{paxos::UpdateMember{NodeId(3), "h:3", {}, 7}});
  ExpectRequestPinned("HandOver", HandOverRequest{NodeId(2), NodeId(1)});
  const paxos::MemberHealth health{paxos::Slot(19), milliseconds(4), true};
  const paxos::MembersStatus listing{.node = NodeId(1),
                                     .leader = NodeId(1),
                                     .chosen = paxos::Slot(20),
                                     .levels = {3, 2},
                                     .version = 6,
                                     .members = {{member, health, paxos::Levels{3, 3}}},
                                     .alpha = 64,
                                     .founders = {NodeId(1), NodeId(3)}};
  ExpectResponsePinned("Members", MembersResult{paxos::ClusterId(9), listing});
  ExpectResponsePinned("Change", ChangeResult{{paxos::ChangeState::kUnderWay, "why"}, listing});
}

TEST(ProtocolGoldenTest, TheStateOfLevel3) {
  LockLog log;
  log.RaiseLevel(kLeasesLevel);
  log.Pass(milliseconds(1500));
  const SessionId session = log.Open();
  const Take take{{{"x"}}, kOwner, Queueing::kWait, "why"};
  log.Call(session, LeaseCall{{Door::kEtcd, "user"}, OpenLease{kEndless, "label"}});
  const LeaseId endless{log.index().value()};
  log.Call(session, LeaseCall{{Door::kRedis}, OpenLease{milliseconds(400), "", take}});
  log.Call(session, LeaseCall{{Door::kHttp}, OpenLease{milliseconds(500), "", take}});
  log.Call(session, LeaseCall{{Door::kEtcd, "user"}, TakeInLease{endless, take}});
  log.Call(session, Break{"x", "why"});
  golden::ExpectBytesPinned("lockservice", "Snapshot.level3",
                            "three leases: endless with a wait, broken, and waiting to be opened",
                            log.sessions().Snapshot());
}

TEST(ProtocolGoldenTest, WhatCameWithLevel4) {
  const KeepHeld keep{{"x"}, {kToken}, milliseconds(5)};
  const Operation retime = LeaseCall{{Door::kHttp}, RetimeHeld{keep, paxos::CommandIndex(99)}};
  golden::ExpectBytesPinned("lockservice", "Operations.level4", "a RetimeHeld",
                            paxos::Encode(retime));
  const Operation contest = LeaseCall{{Door::kRedis}, ContestLease{LeaseId{99}}};
  golden::ExpectBytesPinned("lockservice", "Contest.level4", "a ContestLease",
                            paxos::Encode(contest));
  std::string bytes;
  paxos::BinaryWriter(&bytes, VersionFor(kClientLevel))
      .Write(LeaseFacts{.id = kSession, .renewed = paxos::CommandIndex(99), .is_undisputed = true});
  golden::ExpectBytesPinned("lockservice", "LeaseFacts.level4", "as a client gets them", bytes);
}

TEST(ProtocolGoldenTest, TheRewritesOfLevel4) {
  LockLog log;
  log.RaiseLevel(kRenewalsLevel);
  const SessionId session = log.Open();
  const Take trying{{{"x"}}, kOwner, Queueing::kTry, "old"};
  log.Call(session, LeaseCall{{Door::kConsul}, OpenLease{milliseconds(400), "", trying}});
  const Operation rewrite = LeaseCall{
      {Door::kConsul}, RewriteHeld{"x", Token{1}, OwnerId{9}, "new", Sequel::kValueEndsWithLease}};
  golden::ExpectBytesPinned("lockservice", "Rewrite.level4", "a RewriteHeld",
                            paxos::Encode(rewrite));
  log.Call(session, rewrite);
  golden::ExpectBytesPinned("lockservice", "SnapshotOfRewrite.level4", "x has a saved note",
                            log.sessions().Snapshot());
  std::string bytes;
  paxos::BinaryWriter(&bytes, VersionFor(kClientLevel))
      .Write(LeaseView{.saved = log.Ask<LeaseView>(DescribeLease{"x"}).saved});
  golden::ExpectBytesPinned("lockservice", "LeaseView.level4", "as a client gets it", bytes);
}

TEST(ProtocolGoldenTest, TheOriginsOfLevel4) {
  const Origin origin{"10.0.0.9:40312", "user", "name", "program", "host", 300};
  const Operation traced = Traced{origin, Acquire{"x", kOwner}};
  LockLog log;
  log.RaiseLevel(kOriginsLevel);
  const SessionId waiter = log.Open();
  log.Call(log.Open(), traced);
  log.Call(waiter, traced);
  std::string bytes = paxos::Encode(traced);
  paxos::BinaryWriter writer(&bytes, VersionFor(kClientLevel));
  writer.Write(RequestBody(IntroduceRequest{"program", "host", 300}));
  for (const Query& query :
       {Query(DescribeLock{"x"}), Query(ListModes{}), Query(GetSession{waiter})})
    writer.Write(log.locks().Answer(query));
  golden::ExpectBytesPinned("lockservice", "Origins.level4",
                            "a Traced, an Introduce, and the three answers that have origins",
                            bytes);
  golden::ExpectBytesPinned("lockservice", "Snapshot.origins.level4",
                            "a holder and a waiter with their origins", log.sessions().Snapshot());
}

TEST(ProtocolGoldenTest, TheStateOfLevel4) {
  LockLog log;
  log.RaiseLevel(kRenewalsLevel);
  const SessionId session = log.Open();
  const auto take = [&](const char* name) {
    const Take trying{{{name}}, kOwner, Queueing::kTry, "why"};
    log.Call(session, LeaseCall{{Door::kRedis}, OpenLease{milliseconds(400), "", trying}});
  };
  for (const char* name : {"x", "y"}) take(name);
  log.Pass(milliseconds(1500));
  log.Tick();
  for (const char* name : {"x", "z"}) take(name);
  const std::string state = log.sessions().Snapshot();
  golden::ExpectBytesPinned("lockservice", "Snapshot.level4",
                            "x follows an expired grant, z does not, and y has a mark", state);
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(state).ok());
  EXPECT_TRUE(restored.sessions().Snapshot() == state);
}

TEST(ProtocolGoldenTest, TheStateOfLevel7) {
  const LockTableOptions options{.values_max = 1};
  LockLog log(options);
  log.RaiseLevel(kContendersLevel);
  const SessionId session = log.Open();
  log.Call(session, LeaseCall{{Door::kEtcd}, OpenLease{milliseconds(400)}});
  const PutKey lock{
      .name = "k", .bytes = "", .lease = LeaseId{log.index().value()}, .claim = KeyClaim{"k"}};
  log.Call(session,
           LeaseCall{{Door::kEtcd}, EditKeys{KeySpace::kFlat, {PutKey{"full", ""}, lock}}});
  const std::string state = log.sessions().Snapshot();
  golden::ExpectBytesPinned("lockservice", "Snapshot.level7",
                            "a full store, and a lock's key in its reserve", state);
  LockLog restored(options);
  ASSERT_TRUE(restored.sessions().Restore(state).ok());
  EXPECT_TRUE(restored.Ask<LockView>(GetLock{"k"}).holder.has_value());
  EXPECT_TRUE(restored.sessions().Snapshot() == state);
}

TEST(ProtocolGoldenTest, U1_ScriptsAndExcusedKeysComeWithLevel8) {
  LockLog log;
  const SessionId session = log.Open();
  const OpenLease open{milliseconds(400), "", Take{{Claim{"k"}}, {}, Queueing::kTry}};
  const Operation script =
      LeaseCall{{Door::kEtcd},
                detail::ActionFor(
                    {{{{"k"}}, {open}}, {{"c"}}, {{"k", "me", 2}}, {{"c", "1", milliseconds(9)}}})};
  golden::ExpectBytesPinned("lockservice", "Script.level8", "a ScriptCommit",
                            paxos::Encode(script));
  for (const std::uint32_t level : {kContendersLevel, detail::kScriptsLevel}) {
    log.RaiseLevel(level);
    log.Call(session, script);
    EXPECT_EQ(log.Ask<ValueView>(GetValue{"c"}).bytes, level == kContendersLevel ? "" : "1");
  }
  log.Call(session,
           LeaseCall{{Door::kEtcd},
                     ContestLease{log.Ask<LockView>(GetLock{"k"}).holder.value().session}});
  golden::ExpectBytesPinned("lockservice", "SnapshotWithExcuse.level8",
                            "a companion and an excused key", log.sessions().Snapshot());
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(log.sessions().Snapshot()).ok());
  EXPECT_TRUE(restored.sessions().Snapshot() == log.sessions().Snapshot());
}

TEST(ProtocolGoldenTest, U1_NewTokensAndThePastsOfLeasesComeWithLevel9) {
  LockLog log;
  const SessionId session = log.Open();
  const auto act = [&](const LeaseAction& action) {
    log.Call(session, LeaseCall{{Door::kRedis}, action});
  };
  const auto view = [&log] { return log.Ask<LeaseView>(DescribeLease{"k"}); };
  const LeaseAction draw = detail::ActionFor({.new_tokens = {"k"}, .counters = {"k"}});
  golden::ExpectBytesPinned("lockservice", "NewTokens.level9", "a ScriptCommit that draws a token",
                            paxos::Encode(draw));
  log.RaiseLevel(kForceLevel);
  act(OpenLease{milliseconds(400), "", Take{{Claim{"k"}}}});
  for (const std::uint32_t level : {kForceLevel, kTakeoversLevel}) {
    log.RaiseLevel(level);
    const Holder before = view().holder.value_or(Holder{});
    act(detail::ActionFor({.notes = {{"k", before.note + "+"}}}));
    act(draw);
    EXPECT_EQ(view().holder.value_or(Holder{}).token > before.token, level == kTakeoversLevel);
  }
  act(ContestLease{view().lease.value_or(LeaseFacts{}).id});
  act(KeepHeld{{"k"}, {}, milliseconds(9)});
  act(detail::ActionFor({.notes = {{"k", "new"}}}));
  EXPECT_TRUE(view().is_rewritten && view().is_eased && view().refusals == 1);
  std::string bytes;
  paxos::BinaryWriter(&bytes, VersionFor(kClientLevel)).Write(view());
  golden::ExpectBytesPinned("lockservice", "LeaseView.level11", "a lease with a past", bytes);
  golden::ExpectBytesPinned("lockservice", "Snapshot.level9", "a lease with a past, and a refusal",
                            log.sessions().Snapshot());
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(log.sessions().Snapshot()).ok());
  EXPECT_TRUE(restored.sessions().Snapshot() == log.sessions().Snapshot());
}

TEST(ProtocolGoldenTest, U1_TheHistoryNamesForceFromLevel8On) {
  LockLog log;
  const SessionId session = log.Open();
  for (const std::uint32_t level : {kContendersLevel, kForceLevel}) {
    log.RaiseLevel(level);
    const OpenLease open{milliseconds(400), "", Take{{Claim{"k"}}}};
    log.Call(session, Traced{{"10.0.0.1:5"}, LeaseCall{{Door::kRedis}, open}});
    log.Call(session, Traced{{"10.0.0.2:5", "ops"}, LeaseCall{{Door::kRedis}, FreeHeld{{"k"}}}});
    EXPECT_EQ(log.Ask<EventPage>(ReadEvents{"k"}).events.back().data,
              level == kForceLevel ? "by force: ops at 10.0.0.2:5" : "");
  }
  golden::ExpectBytesPinned("lockservice", "Snapshot.level8", "a hold that has ended by force",
                            log.sessions().Snapshot());
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(log.sessions().Snapshot()).ok());
  EXPECT_TRUE(restored.sessions().Snapshot() == log.sessions().Snapshot());
}

TEST(ProtocolGoldenTest, TheContendersMarksAndMasterOfLevel7) {
  LockLog log;
  log.RaiseLevel(kContendersLevel);
  const SessionId session = log.Open();
  const auto claim = [&](const char* name, const KeyClaim& asked) {
    log.Call(session, LeaseCall{{Door::kEtcd}, OpenLease{milliseconds(400)}});
    const PutKey put{.name = name, .lease = LeaseId{log.index().value()}, .claim = asked};
    log.Call(session, LeaseCall{{Door::kEtcd}, EditKeys{KeySpace::kFlat, {put}}});
  };
  claim("k", {"k"});
  log.Pass(milliseconds(1500));
  log.Tick();
  for (const char* name : {"p/a", "p/b"}) claim(name, {"p", "p/~"});
  const LeaseCall naming = detail::CallFor(detail::RedisMaster{1, paxos::NodeId{2}});
  log.Call(session, naming);
  golden::ExpectBytesPinned(
      "lockservice", "Upkeep.level7", "RedisMaster and RevokeIfIdle",
      paxos::Encode(naming) + paxos::Encode(detail::CallFor(detail::RevokeIfIdle{session})));
  const std::string state = log.sessions().Snapshot();
  golden::ExpectBytesPinned("lockservice", "Snapshot.contenders.level7",
                            "k has a mark, p/b waits, and node 2 is the master", state);
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(state).ok());
  EXPECT_EQ(restored.Ask<LockView>(GetLock{"p"}).waiting, 1U);
  EXPECT_TRUE(restored.sessions().Snapshot() == state);
}

TEST(ProtocolGoldenTest, TheHoldersAndTheStateOfLevel6) {
  LockLog log;
  log.RaiseLevel(kHoldersLevel);
  const SessionId session = log.Open();
  const milliseconds ttl(400);
  const EnterHold enter{{"k"}, OwnerId{1}, {"ann"}, ttl};
  const OpenLease open{ttl, "", Take{{{"t"}}, {}, Queueing::kTry}};
  std::string bytes;
  for (const LeaseAction& action : std::vector<LeaseAction>{
           enter, enter, LeaveHold{"k", OwnerId{1}, "ann", Mode::kExclusive, 7},
           EnterHold{{"k"}, {}, {"bob"}, ttl, Reentry::kRefused, true},
           EnterHold{{"p", Mode::kPermits, 1, 3}, {}, {"a", "b"}, kEndless, Reentry::kReplaces},
           DrawPermits{"p", 2},
           ActTogether{{{"t"}}, {open, RetimeHeld{{{"t"}, {}, ttl}}, FreeHeld{{"u"}}}}}) {
    const Operation operation = LeaseCall{{Door::kRedis}, action};
    bytes += paxos::Encode(operation) + log.Call(session, operation).reply.value_or("");
  }
  golden::ExpectBytesPinned("lockservice", "Holders.level6",
                            "the actions of named holders, each with its reply", bytes);
  const std::string state = log.sessions().Snapshot();
  golden::ExpectBytesPinned("lockservice", "Snapshot.level6",
                            "a holder, a queued one, two permits and a kept answer", state);
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(state).ok());
  EXPECT_EQ(restored.locks().HoldersOf({Door::kRedis}, "k", "").size(), 2U);
  EXPECT_TRUE(restored.sessions().Snapshot() == state);
}

TEST(ProtocolGoldenTest, TheEditsAndTheStateOfLevel5) {
  LockLog log;
  log.RaiseLevel(kKeysLevel);
  const SessionId session = log.Open();
  const Tenant tenant{Door::kZooKeeper};
  log.Call(session, Acquire{"/p"});
  log.Call(session, LeaseCall{tenant, OpenLease{milliseconds(400)}});
  const LeaseId lease{log.index().value()};
  const EditKeys flat{
      .steps = {
          Branch{{CompareKeys{{"k"}, KeyField::kCreated}}, 1, 1},
          PutKey{"k", "v", 7, lease, KeyKind::kOutlivesLease,
                 KeyClaim{"k", "", {}, milliseconds(5), true}},
          DeleteKeys{{"k"}, true},
          ListKeys{{"", ""}, KeyField::kModified, true, 2, KeyDetail::kAll, {Token{1}, Token{9}}}}};
  const EditKeys tree{KeySpace::kTree,
                      {PutKey{"/p", "", 0, LeaseId{}, KeyKind::kContainer},
                       PutKey{"/p/lock-", "me", 0, lease, KeyKind::kPlain, KeyClaim{"/p", "/p/w"},
                              true, PutShows::kWrittenWithoutBytes}},
                      lease,
                      1,
                      1'700'000'000'000};
  std::string bytes;
  for (const LeaseAction& action : std::vector<LeaseAction>{ResumeLease{lease}, flat, tree}) {
    const Operation operation = LeaseCall{tenant, action};
    bytes += paxos::Encode(operation) + log.Call(session, operation).reply.value_or("");
  }
  golden::ExpectBytesPinned("lockservice", "Edits.level5",
                            "a resume and an edit of each space, each with its reply", bytes);
  const std::string state = log.sessions().Snapshot();
  golden::ExpectBytesPinned("lockservice", "Snapshot.level5",
                            "a held key, and a container with a placeholder and a waiter", state);
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(state).ok());
  EXPECT_EQ(restored.locks().value_count(), 5U);
  EXPECT_TRUE(restored.sessions().Snapshot() == state);
}

// Their releases read only the sentence.
TEST(ProtocolGoldenTest, U1_ARefusalHasNoReasonForClientsBelowTheFloor) {
  const Refused refused = detail::ForbidCall("why");
  for (std::uint32_t level = 0; level < kClientFloor; ++level) {
    std::string bytes;
    OutgoingResponse{.id = kId, .body = ResponseBody(refused)}.AppendTo(&bytes, level);
    EXPECT_EQ(bytes, paxos::Encode(Response{kId, Refused{refused.why}}));
  }
}

}  // namespace
}  // namespace lockservice::protocol_golden_test
