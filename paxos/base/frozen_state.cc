#include "paxos/base/frozen_state.h"

#include <utility>

#include "paxos/base/large_string.h"

namespace paxos {
namespace {

class Copy final : public FrozenState {
 public:
  explicit Copy(Result<std::string> state) : state_(std::move(state)) {}
  ~Copy() override {
    if (state_) detail::FreeInSlices(*state_);
  }
  Copy(const Copy&) = delete;
  Copy& operator=(const Copy&) = delete;

  // What is written is freed at once, since the sink may be making a copy.
  Status WriteTo(const Sink& sink) override {
    if (!state_) return state_.error();
    Status written;
    detail::FreeInSlices(*state_, [&](std::string_view slice) {
      if (written.ok()) written = sink(slice);
    });
    state_ = Status(ErrorCode::kInternal, "a frozen state is written only once");
    return written;
  }

 private:
  Result<std::string> state_;
};

}  // namespace

std::unique_ptr<FrozenState> FrozenCopy(std::string state) {
  return FrozenOutcome(std::move(state));
}

std::unique_ptr<FrozenState> FrozenOutcome(Result<std::string> state) {
  return std::make_unique<Copy>(std::move(state));
}

Result<std::string> ReadAll(FrozenState& state) {
  return ReadAll([&state](const FrozenState::Sink& sink) { return state.WriteTo(sink); });
}

Result<std::string> ReadAll(const std::function<Status(const FrozenState::Sink& sink)>& write_to) {
  std::string bytes;
  const Status read = write_to([&bytes](std::string_view piece) {
    detail::Reserve(bytes, bytes.size() + piece.size());
    bytes += piece;
    return Status::Ok();
  });
  if (!read.ok()) return read;
  return bytes;
}

}  // namespace paxos
