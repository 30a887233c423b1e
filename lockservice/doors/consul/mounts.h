// Consul's sessions and keys, on the HTTP port. docs/locks/consul.md lists the calls.
#pragma once

#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::consul {

http::Mount CallsMount();

}  // namespace lockservice::doors::consul
