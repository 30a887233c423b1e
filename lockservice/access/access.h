// Decides who a client is, and what it may do. The native port and every door ask the same object,
// on the thread of the runtime. It writes refusals to the audit log.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "lockservice/access/audit.h"
#include "lockservice/access/caller.h"
#include "lockservice/access/demands.h"
#include "lockservice/access/rules.h"
#include "lockservice/objects/query.h"

namespace lockservice {

// Stands in an answer for a name or a user that the caller may not see.
inline constexpr std::string_view kConcealed = "(hidden)";

struct AccessOptions {
  // Certificates must name this cluster, and those of servers one of its members.
  paxos::ClusterId cluster{};
  std::set<paxos::NodeId> members{};
  // While there are no rules: whether each caller needs a certificate, also on loopback.
  bool needs_certificate = false;
  AuditLog* audit = nullptr;  // null: there is none. It must outlive the Access
};

// Errors are kNotPermitted, and their messages are for the caller. An Access without rules permits
// everything to whomever it admits, and by default it admits everybody.
class Access {
 public:
  Access() = default;
  explicit Access(AccessOptions options) : options_(std::move(options)) {}

  // They hold from the next request on, also for callers that were admitted before.
  void SetRules(Rules rules) {
    rules_ = std::move(rules);
    ++rules_version_;
  }
  // Grows with each SetRules. What was permitted under another version must be checked again.
  [[nodiscard]] std::uint64_t rules_version() const { return rules_version_; }
  [[nodiscard]] const std::optional<Rules>& rules() const { return rules_; }

  // Replaces AccessOptions::members.
  void SetMembers(std::set<paxos::NodeId> members) { options_.members = std::move(members); }
  [[nodiscard]] bool IsMember(paxos::NodeId node) const { return options_.members.contains(node); }

  paxos::Result<Caller> Admit(const Credentials& credentials);

  paxos::Status Permit(const Caller& caller, Right right, std::string_view prefix);
  // The tenant of a LeaseCall must be the caller's, unless that is a server, or an administrator
  // who closes a Consul session.
  paxos::Status Permit(const Caller& caller, const Operation& operation);
  paxos::Status Permit(const Caller& caller, const Query& query);
  paxos::Status Permit(const Caller& caller, const Demand& demand);

  // None, once its token or its user is no longer in the rules, or its server is no member.
  [[nodiscard]] const Rights& RightsOf(const Caller& caller) const;
  // Whether anything could be refused to it.
  [[nodiscard]] bool Restricts(const Caller& caller) const {
    return IsShutOut(caller) || (rules_ && !caller.is_server);
  }

  // ---- answers may speak of other names than the request did
  [[nodiscard]] bool ReadsAll(const Caller& caller) const;
  // Takes out what the caller may not read.
  void Conceal(const Caller& caller, OperationReply& reply) const;
  void Conceal(const Caller& caller, QueryReply& reply) const;

  // ---- the audit log
  // For a request that was permitted, and is being carried out. Null: it gets no line. What a
  // server forwards for a door gets its line at that server.
  [[nodiscard]] std::unique_ptr<AuditedCall> Follow(const Caller& caller,
                                                    const Operation& operation);
  [[nodiscard]] std::unique_ptr<AuditedCall> Follow(const Caller& caller, const Demand& demand);
  // For a refusal that was decided elsewhere.
  paxos::Status Refuse(const Caller& caller, const Demand& demand, std::string why);

 private:
  // Its server was removed, or it lacks the certificate that is needed. The second is the caller of
  // a health check, which is served without Admit.
  [[nodiscard]] bool IsShutOut(const Caller& caller) const {
    if (caller.is_server) return caller.node != paxos::NodeId{} && !IsMember(caller.node);
    return !rules_ && options_.needs_certificate && caller.user.empty();
  }
  [[nodiscard]] paxos::Result<Caller> Identify(const Credentials& credentials) const;
  [[nodiscard]] paxos::Result<Caller> ByCertificate(Caller caller,
                                                    const paxos::net::Certified& named) const;
  [[nodiscard]] paxos::Result<Caller> ByToken(Caller caller, std::string_view token) const;
  // Null: its credentials are no longer accepted.
  [[nodiscard]] const Rights* FindRights(const Caller& caller) const;
  [[nodiscard]] const Rights* FindRightsOfLogin(const Caller& caller) const;

  AccessOptions options_;
  std::optional<Rules> rules_;
  std::uint64_t rules_version_ = 0;
};

}  // namespace lockservice
