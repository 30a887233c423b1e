#include "sim/locks/doors/client.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace paxos::sim {
namespace {

constexpr std::size_t kPoolMax = 3;

Duration Trusted(Duration ttl) { return ClockDrift{}.Shorten(ttl); }

bool IsTake(DoorStep step) { return step == DoorStep::kTry || step == DoorStep::kWait; }

}  // namespace

DoorClient::DoorClient(DoorWires& wires, DoorJudge& judge, ClientId id, Dialect dialect,
                       const DoorClientOptions& options)
    : ClientHost(wires.cluster(), id),
      wires_(wires),
      judge_(judge),
      dialect_(std::move(dialect)),
      options_(options) {}

void DoorClient::OnStart(std::uint64_t seed) {
  random_ = Random(seed);
  pool_max_ = random_.Between(1, kPoolMax);
  Turn([this](Instant now) { Think(now); });
}

void DoorClient::OnDeath() {
  pool_.clear();
  if (request_) TakeRequest();
  attempt_.reset();
  next_step_.reset();
  wakeup_ = kNever;
}

// ---- what it does next ----------------------------------------------------------------------

bool DoorClient::Has(DoorStep step) const { return std::ranges::count(dialect_.steps, step) > 0; }

milliseconds DoorClient::DrawTtl() {
  const bool is_long = !is_winding_down_ && random_.Chance(1, 12);  // longer than after a wait
  const Duration ttl = is_long ? DurationBetween(random_, seconds{11}, seconds{14})
                               : LogUniform(random_, milliseconds{100}, options_.ttl_max);
  if (dialect_.has_whole_seconds) return std::chrono::ceil<seconds>(ttl);
  return std::chrono::ceil<milliseconds>(ttl);
}

// A holder mostly acts at once, since a failover matters most right after a grant or a renewal.
// After a delay it stalls, since its next request would hide what a late call or answer has done.
void DoorClient::Think(Instant now) {
  const bool may_stall = attempt_ && is_holding_ && !is_winding_down_ && !next_step_;
  if (may_stall && (std::exchange(has_seen_delay_, false) || random_.Chance(1, 16))) {
    const Duration ttl = std::min<Duration>(attempt_->ttl, options_.ttl_max);
    wakeup_ = now + DurationBetween(random_, ttl / 2, ttl + seconds{2});
    if (random_.Chance(1, 2)) lurks_until_ = wakeup_ + seconds{4};
    return;
  }
  if (options_.races && attempt_ && !is_holding_ && !is_winding_down_ && failures_ <= 1) {
    wakeup_ = now + wires_.DrawTimeToBeat(random_, milliseconds{300});
    return;
  }
  Duration mean = options_.think_mean * (1 + std::min(failures_, 4));
  if (failures_ == 0 && (next_step_ || random_.Chance(3, 4))) mean /= 20;
  wakeup_ = is_done_ ? kNever : now + Exponential(random_.Next(), mean);
}

void DoorClient::OnTime(Instant now) {
  if (now < wakeup_) return;
  if (!request_ && attempt_ && now < lurks_until_ && !judge_.HasSuccessor(*attempt_)) {
    wakeup_ = now + milliseconds{50};
    return;
  }
  lurks_until_ = Instant::min();
  if (!request_) return Ask(now, NextStep());
  DropRequest();
  Think(now);
}

DoorStep DoorClient::NextStep() {
  using enum DoorStep;
  if (const auto step = std::exchange(next_step_, std::nullopt); step && attempt_) return *step;
  if (attempt_ && random_.Chance(1, 12))
    attempt_.reset();  // it never releases, and goes on believing
  if (const auto first = attempt_ ? std::nullopt : BeginAttempt()) return *first;
  if (!is_holding_) {
    if (!is_winding_down_ && random_.Chance(1, 4)) return random_.Chance(1, 4) ? kMeddle : kLook;
    return !dialect_.can_try || (Has(kWait) && random_.Chance(1, 2)) ? kWait : kTry;
  }
  const DoorStep step = dialect_.steps[random_.Below(dialect_.steps.size())];
  const bool releases = is_winding_down_ || step <= kWait || step == kMeddle ||
                        (step == kAdd && attempt_->added + attempt_->ttl > seconds{20});
  if (releases || random_.Chance(1, 6)) return kRelease;
  const bool has_room = attempt_->names.size() == 1 && !attempt_->note.empty();
  return step == kTryMore && !has_room ? kRenew : step;
}

// Returns the step that must come first.
std::optional<DoorStep> DoorClient::BeginAttempt() {
  // Long TTLs have names of their own, or they would keep the others idle.
  const bool is_long = !is_winding_down_ && random_.Chance(1, 16);
  const bool needs_no_lease = is_long && dialect_.ttl_without_lease > Duration{};
  const std::uint64_t name = is_long ? 50 : random_.Below(options_.names);
  attempt_ = {.names = {is_winding_down_ ? OwnName() : DoorLockName(name)},
              .next_name = DoorLockName(name + 1),
              .ttl = needs_no_lease ? dialect_.ttl_without_lease : DrawTtl()};
  if (is_long && !needs_no_lease) attempt_->ttl = seconds{30};
  if (dialect_.port == DoorPort::kRedis) attempt_->blindness = options_.blindness;
  attempt_->may_delete_by_name = options_.deletes_by_name;
  if (dialect_.takes_two_names && !is_winding_down_ && random_.Chance(1, 4))
    attempt_->names.push_back(attempt_->next_name);
  judge_.OnNewAttempt(*attempt_);
  is_holding_ = false;
  until_ = Instant::min();
  doubts_.clear();
  given_up_release_.reset();
  has_seen_delay_ = false;
  ttl_before_ = {};
  if (!Has(DoorStep::kOpen)) return std::nullopt;
  return needs_no_lease ? DoorStep::kWait : DoorStep::kOpen;
}

// ---- requests -------------------------------------------------------------------------------

void DoorClient::Ask(Instant now, DoorStep step) {
  DoorAttempt& attempt = *attempt_;
  ++requests_;
  if (IsTake(step) && (!attempt.is_note_used || attempt.note.empty())) {
    attempt.note = "c" + ShortText(id()) + "-" + std::to_string(requests_);
    may_use_note_ = true;
  }
  if (step == DoorStep::kRetime) {
    // After a shorter TTL was given up, it goes back to the one that it had.
    const milliseconds next =
        has_seen_delay_ && ttl_before_ > attempt.ttl ? ttl_before_ : DrawTtl();
    ttl_before_ = std::exchange(attempt.ttl, next);
  }
  attempt.ttl_max = std::max(attempt.ttl_max, attempt.ttl);
  if (step == DoorStep::kAdd) attempt.added += attempt.ttl;
  if (step == DoorStep::kRelease && !given_up_release_) lease_until_ = until_;
  attempt.is_blind = false;
  attempt.wait = {};
  attempt.is_held = is_holding_;
  request_ = Request{.step = step, .bytes = dialect_.say(step, attempt, random_)};
  if (step == DoorStep::kWait) judge_.OnWaitBegins(attempt);
  if (step == DoorStep::kMeddle && attempt.is_blind) judge_.OnDeleteByName(attempt.name());
  PickLink(now);
}

// Some give up before a delay ends, and some outlast the gateway's own patience.
Duration DoorClient::DrawPatience() {
  if (is_winding_down_) return DurationBetween(random_, seconds{2}, seconds{3});
  if (attempt_->wait > seconds{10}) return attempt_->wait + seconds{2};
  const bool is_holders =
      request_->step == DoorStep::kRetime || request_->step == DoorStep::kRelease;
  if (random_.Chance(is_holders ? 2 : 1, 3))
    return LogUniform(random_, milliseconds{20}, milliseconds{300});
  return random_.Chance(1, 3) ? LogUniform(random_, milliseconds{300}, seconds{12}) : seconds{12};
}

void DoorClient::PickLink(Instant now) {
  wakeup_ = now + DrawPatience();
  const std::uint64_t place = random_.Below(pool_max_);
  if (fails_over_ && !pool_.empty()) {
    HangUp(pool_.begin()->first);
    pool_.erase(pool_.begin());
  }
  if (!fails_over_ && place < pool_.size()) {
    request_->link = std::next(pool_.begin(), static_cast<std::ptrdiff_t>(place))->first;
    return Send(now);
  }
  request_->link = ++last_link_;
  Dial({.link = last_link_, .endpoint = EndpointOf(PickServer())});
}

// In the end it stays with a server that follows the leader, so that no broken door goes unnoticed.
NodeId DoorClient::PickServer() {
  if (is_winding_down_ && server_ != NodeId{} && wires_.FollowsLeader(server_)) {
    fails_over_ = false;
    return server_;
  }
  std::vector<NodeId> nodes = cluster().Present();
  if (std::exchange(fails_over_, false) && nodes.size() > 1) std::erase(nodes, server_);
  return server_ = nodes[random_.Below(nodes.size())];
}

void DoorClient::OnLinkUp(Instant now, LinkId link) {
  pool_[link] = *line();
  std::erase_if(carriers_, [this](const auto& carrier) {
    return std::ranges::none_of(pool_,
                                [&](auto& each) { return each.second.socket == carrier.first; });
  });
  if (dialect_.make_carrier != nullptr) carriers_[line()->socket] = dialect_.make_carrier();
  wires_.OnDialed(line()->socket, dialect_.port);
  Send(now);
}

void DoorClient::Send(Instant now) {
  Request& request = *request_;
  request.socket = pool_.at(request.link).socket;
  server_ = pool_.at(request.link).node;
  request.sent = now;
  request.truly_sent = cluster().now();
  request.asked = judge_.locks().acknowledged();
  request.clock_epoch = clock_epoch();
  request.answer.clear();
  for (Doubt& doubt : doubts_) doubt.is_outrun = wires_.Find(doubt.socket)->is_over;
  if (!request.is_repeated) request.until_before = until_;
  if (request.step == DoorStep::kRetime) Believe(std::min(until_, now + Trusted(attempt_->ttl)));
  if (request.step == DoorStep::kRelease) Believe(Instant::min());
  const auto carrier = carriers_.find(*request.socket);
  const std::string bytes =
      carrier != carriers_.end() ? carrier->second->Wrap(request.bytes) : request.bytes;
  if (bytes.empty()) return;
  const std::size_t first = random_.Chance(1, 4) ? random_.Between(1, bytes.size() - 1) : 0;
  if (first > 0) cluster().sockets().SendToServer(*request.socket, bytes.substr(0, first));
  cluster().sockets().SendToServer(*request.socket, bytes.substr(first));
}

DoorClient::Request DoorClient::TakeRequest() {
  if (request_->step == DoorStep::kWait) judge_.OnWaitEnds(*attempt_);
  return *std::exchange(request_, std::nullopt);
}

// Its outcome stays unknown. A lease in which a take or a release may yet happen is of no more use.
void DoorClient::DropRequest() {
  const Request request = TakeRequest();
  HangUp(request.link);
  pool_.erase(request.link);
  if (request.socket && request.step == DoorStep::kRetime)
    doubts_.push_back({*request.socket, request.sent + Trusted(attempt_->ttl)});
  has_seen_delay_ = has_seen_delay_ || request.socket;
  const bool follows_up = request.socket && !request.is_repeated && !is_winding_down_;
  fails_over_ = follows_up && random_.Chance(3, 4);
  const bool can_ask = Has(DoorStep::kAskToken) && attempt_->names.size() == 1;
  if (follows_up && request.step == DoorStep::kTry && can_ask) {
    attempt_->ends_lease = true;
    if (!Has(DoorStep::kOpen) && request.clock_epoch == clock_epoch())
      until_ = request.sent + Trusted(attempt_->ttl);
    next_step_ = DoorStep::kAskToken;
  } else if (follows_up && request.step == DoorStep::kRelease && !given_up_release_) {
    given_up_release_ = request.socket;
    next_step_ = DoorStep::kRelease;
  } else if (follows_up && request.step == DoorStep::kRetime) {
    next_step_ =
        Has(DoorStep::kRenew) && random_.Chance(2, 3) ? DoorStep::kRenew : DoorStep::kRetime;
  } else if (!request.socket && !request.is_repeated && request.step == DoorStep::kRenew) {
    next_step_ = DoorStep::kRenew;
  } else if (!is_holding_ || request.step == DoorStep::kRelease) {
    attempt_.reset();
  }
}

void DoorClient::OnLinkDown(Instant now, LinkId link) {
  pool_.erase(link);
  if (!request_ || request_->link != link) return;
  const bool was_sent = request_->socket.has_value();
  const bool sets_time = request_->step == DoorStep::kRetime || request_->step == DoorStep::kAdd;
  if (sets_time || !dialect_.sends_again || request_->is_repeated || !was_sent ||
      random_.Chance(1, 2)) {
    DropRequest();
    return Think(now);
  }
  request_->is_repeated = true;
  request_->socket.reset();
  PickLink(now);
}

// ---- answers --------------------------------------------------------------------------------

void DoorClient::OnMessage(const Line& from, const std::string& bytes) {
  using enum DoorAnswer::Kind;
  Turn([&](Instant now) {
    const auto carrier = carriers_.find(from.socket);
    const std::string heard = carrier != carriers_.end() ? carrier->second->Unwrap(bytes) : bytes;
    if (!request_ || request_->socket != from.socket) return;
    request_->answer += heard;
    const std::optional<DoorAnswer> answer =
        dialect_.hear(request_->step, *attempt_, request_->answer);
    if (!answer) return;
    if (judge_.WasDeletedByName(*attempt_)) {  // its lease says nothing of its lock any more
      TakeRequest();
      attempt_.reset();
      return Think(now);
    }
    TellJudge(now, from.node, *answer);
    failures_ = answer->kind >= kNothingDone
                    ? failures_ + 1
                    : int{answer->kind == kBusy || answer->kind == kQueued};
    const bool did_nothing = answer->kind == kNothingDone || answer->kind == kRefused;
    if (answer->kind == kUnknown || (did_nothing && (request_->is_repeated || is_winding_down_)))
      DropRequest();
    else
      OnAnswer(now, TakeRequest(), *answer);
    Think(now);
  });
}

void DoorClient::TellJudge(Instant now, NodeId door, const DoorAnswer& answer) {
  const Request& request = *request_;
  const bool is_sure = is_holding_ && request.clock_epoch == clock_epoch() &&
                       judge_.IsSure(*attempt_, request.until_before, now);
  judge_.OnExchange({.client = *this,
                     .attempt = *attempt_,
                     .step = request.step,
                     .door = door,
                     .asked = request.asked,
                     .sent = request.truly_sent,
                     .written = wires_.Find(*request.socket)->last_write,
                     .is_first = !request.is_repeated && !given_up_release_,
                     .is_holder = is_holding_,
                     .is_sure = is_sure},
                    answer);
}

void DoorClient::OnAnswer(Instant now, const Request& request, const DoorAnswer& answer) {
  using enum DoorAnswer::Kind;
  has_seen_delay_ = has_seen_delay_ || now - request.sent > seconds{1};
  if (answer.kind == kNothingDone || answer.kind == kRefused) return OnNothingDone(request);
  if (request.step == DoorStep::kRelease) {
    attempt_->ends_lease = attempt_->ends_lease || request.is_repeated;
    return OnReleased();
  }
  if (request.step == DoorStep::kTryMore && answer.kind == kBusy) return;
  if (answer.kind == kQueued) {
    next_step_ = random_.Chance(1, 6) ? DoorStep::kRelease : DoorStep::kAskToken;
    return;
  }
  if (answer.kind == kYes) return OnYes(now, request, answer);
  if (answer.kind != kBusy || request.is_repeated || random_.Chance(1, 4)) return attempt_.reset();
  if (Has(DoorStep::kOpen) && !is_winding_down_ && random_.Chance(1, 4))
    next_step_ = DoorStep::kRelease;
  may_use_note_ = attempt_->is_note_used;
}

void DoorClient::OnNothingDone(const Request& request) {
  const bool has_no_lease = Has(DoorStep::kOpen) && attempt_->lease.empty();
  if (has_no_lease || (!is_holding_ && !IsTake(request.step))) return attempt_.reset();
  if (IsTake(request.step)) may_use_note_ = attempt_->is_note_used;
  if (request.step == DoorStep::kRelease && (given_up_release_ || random_.Chance(1, 2)))
    next_step_ = DoorStep::kRelease;
  if (request.clock_epoch == clock_epoch()) Believe(request.until_before);
}

// A door that has not heard of the hang-up may yet free whatever the lease or the value holds.
void DoorClient::OnReleased() {
  is_done_ = is_holding_ && attempt_->name() == OwnName();
  const std::optional<SocketId> earlier = std::exchange(given_up_release_, std::nullopt);
  const bool is_alone = !earlier || wires_.Find(*earlier)->is_over;
  if (attempt_->ends_lease || !is_alone || is_winding_down_) return attempt_.reset();
  attempt_->token = {};
  attempt_->waives_delay = false;
  attempt_->is_note_used = may_use_note_ && random_.Chance(2, 3);
  is_holding_ = false;
  until_ = Has(DoorStep::kOpen) ? lease_until_ : Instant::min();
  if (earlier) next_step_ = dialect_.can_try ? DoorStep::kTry : DoorStep::kWait;
}

void DoorClient::OnYes(Instant now, const Request& request, const DoorAnswer& answer) {
  if (answer.index != CommandIndex{}) {
    attempt_->looked_at = answer.index;
    attempt_->saw_no_holder = answer.sight && !answer.sight->is_held;
  }
  if (request.step == DoorStep::kTryMore) attempt_->names.push_back(attempt_->next_name);
  if (!answer.lease.empty()) attempt_->lease = answer.lease;
  if (answer.token != lockservice::Token{}) attempt_->token = answer.token;
  if (request.is_repeated && IsTake(request.step)) attempt_->ends_lease = true;
  is_holding_ = is_holding_ || IsTake(request.step) || request.step == DoorStep::kAskToken;
  Believe(std::max(until_, TrustIn(now, request, answer).value_or(until_)));
  // Some take a long TTL to be safe, and at once shorten it to what the work needs.
  const bool has_long_ttl = answer.trust > seconds{3} && request.step <= DoorStep::kRetime;
  const bool is_at_ease = !is_winding_down_ && !has_seen_delay_;
  if (has_long_ttl && is_at_ease && Has(DoorStep::kRetime) && random_.Chance(1, 2))
    next_step_ = DoorStep::kRetime;
}

std::optional<Instant> DoorClient::TrustIn(Instant now, const Request& request,
                                           const DoorAnswer& answer) {
  if (!answer.trust || request.clock_epoch != clock_epoch()) return std::nullopt;
  // It may be another's time, unless the client knows that the lock is still its own.
  const bool is_by_name = request.step == DoorStep::kAskTime
                              ? attempt_->lease.empty()
                              : attempt_->is_blind && attempt_->blindness == Blindness::kUser;
  if (is_by_name && now >= until_) return std::nullopt;
  if (request.step != DoorStep::kAskTime)
    std::erase_if(doubts_, [](const Doubt& doubt) { return doubt.is_outrun; });
  Instant until = (request.step == DoorStep::kAdd ? until_ : request.sent) + *answer.trust;
  if (answer.trust_from_answer) {
    // The time that an answer takes on its way is nobody's promise.
    const Duration on_its_way = cluster().now() - wires_.Find(*request.socket)->last_write;
    until = std::max(until, now - on_its_way - on_its_way / 50 + *answer.trust_from_answer);
  }
  for (const Doubt& doubt : doubts_) until = std::min(until, doubt.earliest_end);
  return until;
}

void DoorClient::Believe(Instant until) {
  until_ = until;
  if (is_holding_) judge_.OnBelief(*this, *attempt_, std::max(until, Now()));
}

}  // namespace paxos::sim
