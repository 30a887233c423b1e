// Which handler serves which paths of the HTTP port.
#pragma once

#include <vector>

#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::http {

std::vector<Mount> AllMounts();

}  // namespace lockservice::doors::http
