// The *register*: what a fleet of hosts should have. For each name that was ever founded, it lists
// the instances and what has become of each. It also lists the hosts and users that are retired.
// docs/internals/fleet.md has the reasons.
//
// It only grows, and merging is a union. So hosts need no consensus to agree on it.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/tls/certified.h"
#include "paxos/core/genesis.h"
#include "paxos/members/change.h"

namespace paxos::service::detail {

// Of an encoded register, which travels in one frame.
inline constexpr std::size_t kRegisterBytesMax = std::size_t{4} << 20;
// From here on no group is created. The rest is for restores, and for moves to longer addresses.
inline constexpr std::size_t kRegisterBytesToCreateMax = std::size_t{3} << 20;

// Tells apart the *instances* of a name: the groups that were founded under it.
struct InstanceKey {
  std::uint64_t epoch = 0;  // epoch.h
  GenesisDigest genesis{};  // 0: nothing is known
  InstanceId id{};          // [N3] 0: none is drawn yet, or whoever has told the key lacks it

  friend auto operator<=>(const InstanceKey&, const InstanceKey&) = default;
  friend PAXOS_SERIALIZE(InstanceKey, epoch, genesis, id);
};
// Without the id.
InstanceKey KeyOf(const Genesis& genesis);
InstanceKey KeyOf(const MembersStatus& members);
// Nothing in the two keys says that they are different instances.
bool MayBeSame(const InstanceKey& one, const InstanceKey& other);
// How an operator names it: eight hexadecimal digits.
std::string ShortText(const InstanceKey& key);

// Of two, the later one counts.
enum class Fate : std::uint8_t {
  kLiving,
  kReplaced,   // by a restore, so the name is still to have a group
  kAbandoned,  // it had no majority, so its directories may be needed
  kDeleted,
};
constexpr bool IsKnown(Fate fate) { return fate <= Fate::kDeleted; }

// A host with a voter.
struct Home {
  std::string address{};     // for clients
  bool has_deleted = false;  // its program has called Host::Delete

  friend bool operator==(const Home&, const Home&) = default;
  friend PAXOS_SERIALIZE(Home, address, has_deleted);
};

struct InstanceRecord {
  Fate fate = Fate::kLiving;
  std::uint64_t version = 0;            // of the configuration that `homes` are from
  std::map<std::string, Home> homes{};  // by name

  // Some host should have it.
  [[nodiscard]] bool IsAlive() const;
  friend bool operator==(const InstanceRecord&, const InstanceRecord&) = default;
  friend PAXOS_SERIALIZE(InstanceRecord, fate, version, homes);
};
InstanceRecord RecordOf(const MembersStatus& members);

class Register {
 public:
  using Instances = std::map<InstanceKey, InstanceRecord>;
  using Names = std::set<std::string>;

  static Result<Register> Parse(std::string_view bytes);
  // After it was decoded. kDamaged: it has a name that cannot be.
  [[nodiscard]] Status Validate() const;

  // ---- what makes it grow
  void Note(const std::string& group, const InstanceKey& key, const InstanceRecord& record);
  void RetireHost(const std::string& name) { retired_hosts_.insert(name); }
  void RetireUser(const std::string& name) { retired_users_.insert(name); }
  void Merge(const Register& other);
  void MergeGroups(const Register& other);
  // Merging `other` would change nothing.
  [[nodiscard]] bool Includes(const Register& other) const;

  // Never for that of a host.
  void Forget(const std::string& group) { groups_.erase(group); }

  // ---- what it says
  [[nodiscard]] const std::map<std::string, Instances>& groups() const { return groups_; }
  [[nodiscard]] const Instances& InstancesOf(const std::string& group) const;
  [[nodiscard]] const Names& retired_hosts() const { return retired_hosts_; }
  [[nodiscard]] const Names& retired_users() const { return retired_users_; }
  // Some group should have this name.
  [[nodiscard]] bool Expects(const std::string& group) const;
  // A replica with this key must not run. A key without an id is given the benefit of the doubt.
  [[nodiscard]] bool HasEnded(const std::string& group, const InstanceKey& key) const;
  // They have an instance id in common, which two installations do not have by chance.
  [[nodiscard]] bool IsOfSameFleet(const Register& other) const;

  // ---- what a certificate covers
  // Without the groups that it does not name.
  [[nodiscard]] Register Within(const net::Certified& who) const;
  [[nodiscard]] bool IsAllNamedBy(const net::Certified& who) const;
  [[nodiscard]] Register OnlyRetired() const;

  friend bool operator==(const Register&, const Register&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Register& r, unsigned /*version*/) {
    ar& Named("groups", r.groups_) & Named("retired_hosts", r.retired_hosts_) &
        Named("retired_users", r.retired_users_);
  }

 private:
  std::map<std::string, Instances> groups_;
  Names retired_hosts_;
  Names retired_users_;
};

// What a holder of `ours` takes from `theirs`: the groups that the sender's certificate names, and
// the retired names only if it names all groups.
Register Believed(const Register& theirs, const net::Certified& sender, const Register& ours);
// Of an encoded register. Never 0.
std::uint64_t DigestOfRegister(std::string_view bytes);

}  // namespace paxos::service::detail
