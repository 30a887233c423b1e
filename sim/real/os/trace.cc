#include "sim/real/os/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

namespace paxos::sim::os {

std::string Trace::Say(Time now, std::string_view who, std::string_view text) {
  const std::int64_t micros = now.time_since_epoch().count() / 1000;
  std::string line;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    line = WithoutFolder(text.substr(0, text[end - 1] == '\n' ? end - 1 : end));
    text.remove_prefix(end);
    lines_.push_back(
        fmt::format("{:4}.{:06} {:<9} {}", micros / 1'000'000, micros % 1'000'000, who, line));
    hash_.Add(lines_.back());
  }
  return line;
}

std::string Trace::WithoutFolder(std::string_view text) const {
  std::string plain(text);
  for (std::size_t at = 0; (at = plain.find(folder_, at)) != std::string::npos;)
    plain.erase(at, folder_.size());
  return plain;
}

void Trace::Add(Time now, std::uint64_t number, std::string_view bytes) {
  hash_.Add(static_cast<std::uint64_t>(now.time_since_epoch().count()));
  hash_.Add(number);
  hash_.Add(std::hash<std::string_view>{}(bytes));  // much faster for many bytes
}

}  // namespace paxos::sim::os
