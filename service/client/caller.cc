#include "service/client/caller.h"

#include <algorithm>
#include <utility>

#include "paxos/session/call_view.h"
#include "service/client/shared_connections.h"
#include "service/common/epoch.h"
#include "service/common/names.h"

namespace paxos::service {
namespace {

using paxos::detail::kTieRequest;

constexpr Duration kClosingPatience = std::chrono::seconds{1};
// The cluster has so long to say what became of a call that is withdrawn.
constexpr Duration kWithdrawalPatience = std::chrono::seconds{1};
// Half of a leader's queue, and several times what it has in flight to the other servers.
constexpr std::size_t kSentBytesMax = std::size_t{4} << 20;
constexpr std::uint32_t kAttemptsBeforeSearch = 4;

std::optional<Duration> TimeoutOf(Duration limit) {
  constexpr Duration kCentury = std::chrono::hours{24 * 36525};
  return limit > kCentury ? std::nullopt : std::optional(std::max(limit, Duration{}));
}

}  // namespace

Instant detail::DeadlineIn(Duration limit) {
  const std::optional<Duration> timeout = TimeoutOf(limit);
  return timeout ? net::Now() + *timeout : kNever;
}

Result<std::unique_ptr<Caller>> Caller::Make(net::Runtime& runtime, const ClientOptions& options,
                                             ClusterId cluster,
                                             std::shared_ptr<detail::NearPort> near_port) {
  const auto servers = ParseAddresses(options.servers);
  if (!servers) return servers.error().Annotate("the list of addresses for clients");
  if (options.timeout <= Duration{} || options.session_ttl.count() <= 0)
    return Status(ErrorCode::kInvalidArgument, "timeout and session_ttl must be above 0");
  const SessionClientOptions calls{.endpoints = *servers,
                                   .seed = net::DrawFromSystem(),
                                   .backoff_max = std::chrono::milliseconds{200}};
  std::unique_ptr<Caller> caller(new Caller(runtime, options, calls));
  if (Status configured = caller->connection_.Configure(options, cluster, std::move(near_port));
      !configured.ok())
    return configured;
  return caller;
}

Caller::Caller(net::Runtime& runtime, const ClientOptions& options,
               const SessionClientOptions& calls)
    : runtime_(runtime),
      options_(options),
      calls_(calls, {.payload_bytes_max = std::min(options.call_bytes_max, kReplyBytesMax),
                     .sent_bytes_max = kSentBytesMax}),
      connection_(
          runtime, calls_,
          {std::bind_front(&Caller::OnAccepted, this), std::bind_front(&Caller::OnResponse, this),
           std::bind_front(&Caller::Lose, this)}) {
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

void Caller::OpenSession(Callback<std::string> on_end) {
  opening_ = calls_.Open(net::Now(), options_.session_ttl, TimeoutOf(options_.timeout));
  Await(opening_, std::move(on_end), Kind::kCall, options_.timeout);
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
  if (std::holds_alternative<LocalInquiry>(inquiry)) SetShapes(id, shapes_of_program_);
  if (holds_questions_ && is_for_machine) held_[id] = {inquiry, detail::DeadlineIn(limit)};
  return id;
}

void Caller::PassQuestionsTo(Caller& reader) {
  for (const auto& [id, held] : std::exchange(held_, {})) {
    if (is_closed_ || !calls_.IsPending(id)) continue;
    const std::string* const shapes = announcer_.ShapesOf(id);
    calls_.StopAsking(id);
    const Duration left = held.deadline == kNever ? kNoTimeLimit : held.deadline - net::Now();
    const CallId there = reader.Ask(held.inquiry, left, nullptr);
    reader.awaited_.find(there)->second = std::move(awaited_.extract(awaited_.find(id)).mapped());
    reader.SetShapes(there, shapes);
    passed_[id] = [&reader, there] { reader.Cancel(there); };
  }
}

CallId Caller::AskForEvents(const ReadEmitted& read, std::optional<Duration> limit,
                            Callback<std::string> on_end) {
  const CallId id = Send(net::Now(), Encode(Inquiry{read}), Kind::kQuestion,
                         limit.value_or(options_.timeout), std::move(on_end));
  if (!is_closed_) awaited_.find(id)->second.reads_events = true;
  SetShapes(id, shapes_of_program_);
  return id;
}

void Caller::SetShapes(CallId call, const std::string* shapes) {
  if (shapes != nullptr && !is_closed_) announcer_.Add(call, *shapes);
}

CallId Caller::AskForVerdict(Callback<std::string> on_end) {
  return Send(net::Now(), Encode(Inquiry{detail::VerdictInquiry{}}), KindOf(StatusInquiry{}),
              options_.timeout, std::move(on_end));
}

CallId Caller::AskForOutline(Callback<std::string> on_end) {
  return Send(net::Now(), Encode(Inquiry{OutlineInquiry{}}), Kind::kQuestion, options_.timeout,
              std::move(on_end));
}

CallId Caller::Send(Instant now, std::string inquiry, Kind kind, Duration limit,
                    Callback<std::string>&& on_end) {
  if (is_closed_) {
    on_end(detail::WithEffectOf(kind, ClientIsClosed()));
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
                         std::holds_alternative<HandOverInquiry>(inquiry) ||
                         std::holds_alternative<detail::HoldInquiry>(inquiry) ||
                         std::holds_alternative<detail::KeepInquiry>(inquiry);
  return is_change ? Kind::kChange : Kind::kQuestion;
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
    awaited.on_end(detail::WithEffectOf(awaited.kind, closed));
  for (auto& [when, delayed] : std::exchange(delayed_, {}))
    delayed.on_end(detail::WithEffectOf(KindOf(delayed.inquiry), closed));
  if (!calls_.validity().IsOpen() || !connection_.is_connected()) return then();
  const auto on_end = [then = std::move(then)](const Result<std::string>& /*closed*/) { then(); };
  Await(calls_.Close(net::Now(), kClosingPatience), on_end, Kind::kCall, kClosingPatience);
}

// ---- a turn ---------------------------------------------------------------------------------

Instant Caller::OnTurn(Instant now) {
  answered_at_.reset();
  if (const Instant until = RestsUntil(); now < until) return until;
  AskWhatIsDue(now);
  if (guard_.has_error() && !is_closed_) EndAll(now);
  calls_.AdvanceAndSend(now, [this](RequestId id, const auto& body) {
    if (const auto notice = announcer_.BeforeSending(CallId(id.value()), body))
      connection_.Send(detail::kShapesRequest, Question{Encode(*notice)});
    connection_.Send(id, body);
  });
  const SessionClientOutput todo = calls_.TakeOutput();
  if (todo.disconnect) Disconnect();
  if (todo.connect) Connect(*todo.connect);
  if (options_.on_session) std::ranges::for_each(todo.states, options_.on_session);
  std::vector<EndedCall> ended = calls_.TakeEnded();
  GiveUpWhatIsDue(now, ended);
  for (EndedCall& each : ended) Deliver(each);
  if (!ended.empty() || !todo.states.empty()) return now;  // their callbacks may have called again
  const Instant watch = connection_.EndTurn(now);
  return std::min({watch, calls_.next_wakeup(), delayed_.empty() ? kNever : delayed_.begin()->first,
                   give_ups_.empty() ? kNever : give_ups_.least()->first});
}

// Its group may be deleted, or down for days. While nobody waits for it, it looks just often enough
// to keep a session that has outlived that. The session has been in jeopardy for long.
Instant Caller::RestsUntil() const {
  const bool rests = attempts_ > 0 && attempted_at_ - searches_since_ > options_.session_ttl &&
                     awaited_.empty() && delayed_.empty() && !calls_.link().IsCurrent(link_);
  return rests ? attempted_at_ + options_.session_ttl / 10 : Instant::min();
}

void Caller::AskWhatIsDue(Instant now) {
  while (!delayed_.empty() && delayed_.begin()->first <= now) {
    Delayed due = std::move(delayed_.extract(delayed_.begin()).mapped());
    Ask(due.inquiry, std::move(due.on_end));
  }
}

void Caller::LearnServers() {
  if (is_instance_owed_) return;
  const auto known = Decode<MembersReport>(members_report_);
  if (!learns_servers_ || !known || known->members.version < members_version_) return;
  members_version_ = known->members.version;
  std::vector<std::string> addresses;
  for (const MemberStatus& each : known->members.members) {
    if (each.member.role == MemberRole::kReadReplica) continue;  // [M2] it may be far, or dead
    if (!each.member.client_address.empty()) addresses.push_back(each.member.client_address);
  }
  calls_.SetServers(addresses);
  if (SearchesAllHosts()) options_.shared->NoteHosts(addresses);
  servers_ = std::move(addresses);
  if (on_members_) on_members_(*known, endpoint_);
  holds_questions_ = false;
  held_.clear();
}

// The members are the first thing that a server tells. Their versions count anew in each cluster.
Status Caller::CheckEpoch(std::string_view members_report) {
  const auto told = Decode<MembersReport>(members_report);
  if (!told) return Status::Ok();
  const std::uint64_t before = guard_.epoch();
  Status status = guard_.OnEpoch(endpoint_, detail::EpochOf(told->members.founders));
  if (guard_.epoch() != before) members_version_ = 0;
  return status;
}

void Caller::Deliver(EndedCall& ended) {
  if (!held_.empty()) held_.erase(ended.call);
  announcer_.OnEnded(ended.call, calls_);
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
  on_end(detail::WithEffectOf(awaited.kind,
                              errors_.Explain(*error, awaited, connection_.is_connected())));
}

// ---- the connection -------------------------------------------------------------------------

void Caller::Connect(const paxos::Connect& wish) {
  link_ = wish.link;
  endpoint_ = wish.endpoint;
  Disconnect();
  errors_.OnConnecting(wish);
  attempted_at_ = net::Now();
  if (attempts_ == 0) searches_since_ = attempted_at_;
  // All of the group's servers may have moved while this client was not connected.
  if (++attempts_ % kAttemptsBeforeSearch == 0 && SearchesAllHosts())
    calls_.SetServers(options_.shared->WithSomeHosts(servers_));
  connection_.Open(wish);
}

void Caller::Disconnect() {
  is_accepted_ = is_link_up_ = false;
  connection_.Close();
}

void Caller::OnAccepted() {
  errors_.OnConnected();
  announcer_.OnConnected();
  attempts_ = 0;
  is_accepted_ = true;
  members_report_.clear();
  is_instance_owed_ = true;
  const bool has_instance = guard_.instance() != InstanceId{} || guard_.epoch() != 0;
  if (has_instance || has_held_questions())
    return connection_.Send(kTieRequest, Question{Encode(paxos::detail::Ties{})});
  is_link_up_ = true;
  calls_.OnConnectedWithTies(link_);
}

Status Caller::OnInstance(const SessionAnswer& notice) {
  const InstanceId told = paxos::detail::InstanceIn(notice);
  if (Status own = guard_.OnInstance(endpoint_, told); !own.ok()) return own;
  is_instance_owed_ = false;
  if (!std::exchange(is_link_up_, true)) calls_.OnConnectedWithTies(link_);
  calls_.OnAnswer(net::Now(), link_, kTieRequest, notice);
  LearnServers();
  return Status::Ok();
}

// What was asked of one cluster is not asked of another. The error waits for a request. A
// subscription notices a successor by itself, and must not use up the error of the client's calls.
void Caller::EndAll(Instant now) {
  AskWhatIsDue(kNever);
  const auto ends = [spares_events = guard_.has_successor()](const auto& each) {
    return !(spares_events && each.second.reads_events);
  };
  const bool has_requests = std::ranges::any_of(awaited_, ends);
  if (has_requests || calls_.validity().state(now) != SessionState::kSafe) calls_.OnOtherCluster();
  if (!has_requests) return;
  errors_.OnOtherCluster(guard_.TakeError());
  for (auto& each : awaited_) {
    if (!ends(each)) continue;
    each.second.is_of_another_cluster = true;
    calls_.StopAsking(each.first);
  }
}

Status Caller::OnResponse(std::string_view payload) {
  if (!answered_at_) answered_at_ = net::Now();
  if (const auto answered = paxos::detail::ViewOfReply(payload);
      answered && answered->id != kTieRequest) {
    errors_.OnReply(*answered_at_);
    calls_.OnReply(*answered_at_, link_, answered->id, answered->reply);
    return Status::Ok();
  }
  const auto response = paxos::detail::DecodeWithReasons<SessionResponse>(payload);
  if (!response) return response.error();
  if (response->id == detail::kShapesRequest) return Status::Ok();
  if (response->id == kTieRequest) return OnInstance(response->answer);
  if (response->id == RequestId{}) {
    if (const auto* news = std::get_if<QuestionAnswered>(&response->answer)) {
      if (Status newest = CheckEpoch(news->payload); !newest.ok()) return newest;
      members_report_ = news->payload;
      LearnServers();
    }
    if (const std::string* notice = paxos::detail::BusyNoticeIn(*response)) {
      errors_.OnBusy(*notice);
      calls_.OnBusy(net::Now(), link_);
    }
    return Status::Ok();
  }
  if (guide_ != nullptr && paxos::detail::AreOtherInstances(instance(), guide_->instance()) &&
      guide_->connection_.is_connected() && endpoint_ == home_)
    return {ErrorCode::kForeign, "this read replica belongs to another cluster of the same name"};
  const auto awaited = awaited_.find(CallId(response->id.value()));
  errors_.OnAnswer(response->answer, awaited == awaited_.end() ? nullptr : &awaited->second);
  calls_.OnAnswer(*answered_at_, link_, response->id, response->answer);
  return Status::Ok();
}

void Caller::Lose(const Status& why) {
  errors_.OnLost(why);
  // A standalone service gets a new name when it is restored.
  const bool has_other_name = !is_accepted_ && why.code() == ErrorCode::kForeign &&
                              why.reason() == ErrorReason::kUnspecified;
  if (has_other_name && guard_.instance() != InstanceId{})
    static_cast<void>(guard_.OnStranger(endpoint_));
  is_accepted_ = is_link_up_ = false;
  calls_.OnDisconnected(net::Now(), link_);
}

Status ClientIsClosed() {
  return Status(ErrorCode::kUnavailable,
                "the client is being destroyed, or its service has ended. Nothing was done")
      .WithReason(ErrorReason::kClientClosed)
      .WithoutEffect();
}

}  // namespace paxos::service
