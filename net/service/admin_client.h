// Operates running hosts (host.h) and services from outside, without their state machine.
// quoratectl is a command line for this class, and docs/embed/operate.md shows both at work.
//
//   auto admin = *AdminClient::Make({.servers = "10.0.0.1:7201", .tls = "tls/admin"});
//   admin->Create({"shard-0", "shard-1"});
//   admin->Drain("c");
//
// Each call names a goal, finds out what is missing, and waits until that is done. It keeps no
// record of its own, so after any failure or interruption, make the same call again. Several may
// run at once. A new replica catches up before the old one leaves, and a step that would leave no
// working majority is refused.
//
// Any thread may call it, but no callback and no state machine. The errors:
//   kTimeout          No server answers.
//   kUnavailable      A host or a majority is missing, or a step makes no progress. Try later.
//   kNotFound         There is no such group, host or member.
//   kConflict         The step was refused, and the message says why.
//   kDamaged          A group is lost, or two have one name (Survey::mismatches).
//   kForeign          A host is too old for the call.
//   kNotPermitted     The certificate is not an administrator's, or does not name the group.
//   kInvalidArgument  A name is malformed, or a host has no factory.
// If some groups fail, the others are done all the same. Each failure is logged, and one returned.
// After eight time-outs in a row at one host, the rest is not tried there.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/service/admin.h"
#include "net/service/options.h"
#include "net/service/survey.h"

namespace paxos::service {

namespace detail {
class Surveyor;
}

// A replica changes its host.
struct ReplicaMove {
  std::string group{};
  std::string from{};              // empty: the group grows
  std::string to{};                // the same as `from`: the replica is repaired
  bool adds_read_replica = false;  // without `from`: the new member does not vote
  friend bool operator==(const ReplicaMove&, const ReplicaMove&) = default;
};

// Where new groups go: each to those of the hosts that have the fewest replicas.
struct Placement {
  std::vector<std::string> hosts{};
  std::size_t replicas = 3;
};

// For AdminClient::Restore.
struct Restoration {
  // A folder that AdminClient::BackUp has written, or that has a file GROUP.backup for each group.
  // Or one such file.
  std::string path{};
  // Empty: those of the backup that are lost. A group that is named must be lost or deleted.
  std::vector<std::string> groups{};
  // As in Placement. A group goes to its old hosts, if all of them can take it.
  std::vector<std::string> hosts{};
  std::size_t replicas = 0;  // 0: as many as the group had, or 3 if the backup does not say
  // The names or addresses of hosts that do not answer, and that you know to be stopped. Any other
  // silent host makes the call fail, since a group that is only cut off goes on serving.
  std::vector<std::string> gone{};
  // The groups are a copy, as for a drill. The fleet of the backup is neither asked nor told.
  bool is_copy = false;
  // Fences and command indexes go on from a million times this. 0: the time of day, in seconds
  // since 1970. It must be above that of each earlier restore of the group.
  std::uint64_t epoch = 0;
};

class AdminClient {
 public:
  using Names = std::vector<std::string>;
  using Moves = std::vector<ReplicaMove>;

  // `options.servers` are addresses for clients. Other hosts are found as members of their groups,
  // so list at least the hosts that have no group yet. `options.tls` has a certificate of the user
  // admin. `options.timeout` is how long to wait for a host or a leader, and `options.log` is told
  // the progress. `options.cluster` names the group to ask for at servers that cannot list theirs.
  static Result<std::unique_ptr<AdminClient>> Make(const ClientOptions& options);
  ~AdminClient();
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  // ---- for any Service or Host
  // Asks all servers. It needs no leader, and fails only if none answers.
  [[nodiscard]] Result<Survey> TakeSurvey() const;
  // For Verify and Backup (admin.h), or a Client. They must not be used beyond this object.
  [[nodiscard]] Result<ClientOptions> OptionsOf(const Survey& survey,
                                                const std::string& group) const;
  struct BackupFile {
    std::string path{};
    BackupInfo info{};
  };
  struct Backups {
    std::map<std::string, BackupFile> files{};  // that were written, by group
    Status status{};
  };
  // Saves all groups into a folder, with a list of them and the register. With `group`, or for lone
  // services, `path` may also be a file. It does not replace the backup of another group that has
  // had the name: kConflict, or if that group has ended, the old file is kept beside the new one.
  Backups BackUp(const std::string& path, const std::string& group = {}) const;
  // As in Client, with a sentence that says what is true then. Remove is ok if no member has that
  // name.
  Result<std::string> HandOver(const std::string& group, const std::string& to);
  Result<std::string> Remove(const std::string& group, const std::string& member);

  // ---- The hosts that get a replica need a factory. An empty list of hosts stands for all that
  // have one, except those that were drained. Each call returns what it had to do.
  // Founds the groups that do not exist, and waits until they serve. Others stay where they are.
  // All hosts must answer, since a silent one may have such a group. It refuses a name whose group
  // is lost. A group that a host refuses leaves nothing on the others.
  Result<Names> Create(const Names& groups, const Placement& placement = {});
  // Founds lost groups anew under their names, with the states of their backups. What is left of
  // the old ones is set aside, also on hosts that come back later. Their sessions end.
  Result<Names> Restore(const Restoration& restoration);
  // Ends groups, whether they serve or are lost, and sets their replicas aside. The names can be
  // created again. Of twins, `instance` picks the one, as Survey::mismatches names it.
  Result<Names> Delete(const Names& groups, const std::string& instance = {});
  // As Delete, for a group that cannot serve. Erase keeps its directories unless it is named.
  enum class Loss : std::uint8_t {
    kFounder,   // it has never served, and waits for a founder that is gone for good
    kMajority,  // it may have served, and is given up
  };
  Result<Names> Abandon(const std::string& group, Loss loss = Loss::kFounder);
  // A read replica stays one. The member's priority does not move with it.
  Result<Moves> Move(const ReplicaMove& move);
  // Moves all replicas of a host, dead or alive, to those of `to` that have the fewest. With one
  // new host in `to`, this replaces the host.
  Result<Moves> Drain(const std::string& host, const Names& to = {});
  // Moves voters until the hosts have equally many, give or take one.
  Result<Moves> Balance(const Names& hosts = {});
  // Makes a running host a working member of all groups that list it. A replica that is missing,
  // has failed, has forked or differs joins anew, and its old directory is set aside. If the host
  // has new addresses, the groups store them, also if all hosts have moved.
  Result<Moves> Repair(const std::string& host);
  // Erases the directories that a host has set aside. It is refused for a group that has no leader,
  // since its data may be needed to salvage it, unless it was deleted or is among `even_if_lost`.
  Result<Names> Erase(const std::string& host, const Names& even_if_lost = {});

  // ---- For good: all hosts refuse each certificate with that name, and end its connections. It
  // takes a certificate that names all groups. kUnavailable: those that answer have obeyed, and
  // tell the others when they are back. The host must have been drained.
  Result<std::string> RetireHost(const std::string& host);
  // Not the user admin.
  Result<std::string> RetireUser(const std::string& user);

 private:
  explicit AdminClient(std::unique_ptr<detail::Surveyor> surveyor);

  const std::unique_ptr<detail::Surveyor> surveyor_;
};

}  // namespace paxos::service
