// Versions of the bank that cannot share a cluster with its first one.
#pragma once

#include <memory>
#include <variant>

#include "sim/machine/banks.h"

namespace paxos::sim::unfit_banks {

struct Reordered : banks::first::Bank {
  using Call = std::variant<banks::Withdraw, banks::first::Deposit>;
};

struct WithFee : banks::first::Bank {
  using banks::first::Bank::Apply;
  banks::first::Receipt Apply(const banks::first::Deposit& call) {
    return {balances[call.account] += call.amount - 1};
  }
};

template <class Bank>
MachineTest<> UpgradeTo() {
  MachineTest<> test = banks::UpgradeToBonus();
  test.make = [] { return std::make_unique<Typed<Bank>>(); };
  test.check = nullptr;
  return test;
}

}  // namespace paxos::sim::unfit_banks
