#include "service/group/lead_placement.h"

#include <utility>

#include "paxos/status/health.h"
#include "service/client/inquiries.h"
#include "service/group/hosted_group.h"
#include "service/group/protection.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kProbePatience = std::chrono::seconds{2};
constexpr Duration kProbeValidity = std::chrono::seconds{1};
constexpr Duration kBetweenAddressChecks = std::chrono::seconds{10};
constexpr Duration kBetweenShuns = std::chrono::milliseconds{250};

// Only an operator may choose a successor whose verdict has a reason. That could be a warning about
// its own address, and it would then hand the lead straight back. All may warn of certificates.
bool IsFitToLead(ServerVerdict verdict) {
  const std::size_t harmless = verdict.causes.erase(VerdictCause::kCertificateExpiry) +
                               verdict.causes.erase(VerdictCause::kCertificateFiles);
  return verdict.is_ready && (verdict.reason.empty() || (harmless > 0 && verdict.causes.empty()));
}

}  // namespace

MemberProbe::MemberProbe(net::Runtime& runtime, ClientOptions options)
    : runtime_(runtime), options_(std::move(options)) {
  options_.timeout = kProbePatience;
}

void MemberProbe::Ask(const MemberInfo& member, Callback<NodeStatus> then) {
  Drop();
  options_.servers = member.client_address;
  auto caller = Caller::Make(runtime_, options_);
  if (!caller) return then(caller.error());
  caller_ = *std::move(caller);
  caller_->KeepToGivenServers();
  AskForStatus(
      *caller_, [this, node = member.node, then = std::move(then)](Result<NodeStatus> status) {
        if (status && status->node != node)
          status = Status(ErrorCode::kForeign, "another server answers");
        answer_.SetAfter(Duration{}, [this, then, status] {  // a Caller cannot go in its own turn
          caller_.reset();
          then(status);
        });
      });
}

void MemberProbe::Drop() {
  answer_.Cancel();
  caller_.reset();
}

LeadPlacement::LeadPlacement(net::Runtime& runtime, SessionServer& sessions,
                             const LaunchOptions& options)
    : sessions_(sessions),
      host_address_(options.hosted->ports.known_as.client_address),
      log_(options.log),
      of_successor_(runtime, OwnClientOptions(options)),
      of_self_(runtime, OwnClientOptions(options)),
      next_check_(runtime),
      next_shun_(runtime) {}

void LeadPlacement::Offer(NodeId to) { PassOn(to, "to spread the leaders"); }

ChangeAnswer LeadPlacement::HandOver(NodeId to) {
  const Instant now = net::Now();
  if (!sessions_.IsLeading()) {
    const ChangeAnswer answer = sessions_.node().HandOver(now, to);
    return answer.state == ChangeState::kDone ? ChangeAnswer{ChangeState::kNotLeader} : answer;
  }
  const Configuration members = replica().KnownMembers();
  if (to == replica().options().self) {
    chosen_ballot_ = replica().proposer().leading()->ballot;
    chosen_until_ = now + kChosenLeadTime;
  } else if (const MemberInfo* successor = members.Find(to); members.IsVoter(to)) {
    if (probed_.node != to || now >= probed_.until) {
      Probe(*successor, [] {});
      return {ChangeState::kUnderWay, "asking " + TitleOf(*successor) + " whether it can serve"};
    }
    if (!probed_.obstacle.empty()) {
      return paxos::detail::RefuseChange(
          TitleOf(*successor) + " is down or behind, as its clients see it: " + probed_.obstacle,
          ErrorReason::kMembersNotReady);
    }
  }
  return sessions_.node().HandOver(now, to);
}

bool LeadPlacement::IsChosen() const {
  return sessions_.IsLeading() && replica().proposer().leading()->ballot == chosen_ballot_ &&
         net::Now() < chosen_until_;
}

void LeadPlacement::Probe(const MemberInfo& successor, std::function<void()> if_able) {
  if (of_successor_.is_busy()) return;
  of_successor_.Ask(successor, [this, node = successor.node,
                                if_able = std::move(if_able)](const Result<NodeStatus>& status) {
    if (!status && warned_of_.insert(node).second)
      log_(Severity::kWarning, "a member gets no lead, since it does not answer its clients: " +
                                   net::detail::WithoutControls(status.error().message()));
    if (status) warned_of_.erase(node);
    probed_ = {node, net::Now() + kProbeValidity, status ? "" : status.error().message()};
    if (status && IsFitToLead(status->verdict)) if_able();
  });
}

void LeadPlacement::PassOn(NodeId to, const char* why) {
  if (!sessions_.IsLeading()) return;
  const Configuration members = replica().KnownMembers();
  const MemberInfo* const successor = members.Find(to);
  if (successor == nullptr) return;
  Probe(*successor, [this, to, why, asked = net::Now()] {
    if (!sessions_.IsLeading() || IsChosen()) return;
    // Behind a long queue, the handover would time out and leave the group without a leader.
    if (wrong_address_.empty() && replica().election().pings().IsCrowded(to) &&
        net::Now() - asked > replica().options().election_timeout_min)
      return;
    if (!wrong_address_.empty() && YieldsPriorityTo(to)) return;
    const ChangeAnswer answer = sessions_.node().HandOver(net::Now(), to);
    if (answer.state == ChangeState::kUnderWay)
      log_(Severity::kInfo,
           std::string("handing over ") + why + ": " + net::detail::WithoutControls(answer.text));
  });
}

// The core would refuse the handover, and the group would stay without a leader that clients reach.
bool LeadPlacement::YieldsPriorityTo(NodeId successor) {
  const Configuration members = replica().KnownMembers();
  const MemberInfo* const self = members.Find(replica().options().self);
  const MemberInfo* const other = members.Find(successor);
  if (self == nullptr || other == nullptr || self->priority <= other->priority) return false;
  log_(Severity::kWarning, "clients do not reach this server, so it lowers its priority from " +
                               std::to_string(self->priority) + " to " +
                               std::to_string(other->priority) +
                               ". Raise it again once its address is right");
  static_cast<void>(sessions_.node().ChangeMembers(
      net::Now(), UpdateMember{.node = self->node, .priority = other->priority}));
  return true;
}

// Another address may lead here all the same, as another name of the machine does.
void LeadPlacement::CheckOwnAddress() {
  const Configuration members = replica().KnownMembers();
  const MemberInfo* const self = members.Find(replica().options().self);
  if (self != nullptr &&
      std::exchange(listed_address_, self->client_address) != self->client_address)
    chosen_until_ = {};
  if (self == nullptr || self->client_address == host_address_) {
    of_self_.Drop();
    return wrong_address_.clear();
  }
  next_check_.SetAfter(kBetweenAddressChecks, [this] { CheckOwnAddress(); });
  of_self_.Ask(*self, [this, address = self->client_address](const Result<NodeStatus>& status) {
    wrong_address_ = status ? "" : address;
    ShunLead();
  });
}

// The successor is drawn, since clients may not reach some of the others either.
void LeadPlacement::ShunLead() {
  if (wrong_address_.empty()) return;
  next_shun_.SetAfter(kBetweenShuns, [this] { ShunLead(); });
  if (!sessions_.IsLeading() || IsChosen()) return;
  MembersStatus all = sessions_.node().members(net::Now());
  std::erase_if(all.members, [&](const MemberStatus& each) {
    return each.member.node == all.node || each.member.role != MemberRole::kVoter || !each.health ||
           !each.health->is_ready;
  });
  if (all.members.empty()) return;
  PassOn(all.members[net::DrawFromSystem() % all.members.size()].member.node,
         "since clients do not reach this server");
}

void LeadPlacement::AddWarning(NodeStatus& status) const {
  if (wrong_address_.empty()) return;
  paxos::detail::AddWarning(
      status, VerdictCause::kWrongAddress,
      "clients look for this server at " + wrong_address_ + ", but its host is at " + host_address_,
      "Give the host its old addresses, or tell the groups the new ones by `quoratectl repair`");
}

}  // namespace paxos::service::detail
