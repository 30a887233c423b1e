// All holders and waiters of one lock: how they are read, and how they are shown.
#pragma once

#include <string>
#include <variant>

#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/lease_report.h"
#include "lockservice/lockctl/inspect/origin_report.h"
#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {

// Both also work with servers that have only exclusive locks. The second one says nothing.
Answer<LockDetail> AskAboutLock(Cluster& cluster, const std::string& name);
Answer<LockDetail> PeekAtLock(Cluster& cluster, const std::string& name, paxos::Duration at_most);
// For a lock that the user has not named, such as an ancestor. If it may not be read, it looks
// free.
Answer<LockDetail> AskAboutRelatedLock(Cluster& cluster, const std::string& name);

// The place of the session in the queue, from 1; 0 if it is not listed.
std::size_t PlaceInQueue(const LockDetail& lock, paxos::SessionId session);

// Whether several clients of a recipe have valid tokens. The servers do not say whether these are
// readers, or the contenders of an unknown recipe (S34).
bool HasSeveralContenders(const LockDetail& lock);
// "1 hold", or "3 contenders" with what that means.
std::string CountedHolds(const LockDetail& lock);

// "held shared by session 5 for 12s, token 3, note: report"
std::string HumanHold(const HoldView& hold, paxos::LogTime now, const SeenLeases& leases = {});
// The first few holds on one line, and how many others there are; or "free".
std::string HumanHolds(const LockDetail& lock, paxos::LogTime now, const SeenLeases& leases = {});
// "jobs/a: free; 0 waiting", with the end of the line.
std::string Headline(const std::string& name, const LockDetail& lock, paxos::LogTime now,
                     const SeenLeases& leases = {});
// OriginLines of the holds that the headline shows.
std::string HeadlineOrigins(const LockDetail& lock);
// Empty if nobody waits.
std::string QueueTable(const LockDetail& lock, paxos::LogTime now);
std::string HumanCycle(const std::vector<CycleLink>& cycle);

// The fields of a LockView, and `holds`, `holding` and `limit`.
boost::json::object LockToJson(const std::string& name, const LockDetail& lock, paxos::LogTime now,
                               const SeenLeases& leases = {});
boost::json::array WaitersToJson(const LockDetail& lock, paxos::LogTime now);

}  // namespace lockservice
