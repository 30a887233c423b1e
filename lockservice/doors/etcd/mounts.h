// etcd's v3 API on the HTTP port, as JSON and as gRPC. docs/locks/etcd.md lists the calls.
#pragma once

#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::etcd {

http::Mount CallsMount();
http::Mount GrpcMount();
// /health, and /version, by which clients choose among /v3, /v3beta and /v3alpha.
http::Mount PublicMount();

}  // namespace lockservice::doors::etcd
