// What lockctl prints: for people by default, JSON for programs. Texts of other people (names,
// notes) are made printable for people first; programs get them exactly.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/json.h"
#include "lockservice/lockctl/lockctl.h"
#include "lockservice/protocol.h"
#include "paxos/time.h"

namespace lockservice {

// "350ms", "1.5s", "12s", "3m05s", "2h07m", "4d03h".
std::string HumanDuration(paxos::Duration duration);
// The same, rounded up: for what follows "at most".
std::string HumanBound(paxos::Duration duration);

// "exclusive", "shared", "permits", "IS", "IX", "SIX".
const char* ModeWord(Mode mode);
// "0,3"
std::string PlacesText(const std::vector<std::uint32_t>& places);
// At least 0.
std::int64_t WholeMs(paxos::Duration duration);

boost::json::value HolderToJson(const std::optional<Holder>& holder, paxos::LogTime now);
boost::json::object ToJson(const LockView& lock, paxos::LogTime now);
boost::json::object ValueToJson(const ValueView& value);
// One of the two, as the settings say. Returns the exit code 0.
int PrintOutcome(const Settings& settings, const boost::json::object& object,
                 const std::string& line);

}  // namespace lockservice
