// One line of the JSON files that the simulator's library reads back. The library may not use the
// lock service's reader, which has the same rule about repeated keys.
#pragma once

#include <boost/json/value.hpp>
#include <string_view>

namespace paxos::sim::detail {

// Throws if `line` is no JSON, as Boost.JSON does, and also if a key stands twice in one object.
boost::json::value ParseJsonLine(std::string_view line);

}  // namespace paxos::sim::detail
