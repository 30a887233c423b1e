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

#include "paxos/result.h"

namespace lockservice {

// Keeps what a word means, or says what is wrong with it (kInvalidArgument).
using Reader = std::function<paxos::Status(const std::string& word)>;

// "5s", "1.5s", "500ms", "2m", "1h30m", "1d"; a bare number is seconds, as flock(1) has it. What is
// less than a millisecond, but not nothing, is one.
paxos::Result<std::chrono::milliseconds> ParseDuration(std::string_view text);
// "42", "0042" and "0x2a" are 42.
paxos::Result<std::uint64_t> ParseNumber(std::string_view text, std::uint64_t max = UINT64_MAX);
// Servers, between them commas, spaces or lines. At least one.
paxos::Result<std::vector<std::string>> ParseEndpoints(std::string_view text);

Reader TextInto(std::string& value);
Reader DurationInto(std::chrono::milliseconds& value);
Reader DurationInto(std::optional<std::chrono::milliseconds>& value);
Reader NumberInto(std::uint64_t& value);
Reader ExitCodeInto(int& value);
Reader TokenInto(std::uint64_t& value);  // S04: not 0
Reader FileInto(std::string& value);
// A line for /bin/sh, as a program with its words.
Reader ShellLineInto(std::vector<std::string>& program);
// S25
Reader LockNameInto(std::string& value);
Reader NoteInto(std::string& value);

}  // namespace lockservice
