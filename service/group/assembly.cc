#include "service/group/assembly.h"

#include <algorithm>
#include <utility>

#include "service/common/names.h"
#include "service/group/hosted_group.h"
#include "service/group/protection.h"
#include "service/group/tuning.h"
#include "storage/files/file_system.h"

namespace paxos::service::detail {
namespace {

void WarnIfNotAtHost(const Log& log, const MemberInfo& known, const MemberInfo& host) {
  if (HaveSameAddresses(known, host)) return;
  log(Severity::kWarning,
      "the others look for this server at " + known.peer_address + " and " + known.client_address +
          ", and not at its host. Tell them by UpdateMember, or by ServiceOptions::moved");
}

}  // namespace

SessionServerOptions SessionOptionsOf(const ServiceOptions& options, const Setup& setup,
                                      const ServiceMachine& machine) {
  SessionServerOptions sessions = TuningOf(options);
  ReplicaOptions& replica = sessions.replica;
  replica.self = setup.self.node;
  replica.membership = setup.genesis().membership;
  replica.alpha = setup.alpha;
  replica.has_joined = setup.has_joined();
  replica.cluster = setup.cluster;
  replica.levels = {.core = kCoreLevel, .machine = LevelOf(options, machine)};
  replica.floor = {.core = kCoreFloor};
  replica.gather_max = std::min(replica.gather_max, replica.heartbeat_interval);
  replica.seed = net::DrawFromSystem();
  replica.life = net::DrawFromSystem() | 1U;
  replica.known_members = setup.others;
  replica.known_members.push_back(setup.self);
  for (const MemberInfo& member : replica.known_members)
    sessions.client_addresses[member.node] = member.client_address;
  return sessions;
}

// Only of a machine with shapes does the library know whether its states can be compared.
paxos::detail::OwnTerms OwnTermsOf(const ServiceOptions& options, const ServiceMachine& machine) {
  const std::string shapes = machine.Shapes();
  return {.sessions = options.tuning.sessions,
          .shapes = shapes,
          .compares_states = !shapes.empty() && machine.HasEqualSnapshots(),
          .clock = [] {
            return std::chrono::floor<TimeOfDay::duration>(std::chrono::system_clock::now());
          }};
}

ShellOptions ShellOptionsOf(const ServiceOptions& options, const Setup& setup,
                            std::shared_ptr<net::Tls> tls,
                            const std::function<void(Ending, const Status&)>& on_end) {
  const Duration spare_delay_max = TuningOf(options).replica.heartbeat_interval / 4;
  return {.directory = options.directory,
          .genesis = setup.genesis(),
          .storage = options.storage,
          .transport = {.self = setup.self.node,
                        .cluster = setup.cluster,
                        .listen = *ListenAddress(options.peer_listen, setup.self.peer_address),
                        .spare_delay = std::clamp(options.spare_delay, {}, spare_delay_max),
                        .sockets = options.transport},
          .tls = std::move(tls),
          .tls_folder = options.tls,
          .forks_for_snapshots = options.forks_for_snapshots,
          .age_check_interval = options.tuning.age_check_interval,
          .log = options.log,
          .on_end = [on_end](Ending ending, const Status& why) {
            if (ending != Ending::kCastOut) return on_end(ending, why);
            const bool is_about_disk = why.code() == ErrorCode::kDamaged;
            on_end(ending,
                   Status(why.code(),
                          "the other servers refuse this one: " + why.message() +
                              (is_about_disk ? ". Replace it by Join, with a new directory" : ""))
                       .WithReason(ErrorReason::kRejected));
          }};
}

// It does not listen there by itself: an address that others dial may be that of a NAT.
void WarnIfLeftBehind(const LaunchOptions& options, const MemberInfo& self,
                      const Configuration& members) {
  const MemberInfo* logged = members.Find(self.node);
  if (logged != nullptr && options.hosted)
    return WarnIfNotAtHost(options.log, *logged, options.hosted->ports.known_as);
  if (logged == nullptr || !logged->has_moved || self.has_moved) return;
  if ((logged->peer_address == self.peer_address || !options.peer_listen.empty()) &&
      (logged->client_address == self.client_address || !options.client_listen.empty()))
    return;
  options.log(Severity::kWarning,
              "the others look for this server at " + logged->peer_address + " and " +
                  logged->client_address +
                  ". To listen there, give them as ServiceOptions::peer_listen and client_listen");
}

std::map<NodeId, bool> MovesGivenTo(const Replica& replica) {
  std::map<NodeId, bool> moved;
  for (const MemberInfo& given : replica.options().known_members) {
    const MemberInfo* const logged = replica.configurations().newest().Find(given.node);
    if (given.has_moved && logged != nullptr)
      moved[given.node] = logged->has_moved && HaveSameAddresses(*logged, given);
  }
  return moved;
}

std::uint32_t LevelOf(const ServiceOptions& options, const ServiceMachine& machine) {
  return machine.UnderstoodLevel() > 1 ? std::max(options.machine_level, machine.UnderstoodLevel())
                                       : options.machine_level;
}

Status OpenDatabase(ServiceMachine& machine, const std::string& directory, const Log& log) {
  DiskState* const database = machine.disk_state();
  if (database == nullptr) return Status::Ok();
  const std::string folder = directory + "/machine";
  storage::FileSystem& files = storage::FileSystem::Posix();
  const Result<bool> is_there = storage::Exists(folder);
  if (!is_there) return is_there.error();
  Status opened = *is_there ? Status::Ok() : files.CreateDirectory(folder);
  if (opened.ok()) opened = files.SyncDirectory(directory);
  if (opened.ok())
    opened = log ? database->OpenToServe(folder, std::bind_front(log, Severity::kWarning))
                 : database->Open(folder);
  return opened.Annotate("open the state machine's database");
}

}  // namespace paxos::service::detail
