#include "paxos/session/client/ties.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace paxos::detail {
namespace {

// Of an adopted session only the number is known, so its tie is not sent.
bool SaysAnything(const Tie& tie) { return tie != Tie{tie.session}; }

}  // namespace

void ClientTies::OnConnected() {
  instance_ = {};
  is_due_ = false;
  has_named_sessions_ = false;
}

void ClientTies::OnConfirmed() {
  if (ties_.back().instance == InstanceId{}) ties_.back().instance = instance_;
}

void ClientTies::SendIfDue(std::vector<SessionRequest>& requests) {
  if (!std::exchange(is_due_, false)) return;
  Ties known;
  std::ranges::copy_if(ties_, std::back_inserter(known), SaysAnything);
  has_named_sessions_ = !known.empty();
  requests.push_back({kTieRequest, Question{Encode(known)}});
}

// Another cluster may give the new session the id of an old one. The server must then forget the
// old tie, and the old session's Close would end the new session.
std::set<SessionId> ClientTies::Begin(Tie newest, std::set<SessionId> closing) {
  if (!newest.nonce) {
    const auto earlier = std::ranges::find(ties_, newest.session, &Tie::session);
    if (earlier != ties_.end()) newest = *earlier;
    closing.erase(newest.session);
  }
  std::erase_if(ties_, [&](const Tie& tie) {
    return tie.session == newest.session || !closing.contains(tie.session);
  });
  if (std::cmp_greater_equal(std::ranges::count_if(ties_, SaysAnything), kTiesMax))
    ties_.erase(std::ranges::find_if(ties_, SaysAnything));
  for (const Tie& kept : ties_) closing.erase(kept.session);
  ties_.push_back(newest);
  is_due_ = has_named_sessions_;
  return closing;
}

}  // namespace paxos::detail
