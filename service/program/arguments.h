// What the words of a command line mean: the same forms for every command and option. What is wrong
// with a word is said in a sentence that the option's name can stand before.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"

namespace paxos::cli {

// Keeps what a word means, or says what is wrong with it (kInvalidArgument).
using Reader = std::function<Status(const std::string& word)>;
// What a reader returns for a word that makes no sense.
Status BadWord(std::string why);

// "5s", "1.5s", "500ms", "2m", "1h30m", "1d"; a bare number is seconds, as flock(1) has it. What is
// less than a millisecond, but not nothing, is one.
Result<std::chrono::milliseconds> ParseDuration(std::string_view text);
// "42", "0042" and "0x2a" are 42.
Result<std::uint64_t> ParseNumber(std::string_view text, std::uint64_t max = UINT64_MAX);
// Servers, between them commas, spaces or lines. At least one.
Result<std::vector<std::string>> ParseEndpoints(std::string_view text);

Reader TextInto(std::string& value);
Reader DurationInto(std::chrono::milliseconds& value);
Reader DurationInto(std::optional<std::chrono::milliseconds>& value);
Reader NumberInto(std::uint64_t& value);
Reader ExitCodeInto(int& value);
Reader FileInto(std::string& value);
// A line for /bin/sh, as a program with its words.
Reader ShellLineInto(std::vector<std::string>& program);

// A file or a variable that was saved on Windows ends its lines in CR LF.
std::string WithoutLineEnd(std::string_view text);

}  // namespace paxos::cli
