// The grants that were made on one connection, for commands such as DEL that name no value.
//
// Only hashes of names and values are kept. That is safe, since they only choose the lease that a
// call names: a lease that does not hold the name, or not with the value, changes nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "lockservice/objects/lease.h"

namespace lockservice::doors::redis {

class OwnGrants {
 public:
  // At least so many of the latest are remembered, and at most twice as many.
  static constexpr std::size_t kRememberedMin = 1024;

  struct Grant {
    LeaseId lease{};
    std::size_t value_hash = 0;
    // Once it has expired: the later grant that the connection has tried to free.
    std::optional<LeaseId> came_late_at{};
    [[nodiscard]] bool MayHave(std::string_view value) const { return value_hash == Hash(value); }
  };

  void Add(std::string_view name, std::string_view value, LeaseId lease) {
    if (newer_.size() >= kRememberedMin) older_ = std::exchange(newer_, {});
    newer_[Hash(name)] = {lease, Hash(value)};
    Note(lease);
  }
  // Of any grant.
  void Note(LeaseId lease) { newest_ = std::max(newest_, FirstOfItsCommand(lease)); }
  [[nodiscard]] LeaseId newest() const { return newest_; }

  // A client that has hung up may have given up on its commands, and have renewed its lock or taken
  // it anew through another server. So they shorten no lease, and reach only the leases up to the
  // `newest` that the door knew of when they came, besides the connection's own.
  void OnHangUp(std::optional<LeaseId> newest) { horizon_ = newest; }
  [[nodiscard]] const std::optional<LeaseId>& horizon() const { return horizon_; }
  [[nodiscard]] bool MayReach(LeaseId lease) const {
    return !horizon_ || FirstOfItsCommand(lease) <= *horizon_ ||
           FirstOfItsCommand(lease) == newest_;
  }

  // Null: there is none. The grant may have ended since.
  [[nodiscard]] const Grant* Find(std::string_view name) const {
    for (const Table* table : {&newer_, &older_}) {
      if (const auto found = table->find(Hash(name)); found != table->end()) return &found->second;
    }
    return nullptr;
  }

  void NoteLate(std::string_view name, LeaseId successor) {
    if (const Grant* grant = Find(name)) newer_[Hash(name)] = {grant->lease, 0, successor};
  }

  void Remove(std::string_view name) {
    newer_.erase(Hash(name));
    older_.erase(Hash(name));
  }

 private:
  using Table = std::unordered_map<std::size_t, Grant>;

  static std::size_t Hash(std::string_view text) { return std::hash<std::string_view>{}(text); }

  Table newer_;
  Table older_;
  LeaseId newest_{};
  std::optional<LeaseId> horizon_{};
};

}  // namespace lockservice::doors::redis
