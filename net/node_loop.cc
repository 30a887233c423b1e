#include "net/node_loop.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "net/wire/encodings.h"

namespace paxos::net {
namespace {

constexpr Duration kDismissAgainAfter = std::chrono::seconds{1};

// "a (node 1) at 10.0.0.1:7101, d (node 4) at 10.0.0.4:7101 as learner"
std::string ListOf(const Configuration& configuration) {
  std::string list;
  for (const MemberInfo& member : configuration.members) {
    list += (list.empty() ? "" : ", ") + TitleOf(member);
    if (!member.peer_address.empty()) list += " at " + member.peer_address;
    if (member.priority != 0) list += " with priority " + std::to_string(member.priority);
    if (member.role == MemberRole::kLearner) list += " as learner";
    if (member.role == MemberRole::kReadReplica) list += " as read replica";
    if (member.role == MemberRole::kLeaving) list += " is leaving";
  }
  return list;
}

// For an owner who listens to nothing: without this, the loop would end without a word.
void PrintWhyItStops(const Node& node, const std::string& why) {
  std::fprintf(stderr, "quorate: node %s stops its loop: %s\n",
               ShortText(node.replica().options().self).c_str(),
               detail::WithoutControls(why).c_str());
}

std::string AdviceOnBeingCastOut(const Status& why) {
  if (why.code() == ErrorCode::kDamaged)
    return "Do not start this disk again: replace the node by a new member (Node::ChangeMembers)";
  if (why.code() == ErrorCode::kConflict) return "Run only one process for each node";
  return "Start it with the cluster id, the founders and the addresses that its peers have";
}

}  // namespace

std::string detail::WithoutControls(std::string line) {
  std::ranges::replace_if(
      line, [](unsigned char byte) { return byte < ' ' || byte == 0x7f; }, '?');
  return EscapeControls(line);
}

NodeLoop::NodeLoop(Runtime& runtime, TcpTransport& transport, Node& node)
    : runtime_(runtime), transport_(transport), node_(node), requests_(node), dismissal_(runtime) {
  runtime_.AddTurnHandler(*this);
  runtime_.AddTurnHandler(after_turn_);
}

NodeLoop::~NodeLoop() {
  runtime_.RemoveTurnHandler(after_turn_);
  runtime_.RemoveTurnHandler(*this);
}

Status NodeLoop::Start() {
  if (Status started = node_.Start(Now()); !started.ok()) return started;
  return OpenNetwork();
}

Status NodeLoop::OpenNetwork() {
  FollowMembers();
  Status started = transport_.Start(*this);
  is_started_ = started.ok();
  if (is_started_) FollowInstance();
  return started;
}

void NodeLoop::WhenCastOut(std::function<void(const Status&)> function) {
  when_cast_out_ = std::move(function);
}

void NodeLoop::WhenRemoved(std::function<void()> function) { when_removed_ = std::move(function); }

void NodeLoop::WhenLogging(std::function<void(const std::string&)> function) {
  when_logging_ = std::move(function);
}

void NodeLoop::WhenWarning(std::function<void(const std::string&)> function) {
  when_warning_ = std::move(function);
}

void NodeLoop::NameNodes(std::function<std::string(NodeId)> function) {
  name_of_ = std::move(function);
}

Instant NodeLoop::OnTurn(Instant now) {
  if (!is_started_) return kNever;
  if (node_.next_wakeup() <= now) node_.OnTime(now);
  node_.Drain(now);
  return node_.failed() ? kNever : node_.next_wakeup();
}

// The clock may have gained a second that never was: log time must not [T1], nor a read lease [L1].
void NodeLoop::OnResume(Instant now) {
  if (!is_started_) return;
  if (node_.replica().IsLeading()) Log("the machine was suspended: leading ends");
  node_.OnResume(now);
}

// ---- members --------------------------------------------------------------------------------

void NodeLoop::ChangeMembers(MemberChange change, OnChangeDone on_done,
                             OnChangeProgress on_progress) {
  requests_.ChangeMembers(std::move(change), std::move(on_done), std::move(on_progress));
  runtime_.Post([] {});  // for one more turn
}

void NodeLoop::HandOver(NodeId to, OnChangeDone on_done) {
  requests_.HandOver(to, std::move(on_done));
  runtime_.Post([] {});
}

Instant NodeLoop::TendMembers(Instant now) {
  if (!is_started_) return kNever;
  if (node_.replica().configurations().newest().version != members_.version) {
    FollowMembers();
    Log("members, version " + std::to_string(members_.version) + ": " + ListOf(members_));
    dismissal_.SetAfter(kDismissAgainAfter, [this] { DismissGuests(); });
  }
  FollowInstance();
  if (node_.replica().IsRecovering()) {  // [N2] its election time-outs bring about turns
    for (const NodeId peer : transport_.StartingPeers()) node_.OnPeerStarting(now, peer);
  }
  const Instant next = requests_.Ask(now);
  if (node_.replica().is_removed() && !std::exchange(has_left_, true)) Leave();
  return next;
}

void NodeLoop::FollowInstance() {
  if (has_instance_ || node_.replica().instance() == InstanceId{}) return;
  has_instance_ = true;
  transport_.OnOwnInstance();
}

void NodeLoop::FollowMembers() {
  members_ = node_.replica().KnownMembers();
  if (Understood().core < kMembersLevel) return;
  const Roster roster = RosterOf(node_.replica(), transport_.given_addresses());
  for (const auto& [id, entry] : roster.peers) {
    if (entry.bad_address.ok()) continue;
    Warn(NameOf(id) +
         " cannot be dialed until its peer address is changed: " + entry.bad_address.message());
  }
  transport_.SetPeers(roster);
}

// A node is told of its removal when its link comes up. A full queue may drop that, and a learner
// never speaks first, so it is told again for as long as it keeps the link.
void NodeLoop::DismissGuests() {
  for (const NodeId guest : transport_.Guests()) {
    if (!node_.replica().configurations().WasRemoved(guest)) continue;
    node_.OnLinkUp(Now(), guest);
    dismissal_.SetAfter(kDismissAgainAfter, [this] { DismissGuests(); });
  }
}

void NodeLoop::Leave() {
  Log("the cluster has removed this node");
  if (when_removed_) return when_removed_();
  if (!when_logging_) {
    PrintWhyItStops(node_,
                    "the cluster has removed it. Do not start it again; its machine can join with "
                    "a new id and a new disk. To handle this yourself, call NodeLoop::WhenRemoved");
  }
  runtime_.Stop();
}

// ---- what the transport tells and asks ------------------------------------------------------

// [L1] A Prepare must not find a grant over because of time that a suspend has made up.
void NodeLoop::OnEnvelope(const Envelope& envelope) {
  node_.Receive(runtime_.NowForInput(), envelope);
}

void NodeLoop::OnLinkUp(NodeId peer) {
  Log("link to " + NameOf(peer) + " is up");
  node_.OnLinkUp(Now(), peer);
}

// OnUnreachable says why, unless another connection takes its place.
void NodeLoop::OnLinkDown(NodeId peer) { node_.OnLinkDown(Now(), peer); }

void NodeLoop::OnPings(NodeId peer, paxos::detail::Pings pings) {
  node_.OnPings(Now(), peer, pings);
}

GenesisDigest NodeLoop::Genesis() const {
  const ReplicaOptions& options = node_.replica().options();
  return GenesisOf(options.alpha, options.membership);
}

paxos::detail::Instance NodeLoop::OwnInstance() const {
  return paxos::detail::InstanceToTell(node_.replica().options(), node_.replica().learner());
}

void NodeLoop::OnOtherInstance(NodeId peer) { node_.OnStranger(Now(), peer); }

Levels NodeLoop::Understood() const { return node_.replica().options().announced_levels(); }

Levels NodeLoop::Required() const { return node_.replica().upgrade().required(); }

Levels NodeLoop::Floor() const { return node_.replica().options().floor; }

void NodeLoop::OnPeerLevels(NodeId peer, const Levels& levels) { node_.OnPeerLevels(peer, levels); }

void NodeLoop::OnPeerVersion(std::uint64_t version) { node_.OnPeerVersion(version); }

PersistSeq NodeLoop::Durable() const { return node_.durable(); }

Slot NodeLoop::ChosenPrefix() const { return node_.replica().learner().prefix(); }

PersistSeq NodeLoop::Remembered(NodeId peer) const {
  return node_.replica().RememberedDurable(peer);
}

void NodeLoop::OnHelloRefused(NodeId peer, const Status& why) {
  Warn("no link to " + NameOf(peer) + ": " + why.ToString());
}

void NodeLoop::OnUnreachable(NodeId peer, const Status& why) {
  Warn("no link to " + NameOf(peer) + ": " + why.message());
}

void NodeLoop::OnStranger(const std::string& remote, const Status& why) {
  Warn("refused a connection from " + remote + " to the peers' port: " + why.ToString());
}

void NodeLoop::OnCastOut(const Status& why) {
  if (node_.replica().is_removed()) return;  // which says more
  Log("this node cannot take part: " + why.ToString());
  if (when_cast_out_) return when_cast_out_(why);
  if (!when_logging_) {
    PrintWhyItStops(node_, "it cannot take part: " + why.ToString() + ". " +
                               AdviceOnBeingCastOut(why) +
                               ". To handle this yourself, call NodeLoop::WhenCastOut");
  }
  runtime_.Stop();
}

void NodeLoop::Log(const std::string& line) {
  if (when_logging_) when_logging_(detail::WithoutControls(line));
}

void NodeLoop::Warn(const std::string& line) {
  if (!when_warning_) return Log(line);
  when_warning_(detail::WithoutControls(line));
}

std::string NodeLoop::NameOf(NodeId node) const {
  if (name_of_) return name_of_(node);
  const MemberInfo* member = members_.Find(node);
  return member != nullptr ? TitleOf(*member) : "node " + ShortText(node);
}

}  // namespace paxos::net
