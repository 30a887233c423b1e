// What a command prints for programs.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "paxos/compare/comparison.h"
#include "paxos/status/status_fields.h"
#include "paxos/verdict.h"

namespace paxos::cli {

// Adds `text` as it is. If it is not UTF-8, JSON cannot hold it: then FIELD_base64 has its bytes.
void AddText(boost::json::object& object, const std::string& field, std::string_view text);
// Adds a number, and the same as a text in FIELD_id: JavaScript rounds numbers from 2^53 on.
void AddId(boost::json::object& object, const std::string& field, std::uint64_t id);
// One line on stdout.
void PrintJson(const boost::json::value& value);

boost::json::object VerdictToJson(const ServerVerdict& verdict);
boost::json::value FieldsToJson(const NodeStatus& status);
boost::json::object ComparisonToJson(const StateComparison& comparison);

}  // namespace paxos::cli
