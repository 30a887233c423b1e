#include "lockservice/client/members_io.h"

#include <algorithm>
#include <list>
#include <tuple>
#include <utility>

#include "lockservice/client/members/link_io.h"
#include "lockservice/member_rules.h"
#include "net/clients/server_walk.h"
#include "service/common/shortage.h"

namespace lockservice {
namespace {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Instant;
using paxos::Status;
using paxos::net::Now;

constexpr paxos::Duration kAskingPause = std::chrono::milliseconds{50};

bool IsOfALeader(const MembersResult* result) {
  return result != nullptr && result->members.leader == result->members.node;
}

// One call: it asks all servers that it knows of at once, and keeps to the one that leads.
class LeaderSearch {
 public:
  explicit LeaderSearch(const MembersCall& call)
      : call_(call),
        identity_(call.identity),
        walk_(call.endpoints),
        end_(call.timeout ? Now() + *call.timeout : paxos::kNever) {}

  enum class Whom : std::uint8_t { kFirstToAnswer, kLeaderIfAny, kLeader };
  // A link whose answer is a MembersResult. It lives until the next call.
  paxos::Result<MembersLink*> Find(Whom whom) {
    const Instant give_up = Now() + call_.patience;
    while (true) {
      MembersLink* found = AskAll(whom);
      if (found == nullptr && whom == Whom::kLeaderIfAny) {
        if (!informant_.empty()) found = AskAll(whom);  // with a relay this time
        if (found == nullptr) found = Newest();
      }
      if (found != nullptr) return found;
      if (IsOver()) return Over();
      Status trouble = Trouble();
      if (trouble.code() != ErrorCode::kUnavailable || Now() >= give_up) return trouble;
      Pause();
    }
  }

  paxos::Result<ChangeResult> Repeat(RequestBody request) {
    for (bool has_asked = false; !IsOver(); has_asked = true) {
      const paxos::Result<MembersLink*> leader = Find(Whom::kLeader);
      if (!leader.has_value()) return has_asked ? leader.error() : leader.error().WithoutEffect();
      auto* hand_over = std::get_if<HandOverRequest>(&request);
      if (hand_over != nullptr && hand_over->from == paxos::NodeId{})
        hand_over->from = (*leader)->node();
      if (std::optional<ChangeResult> result = RepeatAt(**leader, request)) return *result;
      const Status& failure = (*leader)->failure();
      if (!failure.ok() && failure.code() != ErrorCode::kUnavailable) return failure;
      Pause();
    }
    return Over();
  }

 private:
  // None: it leads no more, or has failed, or the time is over.
  std::optional<ChangeResult> RepeatAt(MembersLink& leader, const RequestBody& request) {
    while (!IsOver()) {
      leader.Ask(request);
      RunUntil([&] { return leader.is_done(); });
      if (const auto* hint = leader.answer<NotLeader>()) walk_.Learn(hint->address);
      const auto* result = leader.answer<ChangeResult>();
      if (result == nullptr || result->answer.state == paxos::ChangeState::kNotLeader) break;
      if (result->answer.state != paxos::ChangeState::kUnderWay) return *result;
      Learn(result->members);
      if (call_.progress) call_.progress(*result);
      Pause();
    }
    return std::nullopt;
  }

  // Null: all have answered or failed, and none is wanted.
  MembersLink* AskAll(Whom whom) {
    links_.clear();
    walk_.BeginRound();
    while (!IsOver()) {
      while (const std::optional<std::string> endpoint = walk_.Next())
        links_.emplace_back(runtime_, *endpoint, identity_, MembersRequest{},
                            *endpoint == leader_address_ ? informant_ : "");
      const std::ptrdiff_t done = CountDone();
      for (MembersLink& link : links_) {
        const MembersResult* result = ListingOf(link);
        if (result == nullptr) continue;
        if (whom == Whom::kFirstToAnswer) return &link;
        Learn(result->members);
        if (IsOfALeader(result)) return &link;
        NoteLeader(result->members, link.endpoint());
      }
      if (walk_.has_next()) continue;
      if (done == std::ssize(links_)) break;
      RunUntil([&] { return CountDone() > done; });
    }
    return nullptr;
  }

  // An address that a server names, such as 127.0.0.1:7201, may lead to another cluster from here.
  const MembersResult* ListingOf(const MembersLink& link) {
    const auto* result = link.answer<MembersResult>();
    if (result == nullptr) return nullptr;
    if (identity_.cluster == paxos::ClusterId{}) identity_.cluster = result->cluster;
    return result->cluster == identity_.cluster ? result : nullptr;
  }

  MembersLink* Newest() {
    const auto rank = [](const MembersLink& link) {
      const paxos::MembersStatus& members = link.answer<MembersResult>()->members;
      return std::tuple(members.version, members.chosen);
    };
    MembersLink* newest = nullptr;
    for (MembersLink& link : links_) {
      if (ListingOf(link) != nullptr && (newest == nullptr || rank(link) > rank(*newest)))
        newest = &link;
    }
    return newest;
  }

  // Why the last round found nobody. Only kUnavailable may pass by itself.
  Status Trouble() {
    const MembersLink* const newest = Newest();
    const std::optional<paxos::NodeId> leader =
        newest != nullptr ? newest->answer<MembersResult>()->members.leader : std::nullopt;
    ErrorCode code = ErrorCode::kUnavailable;
    for (const MembersLink& link : links_) {
      const Status& failure = link.failure();
      walk_.NoteTrouble(link.endpoint(), failure.ok() ? "it does not lead" : failure.message());
      const bool decides = newest == nullptr || link.node() == leader;
      if (decides && !failure.ok() && code == ErrorCode::kUnavailable) code = failure.code();
    }
    const std::string& troubles = walk_.troubles();
    if (code == ErrorCode::kForeign)
      return Status(code, "upgrade lockd on all servers first (" + troubles + ")")
          .WithReason(ErrorReason::kOldServers);
    if (code != ErrorCode::kUnavailable) return {code, troubles};
    const std::string_view what = newest == nullptr ? "no server answers" : kNoLeaderAnswers;
    return Status(code, std::string(what) + " (" + troubles + ")")
        .WithReason(newest == nullptr ? ErrorReason::kNoAnswer : ErrorReason::kNoLeader);
  }

  void Learn(const paxos::MembersStatus& members) {
    for (const paxos::MemberStatus& each : members.members) walk_.Learn(each.member.client_address);
  }

  // The server that has named the leader may relay to it.
  void NoteLeader(const paxos::MembersStatus& members, const std::string& informant) {
    for (const paxos::MemberStatus& each : members.members) {
      if (each.member.node != members.leader) continue;
      leader_address_ = each.member.client_address;
      informant_ = informant;
    }
  }

  [[nodiscard]] std::ptrdiff_t CountDone() const {
    return std::ranges::count_if(links_, &MembersLink::is_done);
  }
  [[nodiscard]] bool IsOver() const {
    return Now() >= end_ || (call_.is_interrupted && call_.is_interrupted());
  }
  [[nodiscard]] Status Over() const {
    if (Now() >= end_) return {ErrorCode::kTimeout, "timed out"};
    return Status(ErrorCode::kTimeout, "interrupted").WithReason(ErrorReason::kCancelled);
  }
  void RunUntil(const std::function<bool()>& is_there) {
    while (!is_there() && !IsOver()) runtime_.RunUntil(is_there, kAskingPause);
  }
  void Pause() {
    runtime_.RunUntil([] { return false; }, kAskingPause);
  }

  const MembersCall& call_;
  ClientIdentity identity_;
  paxos::net::detail::ServerWalk walk_;
  std::string leader_address_;
  std::string informant_;
  const Instant end_;
  paxos::net::Runtime runtime_;
  std::list<MembersLink> links_;  // in the order of the walk
};

paxos::Result<MembersResult> ListingBy(const MembersCall& call, LeaderSearch::Whom whom) try {
  LeaderSearch search(call);
  const paxos::Result<MembersLink*> link = search.Find(whom);
  if (!link.has_value()) return link.error().WithoutEffect();
  return *(*link)->answer<MembersResult>();
} catch (const std::system_error& error) {
  return paxos::service::detail::StatusOfShortage("ask the cluster", error).WithoutEffect();
}

paxos::Result<ChangeResult> RepeatAtLeader(const MembersCall& call, RequestBody request) try {
  return LeaderSearch(call).Repeat(std::move(request));
} catch (const std::system_error& error) {
  return paxos::service::detail::StatusOfShortage("ask the cluster", error);
}

}  // namespace

paxos::Result<MembersResult> AskMembers(const MembersCall& call) {
  return ListingBy(call, LeaderSearch::Whom::kLeaderIfAny);
}

paxos::Result<MembersResult> AskLeaderForMembers(const MembersCall& call) {
  return ListingBy(call, LeaderSearch::Whom::kLeader);
}

paxos::Result<MembersResult> AskServerForMembers(const MembersCall& call) {
  return ListingBy(call, LeaderSearch::Whom::kFirstToAnswer);
}

paxos::Result<ChangeResult> ChangeMembers(const MembersCall& call,
                                          const paxos::MemberChange& change) {
  if (Status valid = ValidateChange(change); !valid.ok()) return valid.WithoutEffect();
  return RepeatAtLeader(call, ChangeMembersRequest{change});
}

paxos::Result<ChangeResult> HandOver(const MembersCall& call, paxos::NodeId to) {
  return RepeatAtLeader(call, HandOverRequest{to});
}

}  // namespace lockservice
