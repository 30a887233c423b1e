// The names whose last grant at a door has expired without a release (S32). The client of
// such a grant may still send a delete, which would free its successor's lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "lockservice/objects/levels.h"
#include "lockservice/objects/lock.h"

namespace lockservice::detail {

inline constexpr std::uint32_t kExcusesLevel = kForceLevel;

// Why a Redis lock that has expired leaves no mark, as its event says it from kTakeoversLevel on.
inline constexpr std::string_view kExpiredAfterRefusal = "its release had been refused";
inline constexpr std::string_view kExpiredAsAsked = "its TTL had been shortened";

// A script that writes back the TTL that it has read cuts off a little, without asking for an end.
constexpr bool IsMarkedlyShorter(paxos::Duration asked, paxos::Duration left) {
  const paxos::Duration rounding = std::chrono::seconds{1} + left / 50;
  return asked < left && left - asked >= std::min(left / 2, rounding);
}

class ExpiryMarks {
 public:
  explicit ExpiryMarks(std::size_t marks_max) : marks_max_(marks_max) {}
  ExpiryMarks(const ExpiryMarks&) = delete;
  ExpiryMarks& operator=(const ExpiryMarks&) = delete;

  // Beyond the bound, the oldest mark is forgotten.
  void Add(std::string name) {
    Remove(name);
    const auto added = names_.insert(names_.end(), std::move(name));
    places_.emplace(*added, added);
    if (names_.size() > marks_max_) Remove(names_.front());
  }

  // False: the name had no mark.
  bool Remove(std::string_view name) {
    const auto place = places_.extract(name);
    if (place) names_.erase(place.mapped());
    return !place.empty();
  }

  [[nodiscard]] bool Has(std::string_view name) const { return places_.contains(name); }
  [[nodiscard]] bool empty() const { return names_.empty(); }

  void Save(paxos::BinaryWriter& writer) const {
    writer.Write(names_.size());
    for (const std::string& name : names_) writer.Write(name);
  }

  // Returns what is wrong, or null.
  const char* Load(paxos::BinaryReader& reader) {
    std::uint64_t count = 0;
    for (reader.Read(count); count > 0 && reader.ok(); --count) {
      std::string name;
      reader.Read(name);
      if (!ValidateName(name).ok() || places_.contains(name))
        return "an expiry mark that no grant leads to";
      Add(std::move(name));
    }
    return nullptr;
  }

 private:
  std::size_t marks_max_;
  std::list<std::string> names_;  // the oldest first
  std::map<std::string_view, std::list<std::string>::iterator> places_;
};

// The marks of etcd's and Consul's locks. The next grant of a name ends both kinds.
struct KeyMarks {
  explicit KeyMarks(std::size_t marks_max) : expired(marks_max), excused(marks_max) {}

  ExpiryMarks expired;
  // From kExcusesLevel on: a door has refused to free these. The next grant is undisputed however
  // this one ends, since its client may well renew its lease, and may leave the key behind.
  ExpiryMarks excused;
};

}  // namespace lockservice::detail
