// Carries out a transaction. It is rehearsed on this server's state first, and becomes an edit only
// if it writes.
//
// Some holds have no key: those from below kKeysLevel, and those whose key had no room. The
// transactions that take and free one lock work on these too.
#pragma once

#include "lockservice/doors/etcd/call.h"

namespace lockservice::doors::etcd {

// On an error the client is answered, and `then` is not called. The keys of a long answer come as
// RangeResponse::encoded.
void CarryOut(const Call& call, TxnRequest txn, std::function<void(TxnResponse)> then);

}  // namespace lockservice::doors::etcd
