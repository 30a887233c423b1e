// What a node replicates, for the judges' own copies: a session table with the user's machine in
// it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/disk_state.h"
#include "paxos/session/table.h"
#include "quorate/machine.h"
#include "sim/audit/mistakes.h"

namespace paxos::sim::detail {

class MachineInSessions final : public StateMachine {
 public:
  MachineInSessions(const SessionTableOptions& options, std::unique_ptr<ServiceMachine> inner)
      : inner_(std::move(inner)), table_(options, *inner_) {
    inner_->TellMistakesTo([this](const std::string& line) { told_ = line; });
    if (DiskState* database = inner_->disk_state())
      database->PointOutMistakesTo([this](const std::string& line) { told_by_database_ = line; });
  }

  Applied Apply(const ApplyContext& context, std::string_view command) override {
    Applied applied = table_.Apply(context, command);
    CheckDatabase();
    if (!told_by_database_.empty())
      throw ViolationOf({Mistake::kDatabaseFails, EvidenceLine("it says", told_by_database_)});
    if (told_.empty()) return applied;
    throw ViolationOf({Mistake::kToldByMachine, EvidenceLine("it says", told_)});
  }
  [[nodiscard]] std::string Answer(std::string_view question,
                                   const std::optional<Levels>& levels = {}) const {
    DiskState* const database = inner_->disk_state();
    if (database != nullptr) database->BeginQuestion();
    std::string answer =
        levels ? inner_->AnswerAtLevels(*levels, question) : inner_->Answer(question);
    if (database != nullptr) Blame("Answer", database->EndQuestion());
    return answer;
  }
  [[nodiscard]] const paxos::detail::Terms& terms() const { return table_.terms(); }
  [[nodiscard]] std::string Snapshot() const override {
    CheckDatabase();
    Result<std::string> saved = ReadAll([this](const auto& sink) { return table_.SaveTo(sink); });
    if (saved) return *std::move(saved);
    throw ViolationOf({Mistake::kSavingFails, EvidenceLine("it says", saved.error().message())});
  }
  Status Restore(std::string_view snapshot) override { return table_.Restore(snapshot); }
  [[nodiscard]] std::unique_ptr<StateMachine> MakeEmpty() const override {
    return table_.MakeEmpty();
  }
  void Swap(StateMachine& other) override { table_.Swap(other); }

  static const ServiceMachine& Inside(const StateMachine& machine) {
    return *dynamic_cast<const MachineInSessions&>(machine).inner_;
  }

 private:
  static void Blame(const char* function, const Status& status) {
    if (status.ok()) return;
    throw ViolationOf({Mistake::kDatabaseFails, EvidenceLine(function, status.ToString())});
  }
  void CheckDatabase() const {
    if (const DiskState* database = inner_->disk_state()) Blame("failure", database->failure());
  }

  std::unique_ptr<ServiceMachine> inner_;
  SessionTable table_;
  std::string told_;
  std::string told_by_database_;
};

}  // namespace paxos::sim::detail
