#include "lockservice/lockctl/members/changing.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <utility>
#include <variant>

#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/members/report.h"
#include "lockservice/lockctl/members/roster.h"
#include "lockservice/lockctl/signals.h"
#include "lockservice/server/log_share.h"

namespace lockservice {
namespace {

using paxos::ErrorCode;
using paxos::MemberRole;
using paxos::MembersStatus;
using paxos::MemberStatus;
using std::chrono::steady_clock;

volatile std::sig_atomic_t signal_during_change = 0;

void NoteSignalsDuringChange() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    if (!IsIgnored(number)) std::signal(number, [](int which) { signal_during_change = which; });
  }
}

// Whether the leader's log has the change, so that it goes on whoever asks.
struct ShowsChange {
  const MembersStatus& listing;

  bool operator()(const paxos::AddMember& add) const {
    const MemberStatus* found = FindMember(listing, add.member.node);
    return found != nullptr && (found->member.role != MemberRole::kReadReplica ||
                                add.member.role == MemberRole::kReadReplica);
  }
  bool operator()(const paxos::RemoveMember& remove) const {
    const MemberStatus* found = FindMember(listing, remove.node);
    return found == nullptr || found->member.role == MemberRole::kLeaving;
  }
  bool operator()(const paxos::UpdateMember& update) const {
    const MemberStatus* found = FindMember(listing, update.node);
    if (found == nullptr) return false;
    const paxos::MemberInfo& member = found->member;
    return update.priority.value_or(member.priority) == member.priority &&
           update.peer_address.value_or(member.peer_address) == member.peer_address &&
           update.client_address.value_or(member.client_address) == member.client_address;
  }
};

// How far the learner is, if there is one that has not caught up.
std::string LearnerProgress(const MembersStatus& listing) {
  const auto learner = std::ranges::find(listing.members, MemberRole::kLearner,
                                         [](const MemberStatus& each) { return each.member.role; });
  if (learner == listing.members.end() || (learner->health && learner->health->is_ready)) return "";
  if (!learner->levels)
    return ": the leader is not connected to it; is it running, at " +
           learner->member.peer_address + "?";
  const paxos::Slot chosen = learner->health ? learner->health->chosen : paxos::Slot{};
  const std::string all = ShortText(listing.chosen);
  if (chosen == paxos::Slot{}) return ": it is fetching the state, up to slot " + all;
  const std::uint64_t of = std::max(chosen, listing.chosen).value();
  return ": at slot " + ShortText(chosen) + " of " + all + " (" +
         std::to_string(PercentOf(chosen.value(), of)) + " %)";
}

// Says each new step at once, and the learner's figures once a second.
class ChangeProgress {
 public:
  void Show(const ChangeResult& result) {
    const auto now = steady_clock::now();
    const std::string& step = result.answer.text;
    if (step != step_) {
      step_ = line_ = step;
      next_ = now + std::chrono::milliseconds{500};
      return Say(step);
    }
    const std::string line = step + LearnerProgress(result.members);
    if (now < next_ || line == line_ || line == step) return;
    line_ = line;
    next_ = now + std::chrono::seconds{1};
    Say(line);
  }

 private:
  std::string step_;
  std::string line_;
  steady_clock::time_point next_{};
};

// A reason is given for what passes when a server comes back or a change ends.
ExitCode ExitCodeOfRefusedChange(const paxos::ChangeAnswer& answer) {
  const bool is_for_good = paxos::ReasonOf(answer) == paxos::ErrorReason::kUnspecified;
  return is_for_good ? ExitCode::kConfig : ExitCode::kTryLater;
}

class ChangeWait {
 public:
  // `change` is null for a handover.
  ChangeWait(const Changing& changing, const paxos::MemberChange* change)
      : changing_(changing),
        change_(change),
        call_(MembersCallFor(changing.settings, changing.before.cluster)) {
    NoteSignalsDuringChange();
    for (const MemberStatus& each : changing.before.members.members)
      Add(each.member.client_address);
    call_.is_interrupted = [this] { return signal_during_change != 0 || IsTimeOver(); };
    call_.progress = [this](const ChangeResult& result) {
      progress_.Show(result);
      has_begun_ |= change_ == nullptr || std::visit(ShowsChange{result.members}, *change_);
    };
  }
  ChangeWait(const ChangeWait&) = delete;
  ChangeWait& operator=(const ChangeWait&) = delete;

  [[nodiscard]] const MembersCall& call() const { return call_; }

  [[nodiscard]] int End(const paxos::Result<ChangeResult>& result,
                        const std::string& outcome) const {
    if (!result.has_value()) return GiveUp(result.error());
    if (result->answer.state == paxos::ChangeState::kRefused)
      return Fail(ExitCodeOfRefusedChange(result->answer), "refused: " + result->answer.text);
    const MembersResult after{changing_.before.cluster, Settled(call_, result->members)};
    if (change_ != nullptr) WarnOfEvenVoters(after.members);
    return PrintOutcome(changing_.settings, MembersToJson(after),
                        Printable(outcome) + MembersSummary(after.members));
  }

 private:
  // The endpoints of the settings may all be of servers that this change removes.
  void Add(const std::string& endpoint) {
    if (!endpoint.empty() && std::ranges::find(call_.endpoints, endpoint) == call_.endpoints.end())
      call_.endpoints.push_back(endpoint);
  }

  // Also with -w 0, the change gets the time to begin.
  [[nodiscard]] bool IsTimeOver() const {
    if (!changing_.wait) return false;
    const auto to_begin =
        std::max({*changing_.wait, call_.patience, std::chrono::milliseconds{1000}});
    const auto limit = has_begun_ ? *changing_.wait : to_begin;
    return std::chrono::floor<std::chrono::milliseconds>(steady_clock::now() - start_) >= limit;
  }

  [[nodiscard]] int GiveUp(const paxos::Status& why) const {
    if (why.code() == ErrorCode::kTimeout) {
      Say((signal_during_change != 0 ? "interrupted: " : "-w is over: ") + WhatGoesOn());
      return signal_during_change != 0 ? 128 + signal_during_change
                                       : static_cast<int>(ExitCode::kTryLater);
    }
    const int exit_code = FailToAsk(why);
    if (has_begun_ || why.code() == ErrorCode::kUnavailable) Say(WhatGoesOn());
    return exit_code;
  }

  [[nodiscard]] std::string WhatGoesOn() const {
    if (change_ == nullptr) return "the lead may still pass; `lockctl leader` says who has it";
    if (!has_begun_)
      return "the change may or may not have begun; see `lockctl member ls`, or repeat the command";
    const std::string goes_on =
        "the change goes on in the cluster; watch it with `lockctl member ls`";
    if (const auto* add = std::get_if<paxos::AddMember>(change_)) {
      const MemberStatus* before = FindMember(changing_.before.members, add->member.node);
      if (add->member.role == MemberRole::kReadReplica ||
          (before != nullptr && before->member.role == MemberRole::kReadReplica))
        return goes_on + ". `lockctl member remove` removes that server";
      return goes_on + ". Until the new server votes, `lockctl member remove " +
             ShortText(add->member.node) + "` takes the change back";
    }
    if (std::holds_alternative<paxos::RemoveMember>(*change_))
      return goes_on + ". It cannot be taken back, but the server can join again with `lockd join`";
    return goes_on + ". `lockctl member set` with the old values takes it back";
  }

  const Changing& changing_;
  const paxos::MemberChange* change_;
  MembersCall call_;
  ChangeProgress progress_;
  const steady_clock::time_point start_ = steady_clock::now();
  bool has_begun_ = false;
};

}  // namespace

int CarryOutChange(const Changing& changing, const paxos::MemberChange& change,
                   const std::string& outcome) {
  ChangeWait wait(changing, &change);
  return wait.End(ChangeMembers(wait.call(), change), outcome + ": ");
}

int CarryOutHandover(const Changing& changing, paxos::NodeId to) {
  ChangeWait wait(changing, nullptr);
  return wait.End(HandOver(wait.call(), to), "");
}

}  // namespace lockservice
