// The one table from everything that a client can ask to the rights that it needs. The native port
// and every door go by it.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "lockservice/access/caller.h"
#include "lockservice/backup.h"
#include "lockservice/protocol.h"

namespace lockservice {

// For which names a right is needed.
enum class Reach : std::uint8_t {
  kName,
  kPrefix,    // all that begin with the name
  kRoot,      // all below it in a tree: a rule for "db/" is enough for "db"
  kSome,      // any at all. Here kBreak counts as kTake, since a break needs a session
  kAncestor,  // the name, or any below it: a rule for "/a/b/" is enough for "/a"
};

struct Need {
  Right right = Right::kRead;
  Reach reach = Reach::kName;
  std::string_view name{};
};

// When the audit log has a line for a request that was permitted.
enum class Audited : std::uint8_t { kNever, kWithAll, kAlways };

// Its names point into the request, or into `decoded`.
struct Demand {
  const char* action = "";  // for the audit log
  Audited audited = Audited::kNever;
  std::vector<Need> needs{};              // all of them
  std::shared_ptr<const void> decoded{};  // what an opaque request contains
};

Demand DemandOf(const Operation& operation);
Demand DemandOf(const Query& query);
Demand DemandOf(const KeySpan& span);  // to read or watch it
Demand DemandOf(const ReadKeys& read);
// Of a call, this is only what its session needs. Its operation has a demand of its own.
Demand DemandOf(const RequestBody& request);
Demand DemandOf(const BackupRequest& request);

bool IsMet(const Need& need, const Rights& rights);

}  // namespace lockservice
