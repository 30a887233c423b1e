// The steps of the request that a client has under way, at any door: read, catch up, act, do long
// work in slices, and fail. A door derives from it, and says how its client is refused.
//
// A step with a `then` refuses the client if it fails, and does not call `then`. Destruction
// withdraws all steps. No callback may destroy the object.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "lockservice/doors/door.h"

namespace lockservice::doors {

template <class... Values>
using Then = std::function<void(const Values&...)>;

// A connection whose requests have taken so long in one turn goes on after a Yield.
inline constexpr std::chrono::milliseconds kTimeOfAConnection{1};

class RequestSteps {
 public:
  virtual ~RequestSteps() = default;

  [[nodiscard]] virtual const Caller& caller() const = 0;
  [[nodiscard]] virtual const DoorContext& context() const = 0;
  [[nodiscard]] bool has_steps() const { return !steps_.empty(); }

  // ---- As in Gateway, for caller(). The callback gets the error.
  void Call(Operation operation, std::optional<paxos::Duration> wait_max,
            Gateway::OnReply on_reply);
  void Read(Query query, Gateway::OnRead on_read);

  void ReadOrFail(Query query, Then<ReadResult> then);
  // In `then`, this server's own state has all up to this index. It may be called at once.
  void WaitFor(paxos::CommandIndex index, Then<> then);
  // Both: the own state is then at least as new as the result.
  void CatchUp(Query query, Then<ReadResult> then);
  void Pause(paxos::Duration time, Then<> then);

  // Goes on when it is this connection's turn (Gateway::Yield).
  void Yield(Work work, Then<> then);
  // Calls `item` with 0 to `count` - 1, and yields whenever these have returned 32 KiB in all.
  void InPieces(std::size_t count, std::function<std::size_t(std::size_t)> item, Then<> then);

  // Withdraws all steps. It never says that nothing was done if an earlier step may have had an
  // effect.
  void Fail(const paxos::Status& why);

 protected:
  [[nodiscard]] virtual bool has_effect() const = 0;
  virtual void Refuse(const paxos::Status& why) = 0;
  // After the callback of each step.
  virtual void OnStepEnded() {}
  // Withdraws all steps, and begins no more.
  void EndSteps();

 private:
  struct Step {
    Pending pending{};
    std::unique_ptr<Alarm> alarm{};
  };
  struct Pieces;

  template <class Function>
  auto EndingStep(std::uint64_t id, Function then);
  void SetAlarm(std::uint64_t id, paxos::Duration time, Then<> then);
  void GoOn(const std::shared_ptr<Pieces>& pieces);

  std::map<std::uint64_t, Step> steps_;
  std::uint64_t last_step_ = 0;
  bool are_steps_over_ = false;
};

}  // namespace lockservice::doors
