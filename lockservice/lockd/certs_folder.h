// The folder that `lockd certs` fills: which authority and holders
// (service/files/authority_folder.h) it has, and where. Its folders are for their owner alone.
//
//   ca/            ca.crt, ca.key
//   trust/         ca.crt
//   servers/NAME/  ca.crt, tls.crt, tls.key
//   joined/NAME/   the same for a server that joins, and `node` with its id
//   joined/NAME~ID/  an earlier one of that name, renewed only while it is known as a member
//   users/NAME/    ca.crt, tls.crt, tls.key
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "quorate/result.h"
#include "service/files/authority_folder.h"

namespace lockservice {

class CertsFolder {
 public:
  explicit CertsFolder(std::string path) : path_(std::move(path)) {}

  [[nodiscard]] paxos::service::detail::AuthorityFolder authority() const;
  [[nodiscard]] std::string trust() const { return path_ + "/trust"; }
  [[nodiscard]] std::string server(const std::string& name) const {
    return path_ + "/servers/" + name;
  }
  [[nodiscard]] std::string joiner(const std::string& name) const {
    return path_ + "/joined/" + name;
  }
  [[nodiscard]] std::string user(const std::string& name) const { return path_ + "/users/" + name; }

  // Makes the folder and the authority, unless that is there. Says whether it made the authority.
  [[nodiscard]] paxos::Result<bool> Prepare() const;
  // Copies ca.crt to the folder for clients, unless it is there and is to be kept. Says whether it
  // was there.
  [[nodiscard]] paxos::Result<bool> ProvideTrust(bool replaces) const;
  // The users that have a folder.
  [[nodiscard]] std::vector<std::string> ListUsers() const;
  // The folders of the servers that have joined, with their ids; the last one of each name.
  [[nodiscard]] std::map<std::string, paxos::NodeId> ListJoiners() const;
  // The folder of a node that has joined, or where it belongs.
  [[nodiscard]] std::string SetOfJoiner(const std::string& name, paxos::NodeId node) const;
  // The hosts that the servers share: those of two or more names, or all if there is one server.
  [[nodiscard]] std::set<std::string> SharedHosts() const;
  // Gives joiner(name) to this node. An earlier one's is renamed.
  [[nodiscard]] paxos::Status BeginJoiner(const std::string& name, paxos::NodeId node) const;

  // `set` is the folder of a server or a user.
  static paxos::Status NoteNode(const std::string& set, paxos::NodeId node);
  static bool IsComplete(const std::string& set);

 private:
  const std::string path_;
};

}  // namespace lockservice
