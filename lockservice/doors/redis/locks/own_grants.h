// The grants that were made on one connection, and the values that it has read. They decide about
// commands that do not name the present value, such as DEL or a SET of a new value.
//
// Only hashes of names and values are kept. That is safe, since they only choose the lease that a
// call names: a lease that does not hold the name, or not with the value, changes nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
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

  // How a grant has ended without a release.
  enum class Loss : std::uint8_t {
    kUnknown,  // the lock's history has not been read
    kExpired,
    kBroken,
    kExpiredAfterRefusal,  // of another connection, which was probably of the same pool
    kExpiredAsAsked,       // its TTL (time to live) had been shortened
  };

  struct Grant {
    LeaseId lease{};
    std::size_t value_hash = 0;
    Loss loss = Loss::kUnknown;
    // Once it has expired: the later grant that the connection has tried to free.
    std::optional<LeaseId> came_late_at{};
    [[nodiscard]] bool MayHave(std::string_view value) const { return value_hash == Hash(value); }
  };

  // The value that a grant had when the connection was told of it.
  struct Reading {
    LeaseId lease{};
    std::size_t value_hash = 0;
    static Reading Of(LeaseId grant, std::string_view value) { return {grant, Hash(value)}; }
    friend bool operator==(const Reading&, const Reading&) = default;
  };

  void Add(std::string_view name, std::string_view value, LeaseId lease) {
    grants_.Put(name, {lease, Hash(value)});
    Note(lease);
  }
  // Copies what `other` knows of one name.
  void AddFrom(const OwnGrants& other, std::string_view name) {
    if (const Grant* grant = other.Find(name)) {
      grants_.Put(name, *grant);
      Note(grant->lease);
    }
    if (const Reading* reading = other.readings_.Find(name)) readings_.Put(name, *reading);
  }
  // The cluster's, without which the ids of leases cannot be put in order.
  [[nodiscard]] Token first_token() const { return first_token_; }
  void set_first_token(Token token) { first_token_ = token; }
  // Of any grant.
  void Note(LeaseId lease) { newest_ = std::max(newest_, FirstOfItsCommand(lease, first_token_)); }
  [[nodiscard]] LeaseId newest() const { return newest_; }

  // A client that has hung up may have given up on its commands, and have renewed its lock or taken
  // it anew through another server. So they shorten no lease, and reach only the leases up to the
  // `newest` that the door knew of when they came, besides the connection's own.
  void OnHangUp(std::optional<LeaseId> newest) { horizon_ = newest; }
  [[nodiscard]] const std::optional<LeaseId>& horizon() const { return horizon_; }
  [[nodiscard]] bool MayReach(LeaseId lease) const {
    return !horizon_ || FirstOfItsCommand(lease, first_token_) <= *horizon_ ||
           FirstOfItsCommand(lease, first_token_) == newest_;
  }

  // Null: there is none. The grant may have ended since.
  [[nodiscard]] const Grant* Find(std::string_view name) const { return grants_.Find(name); }
  void Replace(std::string_view name, Grant grant) { grants_.Put(name, grant); }
  void Remove(std::string_view name) { grants_.Remove(name); }

  void NoteLate(std::string_view name, LeaseId successor) {
    if (const Grant* grant = Find(name)) Replace(name, {grant->lease, 0, grant->loss, successor});
  }

  // The connection has freed or retimed another's grant of this name, as those of a pool do.
  void NotePooled(std::string_view name) { pooled_.Put(name, true); }
  [[nodiscard]] bool IsPooled(std::string_view name) const { return pooled_.Find(name) != nullptr; }

  void NoteRead(std::string_view name, Reading reading) { readings_.Put(name, reading); }
  [[nodiscard]] bool HasRead(std::string_view name, Reading reading) const {
    const Reading* last = readings_.Find(name);
    return last != nullptr && *last == reading;
  }

 private:
  static std::size_t Hash(std::string_view text) { return std::hash<std::string_view>{}(text); }

  // An entry for each of the latest names.
  template <class Entry>
  class Latest {
   public:
    void Put(std::string_view name, Entry entry) {
      if (newer_.size() >= kRememberedMin) older_ = std::exchange(newer_, {});
      newer_[Hash(name)] = entry;
    }
    [[nodiscard]] const Entry* Find(std::string_view name) const {
      for (const auto* table : {&newer_, &older_}) {
        if (const auto at = table->find(Hash(name)); at != table->end()) return &at->second;
      }
      return nullptr;
    }
    void Remove(std::string_view name) {
      newer_.erase(Hash(name));
      older_.erase(Hash(name));
    }

   private:
    std::unordered_map<std::size_t, Entry> newer_;
    std::unordered_map<std::size_t, Entry> older_;
  };

  Latest<Grant> grants_;
  Latest<Reading> readings_;
  Latest<bool> pooled_;
  Token first_token_{};
  LeaseId newest_{};
  std::optional<LeaseId> horizon_{};
};

}  // namespace lockservice::doors::redis
