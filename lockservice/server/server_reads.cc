// How a server answers reads: linearizable ones [R1], local ones [R2] (S23), and watches (S13).
#include <algorithm>
#include <utility>

#include "lockservice/server/server.h"

namespace lockservice {
namespace {

// Many reads are confirmed at once, and a question of thirty bytes may have an answer of half a
// MiB. What one connection is answered in a turn stays below what its socket may leave waiting.
constexpr std::size_t kReadBytesPerTurnMax = 4 * kAnswerBytesMax;

// After a failover, all watchers come back at once with positions that are seconds old. To look
// through the events for all of them in one turn would cost the new leader its heartbeats. So would
// many lists that pass over a great number of locks without a holder.
constexpr std::size_t kSearchBytesPerTurnMax = 32 * 1024 * 1024;

}  // namespace

void Server::On(const Asker& asker, ReadRequest read) {
  calls_.Read(now_, asker, [this, query = std::move(read.query)](const Asker& to) {
    if (const auto* events = std::get_if<ReadEvents>(&query)) return AnswerWatch(to, *events);
    // How long a lease has left depends on the log's time, which a follower knows only as of its
    // last entry.
    if (std::holds_alternative<DescribeLease>(query) && !calls_.IsLeading())
      return calls_.AnswerWhereToAsk(to);
    AnswerRead(to, query);
  });
}

void Server::On(const Asker& asker, StaleReadRequest read) {
  ReadLocal(asker, std::move(read.query), std::nullopt);
}

void Server::On(const Asker& asker, LocalReadRequest read) {
  ReadLocal(asker, std::move(read.query), read.max_age);
}

void Server::ReadLocal(const Asker& asker, Query query, std::optional<paxos::Duration> max_age) {
  // As above: a follower's time left would be older than the age that it states.
  if (max_age && std::holds_alternative<DescribeLease>(query) && !calls_.IsLeading())
    return calls_.AnswerWhereToAsk(asker);
  auto look = [this, query = std::move(query)](const Asker& to,
                                               std::optional<paxos::Duration> age) {
    if (std::optional<ReadResult> result = ResultFor(to, query))
      Reply(to, StaleResult{*std::move(result), age});
  };
  calls_.ReadLocal(now_, asker, max_age, std::move(look));
}

StaleResult Server::Peek(paxos::Instant now, const Query& query) const {
  return {{Answer(query), applied(), calls_.LeaderLogTime().value_or(log_time())}, AgeAt(now)};
}

void Server::AnswerRead(const Asker& asker, const Query& query) {
  if (std::optional<ReadResult> result = ResultFor(asker, query)) Reply(asker, *std::move(result));
}

// Each page begins as a linearizable read, so a watcher does not stay with a server that is cut
// off.
void Server::AnswerWatch(const Asker& asker, ReadEvents read) {
  if (node().replica().learner().position().levels.machine < kObjectsLevel)
    return Reply(asker, Refused{std::string(kNotUpgraded)});
  std::optional<ReadResult> result = ResultFor(asker, read);
  if (!result) return;
  const auto& page = std::get<EventPage>(result->reply);
  if (!page.events.empty() || page.more || page.compacted || read.wait.count() <= 0)
    return Reply(asker, *std::move(result));
  read.after = page.through;
  const paxos::Instant until = now_ + std::min(read.wait, kWatchWaitMax);
  if (!watchers_.Add({asker, std::move(read), until}, locks_.events()))
    return Reply(asker, RetryReason::kOverloaded);
  Reply(asker, Waiting{});
}

std::optional<ReadResult> Server::ResultFor(const Asker& asker, const Query& query) {
  std::size_t& bytes = read_bytes_[asker.connection];
  const std::size_t cost = locks_.SearchCostOf(query);
  if (bytes >= kReadBytesPerTurnMax || (cost > 0 && searched_bytes_ >= kSearchBytesPerTurnMax)) {
    Reply(asker, RetryReason::kOverloaded);
    return std::nullopt;
  }
  searched_bytes_ += cost;
  QueryReply answer = Answer(query);
  bytes += SizeBound(answer);
  const paxos::LogTime log_time = calls_.LeaderLogTime().value_or(calls_.log_time());
  return ReadResult{std::move(answer), calls_.applied(), log_time};
}

QueryReply Server::Answer(const Query& query) const {
  QueryReply reply = locks_.Answer(query);
  if (auto* view = std::get_if<SessionView>(&reply)) {
    const paxos::SessionId session = std::get<GetSession>(query).session;
    view->alive = sessions().IsAlive(session) || locks_.IsLease(session);
  }
  if (auto* totals = std::get_if<Totals>(&reply)) totals->sessions = sessions().size();
  return reply;
}

}  // namespace lockservice
