#include "sim/machine/banks.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>

namespace paxos::sim::banks {
namespace {

// Its bytes for older calls are those of the other versions, so it speaks for all.
using Newest = with_fields::Bank;

std::uint32_t DrawAccount(Random& random) { return static_cast<std::uint32_t>(random.Below(3)); }

std::string DrawBankCall(Random& random, std::uint64_t times_max) {
  const std::uint32_t account = DrawAccount(random);
  const auto amount = static_cast<std::int64_t>(random.Between(1, 100));
  if (random.Chance(1, 5)) return EncodeCall<Newest>(Bonus{account});
  if (random.Chance(1, 3)) return EncodeCall<Newest>(Withdraw{account, amount});
  const auto times = static_cast<std::int64_t>(random.Between(1, times_max));
  return EncodeCall<Newest>(with_fields::Deposit{account, amount, times});
}

struct Booking {
  const char* name = "";
  std::uint32_t account = 0;
  std::int64_t amount = 0;
  bool is_new = false;
};

Booking BookingOf(std::string_view bytes) {
  const Newest::Call call = *DecodeCall<Newest>(bytes);
  if (const auto* bonus = std::get_if<Bonus>(&call))
    return {"bonus", bonus->account, Bonus::kAmount, true};
  if (const auto* out = std::get_if<Withdraw>(&call))
    return {"withdraw", out->account, -out->amount};
  const auto& in = std::get<with_fields::Deposit>(call);
  return {"deposit", in.account, in.amount * in.times, in.times != 1};
}

std::string BankText(Payload what, std::string_view bytes) {
  if (what == Payload::kCall) {
    const Booking booking = BookingOf(bytes);
    return fmt::format("{} {:+} on account {}", booking.name, booking.amount, booking.account);
  }
  if (what != Payload::kReply) return "";
  const auto receipt = DecodeReply<with_fields::Receipt>(bytes);
  return receipt ? "balance " + std::to_string(receipt->balance) : "not understood";
}

template <class Bank>
MachineTest<> UpgradeTo(std::uint64_t times_max) {
  const auto check = [books = std::map<std::uint32_t, std::int64_t>()](const auto& made) mutable {
    const Booking booking = BookingOf(made.call);
    const auto receipt = DecodeReply<with_fields::Receipt>(made.reply);
    if (!receipt) return made.Expect(booking.is_new, "only a new call is refused");
    made.Expect(receipt->balance == (books[booking.account] += booking.amount),
                "a balance is the sum of the acknowledged calls");
  };
  return WithoutClass<Typed<Bank>>(
      {.name = "versions",
       .draw_call = [times_max](Random& random) { return DrawBankCall(random, times_max); },
       .draw_question =
           [](Random& random) {
             return random.Chance(1, 8) ? EncodeQuestion<Newest>(CountDeposits{})
                                        : EncodeQuestion<Newest>(Balance{DrawAccount(random)});
           },
       .check = check,
       .text_of = BankText,
       .damaged_percent = 0,  // a damaged amount could overflow
       .former = {.make = [] { return std::make_unique<Typed<first::Bank>>(); }}});
}

}  // namespace

MachineTest<> UpgradeToBonus() { return UpgradeTo<with_bonus::Bank>(1); }
MachineTest<> UpgradeToFields() { return UpgradeTo<Newest>(2); }

MachineTest<> DrawUpgrade(const Chance& chance) {
  return chance.Of(Subject::kShare, 2).Chance(1, 3) ? UpgradeToBonus() : UpgradeToFields();
}

}  // namespace paxos::sim::banks
