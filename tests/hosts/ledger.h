// The state machine of ledger_host. It remembers how often it has applied each numbered call.
//
//   call                   reply
//   GROUP NUMBER FILLER    GROUP NUMBER POSITION, where the first call to be applied has position 1
//   ballast MIB            ok; from then on a snapshot is larger by so many MiB
//
// Each question gets "POSITION DIGEST :TIMES". DIGEST depends on the order of the calls, and TIMES
// has a digit for each NUMBER.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <mutex>
#include <random>
#include <sstream>
#include <string>
#include <utility>

#include "quorate/machine.h"

namespace hosts {

class Ledger final : public paxos::ServiceMachine {
 public:
  // This replica's own answer, for any thread. Service::Ask may go to another replica.
  class View {
   public:
    [[nodiscard]] std::string answer() const {
      const std::lock_guard lock(mutex_);
      return answer_;
    }
    void Set(std::string answer) {
      const std::lock_guard lock(mutex_);
      answer_ = std::move(answer);
    }

   private:
    mutable std::mutex mutex_;
    std::string answer_;
  };

  Ledger(std::string group, View& view) : group_(std::move(group)), view_(view) {}

  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/, std::string_view call) override {
    std::string word;
    std::size_t number = 0;
    std::istringstream(std::string(call)) >> word >> number;
    if (word == "ballast") {
      state_.ballast_mib = number;
      return {.reply = "ok"};
    }
    if (state_.times.size() <= number) state_.times.resize(number + 1, '0');
    ++state_.times[number];
    state_.digest = state_.digest * 1'000'003 + std::hash<std::string_view>()(call);
    ++state_.position;
    view_.Set(Answer(""));
    return {.reply = fmt::format("{} {} {}", group_, number, state_.position)};
  }

  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return fmt::format("{} {} :{}", state_.position, state_.digest, state_.times);
  }

  [[nodiscard]] std::string Snapshot() const override {
    std::string snapshot = fmt::format("{} {}\n", state_.ballast_mib, Answer(""));
    snapshot.reserve(snapshot.size() + state_.ballast_mib * kMib);
    for (std::size_t i = 0; i < state_.ballast_mib; ++i) snapshot += Ballast();
    return snapshot;
  }

  paxos::Status Restore(std::string_view snapshot) override {
    const std::size_t end = snapshot.find('\n') + 1;
    State state;
    char colon = 0;
    std::istringstream(std::string(snapshot.substr(0, end))) >> state.ballast_mib >>
        state.position >> state.digest >> colon >> state.times;
    bool is_whole = colon == ':' && snapshot.size() == end + state.ballast_mib * kMib;
    for (std::size_t at = end; is_whole && at < snapshot.size(); at += kMib)
      is_whole = snapshot.substr(at, kMib) == Ballast();
    if (!is_whole) return {paxos::ErrorCode::kDamaged, "the ledger's snapshot is damaged"};
    state_ = std::move(state);
    view_.Set(Answer(""));
    return paxos::Status::Ok();
  }

 private:
  static constexpr std::size_t kMib = std::size_t{1} << 20;

  struct State {
    std::size_t ballast_mib = 0;
    std::uint64_t position = 0;
    std::uint64_t digest = 0;
    std::string times;
  };

  static const std::string& Ballast() {
    static const std::string kBytes = [] {
      std::minstd_rand draw(1);
      std::string bytes(kMib, 0);
      for (char& byte : bytes) byte = static_cast<char>(draw());
      return bytes;
    }();
    return kBytes;
  }

  const std::string group_;
  View& view_;
  State state_;
};

}  // namespace hosts
