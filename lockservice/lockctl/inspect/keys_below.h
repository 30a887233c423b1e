// The keys below a lock's name. etcd's Lock, Mutex and elections wait for them, although they are
// neither holders nor waiters of that lock.
#pragma once

#include <boost/json/array.hpp>
#include <string>

#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {

// The first ones, without those of the lock's own holders and waiters. Empty if the user may not
// list them.
Answer<ValueViews> AskAboutKeysBelow(Cluster& cluster, const std::string& name,
                                     const LockDetail& lock);

std::string KeysBelowInWords(const ValueViews& keys);
boost::json::array KeysBelowToJson(const ValueViews& keys);

}  // namespace lockservice
