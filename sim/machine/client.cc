#include "sim/machine/client.h"

#include <chrono>
#include <utility>
#include <vector>

#include "paxos/core/reasons.h"
#include "paxos/dispatch/inquiries.h"
#include "paxos/session/call_view.h"

namespace paxos::sim {
namespace {

// A call that waits may wait for ever, so this is all that can be asked for it.
bool SaysThatItWaits(const SessionAnswer& answer) {
  return std::holds_alternative<CallWaits>(answer) ||
         answer == SessionAnswer{RetryReason::kWaitsUnwatched};
}

}  // namespace

MachineClient::MachineClient(Cluster& cluster, ClientId id, const Shared& shared)
    : ClientHost(cluster, id),
      shared_(shared),
      random_(cluster.chance().Of(Subject::kClient, id.value())) {
  ActSoon();
}

void MachineClient::OnStart(std::uint64_t seed) {
  SessionClientOptions options = shared_.load.client;
  options.seed = seed;
  client_.emplace(options, CalledService{.payload_bytes_max = service::kRequestBytesMax});
  batches_.emplace(cluster(), shared_.judge.batch_marks());
}

void MachineClient::OnDeath() {
  for (const auto& [call, ticket] : std::exchange(tickets_, {})) shared_.judge.OnGivenUp(ticket);
  client_.reset();
  opening_or_closing_.reset();
  awaited_.reset();
  paging_.reset();
  local_reads_.clear();
  if (stage_ != Stage::kWorking) stage_ = Stage::kDone;
}

std::string MachineClient::WhyNotDone() const {
  if (stage_ == Stage::kDone) return paging_ && IsUp() ? "gets no page of events" : "";
  if (opening_or_closing_) return "cannot open or close its session";
  return stage_ == Stage::kLastCall ? "gets no reply to a call" : "gets no answer to a question";
}

// ---- what the user does ---------------------------------------------------------------------

void MachineClient::ActSoon() {
  cluster().queue().After(Exponential(random_.Next(), burst_ * shared_.load.think_mean), [this] {
    burst_ = stage_ == Stage::kWorking ? detail::DrawBurst(random_, shared_.load.burst_max) : 1;
    Turn([this](Instant now) {
      if (stage_ != Stage::kWorking) return Finish(now);
      for (int i = 0; i < burst_; ++i) Work(now);
    });
    if (stage_ != Stage::kDone) ActSoon();
  });
}

void MachineClient::Work(Instant now) {
  if (shared_.test.former.make && !shared_.judge.HasShapes()) return;  // see rollout.h
  if (!paging_) Subscribe(now);
  const MachineLoad& load = shared_.load;
  // Some calls of a burst are withdrawn while the others are on their way through the log.
  const Duration patience_min = burst_ > 1 ? load.patience_min / 4 : load.patience_min;
  const Duration patience = LogUniform(random_, patience_min, load.patience_max);
  const bool has_room = client_->pending() < load.pending_max + (paging_ ? 1 : 0);
  if (shared_.test.draw_question && (id() == load.reader || random_.Chance(1, 3))) {
    if (has_room) random_.Chance(1, 3) ? AskLocal(now, patience) : void(Ask(now, patience));
  } else if (opening_or_closing_) {
    return;
  } else if (!client_->validity().IsOpen()) {
    Open(now);
  } else if (random_.Chance(1, 50)) {
    opening_or_closing_ = client_->Close(now);
  } else if (has_room) {
    Call(now, random_.Chance(1, 3) ? WhenLate::kWithdraw : WhenLate::kGoOn, patience);
  }
}

// [INV-22] Without time-outs: each step must end.
void MachineClient::Finish(Instant now) {
  if (opening_or_closing_ || awaited_) return;
  const bool is_open = client_->validity().IsOpen();
  if (stage_ == Stage::kLastCall) {
    if (!is_open) return Open(now);
    awaited_ = Call(now, WhenLate::kGoOn, std::nullopt);
  } else if (stage_ == Stage::kLastQuestion && shared_.test.draw_question) {
    awaited_ = Ask(now, std::nullopt);
  } else if (is_open) {
    stage_ = Stage::kClosing;
    opening_or_closing_ = client_->Close(now);
  } else {
    stage_ = Stage::kDone;
  }
}

void MachineClient::Open(Instant now) {
  const Duration ttl = LogUniform(random_, shared_.load.ttl_min, shared_.load.ttl_max);
  opening_or_closing_ = client_->Open(now, std::chrono::ceil<milliseconds>(ttl));
}

CallId MachineClient::Call(Instant now, WhenLate when_late, std::optional<Duration> timeout) {
  Random random(random_.Next());
  const std::string payload = shared_.test.draw_call(random);
  const CallId call = client_->Call(now, payload, when_late, timeout);
  tickets_[call] = shared_.judge.OnAsked(id(), Exchange::Kind::kCall, payload);
  shared_.drawing.OnAsked(id(), call, Payload::kCall, payload);
  return call;
}

CallId MachineClient::Ask(Instant now, std::optional<Duration> timeout) {
  Random random(random_.Next());
  const std::string payload = shared_.test.draw_question(random);
  const CallId call = client_->Ask(now, Encode(service::Inquiry{Question{payload}}), timeout);
  tickets_[call] = shared_.judge.OnAsked(id(), Exchange::Kind::kQuestion, payload);
  shared_.drawing.OnAsked(id(), call, Payload::kQuestion, payload);
  return call;
}

// The server judges it, since the history has only what must be linearizable.
void MachineClient::AskLocal(Instant now, Duration timeout) {
  Random random(random_.Next());
  service::LocalInquiry inquiry{shared_.test.draw_question(random)};
  if (random.Chance(2, 3)) inquiry.max_age = LogUniform(random, milliseconds{1}, seconds{10});
  local_reads_.insert(client_->Ask(now, Encode(service::Inquiry{std::move(inquiry)}), timeout));
}

void MachineClient::Subscribe(Instant now) {
  if (!subscription_) subscription_ = shared_.judge.events().DrawRead(random_);
  if (!subscription_) return;
  acknowledged_at_paging_ = shared_.judge.acknowledged();
  paging_ = client_->Ask(now, Encode(service::Inquiry{*subscription_}));
}

void MachineClient::OnPage(const CallEnd& end) {
  paging_.reset();
  const auto* answer = std::get_if<QuestionAnswered>(&end);
  if (answer == nullptr) PAXOS_CHECK("E1", answer != nullptr, id(), std::get<CallError>(end));
  const EmittedPage page = *Decode<EmittedPage>(answer->payload);
  shared_.judge.events().Judge(*subscription_, acknowledged_at_paging_, page);
  subscription_->after = page.through;
  if (!page.events.empty()) shared_.judge.Hit(MachineMark::kEventsRead);
  if (!page.compacted) return;
  shared_.judge.Hit(MachineMark::kSubscriberFallsBehind);
  subscription_.reset();
}

// ---- what the client wants and tells --------------------------------------------------------

void MachineClient::OnMessage(const Line& from, const std::string& bytes) {
  shared_.drawing.OnResponse(id(), from.socket, bytes);
  const SessionResponse response = *paxos::detail::DecodeWithReasons<SessionResponse>(bytes);
  if (paxos::detail::BusyNoticeIn(response) != nullptr)
    return Turn([&](Instant now) { client_->OnBusy(now, from.link); });
  batches_->OnAnswer(response.id, response.answer);
  if (awaited_ == CallId{response.id.value()} && SaysThatItWaits(response.answer))
    OnAwaitedEnded(CallAnswered{});
  if (const auto view = paxos::detail::ViewOfReply(bytes))
    return Turn([&](Instant now) { client_->OnReply(now, from.link, view->id, view->reply); });
  Turn([&](Instant now) { client_->OnAnswer(now, from.link, response.id, response.answer); });
}

void MachineClient::OnTime(Instant now) {
  client_->AdvanceAndSend(now, [this](RequestId id, const SessionRequestBody& body) {
    Send({id, body});
  });
}

bool MachineClient::CarryOutWishes() {
  OnTime(Now());
  const SessionClientOutput output = client_->TakeOutput();
  const std::vector<EndedCall> ended = client_->TakeEnded();
  if (output.disconnect) HangUp(*output.disconnect);
  if (output.connect) Dial(*output.connect);
  for (const SessionRequest& request : output.send) Send(request);
  for (const EndedCall& each : ended) OnEnded(each);
  return false;  // the user does nothing before its next turn
}

void MachineClient::Send(const SessionRequest& request) {
  if (!line()) return;
  if (const auto* call = std::get_if<SessionCall>(&request.body))
    shared_.judge.OnSent(tickets_.at(CallId{request.id.value()}), {call->session, call->seq});
  shared_.drawing.OnRequestSent(id(), line()->node, request);
  batches_->OnSent<SessionCall>(request.id, request.body);
  cluster().sockets().SendToServer(line()->socket, Encode(request));
}

// A call whose outcome is unknown keeps its ticket: it goes on, and its reply may still come.
void MachineClient::OnEnded(const EndedCall& ended) {
  if (opening_or_closing_ == ended.call) return opening_or_closing_.reset();
  if (paging_ == ended.call) return OnPage(ended.end);
  if (local_reads_.erase(ended.call) > 0) return;
  if (awaited_ == ended.call) OnAwaitedEnded(ended.end);
  const MachineJudge::Ticket ticket = tickets_.at(ended.call);
  if (const auto* reply = std::get_if<CallAnswered>(&ended.end)) {
    shared_.drawing.OnTold(id(), ended.call, Payload::kReply, reply->payload);
    shared_.judge.OnTold(ticket, reply->payload);
  } else if (const auto* answer = std::get_if<QuestionAnswered>(&ended.end)) {
    shared_.drawing.OnTold(id(), ended.call, Payload::kAnswer, answer->payload);
    shared_.judge.OnTold(ticket, answer->payload);
  } else {
    const auto& error = std::get<CallError>(ended.end);
    shared_.drawing.OnFailed(id(), ended.call, error.message);
    if (error.why == CallFailure::kTimedOut) shared_.judge.OnWithdrawn(ticket);
    shared_.judge.OnGivenUp(ticket);
  }
}

// A refusal is an answer too: the call is larger than this seed's slots, say.
void MachineClient::OnAwaitedEnded(const CallEnd& end) {
  awaited_.reset();
  const auto* error = std::get_if<CallError>(&end);
  if (error != nullptr && error->why != CallFailure::kRefused) return;
  stage_ = stage_ == Stage::kLastCall ? Stage::kLastQuestion : Stage::kClosing;
}

}  // namespace paxos::sim
