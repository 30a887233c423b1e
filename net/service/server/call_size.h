// How large a call may be: half of `batch_bytes_max`, from kRequestBytesMax up to kReplyBytesMax.
// Larger slots make larger Promises, so they need a smaller alpha.
#pragma once

#include <cstddef>
#include <cstdint>

#include "quorate/options.h"

namespace paxos::service::detail {

// For a new cluster, whose alpha can still be chosen. Refuses options that ask for larger calls
// than their alpha allows.
Status CheckCallSize(const ServiceOptions& options);

// In a cluster that was founded with `alpha`. Just kRequestBytesMax, if that alpha is too large.
std::size_t CallBytesMax(const ServiceOptions& options, std::uint32_t alpha);

}  // namespace paxos::service::detail
