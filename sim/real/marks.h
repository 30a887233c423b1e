// The coverage marks of runs of real servers (judges/marks.h).
#pragma once

#include <array>
#include <cstdint>

#include "sim/judges/marks.h"

namespace paxos::sim::real {

enum class RealMark : std::uint8_t {
  kTornWrite,
  kCrashAtDiskCall,
  kCrashAtStart,
  kBlackout,
  kOldBlockLost,
  kLastBlockLost,
  kAnyBlockLost,
  kDiskReplaced,
  kEndedByDisk,
  kLateBytes,
  kSilentConnection,
  kAddressTaken,
  kOperatorInterrupted,
  kGroupShrunk,
  kHiddenFromClients,
  kPortFull,
  kExpiredCertificate,
  kUselessCertificate,
  kTwoCommands,
  kFleetRestored,
  kOldHostsBack,
  kNewCallRefused,
  kNewCallServed,
  kWentBack,
  kFormerRefused,
  kMadeAnew,
  kRestored,
  kRestoredTwice,
  kSalvaged,
  kClientTold,
  kClientWentOn,
  kOldPosition,
  kOldGrantChecked,
  kClusterFileReused,
  kOperatorAhead,
  kSalvagedOnHost,
  kSoleVoterRefused,
};

inline constexpr std::array<NamedMark<RealMark>, 37> kRealMarks = {{
    {RealMark::kTornWrite, {"torn-write", "a power loss tore a write"}},
    {RealMark::kCrashAtDiskCall, {"crash-at-disk-call", "a server crashed between two disk calls"}},
    {RealMark::kCrashAtStart, {"crash-at-start", "a server crashed amid its first messages"}},
    {RealMark::kBlackout, {"blackout", "all servers crashed together"}},
    {RealMark::kOldBlockLost, {"old-block-lost", "a disk lost a block that peers can replace"}},
    {RealMark::kLastBlockLost, {"last-block-lost", "a disk lost the last block of a log"}},
    {RealMark::kAnyBlockLost, {"any-block-lost", "a disk lost some block of some file"}},
    {RealMark::kDiskReplaced, {"disk-replaced", "a server came back with an empty disk"}},
    {RealMark::kEndedByDisk, {"ended-by-disk", "a full or failing disk ended a replica"}},
    {RealMark::kLateBytes, {"late-bytes", "a connection was held up for seconds"}},
    {RealMark::kSilentConnection, {"silent-connection", "a connection went silent for good"}},
    {RealMark::kAddressTaken, {"address-taken", "a server answered at a dead server's address"}},
    {RealMark::kOperatorInterrupted, {"operator-interrupted", "an operator's command was killed"}},
    {RealMark::kGroupShrunk, {"group-shrunk", "the operator removed a voter"}},
    {RealMark::kHiddenFromClients, {"hidden-from-clients", "clients reached only some servers"}},
    {RealMark::kPortFull, {"port-full", "a crowd filled a port for clients"}},
    {RealMark::kExpiredCertificate, {"expired-certificate", "a server's certificate expired"}},
    {RealMark::kUselessCertificate, {"useless-certificate", "a renewal named the wrong groups"}},
    {RealMark::kTwoCommands, {"two-commands", "two operators ran commands at once"}},
    {RealMark::kFleetRestored, {"fleet-restored", "all hosts lost their disks, and were restored"}},
    {RealMark::kOldHostsBack, {"old-hosts-back", "hosts came back with groups that were replaced"}},
    {RealMark::kNewCallRefused, {"new-call-refused", "a new call came before the upgrade's end"}},
    {RealMark::kNewCallServed, {"new-call-served", "a call of the new version was served"}},
    {RealMark::kWentBack, {"went-back", "a server got ready with the former version again"}},
    {RealMark::kFormerRefused, {"former-refused", "a server went back too late"}},
    {RealMark::kMadeAnew, {"made-anew", "an empty cluster took the place of a lost one"}},
    {RealMark::kRestored, {"restored", "a lost cluster was restored from a backup"}},
    {RealMark::kRestoredTwice, {"restored-twice", "the same backup was restored again"}},
    {RealMark::kSalvaged, {"salvaged", "a lost cluster was restored from disks that were left"}},
    {RealMark::kClientTold, {"client-told", "an error told a client of another cluster"}},
    {RealMark::kClientWentOn, {"client-went-on", "a client went on in a later instance"}},
    {RealMark::kOldPosition, {"old-position", "a subscriber resumed in a later instance"}},
    {RealMark::kOldGrantChecked, {"old-grant-checked", "a later instance checked an old token"}},
    {RealMark::kClusterFileReused, {"cluster-file-reused", "a cluster file founded two instances"}},
    {RealMark::kOperatorAhead, {"operator-ahead", "the operator's clock was ahead at a founding"}},
    {RealMark::kSalvagedOnHost, {"salvaged-on-host", "a restore took a running host's replica"}},
    {RealMark::kSoleVoterRefused, {"sole-voter-refused", "a sole voter refused its damaged log"}},
}};
static_assert(IsInOrder(kRealMarks));

}  // namespace paxos::sim::real
