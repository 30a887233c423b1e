#include "lockservice/lockd/log.h"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <memory>
#include <mutex>
#include <utility>

#include "lockservice/lockd/help/own_words.h"
#include "service/program/program.h"

namespace lockservice {
namespace {

constexpr const char* kPattern = "%Y-%m-%dT%H:%M:%S.%e %n %l: %v";

// spdlog's own asynchronous logger waits at its end for whoever reads.
class ErrorLinesSink final : public spdlog::sinks::base_sink<std::mutex> {
 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t text;
    formatter_->format(message, text);
    paxos::cli::WriteLogLine({text.data(), text.size()});
  }
  void flush_() override {}
};

}  // namespace

void StartLog(const std::string& name, const std::string& level) {
  auto logger = std::make_shared<spdlog::logger>(name, std::make_shared<ErrorLinesSink>());
  logger->set_formatter(std::make_unique<spdlog::pattern_formatter>(
      kPattern, spdlog::pattern_time_type::local, std::string()));
  spdlog::set_default_logger(std::move(logger));
  spdlog::set_level(spdlog::level::from_str(level));
}

void LogForLibrary(paxos::service::Severity severity, const std::string& line) {
  using paxos::service::Severity;
  const spdlog::level::level_enum level = severity == Severity::kInfo      ? spdlog::level::info
                                          : severity == Severity::kWarning ? spdlog::level::warn
                                                                           : spdlog::level::err;
  spdlog::log(level, "{}", WithOwnWords(line));
}

}  // namespace lockservice
