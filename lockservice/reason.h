// Where the lock service reads words. Released servers say why they refuse something only by fixed
// words in a text. These functions turn such a text into a code and a reason, and other code looks
// only at those. paxos/members/change.h does the same for changes of the members.
#pragma once

#include <string>

#include "paxos/result.h"

namespace lockservice::detail {

// Of Refused::why, with the words of protocol.h. The code is kNotPermitted, and then the message
// lacks kForbidden; or kOverloaded; or kInvalidArgument. Whether an earlier sending has taken
// effect is for the caller to know.
paxos::Status ReadRefusal(const std::string& why);

// Whether Refused::why says that the session belongs to another user.
bool IsOfAnotherUser(const std::string& why);

// Whether `verdict` quotes a peer that has refused this node's disk as empty. Those words come from
// the wire, or after a restart from the file that marks the disk as damaged.
bool IsAboutEmptyDisk(const paxos::Status& verdict);

}  // namespace lockservice::detail
