#include "sim/history/call_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <charconv>
#include <istream>
#include <ostream>
#include <stdexcept>

#include "sim/history/json_line.h"

namespace paxos::sim {
namespace {

using JsonFields = boost::json::object;

constexpr std::uint32_t kCallHistoryVersion = 1;

// ---- writing --------------------------------------------------------------------------------

void PutBytes(JsonFields& fields, const std::string& name, const std::string& bytes) {
  if (std::all_of(bytes.begin(), bytes.end(), [](char c) { return c >= ' ' && c <= '~'; })) {
    fields[name] = bytes;
    return;
  }
  std::string hex;
  for (const char each : bytes) hex += fmt::format("{:02x}", static_cast<unsigned char>(each));
  fields[name + "_hex"] = hex;
}

JsonFields FieldsOf(const Exchange& exchange) {
  JsonFields fields;
  fields["client"] = exchange.client;
  PutBytes(fields, "asked", exchange.asked);
  fields["invoked"] = exchange.invoked.time_since_epoch().count();
  if (exchange.returned) {
    fields["returned"] = exchange.returned->time_since_epoch().count();
    PutBytes(fields, "told", exchange.told);
  }
  if (const std::optional<CallContext>& context = exchange.context) {
    fields["context"] = JsonFields{{"index", context->index.value()},
                                   {"log_time", context->log_time.time_since_epoch().count()},
                                   {"session", context->session.value()},
                                   {"seq", context->seq},
                                   {"level", context->levels.machine}};
  }
  return fields;
}

void PutLine(const char* name, const JsonFields& fields, std::ostream& out) {
  out << "{\"" << name << "\":" << boost::json::serialize(fields) << "}\n";
}

// ---- reading: each function throws at what it does not understand ---------------------------

template <class Integer = std::uint64_t>
Integer NumberField(const JsonFields& fields, const std::string& name) {
  const boost::json::value* value = fields.if_contains(name);
  if (value == nullptr || !value->is_number())
    throw std::invalid_argument("\"" + name + "\" must be a number");
  return value->to_number<Integer>();
}

Duration TimeField(const JsonFields& fields, const std::string& name) {
  return Duration{NumberField<Duration::rep>(fields, name)};
}

std::string TextField(const JsonFields& fields, const std::string& name) {
  const boost::json::value* value = fields.if_contains(name);
  if (value == nullptr || !value->is_string())
    throw std::invalid_argument("\"" + name + "\" must be a string");
  return {value->get_string().data(), value->get_string().size()};
}

std::string BytesField(const JsonFields& fields, const std::string& name) {
  if (!fields.contains(name + "_hex")) return TextField(fields, name);
  const std::string hex = TextField(fields, name + "_hex");
  std::string bytes;
  for (std::size_t at = 0; at < hex.size(); at += 2) {
    const char* end = hex.data() + at + 2;
    unsigned byte = 0;
    if (at + 2 > hex.size() || std::from_chars(hex.data() + at, end, byte, 16).ptr != end)
      throw std::invalid_argument("\"" + name + "_hex\" must be pairs of hexadecimal digits");
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

CallContext ContextIn(const JsonFields& fields) {
  return {CommandIndex{NumberField(fields, "index")}, LogTime{TimeField(fields, "log_time")},
          SessionId{NumberField(fields, "session")}, NumberField(fields, "seq"),
          Levels{.machine = NumberField<std::uint32_t>(fields, "level")}};
}

Exchange ExchangeIn(const JsonFields& fields, Exchange::Kind kind) {
  Exchange exchange{kind, NumberField(fields, "client"), BytesField(fields, "asked"),
                    Time{TimeField(fields, "invoked")}};
  if (fields.contains("returned")) {
    exchange.returned = Time{TimeField(fields, "returned")};
    exchange.told = BytesField(fields, "told");
    if (*exchange.returned < exchange.invoked)
      throw std::invalid_argument("it returned before it was invoked");
  }
  if (fields.contains("context")) exchange.context = ContextIn(fields.at("context").as_object());
  return exchange;
}

const JsonFields* FieldsUnder(const boost::json::value& line, const char* name) {
  const boost::json::value* fields =
      line.is_object() ? line.get_object().if_contains(name) : nullptr;
  return fields == nullptr ? nullptr : fields->if_object();
}

CallHistory HistoryOfHead(const boost::json::value& line) {
  const JsonFields* fields = FieldsUnder(line, "CallHistory");
  if (fields == nullptr) throw std::invalid_argument("it must begin with {\"CallHistory\":");
  if (NumberField(*fields, "version") != kCallHistoryVersion)
    throw std::invalid_argument("this program reads only version 1");
  return {TextField(*fields, "workload"),
          fields->contains("beyond_calls") ? TextField(*fields, "beyond_calls") : ""};
}

Exchange ExchangeOfLine(const boost::json::value& line) {
  if (const JsonFields* call = FieldsUnder(line, "Call"))
    return ExchangeIn(*call, Exchange::Kind::kCall);
  if (const JsonFields* question = FieldsUnder(line, "Question"))
    return ExchangeIn(*question, Exchange::Kind::kQuestion);
  throw std::invalid_argument("neither a \"Call\" nor a \"Question\"");
}

}  // namespace

Status Save(const CallHistory& history, std::ostream& out) {
  JsonFields head;
  head["version"] = kCallHistoryVersion;
  head["workload"] = history.workload;
  if (!history.beyond_calls.empty()) head["beyond_calls"] = history.beyond_calls;
  PutLine("CallHistory", head, out);
  for (const Exchange& each : history.exchanges)
    PutLine(each.kind == Exchange::Kind::kCall ? "Call" : "Question", FieldsOf(each), out);
  out.flush();
  return out ? Status::Ok() : Status(ErrorCode::kIo, "write a history: the stream failed");
}

Result<CallHistory> LoadCallHistory(std::istream& in) {
  std::string text;
  if (!std::getline(in, text)) return Status(ErrorCode::kDamaged, "missing, or an empty file");
  std::size_t number = 1;
  try {
    CallHistory history = HistoryOfHead(detail::ParseJsonLine(text));
    for (++number; std::getline(in, text); ++number)
      history.exchanges.push_back(ExchangeOfLine(detail::ParseJsonLine(text)));
    return history;
  } catch (const std::exception& error) {  // also Boost.JSON's, of several kinds
    return Status(ErrorCode::kDamaged, fmt::format("line {}: {}", number, error.what()));
  }
}

}  // namespace paxos::sim
