#include "lockservice/objects/transaction.h"

#include <set>

namespace lockservice {
namespace {

paxos::Status ValidateWrites(const std::vector<ValueWrite>& writes) {
  std::set<std::string_view> names;
  for (const ValueWrite& write : writes) {
    if (auto valid = ValidateName(NameOf(write)); !valid.ok()) return valid;
    if (!names.insert(NameOf(write)).second)
      return {paxos::ErrorCode::kInvalidArgument,
              "the transaction writes " + NameOf(write) + " twice"};
    const auto* put = std::get_if<PutValue>(&write);
    if (put == nullptr) continue;
    if (auto valid = ValidateSize("the value", put->bytes, kValueBytesMax); !valid.ok())
      return valid;
  }
  return paxos::Status::Ok();
}

}  // namespace

paxos::Status Validate(const Transact& transact) {
  if (transact.checks.size() + transact.writes.size() + transact.gives.size() >
      kTransactionPartsMax)
    return {paxos::ErrorCode::kInvalidArgument,
            "a transaction has at most " + std::to_string(kTransactionPartsMax) + " parts"};
  for (const Condition& check : transact.checks) {
    auto valid = std::visit([](const auto& each) { return ValidateName(each.name); }, check);
    if (!valid.ok()) return valid;
  }
  for (const Give& give : transact.gives) {
    if (auto valid = Validate(give); !valid.ok()) return valid;
  }
  if (auto valid = ValidateWrites(transact.writes); !valid.ok()) return valid;
  return transact.take ? Validate(*transact.take) : paxos::Status::Ok();
}

}  // namespace lockservice
