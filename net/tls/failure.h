// Says in plain words why TLS failed, on whose side the fault is, and what to do.
#pragma once

#include "quorate/result.h"

struct ssl_st;

namespace paxos::net {

// kNotPermitted. To be called right after the call of OpenSSL that failed.
Status ExplainTlsFailure(const ssl_st& ssl);

}  // namespace paxos::net
