#include "lockservice/doors/http/server/buffers.h"

#include <algorithm>
#include <utility>

namespace lockservice::doors::http {

Buffers::Buffers(Budget& budget, const HttpLimits& limits, Schedule& schedule)
    : budget_(budget), own_bytes_(limits.own_bytes), schedule_(schedule) {
  budget.SetLimit(limits.shared_bytes_max);
}

Buffers::Account::Account(Buffers& buffers, const std::string& remote)
    : buffers_(buffers), share_(buffers.budget_, PayerOf({.remote = remote})) {}

void Buffers::Account::ChargeTo(const Caller& caller) {
  if (PayerOf(caller) != share_.payer())
    share_ = {buffers_.budget_, PayerOf(caller), share_.amount()};
}

// A connection whose unread responses take half of the budget gets no more.
bool Buffers::Account::HasRoomFor(std::size_t bytes) const {
  const std::size_t wanted = bytes - std::min(bytes, buffers_.own_bytes_);
  if (wanted <= share_.amount()) return true;
  return unsent_ <= buffers_.budget_.limit() / 2 && share_.HasRoomFor(wanted - share_.amount());
}

void Buffers::Account::Book(std::size_t bytes, std::size_t unsent) {
  const std::size_t wanted = bytes - std::min(bytes, buffers_.own_bytes_);
  if (wanted < share_.amount() || unsent < unsent_) buffers_.LookSoon();
  share_.Resize(wanted);
  unsent_ = unsent;
}

// ---- long answers ---------------------------------------------------------------------------

// The longest answer takes about half of the budget. A small one need not wait for so much, which
// slow readers at its own address could deny it.
bool Buffers::Account::HasRoomForLongAnswer() const {
  const Budget& budget = buffers_.budget_;
  const bool is_modest = share_.of_payer() <= budget.limit() / 16 ||
                         waiting_.begin()->second.cost <= budget.limit() / 64;
  return unsent_ <= budget.limit() / 64 &&
         (is_modest ? share_.HasRoomFor(0) : budget.used() <= budget.limit() / 2);
}

auto Buffers::Account::WhenRoomForLongAnswer(std::size_t cost, std::function<void()> then)
    -> Ticket {
  if (waiting_.empty()) place_ = buffers_.line_.insert(buffers_.line_.end(), this);
  waiting_.emplace(++buffers_.last_id_, Waiter{cost, std::move(then)});
  buffers_.LookSoon();
  return {this, Leave{buffers_.last_id_}};
}

void Buffers::Account::Withdraw(std::uint64_t id) {
  if (waiting_.erase(id) > 0 && waiting_.empty()) buffers_.line_.erase(place_);
  if (buffers_.making_ == id) buffers_.making_ = 0;
  buffers_.LookSoon();
}

void Buffers::LookSoon() {
  if (line_.empty() || making_ != 0 || next_look_.is_set()) return;
  next_look_ = schedule_.After({}, [this] { Look(); });
}

void Buffers::Look() {
  const auto next = std::ranges::find_if(line_, &Account::HasRoomForLongAnswer);
  if (next == line_.end()) return;
  Account& account = **next;
  const auto first = account.waiting_.extract(account.waiting_.begin());
  if (account.waiting_.empty())
    line_.erase(next);
  else
    line_.splice(line_.end(), line_, next);
  making_ = first.key();
  first.mapped().then();
}

}  // namespace lockservice::doors::http
