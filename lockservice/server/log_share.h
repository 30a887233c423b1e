// How full the log is, in words. Snapshots keep it short; where none can be taken, only an operator
// can make room.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace lockservice {

// "512 bytes", "4 KiB", "13.6 GiB".
std::string SizeText(std::uint64_t bytes);
// Rounded down.
std::uint64_t PercentOf(std::uint64_t bytes, std::uint64_t max);

class LogShareWatch {
 public:
  explicit LogShareWatch(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // A line for the operator when 80 % are reached, and at every 5 % more.
  std::optional<std::string> Notice(std::uint64_t bytes);

 private:
  const std::uint64_t bytes_max_;
  std::uint64_t told_percent_ = 0;
};

}  // namespace lockservice
