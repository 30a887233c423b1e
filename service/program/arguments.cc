#include "service/program/arguments.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <initializer_list>

#include "net/loop/address.h"

namespace paxos::cli {

using std::chrono::milliseconds;

namespace {

constexpr std::string_view kBlanks = " \t\r\n\f\v";

std::string Quoted(std::string_view text) { return '"' + std::string(text) + '"'; }

std::string_view WithoutBlanksBefore(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}
std::string_view WithoutBlanks(std::string_view text) {
  text = WithoutBlanksBefore(text);
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// ---- durations ------------------------------------------------------------------------------

struct Unit {
  std::initializer_list<std::string_view> names;
  double ms;
};

// None: no such unit.
std::optional<double> UnitInMs(std::string_view name) {
  static const std::array<Unit, 5> units = {{{{"ms", "millisecond", "milliseconds"}, 1},
                                             {{"s", "sec", "second", "seconds"}, 1e3},
                                             {{"m", "min", "minute", "minutes"}, 60e3},
                                             {{"h", "hour", "hours"}, 3600e3},
                                             {{"d", "day", "days"}, 86400e3}}};
  for (const Unit& unit : units)
    if (std::find(unit.names.begin(), unit.names.end(), name) != unit.names.end()) return unit.ms;
  return std::nullopt;
}

// Takes a number and the letters after it off `rest`: "1h30m" leaves "30m".
std::optional<double> TakePart(std::string_view& rest, bool* has_unit) {
  double number = 0;
  const char* const end = rest.data() + rest.size();
  const auto [after, error] = std::from_chars(rest.data(), end, number);
  if (error != std::errc{} || !std::isfinite(number) || std::signbit(number)) return std::nullopt;
  rest = WithoutBlanksBefore(rest.substr(static_cast<std::size_t>(after - rest.data())));
  const std::size_t letters = std::min(rest.find_first_of("0123456789. \t"), rest.size());
  const std::string_view unit = rest.substr(0, letters);
  rest = WithoutBlanksBefore(rest.substr(letters));
  *has_unit = !unit.empty();
  const std::optional<double> factor = UnitInMs(*has_unit ? unit : "s");
  return factor ? std::optional(number * *factor) : std::nullopt;
}

}  // namespace

Result<milliseconds> ParseDuration(std::string_view text) {
  constexpr double kLongest = 1e12;  // ms: 30 years
  const Status bad = BadWord(
      Quoted(text) + " is no duration; say 30 or 30s for seconds, or 500ms, 5m, 2h, 1h30m, 1d");
  std::string_view rest = WithoutBlanks(text);
  if (rest.starts_with('+')) rest.remove_prefix(1);
  if (rest.empty()) return bad;
  double sum = 0;
  for (bool is_first = true; !rest.empty(); is_first = false) {
    bool has_unit = false;
    const std::optional<double> part = TakePart(rest, &has_unit);
    const bool stands_alone = is_first && rest.empty();
    if (!part || (!has_unit && !stands_alone)) return bad;
    sum += *part;
  }
  if (sum > kLongest) return BadWord(Quoted(text) + " is longer than 30 years");
  return milliseconds(static_cast<std::int64_t>(std::ceil(sum)));
}

// ---- numbers --------------------------------------------------------------------------------

Result<std::uint64_t> ParseNumber(std::string_view text, std::uint64_t max) {
  std::string_view digits = WithoutBlanks(text);
  if (digits.empty()) return BadWord("is empty; is a variable unset?");
  if (digits.starts_with('+')) digits.remove_prefix(1);
  const bool is_hexadecimal = digits.starts_with("0x") || digits.starts_with("0X");
  if (is_hexadecimal) digits.remove_prefix(2);
  std::uint64_t number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [after, error] = std::from_chars(digits.data(), end, number, is_hexadecimal ? 16 : 10);
  const bool is_too_large = error == std::errc::result_out_of_range || number > max;
  if (after != end || (error != std::errc{} && !is_too_large))
    return BadWord(Quoted(text) + " is not a whole number");
  if (is_too_large) return BadWord(Quoted(text) + " is more than " + std::to_string(max));
  return number;
}

// ---- servers --------------------------------------------------------------------------------

namespace {

// Spaces and marks that editors and web pages put into files, which nobody sees.
std::string WithPlainBlanks(std::string text) {
  for (const std::string_view unseen : {"\xef\xbb\xbf", "\xc2\xa0", "\xe2\x80\x8b"})
    for (auto at = text.find(unseen); at != std::string::npos; at = text.find(unseen))
      text.replace(at, unseen.size(), " ");
  return text;
}

Status CheckEndpoint(std::string_view endpoint) {
  const std::size_t odd = endpoint.find_first_of("\"'`;|&<>(){}=\\");
  if (odd != std::string_view::npos)
    return BadWord(std::string(endpoint) + " has a " + endpoint[odd] +
                   " in it; say HOST:PORT,HOST:PORT without quotes");
  const auto address = paxos::net::ParseAddress(endpoint);
  if (!address.has_value()) return address.error();
  if (address->port == 0)
    return BadWord("address " + Quoted(endpoint) + ": nobody serves on port 0");
  return Status::Ok();
}

}  // namespace

Result<std::vector<std::string>> ParseEndpoints(std::string_view text) {
  const std::string separators = "," + std::string(kBlanks);
  const std::string plain = WithPlainBlanks(std::string(text));
  std::vector<std::string> endpoints;
  for (std::size_t end = 0, at = 0;; at = end) {
    at = plain.find_first_not_of(separators, at);
    if (at == std::string::npos) break;
    end = std::min(plain.find_first_of(separators, at), plain.size());
    endpoints.push_back(plain.substr(at, end - at));
    if (Status status = CheckEndpoint(endpoints.back()); !status.ok()) return status;
  }
  if (endpoints.empty()) return BadWord("names no server");
  return endpoints;
}

// ---- readers --------------------------------------------------------------------------------

Status BadWord(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Reader TextInto(std::string& value) {
  return [&value](const std::string& word) {
    value = word;
    return Status::Ok();
  };
}

Reader DurationInto(milliseconds& value) {
  return [&value](const std::string& word) {
    const auto parsed = ParseDuration(word);
    if (parsed.has_value()) value = *parsed;
    return parsed.has_value() ? Status::Ok() : parsed.error();
  };
}

Reader DurationInto(std::optional<milliseconds>& value) {
  return [&value](const std::string& word) { return DurationInto(value.emplace())(word); };
}

Reader NumberInto(std::uint64_t& value) {
  return [&value](const std::string& word) {
    const auto parsed = ParseNumber(word);
    if (parsed.has_value()) value = *parsed;
    return parsed.has_value() ? Status::Ok() : parsed.error();
  };
}

Reader ExitCodeInto(int& value) {
  return [&value](const std::string& word) {
    const auto parsed = ParseNumber(word, 255);
    if (parsed.has_value()) value = static_cast<int>(*parsed);
    return parsed.has_value() ? Status::Ok() : parsed.error();
  };
}

Reader FileInto(std::string& value) {
  return [&value](const std::string& word) {
    value = word;
    return word.empty() ? BadWord("is empty; is a variable unset?") : Status::Ok();
  };
}

Reader ShellLineInto(std::vector<std::string>& program) {
  return [&program](const std::string& word) {
    program = {"/bin/sh", "-c", word};
    return Status::Ok();
  };
}

std::string WithoutLineEnd(std::string_view text) {
  return std::string(text.substr(0, text.find_last_not_of("\r\n") + 1));
}

}  // namespace paxos::cli
