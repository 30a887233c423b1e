// The file of the audit log. A thread of its own writes it, so the loop never waits for the disk.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "quorate/result.h"
#include "service/program/line_writer.h"

namespace lockservice {

class AuditFile {
 public:
  explicit AuditFile(std::string path) : path_(std::move(path)) {}
  // Waits a moment for the lines that are not written yet.
  ~AuditFile();
  AuditFile(const AuditFile&) = delete;
  AuditFile& operator=(const AuditFile&) = delete;

  // Before the first Write, and again after the file was rotated. If it fails then, lines go on to
  // the old file.
  paxos::Status Open();
  void Write(std::string line) { writer_->Write(std::move(line)); }

 private:
  const std::string path_;
  int fd_ = -1;  // stays open until the process ends, as the writer needs it
  std::optional<paxos::cli::LineWriter> writer_;
};

}  // namespace lockservice
