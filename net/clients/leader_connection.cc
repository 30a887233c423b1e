#include "net/clients/leader_connection.h"

#include <utility>

namespace paxos::net::detail {
namespace {

using paxos::detail::LeaderNews;

// A dial that takes longer may be to a leader that has frozen.
constexpr Duration kDialPatience = std::chrono::milliseconds{250};
constexpr Duration kBetweenRedialsMin = std::chrono::milliseconds{100};

}  // namespace

LeaderConnection::LeaderConnection(Runtime& runtime, SessionClient& client, ClientAccess access,
                                   ServerConnectionEvents& events)
    : runtime_(runtime),
      client_(client),
      access_(WithRedials(std::move(access))),
      events_(events) {}

// The channels of a trunk would all lead to the same host.
ClientAccess LeaderConnection::WithRedials(ClientAccess access) const {
  access.protocol_at = [this, given = std::move(access.protocol_at)](const std::string& endpoint) {
    ClientProtocol protocol = given(endpoint);
    if (protocol.trunks == nullptr && client_.link().IsWorthRedials(endpoint))
      protocol.redial_after = server_ ? kBetweenRedialsMin + paths_.connect_time() : kDialPatience;
    return protocol;
  };
  return access;
}

// ---- the connection -------------------------------------------------------------------------

void LeaderConnection::Open(const Connect& wish) {
  wish_ = wish;
  dials_since_ = Now();
  const std::string lookout = lookout_ != nullptr ? lookout_->WhoNames(wish.endpoint) : "";
  const bool follows_hint = client_.link().follows_hint();
  if (!lookout.empty() && !follows_hint) informant_ = lookout;
  if (!lookout.empty() && lookout == wish.endpoint)
    lookout_->Leave();  // a new leader needs its places for clients
  const bool may_be_relayed = (follows_hint || !lookout.empty()) && informant_ != wish.endpoint;
  paths_.Open(wish.endpoint, may_be_relayed ? informant_ : "");
  if (may_be_relayed && wish.endpoint == silent_ && dials_since_) paths_.HurryRelay(informant_);
}

void LeaderConnection::Close() {
  if (is_connected() && silence_.is_probing()) silent_ = wish_.endpoint;
  paths_.Close();
  dials_since_.reset();
}

Status LeaderConnection::OnConnected(Connection& connection, const Hello& theirs) {
  dials_since_.reset();
  silence_ = SilenceWatch(paths_.connect_time());
  if (server_ && server_->cluster != theirs.cluster) known_ = {};
  server_ = theirs;
  if (wish_.endpoint == silent_ && !paths_.is_relayed()) silent_.clear();
  if (paths_.is_relayed())
    client_.OnRelayedBy(wish_.link, informant_);
  else
    informant_ = wish_.endpoint;
  if (lookout_ != nullptr) lookout_->Reconsider();
  return events_.OnConnected(connection, theirs);
}

void LeaderConnection::OnNotConnected(const Status& why) {
  dials_since_.reset();
  events_.OnNotConnected(why);
}

Status LeaderConnection::OnFrame(const Frame& frame) {
  if (frame.type == FrameType::kLeaderNews) return OnProbeAnswered(frame.payload);
  silence_.OnResponse();
  return events_.OnFrame(frame);
}

// ---- silence --------------------------------------------------------------------------------

Instant LeaderConnection::EndTurn(Instant now) {
  const SilenceWatch::Advice advice = Advise(now);
  if (advice.leaves) {
    client_.OnSilent(now, wish_.link);
    return now;
  }
  if (advice.probes) {
    paths_.Send(FrameType::kLeaderNews, 0, kNoPayload);
    if (lookout_ != nullptr) lookout_->Check();
  }
  if (advice.looks_out && !client_.link().has_home())
    LookOut();
  else if (lookout_ != nullptr)
    lookout_->Spare();
  return advice.next;
}

SilenceWatch::Advice LeaderConnection::Advise(Instant now) {
  paxos::detail::Expectation expected = client_.Expect();
  if (is_connected()) {
    const bool is_at_follower = known_.leader != NodeId{} && known_.leader != server_->node;
    if (is_at_follower && !expected.needs_leader) expected.waits = false;  // no news would move it
    return silence_.Advise(now, expected);
  }
  if (!dials_since_) return {};
  const Instant due = *dials_since_ + kDialPatience;
  return {.looks_out = now >= due, .next = now >= due ? kNever : due};
}

// The probe came behind all requests, so they have arrived. A leader answers each, and one that has
// lost its quorum steps down and says so. To send them again would only add to its load.
Status LeaderConnection::OnProbeAnswered(std::string_view payload) {
  const auto news = Decode<LeaderNews>(payload);
  if (!news) return news.error().Annotate("news of the leader");
  silence_.OnProbeAnswered();
  if (news->leader != server_->node) return Status::Ok();
  client_.OnLeaderAlive(Now(), wish_.link);
  if (!IsOutdated(*news)) known_ = *news;
  return Status::Ok();
}

// ---- news -----------------------------------------------------------------------------------

void LeaderConnection::LookOut() {
  if (lookout_ == nullptr) {
    lookout_ = std::make_unique<Lookout>(
        runtime_, access_,
        Lookout::Events{[this] { return client_.link().OtherServers(); },
                        std::bind_front(&LeaderConnection::IsOfUseAsLookout, this),
                        std::bind_front(&LeaderConnection::OnNews, this)});
  }
  lookout_->Want(std::max(kDialPatience, 2 * silence_.step()));
}

bool LeaderConnection::IsOfUseAsLookout(const Hello& other) const {
  if (!server_) return true;
  return other.cluster == server_->cluster && (!is_connected() || other.node != server_->node);
}

// A server may lag, or hear only a former leader. The ballot need not rise with a new leader, since
// a follower that has missed the campaign has promised nothing in it.
bool LeaderConnection::IsOutdated(const LeaderNews& news) const {
  return news.ballot < known_.ballot &&
         !paxos::detail::AreOtherInstances(news.instance, known_.instance);
}

// A client without a session may be reading at a follower on purpose, and goes only if its own
// server has lost the lead.
void LeaderConnection::OnNews(const LeaderNews& news, const std::string& from) {
  if (paxos::detail::AreOtherInstances(news.instance, client_.instance())) return;
  if (IsOutdated(news) || (news == known_ && is_connected())) return;
  const NodeId own = is_connected() ? server_->node : NodeId{};
  const bool has_led = std::exchange(known_, news).leader == own && is_connected();
  if (news.leader == own || news.address.empty()) return;
  if (dials_since_ && news.address == wish_.endpoint && from != wish_.endpoint) {
    informant_ = from;
    return paths_.HurryRelay(from);
  }
  if (!has_led && !client_.Expect().needs_leader) return;
  if (client_.OnNewLeader(Now(), news.address)) informant_ = from;
}

}  // namespace paxos::net::detail
