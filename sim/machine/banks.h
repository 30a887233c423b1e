// Three versions of a typed bank, with which paxsim and realsim try upgrades [U3]. The author of
// the later ones has forgotten to give their new kinds of calls and questions a kLevel.
#pragma once

#include <cstdint>
#include <map>
#include <variant>

#include "paxos/typed/machine.h"
#include "sim/machine/machine.h"
#include "sim/world/chance.h"

namespace paxos::sim::banks {

struct Withdraw {
  std::uint32_t account = 0;
  std::int64_t amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& account& amount; }
};
struct Bonus {
  static constexpr std::int64_t kAmount = 50;
  std::uint32_t account = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& account; }
};
struct Balance {
  std::uint32_t account = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& account; }
};
struct CountDeposits {
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};

namespace first {

struct Deposit {
  std::uint32_t account = 0;
  std::int64_t amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& account& amount; }
};
struct Receipt {
  std::int64_t balance = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& balance; }
};
struct Bank {
  using Call = std::variant<Deposit, Withdraw>;
  using Question = std::variant<Balance>;
  Receipt Apply(const Deposit& call) { return {balances[call.account] += call.amount}; }
  Receipt Apply(const Withdraw& call) { return {balances[call.account] -= call.amount}; }
  [[nodiscard]] std::int64_t Answer(const Balance& of) const {
    return balances.contains(of.account) ? balances.at(of.account) : 0;
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& balances; }
  std::map<std::uint32_t, std::int64_t> balances{};
};

}  // namespace first

// It has a new kind of call, and stays at level 1.
namespace with_bonus {

struct Bank : first::Bank {
  using Call = std::variant<first::Deposit, Withdraw, Bonus>;
  using first::Bank::Apply;
  first::Receipt Apply(const Bonus& call) { return {balances[call.account] += Bonus::kAmount}; }
};

}  // namespace with_bonus

// It also has a new question, and at level 2 a new field of a call, of a reply and of the state.
namespace with_fields {

struct Deposit {
  std::uint32_t account = 0;
  std::int64_t amount = 0;
  std::int64_t times = 1;
  void serialize(auto& archive, unsigned version) {
    archive& account& amount;
    if (version >= 1) archive& times;
  }
};
struct Receipt {
  std::int64_t balance = 0;
  std::uint64_t deposits = 0;
  void serialize(auto& archive, unsigned version) {
    archive& balance;
    if (version >= 1) archive& deposits;
  }
};
struct Bank {
  static constexpr std::uint32_t kLevel = 2;
  using Call = std::variant<Deposit, Withdraw, Bonus>;
  using Question = std::variant<Balance, CountDeposits>;
  Receipt Apply(const Deposit& call, Context& context) {
    if (context.levels.machine >= 2) ++deposits;
    return {balances[call.account] += call.amount * call.times, deposits};
  }
  Receipt Apply(const Withdraw& call) {
    ++withdrawals;
    return {balances[call.account] -= call.amount, deposits};
  }
  Receipt Apply(const Bonus& call) { return {balances[call.account] += Bonus::kAmount, deposits}; }
  [[nodiscard]] std::int64_t Answer(const Balance& of) const {
    return balances.contains(of.account) ? balances.at(of.account) : 0;
  }
  [[nodiscard]] std::uint64_t Answer(CountDeposits /*question*/) const { return deposits; }
  void serialize(auto& archive, unsigned version) {
    archive& balances;
    if (version >= 1) archive& deposits& withdrawals;
  }
  std::map<std::uint32_t, std::int64_t> balances{};
  std::uint64_t deposits = 0;
  std::uint64_t withdrawals = 0;  // each server counts from its own upgrade on
};

}  // namespace with_fields

// From the first version to one of the others. The check keeps the books by the replies alone.
MachineTest<> UpgradeToBonus();
MachineTest<> UpgradeToFields();
// One of the two.
MachineTest<> DrawUpgrade(const Chance& chance);

}  // namespace paxos::sim::banks

BOOST_CLASS_VERSION(paxos::sim::banks::with_fields::Deposit, 1)
BOOST_CLASS_VERSION(paxos::sim::banks::with_fields::Receipt, 1)
BOOST_CLASS_VERSION(paxos::sim::banks::with_fields::Bank, 1)
