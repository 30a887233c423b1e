#include "service/group/server_inquiries.h"

#include <string_view>
#include <type_traits>
#include <variant>

#include "net/peers/reach.h"
#include "paxos/status/health.h"
#include "service/group/first_start.h"

namespace paxos::service {
namespace {

// A host that the group does not list may join it, and may learn that a removal is done.
bool IsOpenToAnyHost(std::string_view host, const Inquiry& inquiry, const Replica& replica) {
  const auto* change = std::get_if<MemberChange>(&inquiry);
  if (host.empty() || change == nullptr) return false;
  if (const auto* add = std::get_if<AddMember>(change)) return add->member.name == host;
  const auto* removal = std::get_if<RemoveMember>(change);
  return removal != nullptr && replica.configurations().WasRemoved(removal->node);
}

}  // namespace

void ServerInquiries::Answer(const Asker& asker, const Inquiry& inquiry, bool is_admin) {
  const bool needs_admin = std::holds_alternative<MemberChange>(inquiry) ||
                           std::holds_alternative<HandOverInquiry>(inquiry) ||
                           std::holds_alternative<detail::HoldInquiry>(inquiry) ||
                           std::holds_alternative<detail::KeepInquiry>(inquiry);
  if (needs_admin && !is_admin &&
      !IsOpenToAnyHost(ports_.HostOf(asker.connection), inquiry, node().replica()))
    return dispatcher_.Refuse(asker, {"this takes the certificate of a server, or of user admin",
                                      ErrorReason::kForbidden});
  const auto answer = [&]<class Asked>(const Asked& asked) {
    constexpr bool kIsForMachine = std::is_same_v<Asked, Question> ||
                                   std::is_same_v<Asked, LocalInquiry> ||
                                   std::is_same_v<Asked, ReadEmitted>;
    if constexpr (!kIsForMachine) On(asker, asked);
  };
  std::visit(answer, inquiry);
}

std::string ServerInquiries::EncodedMembers() const {
  MembersReport report{cluster_, node().members(net::Now())};
  for (const NodeId founder : report.members.founders)
    if (node().replica().RememberedDurable(founder) > DurableAtFounding(node().replica()))
      report.heard_of.push_back(founder);
  return Encode(report);
}

std::string ServerInquiries::MembersNews() const {
  return Encode(SessionResponse{RequestId{}, QuestionAnswered{EncodedMembers()}});
}

void ServerInquiries::On(const Asker& asker, const StatusInquiry& /*inquiry*/) {
  dispatcher_.Tell(asker, Encode(StatusReport{shell_.status()}));
}

void ServerInquiries::On(const Asker& asker, const detail::VerdictInquiry& /*inquiry*/) {
  NodeStatus current = shell_.status();
  paxos::detail::AddWait(current, machine_.Complaint(), VerdictCause::kSlowMachine);
  dispatcher_.Tell(asker, paxos::detail::EncodeWithReasons(
                              detail::VerdictReport{{current}, current.verdict, current}));
}

void ServerInquiries::On(const Asker& asker, const OutlineInquiry& /*inquiry*/) {
  dispatcher_.scheduler().Ask(asker, 0,
                              [this](ServiceMachine& /*machine*/, const Levels& /*levels*/) {
                                return QuestionAnswered{Encode(history_.outline())};
                              });
}

void ServerInquiries::On(const Asker& asker, const MembersInquiry& inquiry) {
  const auto look = [this](const Asker& to) { dispatcher_.Tell(to, EncodedMembers()); };
  if (!inquiry.is_linearizable) return look(asker);
  sessions_.Read(net::Now(), asker, look);
}

void ServerInquiries::On(const Asker& asker, const MemberChange& change) {
  const Status reach =
      net::detail::CheckChangeReaches(change, node().replica().KnownMembers().members);
  if (!reach.ok() && !has_own_transport_)
    return Tell(asker, paxos::detail::RefuseChange(reach.message()));
  Tell(asker, sessions_.node().ChangeMembers(net::Now(), change));
}

// A successor that was asked for "anybody else" would hand over as well.
void ServerInquiries::On(const Asker& asker, const HandOverInquiry& inquiry) {
  if (inquiry.to == NodeId{}) return dispatcher_.Refuse(asker, {"name the server that is to lead"});
  Tell(asker, placement_ ? placement_->HandOver(inquiry.to)
                         : sessions_.node().HandOver(net::Now(), inquiry.to));
}

void ServerInquiries::On(const Asker& asker, const detail::ShapesInquiry& /*inquiry*/) {
  sessions_.Read(net::Now(), asker, [this](const Asker& to) {
    dispatcher_.Tell(to, std::string(sessions_.sessions().terms().shapes()));
  });
}

void ServerInquiries::On(const Asker& asker, const detail::HoldInquiry& inquiry) {
  if (!sessions_.IsLeading()) return sessions_.AnswerWhereToAsk(asker);
  Tell(asker, sessions_.terms()->Hold(inquiry.holds));
}

void ServerInquiries::On(const Asker& asker, const detail::KeepInquiry& inquiry) {
  if (inquiry.keeper != node().replica().options().self || inquiry.token == 0)
    return dispatcher_.Refuse(asker, {"another server than the named one is at this address"});
  Tell(asker, sessions_.node().KeepState(net::Now(), inquiry.token));
}

void ServerInquiries::Tell(const Asker& asker, const ChangeAnswer& answer) {
  if (answer.state == ChangeState::kNotLeader) return sessions_.AnswerWhereToAsk(asker);
  dispatcher_.Tell(asker, paxos::detail::EncodeWithReasons(answer));
}

}  // namespace paxos::service
