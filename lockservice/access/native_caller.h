// The client on one connection to the native port. It stands between the connection and the Server,
// as the gateway stands between a door and the cluster.
//
//   request --Clear--> Server::OnRequest(request, clearance) --> response --Review--> the client
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "lockservice/access/access.h"
#include "lockservice/access/change_audit.h"
#include "lockservice/server/server.h"

namespace lockservice {

class NativeCaller {
 public:
  // `access` must outlive it.
  NativeCaller(Access& access, Credentials credentials)
      : access_(access), credentials_(std::move(credentials)) {}
  // With the server, which must outlive it too, rights are also checked at renewals and grants.
  NativeCaller(Access& access, Credentials credentials, const Server& server)
      : access_(access), credentials_(std::move(credentials)), state_(&server) {}

  // An error closes the connection: the login did not come first, or is too long. A wrong token is
  // no error here.
  paxos::Status LogIn(std::string token);

  // Checks its credentials, unless that has been done. Clear does so too.
  paxos::Status Admit();

  // Puts the owner into the nonce of an Open. `role` is the server's: what a follower is asked does
  // not happen, and gets no line in the audit log.
  enum class Role : std::uint8_t { kLeader, kFollower };
  Clearance Clear(Request& request, Role role);
  paxos::Status Permit(const BackupRequest& request);

  // Empty: it is anonymous, or not admitted yet.
  [[nodiscard]] std::string user() const { return caller_ ? caller_->user : ""; }

  // It was admitted as a server and is still a member, so Clear would let any call pass unrecorded.
  [[nodiscard]] bool IsMember() const {
    return caller_ && caller_->is_server && access_.IsMember(caller_->node);
  }

  // Takes out what the caller may not see, and tells the audit log the outcome.
  void Review(OutgoingResponse& response);

 private:
  struct Checked {
    paxos::SessionId session{};
    std::uint64_t rules_version = 0;
    friend bool operator==(const Checked&, const Checked&) = default;
  };

  Clearance ClearByRules(RequestBody& body);
  void ClearRenewal(const Request& request, Clearance& clearance);
  void ReviewGrant(OutgoingResponse& response);
  [[nodiscard]] bool AdministersSessionOfAnother(paxos::SessionId session) const;
  void Follow(const Request& request);
  void ReviewOwn(RequestId id, ResponseBody& body);
  void ReviewOfSessions(RequestId id, paxos::ServerAnswer& answer);
  [[nodiscard]] std::string Concealed(const std::string& result) const;

  Access& access_;
  Credentials credentials_;
  std::optional<Caller> caller_;  // once it is admitted
  SessionOwner owner_{};          // of its sessions, if there are rules
  bool may_log_in_ = true;
  bool has_begun_backup_ = false;
  std::map<RequestId, std::unique_ptr<AuditedCall>> audited_;
  ChangeAudit changes_;
  const Server* state_ = nullptr;
  Checked kept_{};  // the last session whose names were all permitted
  paxos::LogTime kept_at_{};
  std::map<RequestId, Checked> unanswered_;  // calls and cancels
};

}  // namespace lockservice
