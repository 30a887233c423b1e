// doctor: says what a data directory is, what its cluster says of it, and what to run next.
#include <cstdio>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/client/members/verdicts_io.h"
#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/next_step.h"
#include "lockservice/lockd/members/contact.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/server/log_share.h"

namespace lockservice {

using paxos::NodeId;
using paxos::Slot;

namespace {

// A server's or a file's words may be in it: they make no lines of their own.
void PrintLine(std::string line) {
  for (char& c : line) {
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  }
  std::puts(line.c_str());
}

void PrintFact(std::string label, const std::string& text) {
  label.resize(10, ' ');
  PrintLine("  " + label + text);
}

std::string InWords(const Diagnosis& diagnosis) {
  const Examination& found = diagnosis.found;
  const std::string& why = found.why.message();
  switch (found.condition) {
    case DiskState::kMissing:
      return "is missing";
    case DiskState::kEmpty:
      return found.pending ? "is half made: `lockd join` did not finish" : "is empty";
    case DiskState::kOtherFiles:
      return "is no data directory: it holds other files";
    case DiskState::kHalfMade:
      return std::string("is half made: ") +
             (found.pending ? "`lockd join`" : "`lockd init` or `lockd restore`") +
             " did not finish";
    case DiskState::kInUse:
      return "is in use by another process, so its log was not read";
    case DiskState::kHealthy:
      return diagnosis.verdict && diagnosis.verdict->state != paxos::ServerState::kStopped
                 ? "can be read, but its server is " + ShortText(diagnosis.verdict->state)
                 : "is healthy";
    case DiskState::kDamaged:
      return "is damaged: " + why;
    case DiskState::kCondemned:
      return "is condemned: " + why;
    case DiskState::kRemoved:
      return "is the disk of a server that was removed from its cluster";
    case DiskState::kTooNew:
      return "is too new for this program: " + why;
    case DiskState::kUnreadable:
      return "cannot be read: " + why;
    case DiskState::kUnchecked:
      return "was not checked: " + why;
  }
  return "";
}

void PrintStored(const StoredState& stored) {
  const paxos::SnapshotInfo& snapshot = stored.snapshot;
  PrintFact("level", ShortText(stored.end.position.levels));
  PrintFact("snapshot", snapshot.mark == Slot{} ? "none"
                                                : "of slot " + ShortText(snapshot.mark) + ", " +
                                                      SizeText(snapshot.bytes));
  const std::string slots =
      stored.end.mark <= stored.forgotten
          ? "no slots"
          : "slots " + ShortText(stored.forgotten.next()) + " to " + ShortText(stored.end.mark);
  PrintFact("log", slots + ", " + SizeText(stored.log_bytes) + "; the last command is " +
                       ShortText(stored.end.position.last_index));
  PrintFact("members", stored.members ? NamesOf(stored.members->members) + "; version " +
                                            std::to_string(stored.members->version)
                                      : "not known without --cluster");
}

std::string FormatOf(const paxos::storage::Identity& identity) {
  if (identity.read_lease == paxos::Duration{} ||
      identity.format > paxos::storage::kReadLeaseFormat)
    return std::to_string(identity.format);
  return std::to_string(paxos::storage::kReadLeaseFormat) + ", for a read lease of " +
         std::to_string(identity.read_lease / std::chrono::milliseconds{1}) + " ms; " +
         std::to_string(identity.format) + " again once it has run without --read-lease";
}

void PrintDirectory(const Diagnosis& diagnosis) {
  const Examination& found = diagnosis.found;
  PrintLine(diagnosis.flags.directory + " " + InWords(diagnosis));
  if (found.node() == NodeId{}) return;
  PrintFact("cluster", ShortText(found.cluster()));
  PrintFact("node", found.name() + " (node " + ShortText(found.node()) + ")" +
                        (found.joined ? ", which joined later" : ""));
  if (found.identity) PrintFact("format", FormatOf(*found.identity));
  if (found.stored) PrintStored(*found.stored);
}

std::string StandingOf(const paxos::MembersStatus& members, NodeId node) {
  const paxos::MemberStatus* listed = FindMember(members, node);
  if (listed == nullptr) return "is no member";
  const std::string role = "is a member (" + ShortText(listed->member.role) + ")";
  if (members.leader == node) return role + ", and leads";
  if (!IsFromLeader(members)) return role;
  return role + (IsDown(members, *listed) ? ", and is down or behind" : ", and keeps up");
}

void PrintCluster(const Examination& found, const MembersResult& cluster) {
  const paxos::MembersStatus& members = cluster.members;
  const paxos::MemberStatus* leader = FindMember(members, members.node);
  PrintLine("Cluster " + ShortText(cluster.cluster) + " answers");
  const bool is_led = IsFromLeader(members) && leader != nullptr;
  PrintFact("leader", is_led ? TitleOf(leader->member) : "none answers");
  PrintFact("members", NamesOf(members) + "; version " + std::to_string(members.version));
  if (found.node() == NodeId{}) return;
  PrintFact("this node", cluster.cluster == found.cluster() ? StandingOf(members, found.node())
                                                            : "is of another cluster");
}

// Another server's trouble may be why this one waits.
void AskServers(const MembersCall& call, const MembersResult& cluster, Diagnosis& diagnosis) {
  const Examination& found = diagnosis.found;
  const bool runs = found.condition == DiskState::kInUse && found.cluster() == cluster.cluster;
  for (const auto& [node, verdict] : detail::AskVerdicts(call, cluster)) {
    const paxos::MemberStatus* listed = FindMember(cluster.members, node);
    if (runs && node == found.node()) {
      diagnosis.verdict = verdict;
    } else if (listed != nullptr && !verdict.reason.empty()) {
      PrintFact("also", listed->member.name + " is " + Describe(verdict));
    }
  }
}

}  // namespace

ExitCode Doctor(const DoctorFlags& flags) {
  const auto file = ReadClusterFileIfNamed(flags.cluster_file);
  if (!file.has_value()) return Complain(file.error());
  // The cluster file is only read: nobody is asked unless endpoints are named.
  const paxos::Result<MembersCall> call = CallOf(flags.contact, std::nullopt);
  if (!call.has_value()) return Complain(call.error());
  Diagnosis diagnosis{.flags = flags, .file = *file, .found = Examine(flags.directory, *file)};
  diagnosis.verdict = VerdictOn(flags.directory, diagnosis.found);
  PrintDirectory(diagnosis);
  std::fflush(stdout);
  if (!call->endpoints.empty()) {
    paxos::Result<MembersResult> cluster = AskPreferablyLeader(*call);
    diagnosis.uses_tls = call->identity.tls != nullptr;
    if (cluster.has_value()) {
      PrintCluster(diagnosis.found, *cluster);
      AskServers(*call, *cluster, diagnosis);
      diagnosis.cluster = *std::move(cluster);
    } else {
      PrintLine("The cluster cannot be asked: " + cluster.error().message());
      diagnosis.is_silent = cluster.error().code() == paxos::ErrorCode::kUnavailable;
    }
  }
  const NextStep next = NextStepOf(diagnosis);
  PrintLine("");
  for (const std::string& line : next.lines) PrintLine(line);
  return next.code;
}

}  // namespace lockservice
