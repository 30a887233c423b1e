#include "sim/locks/client.h"

#include <utility>

#include "paxos/check.h"
#include "sim/faults/damage.h"

namespace paxos::sim {

namespace {

// One message in so many is also tried as if a checksum had lied about it.
constexpr std::uint64_t kMessagesPerDamage = 64;

}  // namespace

LockClient::LockClient(Cluster& cluster, LockJudge& judge, ClientId id,
                       const lockservice::ClientOptions& options, HistoryWriter& writer,
                       LockUserEvents& user, MarkSet& batch_marks)
    : ClientHost(cluster, id),
      lock_judge_(judge),
      options_(options),
      writer_(writer),
      user_(user),
      batch_marks_(batch_marks) {}

// ---- the process ----------------------------------------------------------------------------

void LockClient::OnStart(std::uint64_t seed) {
  options_.seed = seed;
  client_.emplace(options_);
  judge_.emplace(lock_judge_, options_);
  batches_.emplace(cluster(), batch_marks_);
  user_.OnStarted();
}

void LockClient::OnDeath() {
  sent_.clear();
  reads_.clear();
  client_.reset();
  judge_.reset();
  writer_.OnDied();
  user_.OnDied();
}

void LockClient::OnWakeUp(Instant now) {
  judge_->OnResume(now);
  client_->OnResume(now);
}

void LockClient::OnClockChange() {
  judge_->OnAway();
  writer_.Observe(*client_, clock());
}

// ---- calls ----------------------------------------------------------------------------------

void LockClient::OnSettled(std::size_t rounds) {
  if (rounds > 0) CheckBeliefs();
  writer_.Observe(*client_, clock());
  judge_->OnSettled(Now(), *client_, line().has_value());
}

bool LockClient::CarryOutWishes() {
  const lockservice::ClientOutput output = client_->TakeOutput();
  if (output.disconnect) HangUp(*output.disconnect);
  if (output.connect) Dial(*output.connect);
  for (const lockservice::Request& request : output.send) Send(request);
  for (const lockservice::StateChange& change : output.states) {
    judge_->OnState(Now(), change);
    for (LockSpectator* each : lock_judge_.spectators()) each->OnState(id(), change);
    user_.OnState(change);
  }
  for (const lockservice::Completion& completion : output.done) {
    reads_.erase(completion.call);
    judge_->OnCompletion(Now(), *client_, completion);
    user_.OnCompletion(completion);
  }
  return !output.empty();
}

void LockClient::Send(const lockservice::Request& request) {
  if (!line()) return;
  lock_judge_.OnAsked(request.body);
  judge_->OnSent(Now(), request);
  for (LockSpectator* each : lock_judge_.spectators())
    each->OnRequestSent(id(), line()->node, request);
  const auto [sent, is_first] = sent_.try_emplace(request.id);
  sent->second.body = request.body;
  if (is_first) sent->second.asked = lock_judge_.acknowledged();
  batches_->OnSent<lockservice::CallRequest>(request.id, request.body);
  cluster().sockets().SendToServer(line()->socket, Encode(request));
}

// ---- from the network -----------------------------------------------------------------------

void LockClient::OnLinkUp(Instant now, LinkId link) {
  batches_->OnConnected(line()->socket, line()->node);
  judge_->OnConnected();
  client_->OnConnected(now, link);
}

void LockClient::OnMessage(const Line& from, const std::string& bytes) {
  const auto response =
      Decode<lockservice::Response>(bytes, lockservice::VersionFor(lockservice::kClientLevel));
  PAXOS_CHECK("CODEC", response.has_value(), from.socket, bytes);
  if (const std::uint64_t draw = cluster().queue().events_run(); draw % kMessagesPerDamage == 0)
    PAXOS_CHECK("CODEC", IsReadOrRefused(*response, draw), from.socket, bytes);
  OnResponse(from, *response);
}

void LockClient::OnResponse(const Line& from, const lockservice::Response& response) {
  for (LockSpectator* each : lock_judge_.spectators())
    each->OnResponse(id(), from.socket, response);
  const auto request = sent_.find(response.id);
  if (request != sent_.end()) JudgeAnswer(request->second, response.id, response.body);
  batches_->OnAnswer(response.id, response.body);
  judge_->OnAnswer(Now(), response);
  const auto* retry = std::get_if<RetryReason>(&response.body);
  if (retry != nullptr && *retry == RetryReason::kWaitsUnwatched) has_polled_ = true;
  if (std::holds_alternative<lockservice::Waiting>(response.body))
    user_.OnQueued(lockservice::CallId{response.id.value()});
  Do([&](lockservice::Client& client, Instant now) {
    client.OnResponse(now, from.link, response);
  });
}

void LockClient::JudgeAnswer(const Sent& sent, lockservice::RequestId id,
                             const lockservice::ResponseBody& answer) {
  const lockservice::RequestBody& request = sent.body;
  if (const auto* read = std::get_if<lockservice::ReadResult>(&answer)) {
    const auto asked = reads_.find(lockservice::CallId{id.value()});
    const auto* query = std::get_if<lockservice::ReadRequest>(&request);
    if (asked == reads_.end() || query == nullptr) return;
    lock_judge_.OnReadResult(asked->second, query->query, *read);
    lock_judge_.OnAcknowledged(read->index);
  }
  const auto* result = std::get_if<CommandResult>(&answer);
  if (result == nullptr) return;
  lock_judge_.OnAnsweredBy(sent.asked, request, result->index);
  if (const auto* call = std::get_if<lockservice::CallRequest>(&request))
    lock_judge_.OnResult({call->session, call->seq}, *result);
  if (const auto* cancel = std::get_if<lockservice::CancelRequest>(&request))
    lock_judge_.OnResult({cancel->session, cancel->seq}, *result);
  lock_judge_.OnAcknowledged(result->index);
}

// ---- beliefs --------------------------------------------------------------------------------

bool LockClient::Believes(SessionId session, const std::string& name, lockservice::OwnerId owner,
                          lockservice::Token token) const {
  if (!client_ || client_->session() != session) return false;
  return client_->Holds(name, owner, Now()) == token;
}

void LockClient::CheckBeliefs() {
  if (client_->state(Now()) != lockservice::SessionState::kSafe) return;
  for (const auto& [key, holding] : client_->holdings()) {
    lock_judge_.CheckBelief(*client_->session(), key.name, key.owner, holding.token);
  }
}

}  // namespace paxos::sim
