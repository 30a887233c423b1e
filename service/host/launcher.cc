#include "service/host/launcher.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "quorate/admin.h"
#include "service/common/names.h"
#include "service/files/setup.h"
#include "service/group/admission.h"
#include "service/group/first_start.h"
#include "service/group/service_launch.h"
#include "service/host/budgets.h"

namespace paxos::service::detail {
namespace {

Status CheckLeftToHost(const ServiceOptions& options) {
  if (options.forks_for_snapshots) {
    return {ErrorCode::kInvalidArgument,
            "a group cannot have forks_for_snapshots, since each fork would pause and copy all "
            "groups. Make the groups smaller, or keep their state on disk"};
  }
  if (options.transport != nullptr) {
    return {ErrorCode::kInvalidArgument,
            "a group cannot have a transport of its own, since all share their host's connections"};
  }
  const std::string given =
      options.directory + options.tls + options.peer_listen + options.client_listen + options.http;
  if (given.empty() && options.io == nullptr && !options.stops_at_signals) return Status::Ok();
  return {
      ErrorCode::kInvalidArgument,
      "leave directory, tls, peer_listen, client_listen, http, stops_at_signals and io out of its "
      "ServiceOptions, since the host has them for all groups"};
}

}  // namespace

bool WaitsForFounders(const std::string& directory) {
  const Result<Setup> setup = ReadSetup(directory);
  return setup && !setup->has_joined() && !setup->others.empty() &&
         !FirstStart::HasPassed(directory).value_or(true);
}

Status CheckMayWait() {
  if (!IsLoopThread()) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "this call of the host waits, and was made in a callback or in a state machine"};
}

Result<LaunchOptions> Launcher::Take(const std::string& group, const ServiceOptions& given,
                                     Use use) const {
  for (const Status& checked : {CheckMayWait(), CheckGroupName(group), CheckLeftToHost(given)})
    if (!checked.ok()) return checked.WithoutEffect();
  HostGroups::CheckRoom check_room;
  if (use == Use::kServer) {
    if (HasEnded(group)) {
      return Status(ErrorCode::kConflict,
                    "the group that this host has was replaced or deleted: call Host::Delete")
          .WithoutEffect();
    }
    if (Status opened = host_.journal.OpenIfPostponed(); !opened.ok())
      return opened.WithoutEffect();
    check_room = std::bind_front(&HostNetwork::MakeRoomFor, &host_.network);
  }
  LaunchOptions options(OptionsOf(group, given));
  auto hosted = host_.groups.Take(
      group,
      std::make_unique<HostedGroup>(group, host_.environment, host_.network.PortsFor(options.tls),
                                    host_.journal.for_groups(), &host_.tables),
      check_room);
  if (!hosted) return hosted.error().WithoutEffect();
  options.hosted = *std::move(hosted);
  options.io = &options.hosted->place->io();
  if (use == Use::kFiles) return options;
  if (Status replayed = host_.journal.Replay(group); !replayed.ok())
    return replayed.WithoutEffect();
  const Result<Setup> setup = ReadSetup(options.directory);
  if (!setup || setup->cluster == ClusterIdOf(group)) return options;
  return Status(ErrorCode::kForeign, options.directory + " belongs to a cluster of another name")
      .WithoutEffect();
}

ServiceOptions Launcher::OptionsOf(const std::string& group, ServiceOptions options) const {
  options.directory = host_.directory.PathOf(group);
  options.tls = host_.network.TlsFolderOf(group);
  options.trusts_network = host_.options.trusts_network;
  options.peer_listen = host_.options.peer_listen;
  options.client_listen = host_.options.client_listen;
  options.log = [log = host_.options.log, group](Severity severity, const std::string& line) {
    log(severity, group + ": " + line);
  };
  FitToBudgets(host_.options, host_.groups.size(), options);
  options.tuning.replica.aligns_heartbeats = true;
  return options;
}

void Launcher::Note(const std::string& group, const ServerVerdict& verdict) const {
  const std::string path = host_.directory.PathOf(group);
  std::error_code error;
  if (std::filesystem::symlink_status(path, error).type() == std::filesystem::file_type::not_found)
    return host_.groups.Forget(group);
  const Setup setup = ReadSetup(path).value_or(Setup{});
  const auto replaced = std::ranges::find(setup.others, PredecessorOf(setup), &MemberInfo::node);
  host_.groups.Note({.group = group,
                     .node = setup.self.node,
                     .verdict = verdict,
                     .replaces = replaced != setup.others.end() ? replaced->name : "",
                     .instance = setup.founders.empty() ? InstanceKey{} : KeyOf(setup.genesis())});
}

bool Launcher::HasEnded(const std::string& group) const {
  const auto version = host_.known.current();
  const auto is_living = [](const auto& each) { return each.second.fate == Fate::kLiving; };
  if (std::ranges::all_of(version->known.InstancesOf(group), is_living)) return false;
  const std::optional<ReplicaInfo> own = host_.groups.Describe(group);
  return own && version->known.HasEnded(group, own->instance);
}

// Service::Init reports all other mistakes in `servers`.
Status Launcher::CheckListsThisHost(const std::vector<std::string>& servers) const {
  for (const std::string& text : servers) {
    const Result<MemberInfo> server = ParseServer(text);
    if (server && server->name == host_.self.name && *server != host_.self)
      return {ErrorCode::kInvalidArgument,
              "it lists " + text + ", but this host is " + host_.options.self};
  }
  return Status::Ok();
}

// An empty group must not take the place of one that is lost, or that other hosts have.
Status Launcher::CheckIsNewName(const std::string& group) const {
  if (Status is_new = host_.directory.CheckNeverDeleted(group); !is_new.ok())
    return is_new;  // [N1]
  if (ReadSetupEvenIfNearlyMade(host_.directory.PathOf(group))) return Status::Ok();
  const auto version = host_.known.current();
  const auto counts = [](const auto& each) {
    return each.second.IsAlive() || each.second.fate != Fate::kLiving;
  };
  if (std::ranges::none_of(version->known.InstancesOf(group), counts)) return Status::Ok();
  return Status(ErrorCode::kConflict,
                "it was founded before, as this host's register says. Join the group, restore it, "
                "or delete and create it with quoratectl")
      .WithoutEffect();
}

Status Launcher::Init(const LaunchOptions& taken, const std::vector<std::string>& servers) const {
  const std::string& group = taken.hosted->name;
  for (const Status& checked : {CheckListsThisHost(servers), CheckIsNewName(group)})
    if (!checked.ok()) return checked;
  return ServiceLaunch::Init(taken, {group, host_.self.name, servers});
}

// [N1] A tombstone is of an earlier epoch, whose votes have nothing to do with these ids.
Status Launcher::InitIn(const Origin& origin, const LaunchOptions& taken,
                        const std::vector<std::string>& servers, const std::string& path,
                        std::unique_ptr<ServiceMachine> machine) const {
  if (Status listed = CheckListsThisHost(servers); !listed.ok()) return listed;
  const Founding founding{taken.hosted->name, host_.self.name, servers};
  if (origin.backup) return RestoreIn(origin, taken, founding, path, std::move(machine));
  const Result<Setup> setup = PrepareToFound(taken, founding, origin);
  return setup ? service::MakeDirectory(taken.directory, *setup) : setup.error();
}

Joining Launcher::Complete(const LaunchOptions& taken, Joining joining) const {
  joining.self = host_.options.self;
  joining.cluster = taken.hosted->name;
  return joining;
}

Status Launcher::Delete(const std::string& group) const {
  const Result<LaunchOptions> taken = Take(group, {}, Use::kFiles);
  if (Status deleted = taken ? host_.directory.Delete(group) : taken.error(); !deleted.ok())
    return deleted;
  if (const std::optional<ReplicaInfo> own = host_.groups.Describe(group)) NoteDeletion(*own);
  host_.journal.Forget(group);
  host_.groups.Forget(group);
  return host_.directory.EraseSetAside(group);
}

// A group is not lost if the programs of all its voters have deleted it.
void Launcher::NoteDeletion(const ReplicaInfo& replica) const {
  const auto version = host_.known.current();
  Register news;
  for (auto [key, record] : version->known.InstancesOf(replica.group)) {
    if (!MayBeSame(key, replica.instance) || !record.homes.contains(host_.self.name)) continue;
    record.homes[host_.self.name].has_deleted = true;
    news.Note(replica.group, key, record);
  }
  static_cast<void>(host_.known.Merge(news));  // it grows no larger
}

// [N1] A founder with others notes that it was admitted before it sends or stores anything.
Status Launcher::Discard(const std::string& group) const {
  const Result<LaunchOptions> taken = Take(group, {}, Use::kFiles);
  if (!taken) return taken.error();
  if (!WaitsForFounders(taken->directory))
    return {ErrorCode::kConflict, "its founder on this host may have taken part"};
  if (Status discarded = host_.directory.Discard(group); !discarded.ok()) return discarded;
  host_.journal.Forget(group);
  host_.groups.Forget(group);
  return Status::Ok();
}

// The directory first gets the end of its log from the journal, unless it is beyond that.
Status Launcher::SetAside(const std::string& group) const {
  const Result<LaunchOptions> taken = Take(group, {}, Use::kFiles);
  if (!taken) return taken.error();
  if (const Status replayed = host_.journal.Replay(group); !replayed.ok())
    WithoutExceptions(taken->log)(
        Severity::kWarning, "what is set aside may lack the end of its log: " + replayed.message());
  static_cast<void>(host_.directory.SetInUse(HasEnded(group)));  // a full disk must not stop this
  if (Status moved = host_.directory.SetAside(group); !moved.ok()) return moved;
  host_.journal.Forget(group);
  host_.groups.Forget(group);
  return Status::Ok();
}

}  // namespace paxos::service::detail
