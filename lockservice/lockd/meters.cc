#include "lockservice/lockd/meters.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <utility>

#include "net/streams/listening_socket.h"

namespace lockservice {
namespace {

std::optional<std::uint64_t> CountOpenFiles() {
  std::error_code error;
  std::uint64_t count = 0;
  std::filesystem::directory_iterator at("/proc/self/fd", error);
  for (; !error && at != std::filesystem::directory_iterator(); at.increment(error)) ++count;
  if (error) return std::nullopt;
  return count - 1;  // the listing itself had one
}

void MeasureProcess(doors::Measures& measures) {
  std::uint64_t pages = 0;
  std::uint64_t resident_pages = 0;
  if (std::ifstream statm("/proc/self/statm"); statm >> pages >> resident_pages)
    measures.resident_bytes = resident_pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  measures.open_files = CountOpenFiles();
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0)
    measures.open_files_max = files.rlim_cur;
  measures.processor_seconds = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

}  // namespace

struct Meters::Syncs {
  std::mutex mutex;
  doors::StepTimes times;
};

Meters::Meters(paxos::net::Runtime& runtime, const Server& server,
               paxos::storage::LevelDbStorage& disk, std::string directory)
    : runtime_(runtime),
      server_(server),
      directory_(std::move(directory)),
      syncs_(std::make_shared<Syncs>()) {
  disk.TimeSyncs([syncs = syncs_](paxos::Duration time) {
    const std::lock_guard lock(syncs->mutex);
    syncs->times.Add(time);
  });
  runtime_.AddTurnHandler(*this);
}

Meters::~Meters() { runtime_.RemoveTurnHandler(*this); }

void Meters::Growth::Follow(std::uint64_t count) {
  if (last) total += count >= *last ? count - *last : count;
  last = count;
}

paxos::Instant Meters::OnTurn(paxos::Instant now) {
  expiries_.Follow(server_.locks().events().appended(Change::kExpired));
  breaks_.Follow(server_.locks().events().appended(Change::kBroken));
  TimeCommits(now);
  return paxos::kNever;
}

// From the turn that proposes a slot to the end of the turn that applies it.
void Meters::TimeCommits(paxos::Instant turn_began) {
  const paxos::Replica& replica = server_.node().replica();
  const paxos::Leading* const leading = replica.proposer().leading();
  if (leading == nullptr) return;
  if (std::exchange(ballot_, leading->ballot) != leading->ballot) {
    proposed_.clear();
    next_slot_ = leading->first_slot;
  }
  for (; next_slot_ < leading->next_slot; ++next_slot_)
    proposed_.push_back({next_slot_, turn_began});
  while (!proposed_.empty() && proposed_.front().slot <= replica.learner().prefix()) {
    commits_.Add(paxos::net::Now() - proposed_.front().at);
    proposed_.pop_front();
  }
}

doors::Measures Meters::Read() const {
  doors::Measures measures{.commits = commits_,
                           .expiries = expiries_.total,
                           .breaks = breaks_.total,
                           .refused_connections = paxos::net::detail::SocketsTurnedAway()};
  if (const std::optional<paxos::LogTime> since = server_.locks().OldestWait()) {
    const paxos::LogTime now = server_.Peek(paxos::net::Now(), GetTotals{}).log_time;
    measures.oldest_wait = std::max(now - *since, paxos::Duration{});
  }
  std::error_code error;
  if (const auto space = std::filesystem::space(directory_, error); !error) {
    measures.disk_free_bytes = space.available;
    measures.disk_bytes = space.capacity;
  }
  MeasureProcess(measures);
  const std::lock_guard lock(syncs_->mutex);
  measures.syncs = syncs_->times;
  return measures;
}

}  // namespace lockservice
