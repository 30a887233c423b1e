#include "lockservice/doors/kit/budget.h"

#include <algorithm>

namespace lockservice::doors {

std::string_view PayerOf(const Caller& caller) {
  if (!caller.user.empty()) return caller.user;
  return std::string_view(caller.remote).substr(0, caller.remote.rfind(':'));
}

Budget::Share::Share(Budget& budget, std::string_view payer, std::size_t amount)
    : budget_(&budget), payer_(budget.payers_.find(payer)) {
  if (payer_ == budget.payers_.end()) payer_ = budget.payers_.emplace(payer, Held{}).first;
  ++payer_->second.shares;
  Resize(amount);
}

Budget::Share& Budget::Share::operator=(Share&& other) noexcept {
  std::swap(budget_, other.budget_);
  std::swap(payer_, other.payer_);
  std::swap(amount_, other.amount_);
  return *this;
}

Budget::Share::~Share() {
  if (budget_ == nullptr) return;
  Resize(0);
  if (--payer_->second.shares == 0) budget_->payers_.erase(payer_);
}

bool Budget::Share::HasRoomFor(std::size_t more) const {
  const std::size_t limit = budget_->limit_;
  const bool is_modest = of_payer() + more <= limit / 8;
  return budget_->used_ + more <= limit + (is_modest ? limit / 4 : 0);
}

void Budget::Share::Resize(std::size_t amount) {
  const std::size_t before = std::exchange(amount_, amount);
  budget_->used_ = budget_->used_ - before + amount;
  payer_->second.amount = payer_->second.amount - before + amount;
}

// The line has no numbers, so that it is logged once an hour. In a flood, few refusals look for the
// greatest holder.
void Budget::CountRefusal(std::string_view payer) {
  constexpr std::uint64_t kRefusalsPerLine = 64;
  ++refusals_;
  if (!warn_ || (payer == last_refused_ && refusals_ % kRefusalsPerLine != 0)) return;
  last_refused_ = payer;
  std::string line = "the budget " + std::string(name_) + " has no room for " + last_refused_;
  const auto most =
      std::ranges::max_element(payers_, {}, [](const auto& each) { return each.second.amount; });
  if (used_ > 0) line += "; " + most->first + " holds the most";
  warn_(line);
}

}  // namespace lockservice::doors
