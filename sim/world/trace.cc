#include "sim/world/trace.h"

#include <array>

namespace paxos::sim {
namespace {

constexpr std::array<const char*, 24> kEventNames = {
    "start",  "crash",   "stop",         "pause",    "resume",   "deliver", "link-up", "link-down",
    "wake",   "durable", "write-failed", "campaign", "resign",   "fault",   "heal",    "socket",
    "client", "store",   "clock",        "forged",   "snapshot", "members", "removed", "pings"};

}  // namespace

bool IsKnown(EventKind kind) { return static_cast<std::size_t>(kind) < kEventNames.size(); }
std::string ShortText(EventKind kind) { return kEventNames.at(static_cast<std::size_t>(kind)); }

}  // namespace paxos::sim
