// What the flat fields of ServiceOptions make of its `tuning`.
//
// A call may have half of `batch_bytes_max`, from kRequestBytesMax up to kReplyBytesMax. Larger
// slots make larger Promises, so they need a smaller alpha.
#pragma once

#include <cstddef>
#include <cstdint>

#include "quorate/options.h"

namespace paxos::service::detail {

// Refuses values that are out of range.
Status CheckFlatFields(const ServiceOptions& options);

// Its alpha is that for a new cluster.
SessionServerOptions TuningOf(const ServiceOptions& options);

// For a new cluster, whose alpha can still be chosen. Refuses options that ask for larger calls
// than their alpha allows.
Status CheckCallSize(const ServiceOptions& options);

// Refuses a ServiceOptions::call_bytes_max that is too large for a cluster with `alpha`.
Status CheckCallsFit(const ServiceOptions& options, std::uint32_t alpha);

// In a cluster that was founded with `alpha`. Just kRequestBytesMax, if that alpha is too large.
std::size_t CallBytesMax(const ServiceOptions& options, std::uint32_t alpha);

}  // namespace paxos::service::detail
