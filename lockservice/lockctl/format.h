// What lockctl prints: for people by default, JSON for programs. Texts of other people (names,
// notes) are made printable for people first; programs get them exactly.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/lockctl/lockctl.h"
#include "lockservice/lockctl/text.h"
#include "lockservice/protocol.h"
#include "paxos/time.h"

namespace lockservice {

// "350ms", "1.5s", "12s", "3m05s", "2h07m", "4d03h".
std::string HumanDuration(paxos::Duration duration);
// The same, rounded up: for what follows "at most".
std::string HumanBound(paxos::Duration duration);

// Columns as wide as their widest cell.
std::string Table(const std::vector<std::vector<std::string>>& rows);

// "1 hold", "2 holds".
std::string Counted(std::uint64_t count, const std::string& noun);
// "exclusive", "shared", "permits", "IS", "IX", "SIX".
const char* ModeWord(Mode mode);
// "0,3"
std::string PlacesText(const std::vector<std::uint32_t>& places);
// At least 0.
std::int64_t WholeMs(paxos::Duration duration);

// Adds `text` as it is. If it is not UTF-8, JSON cannot hold it: then FIELD_base64 has its bytes.
void AddText(boost::json::object& object, const std::string& field, std::string_view text);
// Adds a number, and the same as a text in FIELD_id: JavaScript rounds numbers from 2^53 on.
void AddId(boost::json::object& object, const std::string& field, std::uint64_t id);
boost::json::value HolderToJson(const std::optional<Holder>& holder, paxos::LogTime now);
boost::json::object ToJson(const LockView& lock, paxos::LogTime now);
boost::json::object ValueToJson(const ValueView& value);
// One line on stdout.
void PrintJson(const boost::json::value& value);
// One of the two, as the settings say. Returns the exit code 0.
int PrintOutcome(const Settings& settings, const boost::json::object& object,
                 const std::string& line);

}  // namespace lockservice
