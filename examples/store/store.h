// The state machine of a replicated store of keys and values. It is all that this service has to
// say about itself: kv.cc, first.cc and main.cc run it, and fuzz.cc and simulate.cc simulate it.
// clang-format off
#pragma once
#include "quorate/typed.h"

// A put, or with `expected` a compare-and-swap. A key that was never written has the value "".
struct Write {
  std::string key{}, value{};
  std::optional<std::string> expected{};
  void serialize(auto& archive, unsigned /*version*/) { archive & key & value & expected; }
};

struct Store {
  using Call = Write;
  using Question = std::string;  // a key

  bool Apply(const Write& write) {
    if (write.expected && *write.expected != Answer(write.key)) return false;
    values[write.key] = write.value;
    return true;
  }
  std::string Answer(const std::string& key) const {
    return values.contains(key) ? values.at(key) : "";
  }

  std::map<std::string, std::string> values;
  void serialize(auto& archive, unsigned /*version*/) { archive & values; }
};
// clang-format on
