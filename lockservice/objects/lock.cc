#include "lockservice/objects/lock.h"

#include <algorithm>
#include <array>
#include <utility>

namespace lockservice {
namespace {

paxos::Status Senseless(std::string why) {
  return {paxos::ErrorCode::kInvalidArgument, std::move(why)};
}

paxos::Status ValidateClaim(const Claim& claim) {
  if (!IsKnown(claim.mode)) return Senseless("the mode is unknown");
  if (IsOfRecipe(claim.mode)) return Senseless("only the claim of a key has a recipe's mode");
  if (claim.mode != Mode::kPermits) {
    if (claim.permits != 0 || claim.limit != 0) return Senseless("permits need Mode::kPermits");
  } else if (claim.permits == 0 || claim.permits > std::min(claim.limit, kPermitsMax) ||
             claim.limit > kPlacesMax) {
    return Senseless("permits are k of N, with k from 1 to N, k at most " +
                     std::to_string(kPermitsMax) + " and N at most " + std::to_string(kPlacesMax));
  }
  return ValidateName(claim.name);
}

paxos::Status ValidateClaims(const std::vector<Claim>& claims) {
  if (claims.size() == 1 && !claims.front().tree) return ValidateClaim(claims.front());
  const auto flat = Flatten(claims);
  return flat.has_value() ? paxos::Status::Ok() : flat.error();
}

paxos::Status ValidateTerms(const Terms& terms) {
  const auto is_within = [](auto time, auto most) { return time.count() >= 0 && time <= most; };
  if (!is_within(terms.lock_delay, kLockDelayMax)) return Senseless("a lock-delay is 0 to 60 s");
  if (!is_within(terms.min_hold, kHoldTimeMax) || !is_within(terms.max_hold, kHoldTimeMax))
    return Senseless("a min-hold or max-hold is 0 to 366 days");
  if (terms.max_hold.count() > 0 && terms.max_hold < terms.min_hold)
    return Senseless("the max-hold is shorter than the min-hold");
  return ValidateSize("the durable owner", terms.durable_owner, kNameBytesMax);
}

void AppendWithAncestors(Claim claim, std::vector<Claim>& all) {
  if (std::exchange(claim.tree, false)) {
    for (std::size_t i = 1; i < claim.name.size(); ++i) {
      if (claim.name[i] == '/') all.push_back({claim.name.substr(0, i), IntentionOf(claim.mode)});
    }
  }
  all.push_back(std::move(claim));
}

[[gnu::cold, gnu::noinline]] paxos::Status TooLong(const char* what, std::size_t bytes,
                                                   std::size_t most) {
  return Senseless(std::string(what) + " has " + std::to_string(bytes) + " bytes, at most " +
                   std::to_string(most) + " are allowed");
}

paxos::Status WrongNumberOfNames() {
  return Senseless("a request has 1 to " + std::to_string(kClaimsMax) +
                   " names, ancestors included");
}

}  // namespace

const char* Name(Denial denial) {
  constexpr std::array kNames{"busy",           "limit differs",         "upgrade conflict",
                              "deadlock",       "held otherwise",        "version differs",
                              "not the holder", "locked against writes", "not a number",
                              "too many values"};
  return IsKnown(denial) ? kNames.at(static_cast<std::size_t>(denial)) : "unknown";
}

const char* Name(HoldState state) {
  constexpr std::array kNames{"reserved", "held", "durable", "left", "broken", "lingering"};
  return IsKnown(state) ? kNames.at(static_cast<std::size_t>(state)) : "unknown";
}

paxos::Status ValidateSize(const char* what, std::string_view bytes, std::size_t most) {
  return bytes.size() <= most ? paxos::Status::Ok() : TooLong(what, bytes.size(), most);
}

paxos::Status ValidateName(std::string_view name) {
  return name.empty() ? Senseless("the name is empty")
                      : ValidateSize("the name", name, kNameBytesMax);
}

paxos::Result<std::vector<Claim>> Flatten(std::vector<Claim> claims) {
  if (claims.empty() || claims.size() > kClaimsMax) return WrongNumberOfNames();
  for (const Claim& claim : claims) {
    if (paxos::Status valid = ValidateClaim(claim); !valid.ok()) return valid;
  }
  if (claims.size() == 1 && !claims.front().tree) return claims;
  std::vector<Claim> all;
  for (Claim& claim : claims) AppendWithAncestors(std::move(claim), all);
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  std::vector<Claim> flat;
  for (Claim& claim : all) {
    if (flat.empty() || flat.back().name != claim.name) {
      flat.push_back(std::move(claim));
    } else if (claim.mode == Mode::kPermits || flat.back().mode == Mode::kPermits) {
      return Senseless("a name with permits may come only once in a request");
    } else {
      flat.back().mode = Join(flat.back().mode, claim.mode);
    }
  }
  if (flat.size() > kClaimsMax) return WrongNumberOfNames();
  return flat;
}

paxos::Status ValidateTreeNames(const std::vector<Claim>& claims) {
  for (const Claim& claim : claims) {
    if (claim.tree && (claim.name.ends_with('/') || claim.name.find("//") != std::string::npos))
      return Senseless("a name in a tree has no empty part, so no \"//\" and no \"/\" at its end");
  }
  return paxos::Status::Ok();
}

paxos::Status Validate(const Take& take) {
  if (!IsKnown(take.queueing)) return Senseless("an acquire either tries or waits");
  if (auto valid = ValidateSize("the note", take.note, kNoteBytesMax); !valid.ok()) return valid;
  if (auto valid = ValidateTerms(take.terms); !valid.ok()) return valid;
  return ValidateClaims(take.claims);
}

paxos::Status Validate(const Give& give) { return ValidateClaims(give.claims); }

paxos::Status Validate(const Confirm& confirm) { return ValidateClaims(confirm.claims); }

paxos::Status Validate(const Break& breaking) {
  if (auto valid = ValidateName(breaking.name); !valid.ok()) return valid;
  return ValidateSize("the reason", breaking.reason, kBusyNoteBytesMax);
}

}  // namespace lockservice
