// Where a service and its clients say what happens.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace paxos::service {

enum class Severity : std::uint8_t { kInfo, kWarning, kError };

// Gets one line at a time. It is called from several threads, and must not wait for the service.
using Log = std::function<void(Severity severity, const std::string& line)>;

// "2026-03-01T09:30:00.125Z warning: ...". A thread writes it, so the caller never waits and gets
// no SIGPIPE. Up to 256 KiB of lines wait for a slow reader, and for up to a second when the
// process exits. Beyond that, a line says how many are missing. A descriptor 2 with FD_CLOEXEC is
// taken for another file than standard error, and gets nothing.
void LogToStderr(Severity severity, const std::string& line);

namespace detail {
// For callers that have no service to end: a line at which `log` throws is dropped.
Log WithoutExceptions(Log log);
// Names of earlier releases may be in any encoding.
Log InUtf8(Log log);
}  // namespace detail

}  // namespace paxos::service
