// The web console: its page at /, and its other files below /console/. They are the same for
// everybody and hold no data, which the page gets from the API with its reader's token.
#pragma once

#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::console {

http::Mount ConsoleMount();

}  // namespace lockservice::doors::console
