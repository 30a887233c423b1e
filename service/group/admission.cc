#include "service/group/admission.h"

#include <algorithm>

#include "net/peers/reach.h"
#include "net/service/survey.h"
#include "quorate/admin.h"
#include "service/client/inquiries.h"
#include "service/common/names.h"
#include "service/files/history.h"
#include "service/group/group.h"
#include "service/group/tuning.h"
#include "storage/making.h"

namespace paxos::service {
namespace {

// With TLS, its certificate says which node it is, unless that is its host's.
Result<NodeId> IdOfJoiner(const detail::LaunchOptions& options, const MembersStatus& members) {
  if (options.tls.empty()) return DrawNodeId();
  const auto tls = net::Tls::Load(options.tls);
  if (!tls) return tls.error();
  if (options.hosted && (*tls)->is_of_host()) return DrawNodeId();
  const NodeId node = (*tls)->identity().value_or(net::Certified{}).node;
  const bool is_used = std::ranges::contains(members.founders, node) ||
                       detail::MemberWithId(members, node) != nullptr;
  if (node != NodeId{} && !is_used) return node;
  return Status(ErrorCode::kInvalidArgument,
                "a server that joins needs a certificate that no server has used, and " +
                    options.tls + " has none: issue one for Holder::kJoiner into a new folder");
}

Status CheckApart(const MemberInfo& self, const MemberInfo& other) {
  std::string shared;
  if (other.peer_address == self.peer_address) shared = "the address " + self.peer_address;
  if (other.client_address == self.client_address) shared = "the address " + self.client_address;
  if (other.name == self.name) shared = "that name";
  if (shared.empty()) return Status::Ok();
  if (other.role == MemberRole::kReadReplica) {
    return {ErrorCode::kInvalidArgument, TitleOf(other) + " has " + shared +
                                             ": choose another, or Remove that read replica first"};
  }
  const char* remedy = other.role == MemberRole::kLearner
                           ? "it is still joining, so let it finish or Remove it"
                           : "choose another, unless it is the server that you mean to replace";
  return {ErrorCode::kInvalidArgument, TitleOf(other) + " has " + shared + ": " + remedy};
}

Result<Setup> SetupOfJoiner(const detail::LaunchOptions& options, const Joining& joining,
                            const MemberInfo& self, std::uint32_t level,
                            detail::Namesake namesake) {
  const auto report = FetchMembers(
      {.servers = joining.servers, .tls = options.tls, .cluster = joining.cluster}, {});
  if (!report) return report.error().Annotate("asking the cluster for its members");
  const MembersStatus& members = report->members;
  if (level < members.levels.machine) {
    return Status(ErrorCode::kForeign,
                  "this program is too old to join: the cluster is at machine level " +
                      std::to_string(members.levels.machine));
  }
  Setup setup{report->cluster, self, members.alpha, members.founders};
  const Result<NodeId> node = IdOfJoiner(options, members);
  if (!node) return node.error();
  setup.self.node = *node;
  if (joining.is_read_replica) setup.self.role = MemberRole::kReadReplica;
  if (!joining.replaces.empty()) {
    const Result<NodeId> replaced = FindMember(members, joining.replaces, MemberRole::kVoter);
    if (!replaced) return replaced.error();
    setup.self.replaces = *replaced;
  }
  for (const MemberStatus& each : members.members) {
    const MemberInfo& other = each.member;
    if (other.node == setup.self.replaces && other.role == MemberRole::kReadReplica) {
      return Status(ErrorCode::kInvalidArgument,
                    TitleOf(other) + " is a read replica: Remove it, and Join without `replaces`");
    }
    const bool is_lost = namesake == detail::Namesake::kIsLost && joining.is_read_replica &&
                         other.role == MemberRole::kReadReplica && other.name == self.name;
    if (other.node == setup.self.replaces || is_lost) {
      setup.self.priority = other.priority;
    } else if (Status apart = CheckApart(self, other); !apart.ok()) {
      return apart;
    }
    setup.others.push_back({other.node, other.name, other.peer_address, other.client_address});
  }
  if (Status reach = net::detail::CheckOthersReach(setup.self, setup.others);
      !reach.ok() && !options.transport)
    return reach;
  return setup;
}

bool IsSetupFor(const Setup& setup, const Joining& joining, const MemberInfo& self) {
  const auto replaced = std::ranges::find(setup.others, setup.self.replaces, &MemberInfo::node);
  return setup.has_joined() && setup.self.name == self.name &&
         detail::HaveSameAddresses(setup.self, self) &&
         joining.is_read_replica == (setup.self.role == MemberRole::kReadReplica) &&
         joining.replaces == (replaced == setup.others.end() ? "" : replaced->name);
}

Result<Setup> PrepareJoiner(const detail::LaunchOptions& options, const Joining& joining,
                            std::uint32_t level, detail::Namesake namesake,
                            const detail::Outline* inherited = nullptr) {
  const Result<MemberInfo> self = ParseServer(joining.self);
  if (!self) return self.error();
  if (joining.is_read_replica && !joining.replaces.empty())
    return Status(ErrorCode::kInvalidArgument,
                  "a read replica replaces nobody: Remove the old server first");
  if (Status s = CheckAddresses(options, *self); !s.ok()) return s;
  Result<Setup> setup = detail::ReadSetupEvenIfNearlyMade(options.directory);
  if (setup && IsSetupFor(*setup, joining, *self)) {
    if (!storage::detail::IsNearlyMade(options.directory)) return setup;
    const Status finished = MakeDirectory(options.directory, *setup);
    return finished.ok() ? setup : finished;
  }
  if (setup) {
    return Status(ErrorCode::kConflict,
                  options.directory + " is the directory of " + TitleOf(setup->self) +
                      ", and was not made for this Join. A new server needs an empty directory");
  }
  if (setup.error().code() != ErrorCode::kNotFound) return setup;
  if (!options.hosted && self->name != joining.replaces) {
    if (Status named = detail::CheckNewName(self->name); !named.ok()) return named;
  }
  setup = SetupOfJoiner(options, joining, *self, level, namesake);
  if (!setup) return setup;
  if (const auto tls = LoadTlsOf(options, *setup); !tls) return tls.error();
  const Status made =
      detail::MakeDirectory(options.directory, *setup, [&](const std::string& draft) {
        return inherited != nullptr ? detail::History::Inherit(draft, *inherited) : Status::Ok();
      });
  return made.ok() ? setup : made;
}

}  // namespace

Status detail::CheckGiven(const ServiceOptions& options) {
  if (!options.directory.empty()) return CheckFlatFields(options);
  return {ErrorCode::kInvalidArgument, "ServiceOptions::directory must name the data directory"};
}

NodeId detail::PredecessorOf(const Setup& setup) {
  if (setup.self.role != MemberRole::kReadReplica) return setup.self.replaces;
  const auto lost = std::ranges::find(setup.others, setup.self.name, &MemberInfo::name);
  return lost != setup.others.end() ? lost->node : NodeId{};
}

// A Join that is repeated has been checked, and the cluster may need this server to answer.
Result<Setup> detail::PrepareToJoinWith(const detail::LaunchOptions& options,
                                        const Joining& joining, ServiceMachine& machine,
                                        Namesake namesake) {
  const std::uint32_t level = LevelOf(options, machine);
  const std::uint32_t own = FirstStateOf(machine);
  const bool can_compare = own != 0 || machine.CanRead(1, {}).has_value();
  if (!can_compare || ReadSetupEvenIfNearlyMade(options.directory))
    return PrepareJoiner(options, joining, level, namesake);
  const ClientOptions asking{
      .servers = joining.servers, .tls = options.tls, .cluster = joining.cluster};
  const auto outline = FetchOutline(asking, own);
  if (!outline) return outline.error().Annotate("asking the cluster for its history");
  const Result<std::string> shapes = FetchShapes(asking);
  if (!shapes) return shapes.error().Annotate("asking the cluster for its types");
  if (!shapes->empty()) {
    if (Status fits = machine.CheckShapes(*shapes); !fits.ok()) return fits;  // [U3]
  }
  return PrepareJoiner(options, joining, level, namesake, &*outline);
}

Result<Setup> detail::PrepareToFound(const detail::LaunchOptions& options, const Founding& founding,
                                     const Origin& origin) {
  if (Status given = CheckGiven(options); !given.ok()) return given;
  Result<Setup> setup = SetupOfFounderIn(origin, founding.cluster, founding.self, founding.servers,
                                         TuningOf(options).replica.alpha);
  if (!setup) return setup.error();
  const Result<Setup> found = ReadSetupEvenIfNearlyMade(options.directory);
  const bool is_same = found && Encode(*found) == Encode(*setup);
  const bool is_nearly_made = storage::detail::IsNearlyMade(options.directory);
  if (found && !(is_same && is_nearly_made)) {
    const char* advice = "start it";
    if (!is_same && EndsInBackupTag(founding.cluster)) advice = "restore into a new directory";
    if (is_nearly_made) advice = "repeat the call that was interrupted, with the same arguments";
    return Status(ErrorCode::kConflict,
                  options.directory + " is a data directory already: " + advice)
        .WithReason(ErrorReason::kExists)
        .WithoutEffect();
  }
  std::vector<MemberInfo> founders = setup->others;
  founders.push_back(setup->self);
  if (Status reach = net::detail::CheckFoundersReach(founders);
      !reach.ok() && !found && !options.transport)
    return reach.WithoutEffect();
  if (Status fits = CheckCallSize(options); !fits.ok() && !found) return fits;
  if (const auto tls = LoadTlsOf(options, *setup); !tls) return tls.error();
  return setup;
}

Status Found(const detail::LaunchOptions& options, const Founding& founding) {
  if (detail::EndsInBackupTag(founding.cluster))
    return {ErrorCode::kInvalidArgument,
            "every founder of " + founding.cluster + " is made by Restore"};
  const Result<Setup> setup = detail::PrepareToFound(options, founding);
  if (!setup) return setup.error();
  // Hosts have checked their names, and other founders may be of an earlier release.
  if (!options.hosted && !storage::detail::IsNearlyMade(options.directory)) {
    if (Status named = detail::CheckNewName(setup->self.name); !named.ok()) return named;
  }
  return MakeDirectory(options.directory, *setup);
}

Result<Setup> PrepareToJoin(const detail::LaunchOptions& options, const Joining& joining) {
  return PrepareJoiner(options, joining, UINT32_MAX, detail::Namesake::kIsRefused);
}

}  // namespace paxos::service
