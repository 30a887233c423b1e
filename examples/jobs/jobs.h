// A job queue on SQLite. A worker takes a job for a lease, and the job is handed out again if the
// worker has not finished it by then. first.cc and main.cc run it, and simulate.cc simulates it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "quorate/disk.h"
#include "quorate/typed.h"

// clang-format off
struct Job {
  std::int64_t id = 0;
  std::int64_t attempt = 0;  // from 1; it fences off the workers of earlier attempts
  std::string body{};
  void serialize(auto& archive, unsigned /*version*/) { archive & id & attempt & body; }
};

struct Put {  // replies with the job's id
  std::string queue{}, body{};
  void serialize(auto& archive, unsigned /*version*/) { archive & queue & body; }
};
struct Take {  // waits for a Job
  std::string queue{};
  std::chrono::milliseconds lease{};
  void serialize(auto& archive, unsigned /*version*/) { archive & queue & lease; }
};
struct Finish {  // replies whether the lease still held
  std::int64_t id = 0, attempt = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive & id & attempt; }
};

struct Counts {
  std::int64_t ready = 0, leased = 0, workers_waiting = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive & ready & leased & workers_waiting; }
};
// An event, whose name is that of the queue and a slash.
struct Change {
  std::int64_t id = 0;
  std::string what{}, user{};
  void serialize(auto& archive, unsigned /*version*/) { archive & id & what & user; }
};
// clang-format on

class Jobs : public quorate::SqliteState {
 public:
  using Call = std::variant<Put, Take, Finish>;
  using Question = std::string;  // a queue
  using Emitted = Change;        // its events

  Jobs()
      : SqliteState(R"(
    CREATE TABLE jobs(id INTEGER PRIMARY KEY AUTOINCREMENT, queue, attempt, lease_end, body);
    CREATE INDEX jobs_by_queue ON jobs(queue, lease_end);
    CREATE INDEX jobs_by_lease ON jobs(lease_end) WHERE lease_end NOT NULL;
    CREATE TABLE waiters(place INTEGER PRIMARY KEY, queue, lease, session, seq);
    CREATE INDEX waiters_by_queue ON waiters(queue);
    CREATE INDEX waiters_by_call ON waiters(session, seq);)") {}

  std::int64_t Apply(const Put& put, quorate::Context& context) {
    const auto id = SelectOne<std::int64_t>(
        "INSERT INTO jobs(queue, attempt, body) VALUES (?, 0, ?) RETURNING id", put.queue,
        put.body);
    Tell(put.queue, id.value_or(0), "put", context);
    ServeWaiter(put.queue, context);
    return id.value_or(0);
  }

  quorate::MayWait<Job> Apply(const Take& take, quorate::Context& context) {
    if (std::optional<Job> job = Lease(take.queue, take.lease, context)) return *job;
    Run("INSERT INTO waiters(queue, lease, session, seq) VALUES (?, ?, ?, ?)", take.queue,
        take.lease, context.session, context.seq);
    return quorate::kWaits;
  }

  bool Apply(const Finish& finish, quorate::Context& context) {
    const auto queue = SelectOne<std::string>(
        "DELETE FROM jobs WHERE id = ? AND attempt = ? AND lease_end > ? RETURNING queue",
        finish.id, finish.attempt, context.log_time);
    if (queue) Tell(*queue, finish.id, "finished", context);
    return queue.has_value();
  }

  [[nodiscard]] Counts Answer(const std::string& queue) const {
    const auto count = [&](const char* sql) {
      return SelectOne<std::int64_t>(sql, queue).value_or(0);
    };
    return {count("SELECT count(*) FROM jobs WHERE queue = ? AND lease_end IS NULL"),
            count("SELECT count(*) FROM jobs WHERE queue = ? AND lease_end NOT NULL"),
            count("SELECT count(*) FROM waiters WHERE queue = ?")};
  }

  // The timer: a lease ends by the log's time, and so at the same command on every server.
  [[nodiscard]] std::optional<quorate::LogTime> NextTickDue() const {
    return SelectOne<quorate::LogTime>(
        "SELECT lease_end FROM jobs WHERE lease_end NOT NULL ORDER BY lease_end LIMIT 1");
  }
  void OnTick(quorate::Context& context) {
    for (const auto& [id, queue] : Select<std::int64_t, std::string>(
             "SELECT id, queue FROM jobs WHERE lease_end <= ? ORDER BY lease_end, id LIMIT 500",
             context.log_time)) {
      Run("UPDATE jobs SET lease_end = NULL WHERE id = ?", id);
      Tell(queue, id, "expired", context);
      ServeWaiter(queue, context);
    }
    ShrinkDatabase(100);  // pages that finished jobs have left free
  }

  // A migration: level 2 gives a table a constraint, for which SQLite has to rebuild it.
  static constexpr std::uint32_t kLevel = 2;
  void OnNewLevel(std::uint32_t level) override {
    if (level != 2) return;
    Run("CREATE TABLE next(place INTEGER PRIMARY KEY, queue, lease, session, seq, "
        "UNIQUE(session, seq))");
    Run("INSERT INTO next SELECT * FROM waiters");
    Run("DROP TABLE waiters");
    Run("ALTER TABLE next RENAME TO waiters");
    Run("CREATE INDEX waiters_by_queue ON waiters(queue)");
  }

  // A Take that is withdrawn, or whose client has gone, must not get a job.
  void OnCancel(const quorate::CallKey& call, quorate::Context& /*context*/) { Forget(call); }
  void OnSessionsEnd(const std::vector<quorate::SessionId>& ended, quorate::Context& /*context*/) {
    for (const quorate::SessionId id : ended) Run("DELETE FROM waiters WHERE session = ?", id);
  }

 private:
  std::optional<Job> Lease(const std::string& queue, std::chrono::milliseconds lease,
                           quorate::Context& context) {
    lease = std::clamp<std::chrono::milliseconds>(lease, {}, std::chrono::hours{24});
    const auto row = SelectOne<std::int64_t, std::int64_t, std::string>(
        "UPDATE jobs SET attempt = attempt + 1, lease_end = ? WHERE id = (SELECT min(id) FROM jobs "
        "WHERE queue = ? AND lease_end IS NULL) RETURNING id, attempt, body",
        context.log_time + lease, queue);
    if (!row) return std::nullopt;
    const auto& [id, attempt, body] = *row;
    Tell(queue, id, "taken", context);
    return Job{id, attempt, body};
  }

  // The late reply: a job has become ready, and goes to the Take that has waited longest.
  void ServeWaiter(const std::string& queue, quorate::Context& context) {
    const auto waiter = SelectOne<quorate::SessionId, std::uint64_t, std::chrono::milliseconds>(
        "SELECT session, seq, lease FROM waiters WHERE queue = ? ORDER BY place LIMIT 1", queue);
    if (!waiter) return;
    const auto& [session, seq, lease] = *waiter;
    Forget({session, seq});
    context.Reply<Job>({session, seq}, Lease(queue, lease, context).value_or(Job{}));
  }

  void Forget(const quorate::CallKey& call) {
    Run("DELETE FROM waiters WHERE session = ? AND seq = ?", call.session, call.seq);
  }
  static void Tell(const std::string& queue, std::int64_t id, const char* what,
                   quorate::Context& context) {
    context.Emit(queue + "/", Change{id, what, std::string(context.user)});
  }
};
