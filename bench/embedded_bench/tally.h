// The state and the commands that both kinds of members of embedded_bench have.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/codec/archive.h"

namespace bench {

// The first byte of a command. So the log says where the measurement begins and ends, and all
// members measure the same commands, whoever leads.
enum class Phase : std::uint8_t { kElection, kWarmUp, kMeasured, kOver };

inline Phase PhaseAfter(Phase phase) { return static_cast<Phase>(static_cast<int>(phase) + 1); }

// Nothing that the disk could compress. It moves `filler` on.
inline std::string CommandOf(Phase phase, std::size_t bytes, std::uint64_t& filler) {
  std::string command(bytes, '\0');
  for (std::size_t at = 1; at < bytes; at += sizeof filler) {
    filler = paxos::Mix(filler, at);
    std::memcpy(&command[at], &filler, std::min(sizeof filler, bytes - at));
  }
  command.front() = static_cast<char>(phase);
  return command;
}

class Tally {
 public:
  explicit Tally(std::function<void()> on_phase) : on_phase_(std::move(on_phase)) {}

  void Count(std::string_view command) {
    Enter(static_cast<Phase>(command.front()));
    if (phase_ == Phase::kMeasured) ++measured_;
    if (phase_ != Phase::kOver)
      digest_ = paxos::Mix(digest_, std::hash<std::string_view>{}(command));
  }
  [[nodiscard]] std::string Snapshot() const {
    return paxos::Encode(
        std::vector<std::uint64_t>{measured_, digest_, static_cast<std::uint64_t>(phase_)});
  }
  paxos::Status Restore(std::string_view snapshot) {
    const auto numbers = paxos::Decode<std::vector<std::uint64_t>>(snapshot);
    if (!numbers) return numbers.error();
    measured_ = numbers->at(0);
    digest_ = numbers->at(1);
    Enter(static_cast<Phase>(numbers->at(2)));
    return paxos::Status::Ok();
  }

  [[nodiscard]] std::uint64_t measured() const { return measured_; }
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  [[nodiscard]] Phase phase() const { return phase_; }

 private:
  void Enter(Phase phase) {
    if (phase <= phase_) return;
    phase_ = phase;
    on_phase_();
  }

  std::function<void()> on_phase_;
  std::uint64_t measured_ = 0;
  std::uint64_t digest_ = 0;
  Phase phase_ = Phase::kElection;
};

}  // namespace bench
