// Random logs through the real tables and through the plain specification that judges simulated
// runs: every reply, every late reply in its order and the whole state must agree, in the middle of
// a run restored from a snapshot too.
#include <gtest/gtest.h>

#include <chrono>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "sim/locks/spec/limits.h"
#include "sim/locks/spec/reads.h"
#include "tests/lockservice/objects/lock_log.h"

namespace lockservice::objects_random_log_test {
namespace {

using namespace std::chrono_literals;
using paxos::SessionCommand;
using paxos::SessionId;
using paxos::sim::LimitsOf;
using paxos::sim::SessionSpec;

constexpr std::uint64_t kWindow = 6;

struct Tables {
  LockTable locks{LockOptions()};
  paxos::SessionTable sessions{SessionOptions(), locks};

  static LockTableOptions LockOptions() {
    LockTableOptions options;
    options.locks_per_session_max = 3;
    options.waiters_per_lock_max = 4;
    options.waits_per_session_max = 2;
    return options;
  }
  static paxos::SessionTableOptions SessionOptions() {
    paxos::SessionTableOptions options;
    options.calls_per_session_max = kWindow;
    options.ends_per_tick_max = 3;
    options.weight_per_tick_max = 3;
    return options;
  }
};

// "reply; 3/7 late reply; ..." in order.
std::string Text(const paxos::Applied& applied) {
  std::string text = LockLog::TextOf(applied);
  for (const paxos::SessionReply& late : applied.session_replies) {
    text += "; " + paxos::ToText(late.session) + "/" + std::to_string(late.seq) + " " +
            LockLog::TextOf(late.reply);
  }
  return text;
}

void ExpectSameState(const Tables& tables, const SessionSpec& spec) {
  ASSERT_EQ(tables.sessions.size(), spec.size());
  for (const auto& [id, session] : spec.sessions())
    ASSERT_EQ(tables.sessions.deadline(id), spec.DeadlineOf(session));
  ASSERT_EQ(tables.locks.last_token(), spec.locks().last_token());
  std::vector<Query> queries{ListLocks{"", "", 0}};
  for (const auto& hold : spec.locks().holds()) queries.emplace_back(GetQueue{hold.claim.name});
  for (const Query& query : queries)
    ASSERT_EQ(tables.locks.Answer(query), AnswerBy(spec, query)) << paxos::ToText(query);
}

// ---- chance -------------------------------------------------------------------------------------

// Clients without much sense: they retry old commands, cancel what they never sent, release what
// they do not hold, and say they have replies that they have not.
class RandomCommands {
 public:
  explicit RandomCommands(std::uint64_t seed) : random_(seed) {}

  SessionCommand Next(const SessionSpec& spec) {
    const std::uint64_t kind = random_.Below(100);
    if (!sent_.empty() && kind < 12) return sent_[random_.Below(sent_.size())];
    SessionCommand command = kind < 18 || spec.size() == 0 ? Open() : Fresh(kind, spec);
    sent_.push_back(command);
    return command;
  }

  paxos::Duration Pause() {
    return random_.Chance(1, 10) ? paxos::Duration(random_.Below(2'000'000'000)) : 0ns;
  }
  bool WithOneIn(std::uint64_t n) { return random_.Chance(1, n); }

 private:
  SessionCommand Open() {
    const std::chrono::milliseconds ttl{1000 + 500 * random_.Below(20)};
    return paxos::OpenSession{{random_.Next(), random_.Next()}, ttl};
  }

  SessionCommand Fresh(std::uint64_t kind, const SessionSpec& spec) {
    const auto place = static_cast<std::ptrdiff_t>(random_.Below(spec.size()));
    const auto& [id, session] = *std::next(spec.sessions().begin(), place);
    if (kind < 20) return paxos::CloseSession{id};
    if (kind < 25) return paxos::RenewSessions{{id, SessionId(random_.Below(50)), id.next()}};
    if (kind < 32) return paxos::Tick{};
    const std::uint64_t seq = session.answered_below + random_.Below(kWindow + 2);
    const std::uint64_t below =
        random_.Chance(1, 3) ? seq - random_.Below(3) % seq : session.answered_below;
    std::vector<std::uint64_t> unanswered;
    for (std::uint64_t s = below > 4 ? below - 4 : 1; s < below; ++s) {
      if (random_.Chance(1, 3)) unanswered.push_back(s);
    }
    if (kind < 42) return paxos::CancelCall{id, seq + 1, below, random_.Below(seq + 3), unanswered};
    return paxos::SessionCall{id, seq, below, paxos::Encode(RandomOperation(id, spec)), unanswered};
  }

  Operation RandomOperation(SessionId session, const SessionSpec& spec) {
    const std::string name = std::string(1, static_cast<char>('a' + random_.Below(5)));
    const OwnerId owner(1 + random_.Below(2));
    if (random_.Chance(1, 50)) return Touch{};
    if (random_.Chance(1, 80)) return Acquire{"", owner, Queueing::kTry, ""};
    if (random_.Chance(1, 80)) return Release{"", owner, Token(1)};
    if (random_.Chance(1, 2)) {
      return Acquire{name, owner, random_.Chance(3, 4) ? Queueing::kWait : Queueing::kTry, ""};
    }
    for (const auto& lock : spec.locks().holds()) {
      if (lock.holder.session != session || random_.Chance(1, 4)) continue;
      return Release{lock.claim.name, lock.holder.owner,
                     Token(lock.holder.token.value() - (random_.Chance(1, 8) ? 1 : 0))};
    }
    return Release{name, owner, Token(random_.Below(spec.locks().last_token().value() + 2))};
  }

  paxos::Random random_;
  std::vector<SessionCommand> sent_;
};

// The words that a text is made of, without their numbers: "Granted{..." is "Granted".
std::string Kind(const std::string& reply) { return reply.substr(0, reply.find_first_of("{0123")); }

TEST(RandomLogTest, AgreesWithTheSpecification) {
  paxos::sim::SessionListener nobody;
  std::set<std::string> seen;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomCommands commands(seed);
    SessionSpec spec(LimitsOf(Tables::SessionOptions()), Tables::LockOptions(), nobody);
    auto tables = std::make_unique<Tables>();
    paxos::LogTime log_time{};
    for (std::uint64_t index = 1; index <= 2000; ++index) {
      log_time += commands.Pause();
      const SessionCommand command = commands.Next(spec);
      const std::string bytes = paxos::EncodeCommand(command);
      const paxos::CommandIndex at(index);
      const paxos::Applied expected = AppliedOf(spec.Apply({at, log_time}, bytes));
      const paxos::Applied applied = tables->sessions.Apply({at, log_time}, bytes);
      ASSERT_TRUE(applied == expected) << "command " << index << " " << paxos::ToText(command)
                                       << ": " << Text(applied) << ", not " << Text(expected);
      seen.insert(Kind(Text(expected)));
      if (!commands.WithOneIn(25)) continue;
      ASSERT_NO_FATAL_FAILURE(ExpectSameState(*tables, spec));
      const std::string snapshot = tables->sessions.Snapshot();
      tables = std::make_unique<Tables>();
      ASSERT_TRUE(tables->sessions.Restore(snapshot).ok());
      ASSERT_EQ(tables->sessions.Snapshot(), snapshot);
    }
  }
  for (const char* kind : {"",
                           "Opened",
                           "Granted",
                           "Busy",
                           "Released",
                           "Touched",
                           "not owner",
                           "stale token",
                           "not held",
                           "bad name",
                           "too many locks",
                           "too many waiters",
                           "cancelled",
                           "cancel: cancelled",
                           "cancel: answered",
                           "cancel: Granted",
                           "answered",
                           "seq too far",
                           "session expired",
                           "bad command",
                           "Renewed",
                           "Closed",
                           "Ended"}) {
    EXPECT_TRUE(seen.contains(kind)) << "never seen: " << kind;
  }
}

}  // namespace
}  // namespace lockservice::objects_random_log_test
