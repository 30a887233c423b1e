#include <algorithm>
#include <charconv>
#include <cstdio>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/cluster_file/cluster_file_genesis.h"
#include "lockservice/cluster_file/first_number.h"
#include "lockservice/lockd/directory/serial.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/new_disk.h"
#include "lockservice/saved_state.h"
#include "service/common/names.h"
#include "service/program/program.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

paxos::Result<ClusterNode> ParseNodeFlag(const std::string& text) {
  const auto [name, addresses] = paxos::service::detail::SplitServer(text);
  if (addresses.size() != 2)
    return Status(ErrorCode::kInvalidArgument,
                  "--node " + text + ": must be NAME=PEER_ADDRESS,CLIENT_ADDRESS");
  const auto peer = paxos::net::ParseAddress(addresses[0]);
  if (!peer.has_value()) return peer.error().Annotate("--node " + text + ": peer address");
  const auto client = paxos::net::ParseAddress(addresses[1]);
  if (!client.has_value()) return client.error().Annotate("--node " + text + ": client address");
  return ClusterNode{std::string(name), paxos::NodeId(DrawId()), *peer, *client};
}

Status SetPriority(const std::string& text, ClusterFile& file) {
  const std::string name = text.substr(0, text.find('='));
  const auto node = std::ranges::find(file.nodes, name, &ClusterNode::name);
  if (node != file.nodes.end() && name != text) {
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data() + name.size() + 1, end, node->priority);
    if (read.ec == std::errc() && read.ptr == end) return Status::Ok();
  }
  return {ErrorCode::kInvalidArgument,
          "--priority " + text +
              ": must be NAME=NUMBER, with the name of a --node and a number from 0 up"};
}

Status NameBackup(const std::string& path, ClusterFile& file) {
  const paxos::Result<SavedState> backup = ReadBackup(path);
  if (!backup.has_value()) return backup.error();
  file.backup = backup->id();
  file.above = std::max<std::uint64_t>(backup->LastNumber(), 1);
  if (EpochOf(file.above) < kEpochMax) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          path + " is of the last epoch, so no cluster can begin above its tokens"};
}

}  // namespace

ExitCode Genesis(const GenesisFlags& flags) {
  ClusterFile file;
  file.cluster = paxos::ClusterId(DrawId());
  if (flags.alpha != 0) file.alpha = flags.alpha;
  file.epoch = flags.epoch;
  file.made = ClockAsNumber();
  if (!flags.backup.empty()) {
    if (Status named = NameBackup(flags.backup, file); !named.ok()) return Complain(named);
  }
  for (const std::string& text : flags.nodes) {
    paxos::Result<ClusterNode> node = ParseNodeFlag(text);
    if (!node.has_value()) {
      Complain(node.error());
      return ExitCode::kUsage;
    }
    if (node->name == "." || node->name == "..") {
      Complain({paxos::ErrorCode::kInvalidArgument,
                "--node " + text + ": the name must be fit to name the folder of its certificate"});
      return ExitCode::kUsage;
    }
    file.nodes.push_back(*std::move(node));
  }
  for (const std::string& text : flags.priorities) {
    if (Status set = SetPriority(text, file); !set.ok()) {
      Complain(set);
      return ExitCode::kUsage;
    }
  }
  for (const auto check : {Validate, CheckNewCluster}) {
    if (Status valid = check(file); !valid.ok()) {
      Complain(valid);
      return ExitCode::kUsage;
    }
  }
  if (Status written = WriteNewClusterFile(flags.out, file); !written.ok())
    return Complain(written);
  for (const std::string& warning : WarningsAboutNewCluster(file))
    ErrorLines().Write("lockd: warning: " + warning);
  std::printf("cluster %s of %zu nodes: %s\n", ShortText(file.cluster).c_str(), file.nodes.size(),
              flags.out.c_str());
  if (const std::uint64_t first = FirstNumberOf(file, file.made); first != file.made) {
    std::printf(
        "its tokens begin ahead of the clock, in epoch %u. To replace this cluster, give `lockd "
        "genesis` one of its own backups, or a higher --epoch\n",
        EpochOf(first));
  }
  return ExitCode::kOk;
}

ExitCode Init(const InitFlags& flags) {
  const paxos::Result<NewDisk> disk = PlanDisk(flags.cluster_file, flags.name);
  if (!disk.has_value()) return Complain(disk.error());
  if (disk->file.IsForRestore()) {
    return Complain({ErrorCode::kInvalidArgument,
                     flags.cluster_file + " is that of a cluster in place of a lost one: make its "
                                          "directories with `lockd restore`"});
  }
  const Status is_first = CheckIsFirstDisk(flags.cluster_file, *disk, flags.directory);
  if (!is_first.ok() && !flags.again) return Complain(is_first);
  const Status made = MakeNotedDisk(flags.cluster_file, *disk, flags.directory);
  if (!made.ok()) return Complain(made);
  std::printf("%s is the disk of %s\n", flags.directory.c_str(), ShortText(disk->identity).c_str());
  return ExitCode::kOk;
}

}  // namespace lockservice
