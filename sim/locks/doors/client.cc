#include "sim/locks/doors/client.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace paxos::sim {
namespace {

constexpr std::size_t kPoolMax = 3;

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
  Turn([this](Instant now) { Think(now); });
}

void DoorClient::OnDeath() {
  pool_.clear();
  request_.reset();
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
    wakeup_ = now + DurationBetween(random_, attempt_->ttl / 2, attempt_->ttl * 2 + seconds{1});
    return;
  }
  const bool is_quick = attempt_ && random_.Chance(1, 2);
  wakeup_ = is_done_ ? kNever
                     : now + Exponential(random_.Next(), options_.think_mean / (is_quick ? 20 : 1));
}

void DoorClient::OnTime(Instant now) {
  if (now < wakeup_) return;
  if (!request_) return Ask(now, NextStep());
  DropRequest();
  Think(now);
}

DoorStep DoorClient::NextStep() {
  if (const auto step = std::exchange(next_step_, std::nullopt); step && attempt_) return *step;
  if (attempt_ && random_.Chance(1, 12))
    attempt_.reset();  // it never releases, and goes on believing
  if (!attempt_) {
    const std::uint64_t name =
        is_winding_down_ ? 100 + id().value() : random_.Below(options_.names);
    attempt_ = {.name = "door-" + std::to_string(name),
                .ttl = DrawTtl(),
                .may_be_blind = options_.may_be_blind};
    is_holding_ = false;
    until_ = Instant::min();
    doubts_.clear();
    given_up_release_.reset();
    has_seen_delay_ = false;
    if (Has(DoorStep::kOpen)) return DoorStep::kOpen;
  }
  if (!is_holding_)
    return Has(DoorStep::kWait) && random_.Chance(1, 2) ? DoorStep::kWait : DoorStep::kTry;
  const DoorStep step = dialect_.steps[random_.Below(dialect_.steps.size())];
  const bool releases = is_winding_down_ || step <= DoorStep::kWait || random_.Chance(1, 6);
  return releases ? DoorStep::kRelease : step;
}

// ---- requests -------------------------------------------------------------------------------

void DoorClient::Ask(Instant now, DoorStep step) {
  ++requests_;
  if (IsTake(step)) attempt_->note = "c" + ShortText(id()) + "-" + std::to_string(requests_);
  if (step == DoorStep::kRetime)
    attempt_->ttl = has_seen_delay_
                        ? std::max(DrawTtl(), std::min<milliseconds>(2 * attempt_->ttl + seconds{2},
                                                                     seconds{14}))
                        : DrawTtl();
  if (step == DoorStep::kRelease && !given_up_release_) lease_until_ = until_;
  request_ = Request{.step = step, .bytes = dialect_.say(step, *attempt_, random_)};
  PickLink(now);
}

// Some give up before a delay ends, and some outlast the gateway's own patience.
Duration DoorClient::DrawPatience() {
  if (is_winding_down_) return DurationBetween(random_, seconds{2}, seconds{3});
  const bool is_holders =
      request_->step == DoorStep::kRetime || request_->step == DoorStep::kRelease;
  if (random_.Chance(is_holders ? 2 : 1, 3))
    return LogUniform(random_, milliseconds{20}, milliseconds{300});
  return random_.Chance(1, 3) ? LogUniform(random_, milliseconds{300}, seconds{12}) : seconds{12};
}

void DoorClient::PickLink(Instant now) {
  wakeup_ = now + DrawPatience();
  const std::uint64_t place = random_.Below(kPoolMax);
  if (place < pool_.size()) {
    request_->link = std::next(pool_.begin(), static_cast<std::ptrdiff_t>(place))->first;
    return Send(now);
  }
  request_->link = ++last_link_;
  const std::vector<NodeId> nodes = cluster().Present();
  Dial({.link = last_link_, .endpoint = EndpointOf(nodes[random_.Below(nodes.size())])});
}

void DoorClient::OnLinkUp(Instant now, LinkId link) {
  pool_[link] = line()->socket;
  wires_.OnDialed(line()->socket, dialect_.port);
  Send(now);
}

void DoorClient::Send(Instant now) {
  Request& request = *request_;
  request.socket = pool_.at(request.link);
  request.sent = now;
  request.truly_sent = cluster().now();
  request.clock_epoch = clock_epoch();
  request.answer.clear();
  for (Doubt& doubt : doubts_) doubt.is_outrun = wires_.Find(doubt.socket)->is_over;
  request.until_before = until_;
  if (request.step == DoorStep::kRetime) Believe(std::min(until_, now + attempt_->ttl));
  if (request.step == DoorStep::kRelease) Believe(Instant::min());
  const std::size_t first = random_.Chance(1, 4) ? random_.Between(1, request.bytes.size() - 1) : 0;
  if (first > 0) cluster().sockets().SendToServer(*request.socket, request.bytes.substr(0, first));
  cluster().sockets().SendToServer(*request.socket, request.bytes.substr(first));
}

// Its outcome stays unknown. A lease in which a take or a release may yet happen is of no more use.
void DoorClient::DropRequest() {
  const Request request = *std::exchange(request_, std::nullopt);
  HangUp(request.link);
  pool_.erase(request.link);
  if (request.socket && request.step == DoorStep::kRetime)
    doubts_.push_back({*request.socket, request.sent + attempt_->ttl});
  has_seen_delay_ = request.socket.has_value();
  const bool follows_up = request.socket && !request.is_repeated && !is_winding_down_;
  if (follows_up && request.step == DoorStep::kTry && Has(DoorStep::kAskToken)) {
    if (!Has(DoorStep::kOpen) && request.clock_epoch == clock_epoch())
      until_ = request.sent + ClockDrift{}.Shorten(attempt_->ttl);
    next_step_ = DoorStep::kAskToken;
  } else if (follows_up && request.step == DoorStep::kRelease && !given_up_release_) {
    given_up_release_ = request.socket;
    next_step_ = DoorStep::kRelease;
  } else if (follows_up && request.step == DoorStep::kRetime) {
    next_step_ = DoorStep::kRetime;
  } else if (!is_holding_ || request.step == DoorStep::kRelease) {
    attempt_.reset();
  }
}

void DoorClient::OnLinkDown(Instant now, LinkId link) {
  pool_.erase(link);
  if (!request_ || request_->link != link) return;
  const bool was_sent = request_->socket.has_value();
  if (request_->step == DoorStep::kRetime || request_->is_repeated || !was_sent ||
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
  Turn([&](Instant now) {
    if (!request_ || request_->socket != from.socket) return;
    request_->answer += bytes;
    const std::optional<DoorAnswer> answer =
        dialect_.hear(request_->step, *attempt_, request_->answer);
    if (!answer) return;
    const bool is_unknown =
        answer->kind == DoorAnswer::Kind::kUnknown ||
        (answer->kind == DoorAnswer::Kind::kNothingDone && request_->is_repeated);
    if (is_unknown)
      DropRequest();
    else
      OnAnswer(now, *std::exchange(request_, std::nullopt), *answer);
    Think(now);
  });
}

void DoorClient::OnAnswer(Instant now, const Request& request, const DoorAnswer& answer) {
  using enum DoorAnswer::Kind;
  has_seen_delay_ = has_seen_delay_ || now - request.sent > seconds{1};
  const bool is_first_take = IsTake(request.step) && !request.is_repeated;
  if (answer.kind == kNothingDone) {
    if (is_first_take) judge_.OnNothingDone(*attempt_);
    if (request.step == DoorStep::kOpen || (!is_holding_ && !IsTake(request.step)))
      attempt_.reset();
    if (request.step == DoorStep::kRelease && (given_up_release_ || random_.Chance(1, 2)))
      next_step_ = DoorStep::kRelease;
    if (attempt_ && request.clock_epoch == clock_epoch()) Believe(request.until_before);
    return;
  }
  if (answer.kind == kYes && request.step != DoorStep::kRelease) return OnYes(now, request, answer);
  // A wait is also busy if its time ends during an election.
  const Time sent = request.step == DoorStep::kTry ? request.truly_sent : Time{};
  if (answer.kind == kBusy && is_first_take) {
    if (Has(DoorStep::kOpen) && !is_winding_down_ && random_.Chance(1, 4))
      next_step_ = DoorStep::kRelease;
    return judge_.OnBusy(*attempt_, sent);
  }
  if (request.step == DoorStep::kRelease) {
    if (answer.was_held && !request.is_repeated && !given_up_release_)
      judge_.OnWasHeld(*attempt_, request.truly_sent);
    attempt_->ends_lease = attempt_->ends_lease || request.is_repeated;
    return OnReleased();
  }
  if (is_holding_) judge_.OnLost(*this, *attempt_);
  attempt_.reset();
}

// A door that has not heard of the hang-up may yet free whatever the lease holds.
void DoorClient::OnReleased() {
  judge_.OnReleased(*attempt_, cluster().now());
  is_done_ = is_winding_down_;
  const std::optional<SocketId> earlier = std::exchange(given_up_release_, std::nullopt);
  const bool is_alone = !earlier || wires_.Find(*earlier)->is_over;
  if (!Has(DoorStep::kOpen) || attempt_->ends_lease || !is_alone || is_done_)
    return attempt_.reset();
  attempt_ = {.name = attempt_->name, .ttl = attempt_->ttl, .lease = attempt_->lease};
  is_holding_ = false;
  until_ = lease_until_;
}

void DoorClient::OnYes(Instant now, const Request& request, const DoorAnswer& answer) {
  if (!answer.lease.empty()) attempt_->lease = answer.lease;
  if (answer.token != lockservice::Token{}) {
    attempt_->token = answer.token;
    judge_.OnToken(*attempt_);
  }
  is_holding_ = is_holding_ || IsTake(request.step) || request.step == DoorStep::kAskToken;
  if (!answer.trust || request.clock_epoch != clock_epoch()) return Believe(until_);
  Instant from = request.sent;
  if (request.step == DoorStep::kAskTime) {
    // It may be another's time, unless the client knows that the lock is still its own.
    if (attempt_->lease.empty() && now >= until_) return;
  } else {
    std::erase_if(doubts_, [](const Doubt& doubt) { return doubt.is_outrun; });
    // The time that an answer takes on its way is nobody's promise.
    const Duration on_its_way = cluster().now() - wires_.Find(*request.socket)->last_write;
    if (dialect_.counts_from_answer) from = std::max(from, now - on_its_way - on_its_way / 50);
  }
  Instant until = from + *answer.trust;
  for (const Doubt& doubt : doubts_) until = std::min(until, doubt.earliest_end);
  Believe(std::max(until_, until));
}

void DoorClient::Believe(Instant until) {
  until_ = until;
  if (is_holding_) judge_.OnBelief(*this, *attempt_, std::max(until, Now()));
}

}  // namespace paxos::sim
