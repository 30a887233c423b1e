#include "lockservice/lockctl/cluster.h"

#include <utility>

#include "lockservice/lockctl/format.h"

namespace lockservice {

using paxos::net::Now;

namespace {

// An election takes less, so whoever has waited for longer wants to know why.
constexpr paxos::Duration kSilence = std::chrono::seconds{2};

constexpr paxos::Duration kRetryPause = std::chrono::milliseconds{100};

void TellStaleness(const StaleResult& stale) {
  const std::string index = std::to_string(stale.index.value());
  if (stale.age == paxos::Duration{0}) return Say("linearizable read at index " + index);
  Say("stale read at index " + index +
      (stale.age ? ", at most " + HumanBound(*stale.age) + " old" : ", of unknown age"));
}

}  // namespace

bool IsNotUpgraded(const std::optional<CallResult>& result) {
  const auto* error = result ? std::get_if<CallError>(&*result) : nullptr;
  return error != nullptr && ReasonOf(*error) == paxos::ErrorReason::kOldServers;
}

std::string PortHint(const paxos::Status& trouble) {
  const bool is_silent = trouble.reason() == paxos::ErrorReason::kNoAnswer;
  if (!is_silent && trouble.reason() != paxos::ErrorReason::kOtherProtocol) return "";
  return "; this may be another port than the one for lockctl, such as that of --http, --redis or "
         "--zookeeper";
}

ClientOptions ClientOptionsFor(std::vector<std::string> endpoints) {
  ClientOptions options;
  options.endpoints = std::move(endpoints);
  options.seed = paxos::net::DrawFromSystem();
  return options;
}

ClientOptions ClientOptionsOf(const Settings& settings) {
  ClientOptions options = ClientOptionsFor(settings.endpoints);
  options.learns_endpoints = settings.learns_endpoints;
  return options;
}

Cluster::Cluster(const Settings& settings)
    : settings_(settings), loop_(runtime_, ClientOptionsOf(settings), *this, settings.identity) {}

std::optional<CallResult> Cluster::Wait(CallId call) {
  std::optional<CallResult> result = Wait(call, kSilence);
  if (result || is_interrupted_()) return result;
  Say("still waiting: " + Unreachable());
  return Wait(call, kForEver);
}

std::optional<CallResult> Cluster::Wait(CallId call, paxos::Duration at_most) {
  runtime_.RunUntil([&] { return completed_.contains(call) || is_interrupted_(); }, at_most);
  return TakeResult(call);
}

std::optional<CallResult> Cluster::WaitWhileConnected(CallId call, paxos::Duration at_most) {
  runtime_.RunUntil(
      [&] { return completed_.contains(call) || is_interrupted_() || !loop_.is_connected(); },
      at_most);
  return TakeResult(call);
}

std::optional<CallResult> Cluster::TakeResult(CallId call) {
  auto found = completed_.extract(call);
  if (found.empty()) return std::nullopt;
  return std::move(found.mapped());
}

bool Cluster::Open(std::chrono::milliseconds ttl, std::chrono::milliseconds patience,
                   int* exit_code) {
  const auto result = Wait(client().Open(Now(), ttl, patience));
  if (!result) return false;
  const auto* error = std::get_if<CallError>(&*result);
  if (error != nullptr) *exit_code = Explain(*error);
  return error == nullptr;
}

bool Cluster::Pause(paxos::Instant give_up) {
  if (Now() + kRetryPause >= give_up) return false;
  runtime_.RunUntil(is_interrupted_, kRetryPause);
  return !is_interrupted_();
}

std::optional<CallResult> Cluster::OnceUpgraded(const std::function<CallId()>& start) {
  const paxos::Instant give_up = Now() + settings_.patience;
  std::optional<CallResult> result = Wait(start());
  while (IsNotUpgraded(result) && Pause(give_up)) result = Wait(start());
  if (!IsNotUpgraded(result) || Now() < give_up) return result;
  std::string& message = std::get<CallError>(*result).message;
  message = WhyNotYet(message);
  return result;
}

std::string Cluster::WhyNotYet(const std::string& refusal) {
  const std::optional<CallResult> told = Wait(client().Status(Now(), std::chrono::seconds{2}));
  const auto* status = told ? std::get_if<StatusResult>(&*told) : nullptr;
  const bool is_new =
      status != nullptr && status->verdict && status->verdict->Has(paxos::VerdictCause::kFounding);
  return is_new ? "the cluster is new, and refuses this: " + status->verdict->reason : refusal;
}

CallResult Cluster::Call(const Operation& operation) {
  return OnceUpgraded([&] { return client().Call(Now(), operation, settings_.patience); })
      .value_or(CallError{CallFailure::kCancelled, "interrupted"});
}

std::optional<CallResult> Cluster::Peek(Query query, paxos::Duration at_most) {
  return Wait(client().Read(Now(), std::move(query), at_most), kForEver);
}

CallId Cluster::StartRead(const Query& query) {
  if (settings_.max_age)
    return client().ReadLocal(Now(), query, {.max_age = *settings_.max_age}, settings_.patience);
  return settings_.reads_stale ? client().ReadStale(Now(), query, settings_.patience)
                               : client().Read(Now(), query, settings_.patience);
}

std::optional<ReadResult> Cluster::Read(const Query& query, int* exit_code,
                                        IfForbidden if_forbidden) {
  const auto result = OnceUpgraded([&] { return StartRead(query); });
  const auto* error = result ? std::get_if<CallError>(&*result) : nullptr;
  if (error != nullptr && IsForbidden(*error) && if_forbidden == IfForbidden::kSayNothing) {
    *exit_code = static_cast<int>(ExitCode::kNotPermitted);
    return std::nullopt;
  }
  return AnswerIn(result, exit_code);
}

std::optional<ReadResult> Cluster::AnswerIn(const std::optional<CallResult>& result,
                                            int* exit_code) {
  if (!result) return std::nullopt;
  if (const auto* stale = std::get_if<StaleResult>(&*result)) {
    if (!staleness_ || stale->index < staleness_->index) TellStaleness(*stale);
    staleness_ = {stale->index, stale->age};
    return *stale;
  }
  if (const auto* read = std::get_if<ReadResult>(&*result)) return *read;
  const auto& error = std::get<CallError>(*result);
  *exit_code = Explain(error);
  if (error.why != CallFailure::kUnreachable || !settings_.offers_stale) return std::nullopt;
  if (settings_.max_age) {
    Say("if some server is up, its state may be too old; --local without --max-age reads it "
        "anyway");
  } else if (!settings_.reads_stale) {
    Say("if some server is up, --local reads what it knows, also without a majority");
  }
  return std::nullopt;
}

int Cluster::Explain(const CallError& error) {
  if (IsForbidden(error)) return Fail(ExitCode::kNotPermitted, error.message);
  switch (error.why) {
    case CallFailure::kUnreachable:
      return Fail(ExitCode::kUnreachable, "cluster unreachable: " + Unreachable());
    case CallFailure::kRefused:
      return Fail(ExitCode::kUsage, error.message);
    case CallFailure::kOverloaded:
      return Fail(ExitCode::kTryLater, error.message + "; try later");
    case CallFailure::kSessionLost:
      return Fail(ExitCode::kTryLater, "session lost: " + error.message);
    case CallFailure::kNoSession:
    case CallFailure::kTimedOut:
    case CallFailure::kCancelled:
      break;
  }
  return Fail(ExitCode::kTryLater, error.message);
}

std::string Cluster::Unreachable() const {
  const std::string& trouble = loop_.last_trouble();
  return "no leader answers at " + Joined(settings_.endpoints, ", ") +
         (trouble.empty() ? "" : " (last: " + trouble + PortHint(loop_.last_failure()) + ")");
}

void Cluster::OnCompletion(const Completion& completion) {
  completed_.insert_or_assign(completion.call, completion.result);
}

}  // namespace lockservice
