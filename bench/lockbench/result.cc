#include "bench/lockbench/result.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace bench {
namespace {

double InSeconds(paxos::Duration duration) {
  return std::chrono::duration<double>(duration).count();
}
double Microseconds(paxos::Duration duration) { return 1e6 * InSeconds(duration); }

std::string LatencyKeys(const rig::LatencyHistogram& latency) {
  return fmt::format(R"("p50_us":{:.1f},"p90_us":{:.1f},"p99_us":{:.1f},"max_us":{:.1f})",
                     Microseconds(latency.Percentile(0.5)), Microseconds(latency.Percentile(0.9)),
                     Microseconds(latency.Percentile(0.99)), Microseconds(latency.max()));
}

std::string ServerKeys(const ServerUse& use, double operations) {
  return fmt::format(R"("server_cpu_s":{:.2f},"server_cpu_s_per_10k":{:.4f},"rss_mb":[{:.1f}],)"
                     R"("dir_mb":[{:.1f}],"saving":{},)",
                     use.cpu_s, 1e4 * use.cpu_s / operations, fmt::join(use.resident_mb, ","),
                     fmt::join(use.directory_mb, ","), use.was_saving);
}

std::string UpdateKeys(const rig::UpdateTally& tally, const rig::NemesisOptions& options) {
  if (options.updates == 0) return "";
  return fmt::format(R"("fenced":{},"updates":{},"overtaken":{},"refused":{},"lost":{},)",
                     options.is_fenced, tally.written, tally.overtaken, tally.refused, tally.lost);
}

}  // namespace

std::string ToJsonLine(const LoadResult& result) {
  const rig::LoadFigures& figures = result.figures;
  const auto operations = static_cast<double>(figures.latency.count());
  const double at_least_one = std::max(operations, 1.0);
  const auto [least, most] =
      std::minmax_element(figures.operations.begin(), figures.operations.end());
  return fmt::format(
      R"({{"system":"quorate","workload":"{}","c":{},"conns":{},"secs":{:.2f},"ops":{},)"
      R"("ops_per_s":{:.1f},{},"errors":{},"client_min":{},"client_max":{},)"
      R"({}"client_cpu_s":{:.2f},"open_s":{:.2f},"wall_s":{:.2f},"round":{}}})",
      result.workload, figures.operations.size(), result.conns, InSeconds(result.wall),
      figures.latency.count(), operations / InSeconds(result.wall), LatencyKeys(figures.latency),
      figures.errors, *least, *most,
      result.servers ? ServerKeys(*result.servers, at_least_one) : "", result.client_cpu_s,
      InSeconds(result.opening), InSeconds(result.wall), result.round);
}

std::string ToJsonLine(const rig::NemesisReport& report, const rig::NemesisOptions& options) {
  const std::string_view name = options.kinds.empty()      ? "members"
                                : options.kinds.size() > 1 ? "all"
                                                           : options.kinds.front().name;
  std::vector<double> waits;
  for (const paxos::Duration wait : report.next_grant) waits.push_back(InSeconds(wait));
  std::vector<double> sorted = waits;
  std::sort(sorted.begin(), sorted.end());
  const double median = sorted.empty() ? 0 : sorted[sorted.size() / 2];
  const double worst = sorted.empty() ? 0 : sorted.back();
  return fmt::format(
      R"({{"system":"quorate","workload":"{}","c":{},"strikes":{},"ops":{},)"
      R"("next_grant_s":[{:.3f}],"next_grant_median_s":{:.3f},"next_grant_max_s":{:.3f},)"
      R"({}"lost_operations":{},"double_holders":{},{}"sound":{}}})",
      name, options.clients, waits.size(), report.operations, fmt::join(waits, ","), median, worst,
      rig::SeriesKeys(report.series), report.lost, report.double_holders,
      UpdateKeys(report.updates, options), report.is_sound);
}

}  // namespace bench
