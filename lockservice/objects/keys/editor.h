// Carries out an EditKeys (edit.h). The steps change a draft of the keys, which a fault undoes.
// Locks cannot be undone, so a claim is judged at its step, against the locks as they were before
// the edit, and the locks change after the last step.
#pragma once

#include <map>

#include "lockservice/objects/keys/claims.h"
#include "lockservice/objects/lease.h"
#include "lockservice/objects/leases/expiry_marks.h"

namespace lockservice::detail {

// A lease that is given this TTL expires at once, so that its locks get their lock-delay.
inline constexpr std::chrono::milliseconds kTtlOfEnded{1};

// The edit must be valid. The caller serves the queues.
Edited ApplyEdit(KeyStore& keys, LockSet& locks, const std::map<LeaseId, LeaseFacts>& leases,
                 KeyMarks& marks, const Tenant& tenant, const EditKeys& edit,
                 std::uint32_t resumes_of_writer);

}  // namespace lockservice::detail
