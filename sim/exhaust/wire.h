// Every distinct message that the search has seen, by number. A state then holds numbers.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "paxos/core/message.h"
#include "sim/exhaust/fingerprint.h"

namespace paxos::sim {

using MessageId = StrongId<struct ExhaustMessageTag, std::uint32_t>;
// What ExhaustStep::Pack has room for.
inline constexpr std::uint32_t kExhaustMessagesMax = std::uint32_t{1} << 26;

// Without what it says about how far disks are.
Envelope WithoutDisks(Envelope envelope);
// What is decisive of a message (see ExhaustTraffic); none if nothing is.
std::optional<Envelope> Decisive(Envelope envelope);

class ExhaustWire {
 public:
  // One fingerprint of each message is kept per relabelling. Both must outlive the wire.
  ExhaustWire(const std::vector<Relabelling>& relabellings, const Membership& voters)
      : relabellings_(relabellings), voters_(voters) {}

  MessageId Intern(const Envelope& envelope);
  [[nodiscard]] const Envelope& Find(MessageId id) const { return known_[id.value()].envelope; }
  [[nodiscard]] std::uint64_t Fingerprint(MessageId id, std::size_t relabelling) const {
    return known_[id.value()].fingerprints[relabelling];
  }
  [[nodiscard]] std::size_t size() const { return known_.size(); }

 private:
  struct Known {
    Envelope envelope{};
    std::vector<std::uint64_t> fingerprints{};
  };
  const std::vector<Relabelling>& relabellings_;
  const Membership& voters_;
  std::deque<Known> known_;
  std::map<std::string, MessageId> by_bytes_;
};

}  // namespace paxos::sim
