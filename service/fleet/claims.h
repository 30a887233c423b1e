// The claims that one command holds on hosts (ClaimHost in host_protocol.h), until it is destroyed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <thread>

#include "service/fleet/surveyor.h"

namespace paxos::service::detail {

class Claims {
 public:
  enum class Purpose : std::uint8_t { kFounding, kDraining };

  // `surveyor` must outlive it.
  Claims(const Surveyor& surveyor, Purpose purpose) : surveyor_(surveyor), purpose_(purpose) {}
  ~Claims() { Release(); }
  Claims(const Claims&) = delete;
  Claims& operator=(const Claims&) = delete;

  // As Surveyor::TakeUntil, but `accept` sees only surveys that were taken after each host that
  // answers was claimed. So they show all that an earlier command has ordered.
  Result<FleetSurvey> SurveyUntil(const std::function<Status(const FleetSurvey&)>& accept);
  [[nodiscard]] bool Lacks(const HostInfo& host) const;
  Status Take(const HostInfo& host);
  void Release();
  [[nodiscard]] std::uint64_t token() const { return token_; }

 private:
  // Ok if it has held them all before.
  Status TakeAll(const FleetSurvey& survey, bool* has_taken);

  const Surveyor& surveyor_;
  const Purpose purpose_;
  const std::uint64_t token_ = net::DrawFromSystem() | 1U;
  std::atomic<bool> is_released_ = false;
  std::map<std::string, std::jthread> renewers_;  // by the host's own name and addresses
};

}  // namespace paxos::service::detail
