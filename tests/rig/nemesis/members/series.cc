#include "tests/rig/nemesis/members/series.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace rig {

using paxos::Duration;
using paxos::Status;

namespace {

constexpr int kElectionsMeasured = 3;

double InMs(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }

// The median and the most.
std::string SpreadOf(const std::vector<ChangeReport>& changes, Duration ChangeReport::*field) {
  std::vector<Duration> times;
  for (const ChangeReport& change : changes) times.push_back(change.*field);
  std::ranges::sort(times);
  return fmt::format("[{:.1f},{:.1f}]", InMs(times[times.size() / 2]), InMs(times.back()));
}

std::string KeysByKind(const std::vector<ChangeReport>& changes) {
  std::map<Change, std::vector<ChangeReport>> kinds;
  for (const ChangeReport& change : changes) kinds[change.change].push_back(change);
  std::vector<std::string> keys;
  for (const auto& [kind, some] : kinds) {
    keys.push_back(fmt::format(R"("{}":{{"count":{},"took_ms":{},"gap_ms":{},"wait_ms":{}}})",
                               NameOf(kind), some.size(), SpreadOf(some, &ChangeReport::took),
                               SpreadOf(some, &ChangeReport::gap),
                               SpreadOf(some, &ChangeReport::wait)));
  }
  return fmt::format("{}", fmt::join(keys, ","));
}

}  // namespace

ChangeSeries::ChangeSeries(paxos::net::Runtime& runtime, Cluster& cluster, ClusterWatch& watch,
                           Striker& striker, SeriesOptions options)
    : runtime_(runtime),
      watch_(watch),
      striker_(striker),
      options_(std::move(options)),
      random_(options_.seed),
      changer_(runtime, cluster, watch, striker, random_.Next()),
      gauge_(runtime, cluster.endpoints(), options_.seed,
             [this] { return changer_.HasMajority(); }) {}

Status ChangeSeries::Start() {
  watch_.Tell([this](const auto& addresses) { gauge_.SetServers(addresses); });
  if (Status status = gauge_.Start(); !status.ok()) return status;
  if (Status status = changer_.WaitUntilMembersCanChange(); !status.ok()) return status;
  if (const auto warm_up = gauge_.Read(); !warm_up) return warm_up.error();
  runtime_.RunUntil(options_.is_interrupted, std::chrono::seconds{1});
  auto calm = gauge_.Read();
  if (!calm) return calm.error();
  report_.calm = *std::move(calm);
  for (int i = 0; i < kElectionsMeasured; ++i)
    if (Status status = MeasureAnElection(); !status.ok()) return status;
  return Status::Ok();
}

// A paused leader keeps its connections open, so the others have to wait for their time-outs.
Status ChangeSeries::MeasureAnElection() {
  const auto leader = watch_.WaitForLeader(std::chrono::seconds{20});
  if (!leader) return {paxos::ErrorCode::kTimeout, "nobody leads"};
  Status status = striker_.Hit(Blow::kPause, *leader);
  if (status.ok()) status = gauge_.WaitForService();
  if (status.ok()) status = striker_.Mend(Blow::kPause, *leader);
  if (status.ok()) status = striker_.WaitUntilServing(*leader);
  if (!status.ok()) return status;
  const auto reading = gauge_.Read();
  if (!reading) return reading.error();
  report_.elections.push_back(reading->gap);
  return Status::Ok();
}

Status ChangeSeries::BeginNext() {
  const Change change = options_.changes[report_.changes.size() % options_.changes.size()];
  const auto between = gauge_.Read();
  if (!between) return between.error();
  report_.gap_between = std::max(report_.gap_between, between->gap);
  Status status = changer_.Begin(change);
  report_.changes.push_back({.change = change, .title = changer_.title()});
  return status;
}

void ChangeSeries::WaitForAMomentToStrike(std::string_view strike) {
  const std::uint64_t version = watch_.members().version + random_.Below(3);
  const auto is_due = [&] { return watch_.members().version >= version || !changer_.is_busy(); };
  runtime_.RunUntil(is_due, std::chrono::seconds{20});
  runtime_.RunUntil(options_.is_interrupted, std::chrono::milliseconds{random_.Below(30)});
  ChangeReport& change = report_.changes.back();
  change.title += " with " + std::string(strike);
  change.was_struck = changer_.is_busy();
}

paxos::Result<std::string> ChangeSeries::FinishIt() {
  const auto took = changer_.Finish(options_.is_interrupted);
  if (!took) return took.error();
  const auto reading = gauge_.Read();
  if (!reading) return reading.error();
  ChangeReport& change = report_.changes.back();
  change.took = *took;
  change.gap = reading->gap;
  change.wait = reading->waits.max();
  return fmt::format("{}: took {:.0f} ms; longest gap {:.1f} ms, longest wait {:.1f} ms",
                     change.title, InMs(change.took), InMs(change.gap), InMs(change.wait));
}

bool ChangeSeries::IsThrough() const {
  const std::size_t made = report_.changes.size();
  return made >= options_.repeat * options_.changes.size() && made % options_.changes.size() == 0;
}

std::string SeriesKeys(const SeriesReport& report) {
  if (report.changes.empty()) return "";
  std::vector<double> elections;
  for (const Duration election : report.elections) elections.push_back(InMs(election));
  const ChangeReport& worst = *std::ranges::max_element(report.changes, {}, &ChangeReport::gap);
  const LatencyHistogram& calm = report.calm.waits;
  return fmt::format(
      R"("changes":{},"struck_changes":{},"election_ms":[{:.1f}],"gap_max_ms":{:.1f},)"
      R"("gap_max_in":"{}","round_trip_ms":{:.2f},"calm_wait_max_ms":{:.1f},"by_change":{{{}}},)",
      report.changes.size(), std::ranges::count(report.changes, true, &ChangeReport::was_struck),
      fmt::join(elections, ","), InMs(std::max(worst.gap, report.gap_between)),
      worst.gap >= report.gap_between ? worst.title : "between changes", InMs(calm.Percentile(0.5)),
      InMs(calm.max()), KeysByKind(report.changes));
}

}  // namespace rig
