// The example store of release 0.2, whose calls and snapshots are bytes of its own.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "paxos/codec/archive.h"
#include "quorate/machine.h"

// A put, or with `expected` a compare-and-swap. A key that was never written has the value "".
struct Write {
  std::string key{};
  std::string value{};
  std::optional<std::string> expected{};

  template <class Archive>
  friend void serialize(Archive& ar, Write& w, unsigned /*version*/) {
    using paxos::Named;
    ar& Named("key", w.key) & Named("value", w.value) & Named("expected", w.expected);
  }
};

class Store : public paxos::ServiceMachine {
 public:
  // A call is an encoded Write. The reply is "ok", or why nothing was written.
  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/, std::string_view call) override {
    const paxos::Result<Write> write = paxos::Decode<Write>(call);
    if (!write) return {"this is no write"};
    if (write->expected && *write->expected != Answer(write->key)) return {"the value differs"};
    values_[write->key] = write->value;
    return {"ok"};
  }

  // A question is a key.
  [[nodiscard]] std::string Answer(std::string_view key) const override {
    const auto found = values_.find(std::string(key));
    return found == values_.end() ? "" : found->second;
  }

  [[nodiscard]] std::string Snapshot() const override { return paxos::Encode(values_); }

  paxos::Status Restore(std::string_view snapshot) override {
    const auto values = paxos::Decode<std::map<std::string, std::string>>(snapshot);
    if (!values) return values.error();
    values_ = *values;
    return paxos::Status::Ok();
  }

 private:
  std::map<std::string, std::string> values_;
};
