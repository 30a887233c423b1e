#include "sim/locks/program.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/faults/damage.h"
#include "sim/locks/spec/reads.h"

namespace paxos::sim {

using lockservice::ConnectionId;

namespace {

// One message in so many is also tried as if a checksum had lied about it.
constexpr std::uint64_t kProgramMessagesPerDamage = 64;

// lockd has both options. The swarm draws only the first, since the second changes what the
// callbacks of a user's own program see.
lockservice::ServerOptions ReportingAsLockd(lockservice::ServerOptions options) {
  if (options.replica.vote_first_commands_min > 0) options.replica.reports_while_applying = true;
  return options;
}

// As lockd does: the server is told of each connection, and a door names the origin of a lease. The
// judge has seen the request as its client sent it.
void TraceAsLockd(lockservice::Server& server, SocketId from, lockservice::CallRequest& call) {
  const lockservice::Origin origin{.address = std::to_string(from.value())};
  server.SetOrigin(ConnectionId{from.value()}, origin);
  const auto* lease = std::get_if<lockservice::LeaseCall>(&call.operation);
  if (lease != nullptr && std::holds_alternative<lockservice::OpenLease>(lease->action) &&
      server.node().replica().learner().position().levels.machine >= lockservice::kOriginsLevel)
    call.operation = lockservice::detail::WithOrigin(call.operation, origin);
}

}  // namespace

LockProgram::LockProgram(const Seams& seams, lockservice::ServerOptions options,
                         const EventQueue& queue, LockJudge& judge)
    : queue_(queue),
      judge_(judge),
      send_(seams.send),
      options_(ReportingAsLockd(std::move(options))),
      server_(options_, seams.storage, seams.transport, &seams.observer) {}

void LockProgram::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  auto request = Decode<lockservice::Request>(bytes);
  PAXOS_CHECK("CODEC", request.has_value(), from, bytes);
  if (const std::uint64_t draw = queue_.events_run(); draw % kProgramMessagesPerDamage == 0)
    PAXOS_CHECK("CODEC", IsReadOrRefused(*request, draw), from, bytes);
  judge_.OnReceived(request->body);
  const Key asker{from, request->id};
  Received& received = received_[asker];
  received = Received{request->body, queue_.now(), received.times + 1,
                      received.times == 0 && MustTake(request->body)};
  if (auto* call = std::get_if<lockservice::CallRequest>(&request->body)) {
    NoteAsker(LockSpec::Call{call->session, call->seq}, asker);
    TraceAsLockd(server_, from, *call);
  }
  server_.OnRequest(now, ConnectionId{from.value()}, *std::move(request));
}

// [INV-23] A full log still has room for what gives back, or its locks could never be freed.
bool LockProgram::MustTake(const lockservice::RequestBody& request) const {
  constexpr std::uint64_t kCommandBytesMax = 512;
  const auto* call = std::get_if<lockservice::CallRequest>(&request);
  const bool gives_back =
      std::holds_alternative<lockservice::CloseRequest>(request) ||
      (call != nullptr && std::holds_alternative<lockservice::Release>(call->operation));
  const Replica& replica = node().replica();
  const std::uint64_t limit = replica.options().log_bytes_max;
  const std::uint64_t bytes = replica.learner().log_bytes() + replica.proposer().bytes_held();
  const bool has_other_room = server_.pending() == 0 && replica.proposer().bytes_held() == 0 &&
                              node().backlog().bytes < replica.options().backlog_bytes_max;
  return gives_back && has_other_room && bytes + kCommandBytesMax < limit + limit / 16;
}

// A connection that its client has left may still bring what was sent there: it takes nothing over.
void LockProgram::NoteAsker(const LockSpec::Call& call, const Key& asker) {
  const auto [last, is_first] = askers_.try_emplace(call, asker);
  if (!is_first && asker.first < last->second.first) return;
  last->second = asker;
  const auto wait = waits_.find(call);
  if (wait != waits_.end() && wait->second != asker) waits_.erase(wait);
}

void LockProgram::OnClosed(SocketId socket) {
  server_.OnDisconnect(ConnectionId{socket.value()});
  closed_.insert(socket);
  const auto from = received_.lower_bound(Key{socket, lockservice::RequestId{}});
  const auto to = received_.lower_bound(Key{socket.next(), lockservice::RequestId{}});
  received_.erase(from, to);
  const auto is_of_it = [socket](const auto& each) { return each.second.first == socket; };
  std::erase_if(waits_, is_of_it);
  std::erase_if(askers_, is_of_it);
  std::erase_if(watches_, [socket](const auto& each) { return each.first.first == socket; });
}

// [INV-23] No more is answered than was asked, but to whom has gone within this turn.
void LockProgram::Drain(Instant now) {
  const bool has_led = node().replica().IsLeading();
  const std::optional<Ballot> ballot = node().replica().proposer().ballot();
  server_.Drain(now);
  const bool leads = has_led && node().replica().proposer().ballot() == ballot;
  PAXOS_CHECK("INV-23", server_.pending() <= options_.requests.requests_max, server_.pending());
  for (const lockservice::OutgoingResponse& outgoing : server_.TakeOutgoing()) {
    const SocketId to{outgoing.to.value()};
    std::string bytes;
    outgoing.AppendTo(&bytes);
    const lockservice::AddressedResponse each{
        outgoing.to,
        *Decode<lockservice::Response>(bytes, lockservice::VersionFor(lockservice::kClientLevel))};
    const auto request = received_.find(Key{to, each.response.id});
    if (closed_.contains(to)) continue;
    PAXOS_CHECK("INV-23", request != received_.end(), to, each.response);
    const auto* retry = std::get_if<RetryReason>(&each.response.body);
    const bool is_overloaded = retry != nullptr && *retry == RetryReason::kOverloaded;
    PAXOS_CHECK("INV-23", !is_overloaded || !request->second.must_be_taken, request->second.body);
    judge_.OnAnswered(request->second.body, request->second.when, each.response.body);
    // [T1] Few reads are of leases, so all that a leader answers at once are judged as if they
    // were.
    const auto* read = std::get_if<lockservice::ReadResult>(&each.response.body);
    if (leads && read != nullptr && !std::holds_alternative<lockservice::EventPage>(read->reply))
      judge_.OnLogTimeTold(read->log_time, request->second.when);
    for (LockSpectator* spectator : judge_.spectators())
      spectator->OnResponseSent(node().replica().options().self, to, each.response);
    NoteCutOff(each.response.body);
    NoteWait(request->first, each);
    const bool is_final = !std::holds_alternative<lockservice::Waiting>(each.response.body);
    if (is_final && --request->second.times == 0) received_.erase(request);
    send_(to, std::move(bytes));
  }
  closed_.clear();
  // [R2] Few local reads come at the worst moment, so every turn is judged as if one had.
  if (!node().failed()) judge_.CheckAge(server_.applied(), server_.AgeAt(now), queue_.now());
  if (std::exchange(checked_, server_.applied()) != server_.applied()) CheckNobodyWaitsInVain();
}

void LockProgram::NoteCutOff(const lockservice::ResponseBody& answer) const {
  const auto* local = std::get_if<lockservice::StaleResult>(&answer);
  if (local == nullptr || local->index >= judge_.acknowledged() || node().status().leader) return;
  for (LockSpectator* spectator : judge_.spectators()) spectator->OnAnswerWhileCutOff(*local);
}

// Told anything else, it waits here no more.
void LockProgram::NoteWait(const Key& asker, const lockservice::AddressedResponse& answer) {
  watches_.erase(asker);
  const auto* read = std::get_if<lockservice::ReadRequest>(&received_.at(asker).body);
  if (read != nullptr && std::holds_alternative<lockservice::Waiting>(answer.response.body))
    watches_[asker] = std::get<lockservice::ReadEvents>(read->query);
  const auto* call = std::get_if<lockservice::CallRequest>(&received_.at(asker).body);
  if (call == nullptr) return;
  const LockSpec::Call id{call->session, call->seq};
  const auto wait = waits_.find(id);
  if (std::holds_alternative<lockservice::Waiting>(answer.response.body)) {
    const auto last = askers_.find(id);
    if (last == askers_.end() || last->second != asker) return;
    waits_.insert_or_assign(id, asker);
    checked_ = CommandIndex{};
  } else if (wait != waits_.end() && wait->second == asker) {
    waits_.erase(wait);
  }
}

// [S08] The grant, or whatever ends the wait, has left for the newest connection that asked.
void LockProgram::CheckNobodyWaitsInVain() const {
  // A former leader holds its NotLeader back until the handover ends, and may apply a grant before.
  const bool holds_back = node().replica().IsHandingOver() && !node().replica().IsLeading();
  for (const auto& [call, asker] : waits_) {
    const LockJudge::Final* final = judge_.FindFinal(call);
    const bool is_over = final != nullptr && final->index <= server_.applied();
    PAXOS_CHECK("S08", !is_over || holds_back, call.session, call.seq, asker.first, asker.second);
  }
  for (const auto& [asker, watch] : watches_) {
    const auto owed =
        EventsFor(judge_.spec().locks(), watch, lockservice::EndOf(server_.applied()));
    PAXOS_CHECK("INV-19", owed.empty(), watch, owed);
  }
  const std::size_t requests_max = options_.requests.requests_max;
  const std::size_t waits_max = requests_max - std::max<std::size_t>(1, requests_max / 4);
  PAXOS_CHECK("INV-23", waits_.size() <= waits_max, waits_.size(), waits_max);
}

}  // namespace paxos::sim
