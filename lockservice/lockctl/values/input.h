// A file that `value set` or `txn` reads; "-" is standard input.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "lockservice/guard/guard_file.h"

namespace lockservice {

class InputFile {
 public:
  explicit InputFile(const std::string& name);

  // Why it could not be opened, or why reading has ended before the end of the file.
  [[nodiscard]] const paxos::Status& status() const { return status_; }
  // Says that, and returns the exit code.
  [[nodiscard]] int Explain() const;
  // Otherwise it is a pipe or a terminal, whose lines come one by one.
  [[nodiscard]] bool IsRegular() const;

  // Exactly as it is. It stops once it has more than `bytes_max`.
  std::string ReadRest(std::size_t bytes_max);
  // Without its end, which is LF, CRLF or CR, and without a byte order mark. None: see status().
  std::optional<std::string> ReadLine(const std::stop_token& cancel);
  // "FILE:LINE" of the last line.
  [[nodiscard]] std::string Where() const { return name_ + ':' + std::to_string(lines_); }

 private:
  bool Fill(const std::stop_token& cancel);
  void NoteErrno();

  std::string name_;
  Fd file_;
  paxos::Status status_;
  std::string unread_;
  std::size_t lines_ = 0;
  bool follows_cr_ = false;
};

}  // namespace lockservice
