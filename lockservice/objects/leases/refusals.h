// The latest requests that doors have refused because their lock was disputed, so that an operator
// can see where refusals pile up. Nothing is decided by them.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "lockservice/objects/lock.h"

namespace lockservice::detail {

class Refusals {
 public:
  static constexpr std::size_t kKeptMax = 1024;
  static constexpr std::chrono::days kCountedFor{1};

  Refusals() = default;
  Refusals(const Refusals&) = delete;
  Refusals& operator=(const Refusals&) = delete;

  void Add(const std::string& name, paxos::LogTime time) {
    in_order_.push_back(times_.emplace(name, time));
    if (in_order_.size() <= kKeptMax) return;
    times_.erase(in_order_.front());
    in_order_.pop_front();
  }

  [[nodiscard]] std::uint32_t CountOf(const std::string& name, paxos::LogTime now) const {
    const auto [first, end] = times_.equal_range(name);
    return static_cast<std::uint32_t>(
        std::count_if(first, end, [now](const auto& at) { return at.second > now - kCountedFor; }));
  }
  [[nodiscard]] bool empty() const { return times_.empty(); }

  void Save(paxos::BinaryWriter& writer) const {
    writer.Write(in_order_.size());
    for (const auto& each : in_order_) {
      writer.Write(each->first);
      writer.Write(each->second);
    }
  }

  void Load(paxos::BinaryReader& reader) {
    std::uint64_t count = 0;
    for (reader.Read(count); count > 0 && reader.ok(); --count) {
      std::string name;
      paxos::LogTime time{};
      reader.Read(name);
      reader.Read(time);
      Add(name, time);
    }
  }

 private:
  using Times = std::multimap<std::string, paxos::LogTime>;
  Times times_;
  std::deque<Times::iterator> in_order_;
};

}  // namespace lockservice::detail
