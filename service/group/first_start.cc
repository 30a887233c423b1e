#include "service/group/first_start.h"

#include <algorithm>
#include <utility>

#include "service/client/inquiries.h"
#include "storage/files/file_system.h"

namespace paxos::service {
namespace {

constexpr Duration kAnswerPatience = std::chrono::seconds{2};
constexpr Duration kAskAgainAfter = std::chrono::milliseconds{100};
constexpr Duration kLooksAtTheNoteEvery = std::chrono::milliseconds{5};
constexpr const char* kAdmittedFile = "/admitted";

}  // namespace

// Restore writes the first batch itself, with a snapshot whose level is lower than that of any
// later one.
PersistSeq DurableAtFounding(const Replica& replica) {
  const SnapshotInfo& snapshot = replica.compaction().newest();
  const bool is_restored =
      snapshot.mark == Slot{1} && snapshot.position.levels.core == kSnapshotLevel;
  return PersistSeq{is_restored ? 1U : 0U};
}

Result<std::unique_ptr<FirstStart>> FirstStart::Begin(net::Runtime& runtime, const Setup& setup,
                                                      Disk disk, ClientOptions options,
                                                      OnVerdict on_verdict) {
  options.timeout = kAnswerPatience;
  std::unique_ptr<FirstStart> start(
      new FirstStart(runtime, setup.self, std::move(disk), std::move(on_verdict)));
  for (const MemberInfo& other : setup.others) {
    options.servers = other.client_address;
    auto caller = Caller::Make(runtime, options, setup.cluster);
    if (!caller) return caller.error();
    (*caller)->KeepToGivenServers();
    start->Ask(start->founders_.emplace_back(Founder{other, *std::move(caller)}));
  }
  return start;
}

FirstStart::FirstStart(net::Runtime& runtime, MemberInfo self, Disk disk, OnVerdict on_verdict)
    : self_(std::move(self)),
      disk_(std::move(disk)),
      on_verdict_(std::move(on_verdict)),
      verdict_(runtime) {}

Result<bool> FirstStart::HasPassed(const std::string& directory) {
  return storage::Exists(directory + kAdmittedFile);
}

std::string FirstStart::WhyItWaits() const {
  if (note_.valid()) return "its disk has not finished a write";
  std::string missing;
  for (const Founder& founder : founders_) {
    if (founder.has_answered) continue;
    missing += (missing.empty() ? "" : ", ") + founder.member.name + " at " +
               founder.member.client_address + founder.trouble;
  }
  return "its log is empty, so it waits until all founders run. Start " + missing +
         ". If this server has lost its disk, replace it by Join instead";
}

void FirstStart::Ask(Founder& founder) {
  const auto on_end = [this, &founder](const Result<std::string>& answer) {
    OnAnswer(founder, answer ? Decode<MembersReport>(*answer) : answer.error());
  };
  founder.caller->Ask(MembersInquiry{.is_linearizable = false}, on_end, kAskAgainAfter);
}

// The log is raised to the level at which members change only once every founder has taken part.
void FirstStart::OnAnswer(Founder& founder, const Result<MembersReport>& report) {
  // A server from before a restore knows nothing of this founder.
  const bool is_of_our_epoch =
      report && detail::EpochOf(report->members.founders) == detail::EpochOf({self_.node});
  if (is_of_our_epoch && (report->members.levels.core >= kMembersLevel ||
                          std::ranges::count(report->heard_of, self_.node) > 0)) {
    return Decide({ErrorCode::kConflict,
                   self_.name +
                       " has been part of the cluster, and this empty disk would have forgotten "
                       "its votes. Delete the directory, and Join in place of " +
                       self_.name});
  }
  if (!report || report->members.node != founder.member.node) {
    founder.trouble = " (" + (report ? "another server answers" : founder.caller->trouble()) + ")";
    return Ask(founder);
  }
  const auto conclude = [this, &founder](const Result<detail::Outline>& same) {
    founder.has_answered = same.has_value();
    founder.trouble = same ? "" : " (" + same.error().message() + ")";
    if (!founder.has_answered) return Ask(founder);
    if (std::ranges::all_of(founders_, &Founder::has_answered)) Admit();
  };
  if (disk_.first_state == 0) return conclude(detail::Outline{});
  detail::CompareOutline(*founder.caller, disk_.first_state, conclude);
}

void FirstStart::Admit() {
  if (!note_.valid())
    note_ = storage::detail::BeginToReplaceFile(disk_.directory + kAdmittedFile, "", disk_.writer);
  if (note_.wait_for(Duration{}) == std::future_status::ready) return Decide(note_.get());
  verdict_.SetAfter(kLooksAtTheNoteEvery, [this] { Admit(); });
}

// Not within the turn of a Caller, which could not be destroyed there.
void FirstStart::Decide(const Status& verdict) {
  verdict_.SetAfter(Duration{}, [tell = on_verdict_, verdict] { tell(verdict); });
}

}  // namespace paxos::service
