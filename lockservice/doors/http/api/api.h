// Our own JSON API, the health checks and the metrics. openapi.json describes them.
#pragma once

#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::http {

// The health checks, and the descriptions of the API. It goes before the other one.
Mount PublicApiMount();
Mount ApiMount();

}  // namespace lockservice::doors::http
