// Where holders and waiters come from, for people and for programs.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "lockservice/objects/lock.h"

namespace lockservice {

// "10.0.0.9:40312, user ann, host web3, pid 811, program backup"; empty if it is not known.
std::string HumanOrigin(const Origin& origin);
// "  session 5 is from 10.0.0.9:40312\n": a line for each session among the holds and the waiters
// whose origin is known.
std::string OriginLines(const LockDetail& lock);
// Adds `origin`, which is null if it is not known. It has only the fields that are known.
void AddOrigin(boost::json::object& object, const Origin& origin);

}  // namespace lockservice
