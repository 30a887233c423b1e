// The folder that `lockd certs` fills. Keys and folders are for their owner alone, and each file
// is replaced whole.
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

#include "net/tls/authority.h"
#include "paxos/result.h"

namespace lockservice {

class CertsFolder {
 public:
  explicit CertsFolder(std::string path) : path_(std::move(path)) {}

  [[nodiscard]] std::string authority() const { return path_ + "/ca"; }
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
  static std::vector<std::string> HostsOf(const std::string& set);
  // Whether the set has a certificate, expired or not, that ca.key did not sign. False if either
  // cannot be read.
  [[nodiscard]] bool IsOfAnotherAuthority(const std::string& set) const;
  // Not ok: the set does not work with this folder's authority, or names somebody else.
  [[nodiscard]] paxos::Status Check(const std::string& set, const paxos::net::Certified& who) const;
  [[nodiscard]] paxos::Status Issue(const std::string& set,
                                    const paxos::net::CertificateOrder& order) const;

 private:
  const std::string path_;
};

}  // namespace lockservice
