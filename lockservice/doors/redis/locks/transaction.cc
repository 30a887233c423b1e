#include "lockservice/doors/redis/locks/transaction.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "lockservice/doors/redis/locks/guard.h"
#include "lockservice/doors/redis/scripts/holding.h"
#include "lockservice/doors/redis/scripts/script_run.h"

namespace lockservice::doors::redis {
namespace {

using lockservice::detail::ScriptCommit;

// A transaction is given up once it has had both so many attempts and so much time, or has waited
// that long for its turn.
constexpr int kAttemptsMin = 16;
constexpr std::chrono::seconds kAttemptsTime{5};
constexpr std::size_t kAnswersBytesMax = std::size_t{4} << 20;

// Who waits is nothing that a Redis client can see.
LockStanding AsWatched(const std::string& name, const LeaseView& view) {
  LockStanding standing = StandingOf(name, view, 0);
  if (standing.renewed != paxos::CommandIndex{}) standing.token = {};  // FENCE changes no key
  if (view.saved && ShowsCompanion(view)) standing.renewed = view.saved->version;
  return standing;
}

Rehearsal::Form FormOf(const Client& client, const std::string& name, const LeaseView& view) {
  if (!view.holder) return Rehearsal::Form::kPlain;
  for (const NamedHolder& holder :
       client.gateway().PeekHolders(client.steps.caller(), name, view.holder->note)) {
    if (holder.lease != view.holder->session) continue;
    const bool is_mutex = holder.owner == OwnerId{} && holder.holds.size() == 1 &&
                          holder.holds.front().mode == Mode::kExclusive;
    return is_mutex ? Rehearsal::Form::kHash : Rehearsal::Form::kOtherHash;
  }
  return Rehearsal::Form::kPlain;
}

std::set<std::string> NamesWrittenBy(const ScriptCommit& commit) {
  std::set<std::string> names;
  for (const ActTogether::Step& step : commit.together.steps) {
    if (const auto* free = std::get_if<FreeHeld>(&step))
      names.insert(free->names.begin(), free->names.end());
    if (const auto* retime = std::get_if<RetimeHeld>(&step))
      names.insert(retime->keep.names.begin(), retime->keep.names.end());
    if (const auto* open = std::get_if<OpenLease>(&step); open != nullptr && open->take) {
      for (const Claim& claim : open->take->claims) names.insert(claim.name);
    }
  }
  for (const auto& change : commit.notes) names.insert(change.name);
  for (const auto& write : commit.companions) names.insert(write.name);
  return names;
}

paxos::Status TooBusy() {
  return {paxos::ErrorCode::kOverloaded, "its keys change too fast; nothing was done"};
}

paxos::Status TooLarge() { return Wrong("the values of these keys are too large for one answer"); }

}  // namespace

struct Transaction::Run {
  std::vector<LockRequest> requests{};
  Standings watched{};
  bool is_alone = false;
  // ---- in place of requests
  std::shared_ptr<const std::string> script{};
  ScriptCall call{};
  // A script first runs as short work, so that a renewal does not wait for all slow scripts.
  Work work = Work::kShort;

  int attempts = 0;
  bool has_reported = false;  // a dispute
  paxos::Instant first_begun{};
  // ---- of the last attempt
  paxos::Instant begun{};
  ReadResult read{};
  bool has_waited = false;  // for its turn, so `read` is too old to commit on
  std::string answers{};
  Readings readings{};  // in these answers
  ScriptCommit commit{};
  std::size_t bytes_seen = 0;
};

void Transaction::Watch(Words words) {
  if (is_open_) return client_.Refuse(Wrong("WATCH inside MULTI is not allowed"));
  if (watched_.size() + words.size() - 1 > kNamesMax)
    return client_.Refuse(Wrong("a connection watches at most 1024 keys"));
  std::vector<std::string> names;
  for (const std::string_view key : words.subspan(1)) {
    std::optional<std::string> name = client_.NameOf(key);
    if (!name) return;
    names.push_back(*std::move(name));
  }
  client_.steps.CatchUpWith(names.front(), [this, names](const ReadResult& /*read*/) {
    for (const std::string& name : names) {
      const std::optional<LeaseView> view = client_.steps.Peek<LeaseView>(DescribeLease{name});
      if (!view) return;
      watched_.try_emplace(name, AsWatched(name, *view));
    }
    client_.Out().Ok();
  });
}

void Transaction::Unwatch() {
  watched_.clear();
  client_.Out().Ok();
}

void Transaction::Multi() {
  if (std::exchange(is_open_, true)) return client_.Refuse(Wrong("MULTI calls can not be nested"));
  client_.Out().Ok();
}

void Transaction::Queue(LockRequest request) {
  queued_names_ += request.names.size();
  queued_bytes_ += request.value.size();
  for (const std::string& value : request.values) queued_bytes_ += value.size();
  if (watched_.size() + queued_names_ > kNamesMax || queued_bytes_ > kQueuedBytesMax) {
    Doom();
    return client_.Refuse(
        Wrong("a transaction names keys at most 1024 times, with 256 KiB of values"));
  }
  queued_.push_back(std::move(request));
  client_.Out().Simple("QUEUED");
}

void Transaction::Forget() {
  watched_.clear();
  queued_ = {};
  queued_names_ = 0;
  queued_bytes_ = 0;
  is_open_ = false;
  is_doomed_ = false;
}

void Transaction::Discard() {
  if (!is_open_) return client_.Refuse(Wrong("DISCARD without MULTI"));
  Forget();
  client_.Out().Ok();
}

void Transaction::Exec() {
  if (!is_open_) return client_.Refuse(Wrong("EXEC without MULTI"));
  const bool was_doomed = is_doomed_;
  const auto run = std::make_shared<Run>(Run{std::move(queued_), std::move(watched_)});
  Forget();
  if (was_doomed)
    return client_.Out().Error("EXECABORT Transaction discarded because of previous errors.");
  if (run->requests.empty() && run->watched.empty()) return client_.Out().Array(0);
  Attempt(run);
}

void Transaction::RunAlone(LockRequest request) {
  Attempt(std::make_shared<Run>(Run{.requests = {std::move(request)}, .is_alone = true}));
}

void Transaction::RunScript(std::shared_ptr<const std::string> text, const ScriptCall& call) {
  if (!client_.HasRights()) return client_.Refuse({paxos::ErrorCode::kNotPermitted, ""});
  if (!client_.IsServed()) return;
  Attempt(std::make_shared<Run>(Run{.script = std::move(text), .call = call}));
}

void Transaction::Attempt(const std::shared_ptr<Run>& run) {
  run->begun = Now();
  if (++run->attempts == 1) run->first_begun = run->begun;
  if (run->attempts > kAttemptsMin && run->begun - run->first_begun > kAttemptsTime)
    return client_.Refuse(TooBusy());
  if (run->script) {
    return client_.steps.CatchUp(GetTotals{},
                                 [this, run](const ReadResult& read) { RehearseSoon(run, read); });
  }
  const std::string& name =
      run->requests.empty() ? run->watched.begin()->first : run->requests.front().names.front();
  client_.steps.CatchUpWith(name, [this, run](const ReadResult& read) { Rehearse(run, read); });
}

void Transaction::RehearseSoon(const std::shared_ptr<Run>& run, const ReadResult& read) {
  if (run->work == Work::kLong) client_.turn.Leave();  // a slow script would hold up the others
  client_.steps.Yield(run->work, [this, run, read] { Rehearse(run, read); });
}

bool Transaction::LookAt(const std::string& name, Run& run, Rehearsal& rehearsal) {
  const std::optional<LeaseView> view = client_.steps.Peek<LeaseView>(DescribeLease{name});
  const std::optional<Occupied> lock = view ? PeekAtLock(client_, name) : std::nullopt;
  if (!view || !lock) return false;
  run.bytes_seen +=
      (view->holder ? view->holder->note.size() : 0) + (view->saved ? view->saved->note.size() : 0);
  const auto watched = run.watched.find(name);
  const bool is_watched = watched != run.watched.end();
  if (run.bytes_seen > kAnswersBytesMax ||
      (is_watched && watched->second != AsWatched(name, *view))) {
    run.bytes_seen > kAnswersBytesMax ? client_.Refuse(TooLarge()) : client_.Out().NilArray();
    return false;
  }
  ForgetUnlessLate(client_.gateway(), client_.steps.caller(), name, *view, client_.grants);
  run.commit.together.expected.push_back(StandingOf(name, *view, lock->waiting));
  const KeyRecord* value = client_.gateway().feed().store.Find(KeySpace::kFlat, name);
  if (view->is_free)
    run.commit.versions.push_back({name, value != nullptr ? value->version : Version{}});
  rehearsal.Add(name, {*view, lock->occupancy, lock->waiting > 0, is_watched, is_watched,
                       FormOf(client_, name, *view)});
  if (!view->saved || !ShowsCompanion(*view)) return true;
  const auto timer = client_.steps.Peek<LeaseView>(DescribeLease{"", view->saved->ends_with});
  if (timer)
    rehearsal.AddCompanion(name, *view->saved,
                           timer->lease ? timer->lease->deadline : std::nullopt);
  return timer.has_value();
}

void Transaction::Rehearse(const std::shared_ptr<Run>& run, const ReadResult& read) {
  run->read = read;
  Rehearsal rehearsal(client_, read.log_time);
  run->commit = {};
  run->readings.clear();
  run->bytes_seen = 0;
  bool is_answered = false;
  const auto look_at = [&](const std::string& name) {
    is_answered = !rehearsal.Knows(name) && !LookAt(name, *run, rehearsal);
    return !is_answered;
  };
  for (const auto& [name, standing] : run->watched) {
    if (!look_at(name)) return;
  }
  for (const LockRequest& request : run->requests) {
    if (!std::ranges::all_of(request.names, look_at)) return;
  }
  paxos::Result<std::string> answers =
      run->script ? PlayScript(client_, rehearsal, look_at, *run->script, run->call, run->work)
                  : Play(*run, rehearsal);
  if (is_answered) return;
  if (const std::set<std::string>& due = rehearsal.tokens_due(); !due.empty()) {
    run->commit.new_tokens.assign(due.begin(), due.end());
    return client_.steps.Act(ActionFor(run->commit), [this, run](const auto&) { Attempt(run); });
  }
  const bool is_slow = run->script && !answers.has_value() &&
                       answers.error().code() == paxos::ErrorCode::kOverloaded;
  if (is_slow && std::exchange(run->work, Work::kLong) == Work::kShort)
    return RehearseSoon(run, read);
  rehearsal.MoveChangesTo(run->commit);
  if (rehearsal.disputed().empty() || std::exchange(run->has_reported, true))
    return Commit(run, std::move(answers));
  client_.steps.ActAll(ReportDisputes(client_, rehearsal, run->requests),
                       [this, run, answers](const auto& /*replies*/) { Commit(run, answers); });
}

void Transaction::Commit(const std::shared_ptr<Run>& run, paxos::Result<std::string> answers) {
  if (!client_.Has(answers)) return;
  run->answers = *std::move(answers);
  const ScriptCommit& commit = run->commit;
  if (commit.size() == 0) return Answer(*run);
  if (!TakeTurn(run)) return;
  client_.steps.Act(ActionFor(commit),
                    [this, run](const OperationReply& reply) { OnActed(run, reply); });
}

// After the wait, most who tried for a free lock find it taken, and are answered without a new
// read. The others sometimes leave a gap, or the server nearest to the leader would win every race.
bool Transaction::TakeTurn(const std::shared_ptr<Run>& run) {
  constexpr paxos::Duration kGapMax = std::chrono::milliseconds{250};
  if (std::exchange(run->has_waited, false)) {
    if (Now() - run->first_begun > kAttemptsTime) {
      client_.Refuse(TooBusy());
      return false;
    }
    const paxos::Duration gap = std::min(2 * client_.commons.attempt_time, kGapMax);
    const bool leaves_gap =
        gap > paxos::Duration{} && client_.commons.context.platform.Draw() % 4 == 0;
    leaves_gap ? client_.steps.Pause(gap, [this, run] { Attempt(run); }) : Attempt(run);
    return false;
  }
  if (client_.turn.has_entered() || run->work == Work::kLong) return true;
  for (const std::string& name : NamesWrittenBy(run->commit))
    client_.turn.Enter(HolderOrder::HolderOf(name, ""), HolderOrder::Kind::kOther);
  if (!client_.turn.waits()) return true;
  run->has_waited = true;
  client_.turn.WhenFirst([this, run, since = Now()] {
    run->read.log_time += Now() - since;
    RehearseSoon(run, run->read);
  });
  return false;
}

paxos::Result<std::string> Transaction::Play(Run& run, Rehearsal& rehearsal) {
  const Caller& caller = client_.steps.caller();
  std::string answers;
  RespWriter out(answers, client_.version);
  if (!run.is_alone) out.Array(run.requests.size());
  for (const LockRequest& request : run.requests) {
    for (const std::string& name : request.names) {
      if (request.verb == Verb::kLook) break;
      const paxos::Status may = client_.gateway().Permit(caller, Right::kTake, name);
      if (!may.ok()) return may;
    }
    const std::optional<LockOutcome> outcome = rehearsal.Play(request, kAnswersBytesMax);
    if (!outcome || answers.size() > kAnswersBytesMax) return TooLarge();
    if (run.is_alone && request.takes() && !outcome->is_done)
      client_.gateway().CountBusy(caller.door);
    WriteOutcome(out, caller, request, *outcome);
    std::ranges::move(ReadingsIn(request, *outcome, caller), std::back_inserter(run.readings));
  }
  return answers;
}

void Transaction::OnActed(const std::shared_ptr<Run>& run, const OperationReply& reply) {
  client_.commons.attempt_time = Now() - run->begun;
  if (const auto* denied = std::get_if<Denied>(&reply)) {
    if (denied->why == Denial::kFull)
      return client_.Refuse(
          {paxos::ErrorCode::kOverloaded, "there is no room for more values; nothing was done"});
    // Its turn does not help against the writers of a lock that it only reads.
    if (!NamesWrittenBy(run->commit).contains(denied->name)) client_.turn.Leave();
    return Attempt(run);
  }
  const auto* leased = std::get_if<Leased>(&reply);
  if (leased == nullptr || leased->count == 0)
    return client_.Refuse({paxos::ErrorCode::kOverloaded, "there is no room for more locks"});
  if (leased->count < run->commit.size())
    return client_.Refuse(
        Wrong("there was no room for more locks, so only a part was carried out"));
  std::size_t opened = 0;
  for (const ActTogether::Step& step : run->commit.together.steps) {
    if (const auto* free = std::get_if<FreeHeld>(&step)) client_.grants.Remove(free->names.front());
    const auto* open = std::get_if<OpenLease>(&step);
    if (open == nullptr) continue;
    const LeaseId lease = NthLease(leased->lease, opened++);
    for (const Claim& claim : open->take->claims)
      client_.grants.Add(claim.name, open->take->note, lease);
  }
  Answer(*run);
}

void Transaction::Answer(const Run& run) {
  for (const auto& [name, reading] : run.readings) client_.grants.NoteRead(name, reading);
  client_.Out().Raw(run.answers);
}

}  // namespace lockservice::doors::redis
