#include "paxos/status/log_fill.h"

#include <utility>

namespace paxos::detail {
namespace {

constexpr std::uint64_t kFirstPercent = 80;
constexpr std::uint64_t kStep = 5;

}  // namespace

std::uint64_t PercentOf(std::uint64_t bytes, std::uint64_t max) {
  constexpr std::uint64_t kLarge = std::uint64_t{1} << 50;
  if (bytes >= max) return 100;
  return max < kLarge ? bytes * 100 / max : bytes / (max / 100);
}

std::string SizeText(std::uint64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + " bytes";
  const char* const units[] = {" KiB", " MiB", " GiB", " TiB", " PiB", " EiB"};
  std::size_t unit = 0;
  for (; bytes >> 20 != 0; bytes >>= 10) ++unit;
  const std::uint64_t tenths = (bytes % 1024) * 10 / 1024;
  return std::to_string(bytes / 1024) + (tenths > 0 ? "." + std::to_string(tenths) : "") +
         units[unit];
}

LogFill::LogFill(std::uint64_t bytes_max, std::string limit_name)
    : bytes_max_(bytes_max), limit_name_(std::move(limit_name)) {}

std::optional<std::string> LogFill::Notice(std::uint64_t bytes) {
  const std::uint64_t percent = PercentOf(bytes, bytes_max_) / kStep * kStep;
  if (percent < kFirstPercent) told_percent_ = 0;
  if (percent < kFirstPercent || percent <= told_percent_) return std::nullopt;
  told_percent_ = percent;
  const std::string share = std::to_string(percent) + " % full (" + SizeText(bytes) + " of " +
                            SizeText(bytes_max_) + "): ";
  return "the log is " + share +
         "it is not cut while a node has never run this version or no snapshot can be written. "
         "Once it is full, new calls are refused: mend that, or start every server anew with a "
         "larger " +
         limit_name_ + ", one after the other";
}

}  // namespace paxos::detail
