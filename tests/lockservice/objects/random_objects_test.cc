// Random operations on every kind of lock, on leases and on keys, through the real tables and the
// plain specification. They include what the simulator's users never do: one owner mixes Acquire
// and Take, gives back parts of a grant, and gives back what it does not hold. --gtest_repeat goes
// on with further seeds.
#include <gtest/gtest.h>

#include "lockservice/objects/leases/upkeep.h"
#include "sim/locks/objects/key_operations.h"
#include "sim/locks/spec/limits.h"
#include "sim/locks/spec/reads.h"
#include "tests/lockservice/objects/lock_log.h"

namespace lockservice::objects_random_objects_test {
namespace {

using namespace std::chrono_literals;
using paxos::SessionId;

LockTableOptions BoundsFor(std::uint64_t seed) {
  if (seed % 3 != 0) {
    return {.events_max = 200,
            .drift = {seed % 3 == 1 ? 1 : 2, seed % 3 == 1 ? 100 : 7},
            .key_events_max = 20,
            .container_delay = 700ms};
  }
  return {.locks_max = 9,
          .locks_per_session_max = 5,
          .waiters_per_lock_max = 4,
          .waits_per_session_max = 3,
          .waiters_max = 8,
          .note_bytes_max = 80,
          .serves_per_command_max = 1 + seed % 2,
          .values_max = 3 + seed % 7,
          .values_per_session_max = 1 + seed % 2,
          .value_bytes_max = 40 + 15 * (seed % 7),
          .event_bytes_max = 900,
          .leases_max = seed % 3 == 0 ? 8U : 4U,
          .expiry_marks_max = 2,
          .origin_bytes_max = 15,
          .key_event_bytes_max = 900,
          .keys_per_edit_max = 5,
          .edit_answer_bytes_max = 200,
          .container_delay = 300ms};
}

class BothVersions {
 public:
  explicit BothVersions(std::uint64_t seed) : seed_(seed) {}

  void Step() {
    ++context_.index;
    if (random_.Chance(1, 6)) context_.log_time += 100ms * random_.Below(6);
    if (context_.index.value() > 40) context_.levels.machine = kObjectsLevel;
    if (context_.index.value() > 80) context_.levels.machine = kLeasesLevel;
    if (context_.index.value() > 160) context_.levels.machine = kRenewalsLevel;
    if (context_.index.value() > 300) context_.levels.machine = kKeysLevel;
    if (context_.index.value() > 360) context_.levels.machine = kContendersLevel;
    if (context_.index.value() > 400) context_.levels.machine = kForceLevel;
    if (context_.index.value() > 440) context_.levels.machine = kTakeoversLevel;
    if (context_.index.value() > 480) context_.levels.core = paxos::kTermsLevel;
    const std::string command = paxos::EncodeCommand(NextCommand());
    const paxos::Applied expected = AppliedOf(spec_.Apply(context_, command));
    const paxos::Applied applied = sessions_.Apply(context_, command);
    ASSERT_TRUE(applied == expected)
        << LockLog::TextOf(applied) << ", not " << LockLog::TextOf(expected);
    ASSERT_TRUE(restored_sessions_.Apply(context_, command) == expected);
    for (const Query& query :
         {operations_.Query(SessionId{}), Query(DescribeLock{operations_.Name()}),
          Query(GetSession{SessionId{random_.Below(context_.index.value())}}),
          Query(DescribeLease{operations_.KeyTake().claims.front().name}),
          Query(DescribeLease{.lease = operations_.SomeLease().id})}) {
      ASSERT_TRUE(Answer(query) == AnswerBy(spec_, query))
          << paxos::ToText(Answer(query)) << ", not " << paxos::ToText(AnswerBy(spec_, query));
    }
    ExpectSameKeys();
    if (random_.Chance(1, 40)) {
      ASSERT_TRUE(restored_sessions_.Snapshot() == sessions_.Snapshot());
      ASSERT_EQ(restored_sessions_.Restore(sessions_.Snapshot()).ToString(), "ok");
    }
    ExpectTickInTime(locks_);
    ExpectTickInTime(restored_);
  }

 private:
  // As a server completes it.
  [[nodiscard]] QueryReply Answer(const Query& query) const {
    QueryReply reply = locks_.Answer(query);
    if (const auto* get = std::get_if<GetSession>(&query))
      std::get<SessionView>(reply).alive =
          sessions_.IsAlive(get->session) || locks_.IsLease(get->session);
    return reply;
  }

  void ExpectSameKeys() {
    const ReadKeys read = keys_.Read();
    ASSERT_TRUE(locks_.Read(read) == spec_.locks().keys().Read(read))
        << paxos::ToText(read) << ": " << paxos::ToText(locks_.Read(read)) << ", not "
        << paxos::ToText(spec_.locks().keys().Read(read));
    ASSERT_EQ(locks_.value_count(), spec_.locks().keys().all().size());
    ASSERT_EQ(locks_.key_history().forgotten(), spec_.locks().keys().forgotten());
    const auto is = [](const detail::SharedKey& key, const std::optional<KeyRecord>& expected) {
      return key ? *key == expected : !expected;
    };
    ASSERT_TRUE(std::ranges::equal(locks_.key_history().After({}), spec_.locks().keys().history(),
                                   [&](const detail::KeyEvent& event, const auto& expected) {
                                     return event.revision == expected.revision &&
                                            is(event.before, expected.before) &&
                                            is(event.after, expected.after);
                                   }));
  }

  void ExpectTickInTime(const LockTable& table) const {
    const auto never = paxos::LogTime::max();
    auto due = spec_.locks().NextToServe() == nullptr ? never : context_.log_time;
    for (const auto& hold : spec_.locks().holds())
      due = std::min(due, paxos::sim::LockSpec::DueOf(hold).value_or(never));
    for (const auto& [id, lease] : spec_.locks().leases())
      due = std::min(due, lease.deadline.value_or(never));
    for (const auto& [place, key] : spec_.locks().keys().all())
      due = std::min(due, spec_.locks().keys().DueOf(key).value_or(never));
    ASSERT_TRUE(table.NextTickDue().value_or(never) <= due);
  }

  template <class Things>
  const auto& Any(const Things& things) {
    return *std::next(things.begin(), static_cast<std::ptrdiff_t>(random_.Below(things.size())));
  }

  paxos::SessionCommand NextCommand() {
    const std::uint64_t seq = context_.index.value();
    if (spec_.size() < 5) return paxos::OpenSession{{seq, 0}, 1000ms};
    const std::uint64_t dice = random_.Below(100);
    const SessionId session = Any(spec_.sessions()).first;
    if (dice < 2) return paxos::CloseSession{session};
    if (dice < 4) return paxos::RenewSessions{{session}};
    if (dice < 12) return paxos::Tick{};
    if (dice < 20 && !spec_.locks().waits().empty()) {
      const auto& wait = Any(spec_.locks().waits());
      const auto call = wait.is_of_lease() ? wait.asker : wait.call;
      return paxos::CancelCall{call.session, seq, seq, call.seq};
    }
    Operation operation = NextOperation(session);
    if (seq > 380 && random_.Chance(1, 50))
      operation = detail::CallFor(detail::ExpireLease{Any(spec_.sessions()).first});
    if (random_.Chance(1, seq > 150 ? 2 : 20))
      operation = detail::WithOrigin(
          operation, {.address = std::to_string(seq % 2) + ":" + std::to_string(seq)});
    return paxos::SessionCall{session, seq, seq, paxos::Encode(operation)};
  }

  Give SomeGive(SessionId session) {
    const auto own = spec_.locks().HoldsOf(session);
    const auto& hold =
        own.empty() || random_.Chance(1, 10) ? Any(spec_.locks().holds()) : *Any(own);
    Give give{{hold.claim},
              random_.Chance(1, 10) ? operations_.Owner() : hold.holder.owner,
              hold.holder.token,
              random_.Chance(1, 3)};
    if (IsOfRecipe(hold.mode)) give.claims.front().mode = Mode::kShared;
    for (const auto* other : own) {
      if (other->claim.name == hold.claim.name ||
          !random_.Chance(other->holder.token == give.token ? 15 : 1, 16))
        continue;
      give.claims.push_back(other->claim);
      if (!Validate(give).ok()) give.claims.pop_back();
    }
    return give;
  }

  Operation NextOperation(SessionId session) {
    if (context_.index.value() > 290 && random_.Chance(seed_ % 5, 7)) return keys_.Call();
    if (random_.Chance(seed_ % 4, 5)) return operations_.Lease();
    const std::uint64_t dice = random_.Below(100);
    if (dice < 6) return Acquire{operations_.Name(), operations_.Owner()};
    if (dice < 35 || spec_.locks().holds().empty()) return operations_.Take();
    if (dice < 36) return operations_.Break();
    const Give give = SomeGive(session);
    if (dice < 45) return operations_.Again({give.claims, give.owner});
    if (dice < 57) return Confirm{give.claims, give.owner, give.token};
    if (dice < 60) return Release{give.claims.front().name, give.owner, give.token};
    if (dice < 85) return give;
    Transact transact = operations_.Transact();
    while (random_.Chance(1, 3)) transact.gives.push_back(SomeGive(session));
    return transact;
  }

  std::uint64_t seed_;
  paxos::Random random_{seed_};
  paxos::ApplyContext context_;
  paxos::sim::SessionListener nobody_;
  paxos::SessionTableOptions options_{.weight_per_tick_max = 4};
  paxos::sim::SessionSpec spec_{paxos::sim::LimitsOf(options_), BoundsFor(seed_), nobody_};
  paxos::sim::ObjectOperations operations_{random_, spec_.locks(), seed_};
  paxos::sim::KeyOperations keys_{random_, spec_.locks(), operations_};
  LockTable locks_{BoundsFor(seed_)};
  paxos::SessionTable sessions_{options_, locks_};
  LockTable restored_{BoundsFor(seed_)};
  paxos::SessionTable restored_sessions_{options_, restored_};
};

TEST(RandomObjectsTest, AgreeWithTheSpecification) {
  static std::uint64_t seed = 0;
  for (int run = 0; run < 100; ++run) {
    BothVersions both(++seed);
    for (int command = 1; command <= 1000; ++command)
      ASSERT_NO_FATAL_FAILURE(both.Step()) << "seed " << seed << ", command " << command;
  }
}

}  // namespace
}  // namespace lockservice::objects_random_objects_test
