// What the commands do once their flags are read (command_line.h). Each prints what it found and
// returns the process's exit code.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "quorate/result.h"
#include "sim/tools/run.h"
#include "sim/tools/shrink.h"
#include "sim/tools/workloads.h"

namespace paxos::sim {

constexpr int kFound = 1;     // a violation, a run that differs, or one that cannot be judged
constexpr int kUsage = 64;    // flags that mean nothing
constexpr int kDamaged = 65;  // a file that cannot be read
constexpr int kSystem = 71;   // a file that cannot be written

// Where a run goes besides the summary. An empty name: nowhere.
struct RunOutputs {
  bool is_verbose = false;  // every event to standard output
  std::string recording{};
  std::string history{};
};

class Commands {
 public:
  // `workloads` must outlive it.
  explicit Commands(const Workloads& workloads) : workloads_(workloads) {}

  [[nodiscard]] int Run(const Recipe& recipe, const RunOutputs& outputs) const;
  // `hash`: what the run's was, or empty.
  [[nodiscard]] int Replay(const Recipe& recipe, const std::string& hash) const;
  // A recording, event by event, or a case.
  [[nodiscard]] int ReplayFile(const std::string& name) const;
  // `name`: of the files to write, without an ending; empty for none.
  [[nodiscard]] int Shrink(const Recipe& recipe, std::chrono::seconds time_limit,
                           const std::string& name) const;
  [[nodiscard]] int Explain(const Recipe& recipe, const std::string& page) const;
  [[nodiscard]] int ExplainFile(const std::string& name, const std::string& page) const;
  // A history of calls, by the model of the workload that it names.
  [[nodiscard]] int Check(const std::string& name, std::uint64_t steps_max) const;

 private:
  int Complain(const Status& status, int exit_code) const;  // on standard error
  [[nodiscard]] int Judge(const Recipe& recipe, const SeedResult& result) const;
  [[nodiscard]] int ReplayRecording(const Recording& recording) const;
  // The recipe in the file `name`, unless it is of a program with other workloads.
  [[nodiscard]] Result<Recipe> Known(const std::string& name, Result<Recipe> recipe) const;
  [[nodiscard]] bool SaveShrunk(const std::string& name, const Recipe& recipe, const Shrunk& shrunk,
                                const std::optional<Retelling>& told) const;
  [[nodiscard]] bool SaveHistory(const std::string& name, const std::optional<History>& of_locks,
                                 const CallHistory& calls) const;
  template <class Saved>
  [[nodiscard]] bool SaveTo(const std::string& name, const Saved& saved) const;

  const Workloads& workloads_;
};

}  // namespace paxos::sim
