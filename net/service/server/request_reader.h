// Decodes the requests of a service's clients, one after the other. Nearly all are calls, which
// reuse the memory of the call before.
#pragma once

#include <string_view>
#include <variant>

#include "paxos/session/protocol.h"

namespace paxos::service::detail {

class RequestReader {
 public:
  // The request is valid until the next Read.
  Result<const SessionRequest*> Read(std::string_view bytes) {
    BinaryReader reader(bytes);
    reader& Named("id", request_.id);
    auto* const call = std::get_if<SessionCall>(&request_.body);
    if (call != nullptr && BeginsAs<SessionCall, SessionRequestBody>(
                               bytes.substr(bytes.size() - reader.remaining()))) {
      std::uint8_t alternative = 0;
      reader.Read(alternative);
      reader& Named("body", *call);
    } else {
      reader& Named("body", request_.body);
    }
    reader.ExpectEnd();
    if (!reader.ok()) return reader.status();
    return &request_;
  }

 private:
  SessionRequest request_;
};

}  // namespace paxos::service::detail
