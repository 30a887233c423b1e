// Writes the changes of members that one connection asks for to the audit log. A client repeats its
// request until the change is done, and only the first time gets a line.
#pragma once

#include <optional>

#include "lockservice/access/access.h"

namespace lockservice {

class ChangeAudit {
 public:
  static bool IsFor(const RequestBody& request);

  // The leader has answered a request for which IsFor holds.
  void OnResult(Access& access, const Caller& caller, const RequestBody& asked,
                const ChangeResult& result);

 private:
  std::optional<RequestBody> under_way_;
};

}  // namespace lockservice
