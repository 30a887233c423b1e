#include "lockservice/lockctl/backup/download.h"

#include <algorithm>

#include "lockservice/lockctl/backup/stream.h"
#include "lockservice/lockctl/members/roster.h"
#include "lockservice/protocol.h"
#include "net/loop/address.h"
#include "service/common/protocol.h"
#include "service/tools/download.h"

namespace lockservice {

using paxos::SnapshotInfo;
using paxos::service::detail::BackupSource;

static_assert(paxos::service::detail::kBackupForbidden == kForbidden);

namespace {

void AddAllMembers(const Settings& settings, BackupSource& source) {
  MembersCall call = MembersCallFor(settings);
  call.patience = {};
  const paxos::Result<MembersResult> result = AskMembers(call);
  if (!result.has_value()) return;
  source.cluster = result->cluster;
  for (const paxos::MemberStatus& each : result->members.members) {
    const std::string& address = each.member.client_address;
    const bool is_new = std::ranges::find(source.endpoints, address) == source.endpoints.end();
    if (is_new && paxos::net::ParseAddress(address).has_value())
      source.endpoints.push_back(address);
  }
}

}  // namespace

BackupSource SourceOf(const Settings& settings,
                      const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  BackupSource source{.endpoints = settings.endpoints,
                      .cluster = settings.identity.cluster,
                      .patience = settings.patience,
                      .progress = progress};
  SetTls(settings.identity, source.dial);
  source.say = [](const std::string& line) { Say(line); };
  source.log_in = [&settings](auto& connection, const auto& theirs) {
    return ShowToken(settings.identity, connection, theirs);
  };
  source.add_members = [&settings](BackupSource& all) { AddAllMembers(settings, all); };
  return source;
}

paxos::Result<SnapshotInfo> DownloadState(
    const Settings& settings, const std::string& path,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress) {
  return SaveBackup(SourceOf(settings, progress), path);
}

paxos::Result<SnapshotInfo> StreamState(
    const Settings& settings, int fd, const std::string& name,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress) {
  BackupStream stream(fd, name);
  const auto is_untouched = [&stream] { return !stream.HasBegun(); };
  auto snapshot = DownloadBackup(SourceOf(settings, progress), {stream, name, is_untouched});
  if (snapshot.has_value() || is_untouched()) return snapshot;
  return snapshot.error().Annotate("what went to " + name + " is cut off");
}

}  // namespace lockservice
