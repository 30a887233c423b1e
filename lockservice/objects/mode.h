// The ways to hold a lock, and which of them go together (Gray et al., "Granularity of Locks"):
//
//            IS   IX   S    SIX  X    permits
//   IS       yes  yes  yes  yes  -    -          means to read some of the names below
//   IX       yes  yes  -    -    -    -          means to write some of them
//   S        yes  -    yes  -    -    -          shared
//   SIX      yes  -    -    -    -    -          S and IX together
//   X        -    -    -    -    -    -          exclusive
//   permits  -    -    -    -    -    up to N    some of N places
//
// R is the mode of a recipe's claims (edit.h), and goes only with R of the same door. No Take asks
// for it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

namespace lockservice {

enum class Mode : std::uint8_t {
  kIntentShared,
  kIntentExclusive,
  kShared,
  kSharedIntentExclusive,
  kExclusive,
  kPermits,
  kEtcdRecipe,
  kZooKeeperRecipe,
};
// Those that a Take can have.
inline constexpr std::array kModes{Mode::kIntentShared, Mode::kIntentExclusive,
                                   Mode::kShared,       Mode::kSharedIntentExclusive,
                                   Mode::kExclusive,    Mode::kPermits};
inline constexpr std::array kAllModes{
    Mode::kIntentShared, Mode::kIntentExclusive, Mode::kShared,     Mode::kSharedIntentExclusive,
    Mode::kExclusive,    Mode::kPermits,         Mode::kEtcdRecipe, Mode::kZooKeeperRecipe};

constexpr bool IsKnown(Mode mode) { return mode <= Mode::kZooKeeperRecipe; }
constexpr bool IsOfRecipe(Mode mode) { return mode > Mode::kPermits; }
constexpr const char* Name(Mode mode) {
  constexpr std::array kNames{"IS", "IX",      "S",           "SIX",
                              "X",  "permits", "etcd-recipe", "zookeeper-recipe"};
  return IsKnown(mode) ? kNames[static_cast<std::size_t>(mode)] : "unknown";
}
inline std::string ShortText(Mode mode) { return Name(mode); }

// Whether two owners may hold one lock in these modes.
constexpr bool AreCompatible(Mode a, Mode b) {
  if (std::max(a, b) >= Mode::kPermits) return a == b;
  if (a == Mode::kExclusive || b == Mode::kExclusive) return false;
  if (a == Mode::kIntentShared || b == Mode::kIntentShared) return true;
  return a == b && a != Mode::kSharedIntentExclusive;
}

// Whether a holder in `held` may do all that `wanted` allows.
constexpr bool Covers(Mode held, Mode wanted) {
  if (std::max(held, wanted) >= Mode::kPermits) return held == wanted;
  return held >= wanted && (held != Mode::kShared || wanted != Mode::kIntentExclusive);
}

// The weakest mode that covers both. Neither may be kPermits or R.
constexpr Mode Join(Mode a, Mode b) {
  return Covers(a, b) || Covers(b, a) ? std::max(a, b) : Mode::kSharedIntentExclusive;
}

constexpr bool IsIntention(Mode mode) { return mode <= Mode::kIntentExclusive; }

// What a holder in `mode` takes on the ancestors of its name (S28).
constexpr Mode IntentionOf(Mode mode) {
  return Covers(Mode::kShared, mode) ? Mode::kIntentShared : Mode::kIntentExclusive;
}

}  // namespace lockservice
