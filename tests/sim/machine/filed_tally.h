// A machine on disk that is cheap to simulate. It counts calls, each commit rewrites one file, and
// it uses all that a machine may: waiting calls, a timer and events.
#pragma once

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "paxos/session/disk_machine.h"
#include "paxos/session/requests.h"
#include "sim/machine/machine.h"

namespace paxos::sim::machine_testing {

class FiledTally : public DiskMachine<> {
 public:
  // "wait" waits for the next "a", or for the timer.
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    if (call == "wait") {
      if (file_.state.waiters.empty()) file_.state.due = context.log_time + std::chrono::seconds{3};
      file_.state.waiters.push_back({context.session, context.seq});
      return {};
    }
    const std::string count = std::to_string(++file_.state.counts[std::string(call)]);
    Emit(std::string(call) + "/count", count);
    return {count, call == "a" ? WakeAll() : std::vector<LateReply>{}};
  }
  [[nodiscard]] std::string Answer(std::string_view call) const override {
    const auto found = file_.state.counts.find(std::string(call));
    return found == file_.state.counts.end() ? "0" : std::to_string(found->second);
  }
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override {
    return file_.state.waiters.empty() ? std::nullopt : std::optional(file_.state.due);
  }
  std::vector<LateReply> OnTick(const ApplyContext& context) override {
    return context.log_time >= file_.state.due ? WakeAll() : std::vector<LateReply>{};
  }
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override {
    std::erase(file_.state.waiters, CallKey{context.session, target});
    return {};
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& /*context*/,
                                       const std::vector<SessionId>& ended) override {
    for (const SessionId id : ended)
      std::erase_if(file_.state.waiters, [id](const CallKey& call) { return call.session == id; });
    return {};
  }

  Status Open(const std::string& directory) override {
    path_ = directory + "/tally";
    if (std::ifstream in{path_})
      file_ = *Decode<File>(std::string(std::istreambuf_iterator(in), {}));
    return Status::Ok();
  }
  Result<std::string> ReadNote() override { return file_.note; }
  Status WriteNote(std::string_view note) override {
    file_.note = note;
    return Status::Ok();
  }
  Status Commit() override {
    std::ofstream(path_) << Encode(file_);  // the simulator does not crash inside a function
    return Status::Ok();
  }
  [[nodiscard]] Status failure() const override { return Status::Ok(); }
  std::unique_ptr<FrozenState> FreezeCommitted() override { return FrozenCopy(Bytes()); }
  std::unique_ptr<LoadedState> PrepareLoad() override { return std::make_unique<Loaded>(); }
  Status SwitchTo(LoadedState& loaded) override {
    file_ = dynamic_cast<Loaded&>(loaded).file;
    return FiledTally::Commit();
  }

 protected:
  [[nodiscard]] std::string Bytes() const { return Encode(file_.state); }

 private:
  struct State {
    std::map<std::string, std::uint64_t> counts{};
    std::vector<CallKey> waiters{};
    LogTime due{};
    friend PAXOS_SERIALIZE(State, counts, waiters, due);
  };
  struct File {
    State state{};
    std::string note{};
    friend PAXOS_SERIALIZE(File, state, note);
  };
  struct Loaded final : LoadedState {
    Status Load(StateSource& snapshot) override {
      const Result<std::string> bytes = snapshot.ReadRest();
      if (!bytes) return bytes.error();
      BinaryReader(*bytes).Read(file.state);  // a subclass may have appended something
      return Status::Ok();
    }
    Status Commit(std::string_view note) override {
      file.note = note;
      return Status::Ok();
    }
    File file;
  };

  std::vector<LateReply> WakeAll() {
    std::vector<LateReply> late;
    for (const CallKey& call : std::exchange(file_.state.waiters, {})) {
      late.push_back({call.session, call.seq, "woken"});
      Emit("woken", ShortText(call.session));
    }
    return late;
  }

  std::string path_;
  File file_;
};

template <class Machine>
MachineTest<Machine> FiledTestOf() {
  const auto letter = [](Random& random) {
    return std::string(1, static_cast<char>('a' + random.Below(3)));
  };
  return {.draw_call =
              [letter](Random& random) { return random.Chance(1, 5) ? "wait" : letter(random); },
          .draw_question = letter};
}

}  // namespace paxos::sim::machine_testing
