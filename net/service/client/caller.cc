#include "net/service/client/caller.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "net/service/names.h"
#include "net/tls/wanted_cluster.h"
#include "paxos/session/call_view.h"

namespace paxos::service {
namespace {

using paxos::detail::kTieRequest;
using paxos::detail::ServerKind;

constexpr Duration kClosingPatience = std::chrono::seconds{1};
// The cluster has so long to say what became of a call that is withdrawn.
constexpr Duration kWithdrawalPatience = std::chrono::seconds{1};
// Half of a leader's queue, and several times what it has in flight to the other servers.
constexpr std::size_t kSentBytesMax = std::size_t{4} << 20;
constexpr Duration kNoticeHolds = std::chrono::seconds{1};
constexpr const char* kMayTakeEffect = ". The call may have taken effect, or may still do so";

// The one place that reads the words of protocol.h, which are all that released servers send.
// [X1] The session client reports a refusal only once no sending of a call can take effect.
Status ReadServiceRefusal(const std::string& why) {
  if (why.starts_with(kCallTookEffect))
    return Status(ErrorCode::kInternal, why).WithReason(ErrorReason::kReplyTooLarge);
  const Status refusal = Status(ErrorCode::kInvalidArgument, why).WithoutEffect();
  return why == kUnknownQuestion ? refusal.WithReason(ErrorReason::kOldServers) : refusal;
}

std::optional<Duration> TimeoutOf(Duration limit) {
  constexpr Duration kCentury = std::chrono::hours{24 * 36525};
  return limit > kCentury ? std::nullopt : std::optional(std::max(limit, Duration{}));
}

std::string WithinText(Duration limit) {
  return "no answer within " + std::to_string(limit / milliseconds{1}) + " ms";
}

}  // namespace

Instant detail::DeadlineIn(Duration limit) {
  const std::optional<Duration> timeout = TimeoutOf(limit);
  return timeout ? net::Now() + *timeout : kNever;
}

Status detail::Cancelled(std::string message) {
  return Status(ErrorCode::kTimeout, std::move(message)).WithReason(ErrorReason::kCancelled);
}

Result<std::unique_ptr<Caller>> Caller::Make(net::Runtime& runtime, const ClientOptions& options,
                                             ClusterId cluster) {
  const auto servers = ParseAddresses(options.servers);
  if (!servers) return servers.error().Annotate("the list of addresses for clients");
  if (options.timeout <= Duration{} || options.session_ttl.count() <= 0)
    return Status(ErrorCode::kInvalidArgument, "timeout and session_ttl must be above 0");
  const SessionClientOptions calls{.endpoints = *servers,
                                   .seed = net::DrawFromSystem(),
                                   .backoff_max = std::chrono::milliseconds{200}};
  std::unique_ptr<Caller> caller(new Caller(runtime, options, calls));
  caller->cluster_ = options.cluster.empty() ? cluster : ClusterIdOf(options.cluster);
  if (options.tls.empty()) return caller;
  auto tls = net::Tls::Load(options.tls);
  if (!tls) return tls.error();
  caller->tls_ = *std::move(tls);
  const std::optional<net::Certified> identity = caller->tls_->identity();
  if (identity && caller->cluster_ == ClusterId{}) caller->cluster_ = identity->cluster;
  return caller;
}

Caller::Caller(net::Runtime& runtime, const ClientOptions& options,
               const SessionClientOptions& calls)
    : runtime_(runtime),
      options_(options),
      calls_(calls, {.payload_bytes_max = kRequestBytesMax,
                     .executed_refusal = kCallTookEffect,
                     .sent_bytes_max = kSentBytesMax}) {
  runtime_.AddTurnHandler(*this);
}

Caller::~Caller() { runtime_.RemoveTurnHandler(*this); }

// ---- calls ----------------------------------------------------------------------------------

void Caller::Call(std::string call, Callback<std::string> on_end) {
  CallAt(net::Now(), std::move(call), std::nullopt, std::move(on_end));
}

CallId Caller::Call(std::string call, Duration limit, Callback<std::string> on_end) {
  return CallAt(net::Now(), std::move(call), limit, std::move(on_end));
}

CallId Caller::CallAt(Instant now, std::string&& call, std::optional<Duration> limit,
                      Callback<std::string>&& on_end) {
  if (is_closed_) {
    on_end(ClientIsClosed());
    return {};
  }
  OpenSessionIfNone(now);
  const Duration time = limit.value_or(options_.timeout);
  const std::optional<Duration> timeout = TimeoutOf(time);
  const CallId id =
      calls_.Call(now, std::move(call), limit ? WhenLate::kWithdraw : WhenLate::kGoOn, timeout);
  Awaited& awaited = Await(id, std::move(on_end), Kind::kCall, time);
  awaited.is_withdrawn_when_late = limit.has_value();
  if (limit && timeout) GiveUpBy(id, awaited, now + *timeout + kWithdrawalPatience);
  return id;
}

void Caller::OpenSessionIfNone(Instant now) {
  if (!calls_.validity().IsOpen() && !calls_.IsPending(opening_))
    opening_ = calls_.Open(now, options_.session_ttl);
}

CallId Caller::Ask(const Inquiry& inquiry, Duration limit, Callback<std::string> on_end) {
  return AskAt(net::Now(), inquiry, limit, std::move(on_end));
}

CallId Caller::AskAt(Instant now, const Inquiry& inquiry, Duration limit,
                     Callback<std::string>&& on_end) {
  const CallId id = Send(now, Encode(inquiry), KindOf(inquiry), limit, std::move(on_end));
  const bool is_for_machine =
      std::holds_alternative<Question>(inquiry) || std::holds_alternative<LocalInquiry>(inquiry);
  if (holds_questions_ && is_for_machine) held_[id] = {inquiry, detail::DeadlineIn(limit)};
  return id;
}

void Caller::PassQuestionsTo(Caller& reader) {
  for (const auto& [id, held] : std::exchange(held_, {})) {
    if (is_closed_ || !calls_.IsPending(id)) continue;
    calls_.StopAsking(id);
    const Duration left = held.deadline == kNever ? kNoTimeLimit : held.deadline - net::Now();
    const CallId there = reader.Ask(held.inquiry, left, nullptr);
    reader.awaited_.find(there)->second = std::move(awaited_.extract(awaited_.find(id)).mapped());
    passed_[id] = [&reader, there] { reader.Cancel(there); };
  }
}

CallId Caller::Ask(const ReadEmitted& read, std::optional<Duration> limit,
                   Callback<std::string> on_end) {
  return Send(net::Now(), Encode(AnyInquiry{read}), Kind::kQuestion,
              limit.value_or(options_.timeout), std::move(on_end));
}

CallId Caller::AskForVerdict(Callback<std::string> on_end) {
  return Send(net::Now(), Encode(AnyInquiry{detail::VerdictInquiry{}}), KindOf(StatusInquiry{}),
              options_.timeout, std::move(on_end));
}

CallId Caller::AskForOutline(Callback<std::string> on_end) {
  return Send(net::Now(), Encode(AnyInquiry{OutlineInquiry{}}), Kind::kQuestion, options_.timeout,
              std::move(on_end));
}

CallId Caller::Send(Instant now, std::string inquiry, Kind kind, Duration limit,
                    Callback<std::string>&& on_end) {
  if (is_closed_) {
    on_end(WithEffectOf(kind, ClientIsClosed()));
    return {};
  }
  const CallId id = calls_.Ask(now, std::move(inquiry), TimeoutOf(limit));
  Await(id, std::move(on_end), kind, limit);
  return id;
}

void Caller::Cancel(CallId call) {
  if (const auto passed = passed_.extract(call)) return passed.mapped()();
  const auto found = awaited_.find(call);
  if (found == awaited_.end()) return;
  found->second.is_cancelled = true;
  if (found->second.kind != Kind::kCall) return calls_.StopAsking(call);
  calls_.Cancel(net::Now(), call);
  GiveUpBy(call, found->second, net::Now() + kWithdrawalPatience);
}

void Caller::GiveUpBy(CallId call, Awaited& awaited, Instant when) {
  if (awaited.give_up_at != kNever) give_ups_.Erase({awaited.give_up_at, call});
  awaited.give_up_at = std::min(awaited.give_up_at, when);
  give_ups_.Insert({awaited.give_up_at, call});
}

// The session client would wait for as long as the session is surely alive. It goes on withdrawing.
void Caller::GiveUpWhatIsDue(Instant now, std::vector<EndedCall>& ended) {
  for (auto due = give_ups_.least(); due && due->first <= now; due = give_ups_.least()) {
    give_ups_.Erase(*due);
    ended.push_back({due->second, CallError{CallFailure::kUnreachable, ""}});
  }
}

void Caller::Ask(const Inquiry& inquiry, Callback<std::string> on_end, Duration after) {
  if (after == Duration{} || is_closed_)
    Ask(inquiry, options_.timeout, std::move(on_end));
  else
    delayed_.emplace(net::Now() + after, Delayed{inquiry, std::move(on_end)});
}

Caller::Kind Caller::KindOf(const Inquiry& inquiry) {
  const bool is_change = std::holds_alternative<MemberChange>(inquiry) ||
                         std::holds_alternative<HandOverInquiry>(inquiry);
  return is_change ? Kind::kChange : Kind::kQuestion;
}

// A change is asked for again and again, outside any session, and an earlier asking may have begun
// it.
Status Caller::WithEffectOf(Kind kind, const Status& failure) {
  if (kind == Kind::kCall) return failure;
  return kind == Kind::kQuestion ? failure.WithoutEffect() : failure.WithUnknownEffect();
}

Caller::Awaited& Caller::Await(CallId call, Callback<std::string>&& on_end, Kind kind,
                               Duration limit) {
  return awaited_
      .try_emplace(awaited_.end(), call,
                   Awaited{.on_end = std::move(on_end), .kind = kind, .limit = limit})
      ->second;
}

void Caller::Close(std::function<void()> then) {
  is_closed_ = true;
  const Status closed =
      Status(ErrorCode::kTimeout,
             "the client was closed before the answer came. A call may still take effect")
          .WithReason(ErrorReason::kClientClosed);
  for (const auto& [id, awaited] : std::exchange(awaited_, {}))
    awaited.on_end(WithEffectOf(awaited.kind, closed));
  for (auto& [when, delayed] : std::exchange(delayed_, {}))
    delayed.on_end(WithEffectOf(KindOf(delayed.inquiry), closed));
  if (!calls_.validity().IsOpen() || !IsConnected()) return then();
  const auto on_end = [then = std::move(then)](const Result<std::string>& /*closed*/) { then(); };
  Await(calls_.Close(net::Now(), kClosingPatience), on_end, Kind::kCall, kClosingPatience);
}

// ---- a turn ---------------------------------------------------------------------------------

Instant Caller::OnTurn(Instant now) {
  answered_at_.reset();
  AskWhatIsDue(now);
  calls_.AdvanceAndSend(now, [this](RequestId id, const auto& body) { SendRequest(id, body); });
  const SessionClientOutput todo = calls_.TakeOutput();
  if (todo.disconnect) Disconnect();
  if (todo.connect) Connect(*todo.connect);
  if (options_.on_session) std::ranges::for_each(todo.states, options_.on_session);
  std::vector<EndedCall> ended = calls_.TakeEnded();
  GiveUpWhatIsDue(now, ended);
  for (EndedCall& each : ended) Deliver(each);
  if (!ended.empty() || !todo.states.empty()) return now;  // their callbacks may have called again
  return std::min({calls_.next_wakeup(), delayed_.empty() ? kNever : delayed_.begin()->first,
                   give_ups_.empty() ? kNever : give_ups_.least()->first});
}

void Caller::AskWhatIsDue(Instant now) {
  while (!delayed_.empty() && delayed_.begin()->first <= now) {
    Delayed due = std::move(delayed_.extract(delayed_.begin()).mapped());
    Ask(due.inquiry, std::move(due.on_end));
  }
}

// Versions of the members count anew in each cluster.
void Caller::LearnServers() {
  if (is_instance_owed_) return;
  if (paxos::detail::AreOtherInstances(members_instance_, instance())) members_version_ = 0;
  if (instance() != InstanceId{}) members_instance_ = instance();
  const auto known = Decode<MembersReport>(members_report_);
  if (!learns_servers_ || !known || known->members.version < members_version_) return;
  members_version_ = known->members.version;
  std::vector<std::string> addresses;
  for (const MemberStatus& each : known->members.members) {
    if (each.member.role == MemberRole::kReadReplica) continue;  // [M2] it may be far, or dead
    if (!each.member.client_address.empty()) addresses.push_back(each.member.client_address);
  }
  calls_.SetServers(addresses);
  if (on_members_) on_members_(*known, endpoint_);
  holds_questions_ = false;
  held_.clear();
}

void Caller::Deliver(EndedCall& ended) {
  if (!held_.empty()) held_.erase(ended.call);
  const auto found = awaited_.find(ended.call);
  if (found == awaited_.end()) return;
  const auto removed = awaited_.extract(found);
  const Awaited& awaited = removed.mapped();
  if (awaited.give_up_at != kNever) give_ups_.Erase({awaited.give_up_at, ended.call});
  const Callback<std::string>& on_end = awaited.on_end;
  if (auto* call = std::get_if<CallAnswered>(&ended.end)) return on_end(std::move(call->payload));
  if (auto* question = std::get_if<QuestionAnswered>(&ended.end))
    return on_end(std::move(question->payload));
  const auto* error = std::get_if<CallError>(&ended.end);
  if (error == nullptr) return on_end(std::string());
  on_end(WithEffectOf(awaited.kind, Explain(*error, awaited)));
}

void Caller::NoteDelay(const SessionResponse& response) {
  const auto found = awaited_.find(CallId(response.id.value()));
  if (found == awaited_.end()) return;
  Awaited& awaited = found->second;
  const auto* retry = std::get_if<RetryReason>(&response.answer);
  awaited.delay = Delay::kUnknown;
  awaited.delay_told_on = link_;
  if (std::holds_alternative<CallWaits>(response.answer)) awaited.delay = Delay::kWaits;
  if (retry != nullptr && *retry == RetryReason::kWaitsUnwatched) awaited.delay = Delay::kWaits;
  if (retry != nullptr && *retry == RetryReason::kOverloaded) awaited.delay = Delay::kOverloaded;
}

Status Caller::Explain(const CallError& error, const Awaited& awaited) const {
  const std::string unsure = awaited.kind == Kind::kCall ? kMayTakeEffect : "";
  switch (error.why) {
    case CallFailure::kRefused:
      return ReadServiceRefusal(error.message);
    case CallFailure::kOverloaded:
      return Status(ErrorCode::kOverloaded, error.message + ". Nothing was done: try again later")
          .WithoutEffect();
    case CallFailure::kTimedOut:
    case CallFailure::kCancelled:
      return ExplainWithdrawal(awaited);
    case CallFailure::kUnreachable:
      if (awaited.is_cancelled)
        return detail::Cancelled("it was cancelled, but no server has confirmed that" + unsure);
      return Status(ErrorCode::kTimeout, WithinText(awaited.limit) + WhyUnanswered(awaited))
          .WithReason(ErrorReason::kNoAnswer);
    default:
      if (awaited.is_cancelled) return detail::Cancelled(error.message + unsure);
      return {ErrorCode::kTimeout, error.message + unsure};
  }
}

Status Caller::ExplainWithdrawal(const Awaited& awaited) const {
  if (awaited.is_of_another_cluster) {
    return {ErrorCode::kForeign,
            "the client has met another cluster of the same name, and does not ask that one for "
            "the change. It may go on in the first cluster"};
  }
  if (awaited.is_cancelled) return detail::Cancelled("it was cancelled in time").WithoutEffect();
  const std::string cause = WhatIsSlow().empty() ? trouble_ : WhatIsSlow();
  const std::string why = cause.empty() ? "" : " (" + cause + ")";
  return Status(ErrorCode::kTimeout,
                WithinText(awaited.limit) + why + ", so the call was withdrawn. It has no effect")
      .WithReason(ErrorReason::kNoAnswer)
      .WithoutEffect();
}

// What a server has said counts only while the client is still connected to that server.
std::string Caller::WhyUnanswered(const Awaited& awaited) const {
  const bool is_current = IsConnected() && awaited.delay_told_on == link_;
  const bool goes_on = awaited.kind == Kind::kCall && !awaited.is_withdrawn_when_late;
  if (is_current && goes_on && awaited.delay == Delay::kWaits) {
    return ". The call was applied, and waits in the state machine for a late reply. It goes on "
           "waiting until it gets one or the client is closed, but you will not be told of that "
           "reply. Raise the time-out to wait longer";
  }
  const std::string unsure = awaited.kind == Kind::kCall ? kMayTakeEffect : "";
  if (const std::string slow = WhatIsSlow(); !slow.empty()) return ". " + slow + unsure;
  if (is_current && awaited.delay == Delay::kOverloaded)
    return ". " + endpoint_ + " is overloaded, or its log is full: see its status" + unsure;
  if (!has_connected_ && trouble_.find(net::detail::kNoSuchGroupWords) != std::string::npos)
    return " (" + trouble_ + ")" + unsure;
  return (trouble_.empty() ? "" : " (" + trouble_ + ")") +
         (has_connected_ ? ". A majority of the servers must be up"
                         : ". No server was reached: check that they run, and that these are their "
                           "addresses for clients") +
         unsure;
}

std::string Caller::WhatIsSlow() const { return net::Now() < slow_until_ ? slow_ : ""; }

// ---- the connection -------------------------------------------------------------------------

void Caller::Connect(const paxos::Connect& wish) {
  link_ = wish.link;
  endpoint_ = wish.endpoint;
  Disconnect();
  if (options_.near_port != nullptr && options_.near_port->IsOpenAt(endpoint_)) {
    near_.emplace(runtime_, options_.near_port,
                  detail::NearConnection::Events{[this] { OnAccepted(ServerKind::kChecksTies); },
                                                 std::bind_front(&Caller::OnResponse, this),
                                                 std::bind_front(&Caller::Lose, this)});
    return;
  }
  // Files that cannot be used leave the old certificates in use.
  if (tls_ != nullptr && tls_->HaveFilesChanged()) static_cast<void>(tls_->Reload());
  net::DialOptions options{.connection = ClientConnectionOptions(), .tls = tls_};
  options.connection.write_bytes_max =
      std::numeric_limits<std::size_t>::max();  // calls are bounded
  connection_.Open(endpoint_,
                   {GreetingOf({.role = net::Role::kClient, .cluster = cluster_}), options});
}

void Caller::Disconnect() {
  TieChanges();
  connection_.Close();
  near_.reset();
}

bool Caller::IsConnected() const {
  return near_ ? near_->is_connected() : connection_.is_connected();
}

Status Caller::OnConnected(net::Connection& connection, const net::Hello& theirs) {
  if (theirs.levels.machine >= detail::kBatchesServiceLevel) connection.SendBatches();
  cluster_ = theirs.cluster;
  const bool is_older = theirs.levels.machine < detail::kTiesServiceLevel;
  OnAccepted(is_older ? ServerKind::kOlder : ServerKind::kChecksTies);
  return Status::Ok();
}

void Caller::OnAccepted(ServerKind server) {
  has_connected_ = true;
  members_report_.clear();
  is_instance_owed_ = server == ServerKind::kChecksTies;
  const bool has_changes = changes_instance_ != InstanceId{};
  if (is_instance_owed_ && (has_changes || has_held_questions()))
    return SendRequest(kTieRequest, Question{Encode(paxos::detail::Ties{})});
  if (has_changes) EndChanges();  // [U1] no older server takes part in a cluster that has an id
  is_link_up_ = true;
  calls_.OnConnected(link_, server);
}

void Caller::SendRequest(RequestId id, const SessionRequestBody& body) {
  if (near_) return near_->Send(id, body);
  connection_.Send(FrameType::kClientRequest, 0,
                   std::pair<RequestId, const SessionRequestBody&>(id, body));
}

void Caller::OnInstance(const SessionAnswer& notice) {
  is_instance_owed_ = false;
  if (paxos::detail::AreOtherInstances(changes_instance_, paxos::detail::InstanceIn(notice)))
    EndChanges();
  if (!std::exchange(is_link_up_, true)) calls_.OnConnected(link_, ServerKind::kChecksTies);
  calls_.OnAnswer(net::Now(), link_, kTieRequest, notice);
  LearnServers();
}

// A change is asked for outside any session, and node ids repeat in a cluster of the same name.
void Caller::TieChanges() {
  const bool was_up = std::exchange(is_link_up_, false);
  const auto is_change = [](const auto& each) { return each.second.kind == Kind::kChange; };
  if (delayed_.empty() && std::ranges::none_of(awaited_, is_change))
    changes_instance_ = {};
  else if (was_up && (is_instance_owed_ || instance() != InstanceId{}))
    changes_instance_ = members_instance_;  // the last id that a server has told
}

void Caller::EndChanges() {
  changes_instance_ = {};
  AskWhatIsDue(kNever);
  for (auto& [id, awaited] : awaited_) {
    if (awaited.kind != Kind::kChange) continue;
    awaited.is_of_another_cluster = true;
    calls_.StopAsking(id);
  }
}

Status Caller::OnResponse(std::string_view payload) {
  if (!answered_at_) answered_at_ = net::Now();
  if (const auto answered = paxos::detail::ViewOfReply(payload);
      answered && answered->id != kTieRequest) {
    trouble_.clear();
    calls_.OnReply(*answered_at_, link_, answered->id, answered->reply);
    return Status::Ok();
  }
  const auto response = Decode<SessionResponse>(payload);
  if (!response) return response.error();
  if (response->id == kTieRequest) {
    OnInstance(response->answer);
    return Status::Ok();
  }
  if (response->id == RequestId{}) {
    if (const auto* news = std::get_if<QuestionAnswered>(&response->answer)) {
      members_report_ = news->payload;
      LearnServers();
    }
    if (const std::string* notice = paxos::detail::BusyNoticeIn(*response)) {
      slow_ = endpoint_ + " says that " + *notice;
      slow_until_ = net::Now() + kNoticeHolds;
      calls_.OnBusy(net::Now(), link_);
    }
    return Status::Ok();
  }
  if (guide_ != nullptr && paxos::detail::AreOtherInstances(instance(), guide_->instance()) &&
      guide_->IsConnected() && endpoint_ == home_)
    return {ErrorCode::kForeign, "this read replica belongs to another cluster of the same name"};
  const auto* not_leader = std::get_if<NotLeader>(&response->answer);
  if (not_leader != nullptr && !not_leader->leader) trouble_ = endpoint_ + " knows no leader";
  if (std::holds_alternative<CommandResult>(response->answer) ||
      std::holds_alternative<CallWaits>(response->answer))
    trouble_.clear();
  NoteDelay(*response);
  calls_.OnAnswer(*answered_at_, link_, response->id, response->answer);
  return Status::Ok();
}

void Caller::Lose(const Status& why) {
  const bool names_server = why.message().find(endpoint_) != std::string::npos;
  trouble_ = names_server ? why.message() : endpoint_ + ": " + why.message();
  TieChanges();
  near_.reset();
  calls_.OnDisconnected(net::Now(), link_);
}

Status ClientIsClosed() {
  return Status(ErrorCode::kUnavailable,
                "the client is being destroyed, or its service has ended. Nothing was done")
      .WithReason(ErrorReason::kClientClosed)
      .WithoutEffect();
}

}  // namespace paxos::service
