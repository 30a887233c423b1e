// One machine in memory and on disk. It keeps each call, and answers with their first letters.
#pragma once

#include <memory>
#include <sstream>
#include <string>

#include "paxos/session/disk_machine.h"
#include "storage/sqlite_state.h"

namespace paxos::service {

class NotebookInMemory final : public ServiceMachine {
 public:
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    notes_.append(call).append("\n");
    return {"noted"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    std::string letters;
    std::istringstream lines(notes_);
    for (std::string line; std::getline(lines, line);) letters += line.substr(0, 1);
    return letters;
  }
  [[nodiscard]] std::string Snapshot() const override { return notes_; }
  Status Restore(std::string_view snapshot) override {
    notes_ = snapshot;
    return Status::Ok();
  }

 private:
  std::string notes_;
};

class NotebookOnDisk final : public DiskMachine<storage::SqliteState> {
 public:
  NotebookOnDisk() : DiskMachine("CREATE TABLE notes(text)") {}

  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    Run("INSERT INTO notes VALUES (?)", call);
    return {"noted"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    std::string letters;
    for (const std::string& note : Select<std::string>("SELECT text FROM notes ORDER BY rowid"))
      letters += note.substr(0, 1);
    return letters;
  }
};

// `kind` is "memory" or "disk".
inline std::unique_ptr<ServiceMachine> MakeNotebook(std::string_view kind) {
  if (kind == "disk") return std::make_unique<NotebookOnDisk>();
  return std::make_unique<NotebookInMemory>();
}

}  // namespace paxos::service
