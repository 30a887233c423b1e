// How lockd reads the words of its command line. This folder has only headers, since each source
// file that includes CLI11 takes 15 s longer to compile.
#pragma once

#include <CLI/CLI.hpp>
#include <cctype>
#include <string>

#include "lockservice/arguments.h"
#include "lockservice/cluster_file/cluster_file.h"

namespace lockservice {

// CLI11 would read "010" as 8.
inline std::string WithoutLeadingZeros(std::string word) {
  const std::size_t at = word.find_first_not_of(" \t+");
  if (at == std::string::npos) return word;
  while (word[at] == '0' && std::isdigit(static_cast<unsigned char>(word[at + 1])) != 0)
    word.erase(at, 1);
  return word;
}

// As lockctl reads durations, but with a unit: a mistake here can give a lock two holders.
inline std::string InMilliseconds(const std::string& word) {
  if (word.find_first_of("smhd") == std::string::npos)
    throw CLI::ValidationError("say a duration with its unit, such as 90s, 10m or 1h30m");
  const auto duration = ParseDuration(word);
  if (!duration.has_value()) throw CLI::ValidationError(duration.error().message());
  return std::to_string(duration->count());
}

inline std::string WhyNoFile(const std::string& word) {
  return word.empty() ? "is empty; is a variable unset?" : "";
}

inline std::string WhyNoName(const std::string& word) {
  if (word == "." || word == "..") return "must be fit to name the folder of its certificate";
  return IsNodeName(word) ? "" : "must be 1 to 64 letters, digits, '-', '_' or '.'";
}

inline std::string WhyNoAddress(const std::string& word) {
  const auto address = paxos::net::ParseAddress(word);
  if (!address.has_value()) return address.error().message();
  return address->port == 0 ? "needs a port" : "";
}

inline std::string WhyNoEndpoints(const std::string& word) {
  const auto endpoints = ParseEndpoints(word);
  return endpoints.has_value() ? "" : endpoints.error().message();
}

// As lockctl reads durations: a bare number is seconds.
inline std::string PatienceInMilliseconds(const std::string& word) {
  return InMilliseconds(word.find_first_of("smhd") == std::string::npos ? word + "s" : word);
}

}  // namespace lockservice
