// What has happened in a run: the lines that its processes and its director have written, and a
// hash of these, of every packet and of every write to a disk.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/world/hash.h"
#include "sim/world/true_time.h"

namespace paxos::sim::os {

class Trace {
 public:
  // `folder` differs from run to run, so lines are kept without it.
  explicit Trace(std::string folder) : folder_(std::move(folder)) {}

  // Returns the last line of `text`, as it is kept.
  std::string Say(Time now, std::string_view who, std::string_view text);
  [[nodiscard]] std::string WithoutFolder(std::string_view text) const;
  void Add(Time now, std::uint64_t number, std::string_view bytes);

  [[nodiscard]] const std::vector<std::string>& lines() const { return lines_; }
  [[nodiscard]] std::uint64_t hash() const { return hash_.value(); }

 private:
  const std::string folder_;
  std::vector<std::string> lines_;
  Hash hash_;
};

}  // namespace paxos::sim::os
