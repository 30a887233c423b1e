#include "lockservice/doors/kit/request_steps.h"

#include <utility>

namespace lockservice::doors {

template <class Function>
auto RequestSteps::EndingStep(std::uint64_t id, Function then) {
  return [this, id, then = std::move(then)](auto&&... results) {
    steps_.erase(id);
    then(std::forward<decltype(results)>(results)...);
    OnStepEnded();
  };
}

void RequestSteps::Call(Operation operation, std::optional<paxos::Duration> wait_max,
                        Gateway::OnReply on_reply) {
  if (are_steps_over_) return;
  const std::uint64_t id = ++last_step_;
  steps_[id].pending = context().gateway.Call(caller(), std::move(operation), wait_max,
                                              EndingStep(id, std::move(on_reply)));
}

void RequestSteps::Read(Query query, Gateway::OnRead on_read) {
  if (are_steps_over_) return;
  const std::uint64_t id = ++last_step_;
  steps_[id].pending =
      context().gateway.Read(caller(), std::move(query), EndingStep(id, std::move(on_read)));
}

void RequestSteps::ReadOrFail(Query query, Then<ReadResult> then) {
  Read(std::move(query), [this, then = std::move(then)](const paxos::Result<ReadResult>& read) {
    read.has_value() ? then(*read) : Fail(read.error());
  });
}

void RequestSteps::WaitFor(paxos::CommandIndex index, Then<> then) {
  constexpr std::chrono::seconds kCatchingUpMax{10};
  if (are_steps_over_) return;
  if (context().gateway.feed().applied >= index) return then();
  const std::uint64_t id = ++last_step_;
  auto on_applied = [this, then = std::move(then)](const paxos::Status& applied) {
    applied.ok() ? then() : Fail(applied);
  };
  steps_[id].pending = context().gateway.WhenApplied(index, EndingStep(id, std::move(on_applied)));
  SetAlarm(id, kCatchingUpMax, [this] {
    Fail({paxos::ErrorCode::kUnavailable, "this server is too far behind"});
  });
}

void RequestSteps::CatchUp(Query query, Then<ReadResult> then) {
  ReadOrFail(std::move(query), [this, then = std::move(then)](const ReadResult& read) {
    if (context().gateway.feed().applied >= read.index) return then(read);
    WaitFor(read.index, [then, read] { then(read); });
  });
}

void RequestSteps::Pause(paxos::Duration time, Then<> then) {
  if (!are_steps_over_) SetAlarm(++last_step_, time, std::move(then));
}

void RequestSteps::SetAlarm(std::uint64_t id, paxos::Duration time, Then<> then) {
  Platform& platform = context().platform;
  steps_[id].alarm = platform.MakeAlarm();
  steps_[id].alarm->Set(platform.Now() + time, EndingStep(id, std::move(then)));
}

void RequestSteps::Yield(Work work, Then<> then) {
  if (are_steps_over_) return;
  const std::uint64_t id = ++last_step_;
  steps_[id].pending = context().gateway.Yield(caller(), work, EndingStep(id, std::move(then)));
}

struct RequestSteps::Pieces {
  std::size_t count = 0;
  std::function<std::size_t(std::size_t)> item{};
  Then<> then{};
  std::size_t next = 0;
};

void RequestSteps::InPieces(std::size_t count, std::function<std::size_t(std::size_t)> item,
                            Then<> then) {
  GoOn(std::make_shared<Pieces>(Pieces{count, std::move(item), std::move(then)}));
}

void RequestSteps::GoOn(const std::shared_ptr<Pieces>& pieces) {
  constexpr std::size_t kPieceBytes = std::size_t{32} << 10;
  const bool is_long = pieces->next > 0;
  for (std::size_t bytes = 0; pieces->next < pieces->count; bytes += pieces->item(pieces->next++)) {
    if (bytes >= kPieceBytes) return Yield(Work::kShort, [this, pieces] { GoOn(pieces); });
  }
  is_long ? Yield(Work::kLong, std::move(pieces->then)) : pieces->then();
}

void RequestSteps::Fail(const paxos::Status& why) {
  using paxos::ErrorCode;
  steps_.clear();
  const bool says_nothing_was_done =
      why.code() == ErrorCode::kUnavailable || why.code() == ErrorCode::kOverloaded;
  if (!says_nothing_was_done || !has_effect()) return Refuse(why);
  Refuse({ErrorCode::kTimeout,
          "the cluster has carried out only a part of the request; the outcome is unknown"});
}

void RequestSteps::EndSteps() {
  are_steps_over_ = true;
  steps_.clear();
}

}  // namespace lockservice::doors
