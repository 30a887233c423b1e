// What the clients of any state machine asked, when, and what they were told. As a file it is lines
// of JSON, with times in nanoseconds:
//
//   {"CallHistory":{"version":1,"workload":"store"}}
//   {"Call":{"client":1,"asked":"put a 1","invoked":1000,"returned":5000,"told":"ok"}}
//   {"Question":{"client":2,"asked":"a","invoked":2000}}
//
// The question got no answer. Bytes that are not printable ASCII are written as "asked_hex" and
// "told_hex". A call may have a "context":
// {"index":7,"log_time":900,"session":3,"seq":1,"level":1}.
//
// If the state also changed through something else than these calls, such as a tick or the end of a
// session, the head must say so, in any words: "beyond_calls":"leases expire". A history for which
// no order is found is then unknown, and not refuted.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "paxos/session/state_machine.h"
#include "quorate/result.h"
#include "sim/world/true_time.h"

namespace paxos::sim {

// A call with its reply, or a question with its answer.
struct Exchange {
  enum class Kind : std::uint8_t { kCall, kQuestion };
  Kind kind = Kind::kCall;
  std::uint64_t client = 0;
  std::string asked{};
  Time invoked{};
  // None: nothing was told. A call may then have taken effect at any later time, or never.
  std::optional<Time> returned{};
  std::string told{};
  // What Apply was given with the call, if that is known. Replies that depend on it cannot be
  // judged without it, and it makes the search for an order short.
  std::optional<CallContext> context{};
};

struct CallHistory {
  std::string workload{};  // its kind's name
  // If the state changed through anything but these calls: through what.
  std::string beyond_calls{};
  std::vector<Exchange> exchanges{};
};

Status Save(const CallHistory& history, std::ostream& out);
// kDamaged names the line that is wrong.
Result<CallHistory> LoadCallHistory(std::istream& in);

}  // namespace paxos::sim
