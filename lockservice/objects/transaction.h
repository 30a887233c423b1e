// Transactions (S29): checks, then changes of values and locks, in one command. All parts are
// judged against the state before the command. If one fails, nothing changes, and Denied says
// which.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "lockservice/objects/lock.h"
#include "lockservice/objects/value.h"

namespace lockservice {

inline constexpr std::size_t kTransactionPartsMax = 1024;  // checks, writes and gives together

// The value has this version. 0: there is no such value.
struct VersionIs {
  static constexpr const char* kName = "VersionIs";
  std::string name{};
  Version version{};
  friend bool operator==(const VersionIs&, const VersionIs&) = default;
  friend PAXOS_SERIALIZE(VersionIs, name, version);
};

// The grant with this token holds the lock. Whoever shows the token acts for the holder, as a job
// under `lockctl run` does, and so may write the value of that name.
struct HeldWith {
  static constexpr const char* kName = "HeldWith";
  std::string name{};
  Token token{};
  friend bool operator==(const HeldWith&, const HeldWith&) = default;
  friend PAXOS_SERIALIZE(HeldWith, name, token);
};

using Condition = std::variant<VersionIs, HeldWith>;

// Gets Committed, Denied or a LockError. The parts take effect in the order of the fields, and
// queues are served after the last one.
struct Transact {
  static constexpr const char* kName = "Transact";
  OwnerId owner{};  // may write the names that it holds in X
  std::vector<Condition> checks{};
  std::vector<ValueWrite> writes{};  // each name at most once
  std::optional<Take> take{};        // always a try, whatever it says
  std::vector<Give> gives{};
  friend bool operator==(const Transact&, const Transact&) = default;
  friend PAXOS_SERIALIZE(Transact, owner, checks, writes, take, gives);
};

struct Committed {
  static constexpr const char* kName = "Committed";
  Version version{};                 // of all that it wrote
  std::vector<std::int64_t> sums{};  // one for each AddToValue
  std::optional<Taken> taken{};
  friend bool operator==(const Committed&, const Committed&) = default;
  friend PAXOS_SERIALIZE(Committed, version, sums, taken);
};

// kInvalidArgument, with what is wrong.
paxos::Status Validate(const Transact& transact);

}  // namespace lockservice
