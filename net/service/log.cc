#include "net/service/log.h"

#include <array>
#include <chrono>
#include <ctime>

#include "net/wire/encodings.h"
#include "service/program/error_lines.h"

namespace paxos::service {

void LogToStderr(Severity severity, const std::string& line) {
  constexpr std::array<const char*, 3> kSeverities{"info", "warning", "error"};
  const auto now = std::chrono::system_clock::now();
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  const auto millis = now.time_since_epoch() / std::chrono::milliseconds{1} % 1000;
  std::tm utc{};
  std::array<char, 32> time{};
  static_cast<void>(std::strftime(time.data(), time.size(), "%FT%T", gmtime_r(&seconds, &utc)));
  cli::WriteLogLine(std::string(time.data()) + "." + std::to_string(1000 + millis).substr(1) +
                    "Z " + kSeverities.at(static_cast<std::size_t>(severity)) + ": " + line);
}

Log detail::InUtf8(Log log) {
  return [log = std::move(log)](Severity severity, const std::string& line) {
    log(severity, net::detail::WithUtf8Only(line));
  };
}

Log detail::WithoutExceptions(Log log) {
  return [log = InUtf8(std::move(log))](Severity severity, const std::string& line) {
    try {
      log(severity, line);
    } catch (...) {
      // There is nowhere to report it.
    }
  };
}

}  // namespace paxos::service
