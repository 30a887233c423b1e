// HTTP requests and responses as the doors see them: those of net/http, and the failures of gRPC.
#pragma once

#include <string_view>

#include "net/http/wire.h"

namespace lockservice::doors::http {

using namespace paxos::net::detail::http;

// How a call of gRPC fails.
HttpResponse GrpcError(int code, std::string_view message);

}  // namespace lockservice::doors::http
