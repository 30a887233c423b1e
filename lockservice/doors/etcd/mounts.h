// etcd's v3 JSON calls for leases and locks, on the HTTP port. docs/locks/etcd.md lists them.
#pragma once

#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::etcd {

http::Mount CallsMount();
// /health, and /version, by which clients choose among /v3, /v3beta and /v3alpha.
http::Mount PublicMount();

}  // namespace lockservice::doors::etcd
