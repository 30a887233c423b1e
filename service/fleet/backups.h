// What AdminClient::BackUp shares with other work on each group of a survey.
#pragma once

#include <functional>
#include <string>

#include "quorate/admin.h"

namespace paxos::service::detail {

using GroupWork = std::function<Status(const std::string& group, const ClientOptions& options)>;
// For the group `only`, or if that is empty for all, a few at a time. It also fails if the hosts do
// not have what the register says, or if a group may have been missed.
Status ForEachGroup(const AdminClient& admin, const Survey& survey, const std::string& only,
                    const GroupWork& work, const Log& log);

}  // namespace paxos::service::detail
