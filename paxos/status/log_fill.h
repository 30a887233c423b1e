// How full the log is, in words. Snapshots keep it short; where none can be taken, only an operator
// can make room.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace paxos::detail {

// "512 bytes", "4 KiB", "13.6 GiB".
std::string SizeText(std::uint64_t bytes);
// Rounded down.
std::uint64_t PercentOf(std::uint64_t bytes, std::uint64_t max);

class LogFill {
 public:
  // `limit_name`: the option with which the operator sets `bytes_max`.
  LogFill(std::uint64_t bytes_max, std::string limit_name);

  // A line for the operator when 80 % are reached, and at every 5 % more.
  std::optional<std::string> Notice(std::uint64_t bytes);

 private:
  const std::uint64_t bytes_max_;
  const std::string limit_name_;
  std::uint64_t told_percent_ = 0;
};

}  // namespace paxos::detail
