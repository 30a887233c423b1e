#include "net/streams/client_budget.h"

#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "net/loop/bell.h"
#include "net/loop/clock.h"
#include "net/loop/control_groups.h"
#include "paxos/base/threads.h"

namespace paxos::net::detail {
namespace {

using paxos::detail::MutexLock;

// For 256 peers, the log's files, and snapshots.
constexpr std::size_t kDescriptorsOfAServer = 448;
// From so near the bound on, only a try tells whether the next client would get in.
constexpr int kFewDescriptors = 16;

constexpr std::size_t kClientsBytesMin = std::size_t{16} << 20;
constexpr std::size_t kClientsBytesMax = std::size_t{512} << 20;
constexpr std::size_t kModestBytes = std::size_t{256} << 10;
// With its own buffers, and TLS.
constexpr std::size_t kBytesOfAnIdleClient = std::size_t{32} << 10;

std::atomic<std::size_t> servers_in_process = 0;
std::atomic<std::size_t> clients_in_process = 0;
std::atomic<bool> were_descriptors_few = false;
std::atomic<std::size_t> memory_cap = SIZE_MAX;
std::atomic<std::size_t> clients_bytes_of_test = 0;

std::size_t SoftLimit(int resource) {
  rlimit limit{};
  return ::getrlimit(resource, &limit) == 0 ? limit.rlim_cur : SIZE_MAX;
}

std::size_t ReadMemoryCap() {
  std::size_t cap = std::min(SoftLimit(RLIMIT_AS), SoftLimit(RLIMIT_DATA));
  std::vector<std::string> files{"/sys/fs/cgroup/memory/memory.limit_in_bytes"};  // version 1
  for (const std::string& folder : FoldersOfControlGroups())
    files.push_back(folder + "/memory.max");
  for (const std::string& file : files)
    if (std::size_t max = 0; std::ifstream(file) >> max) cap = std::min(cap, max);
  return cap;
}

std::size_t ClientsMaxUnder(std::size_t cap) { return cap / 4 / kBytesOfAnIdleClient; }

std::size_t ClientsBytesMax() {
  if (const std::size_t set = clients_bytes_of_test; set > 0) return set;
  return std::clamp(memory_cap / 8, kClientsBytesMin, kClientsBytesMax);
}

// The kernel hands out the lowest descriptor that is free. So if no client has one of the highest,
// so many are left for the servers, whatever else the program has open.
Status CheckClient(int fd) {
  if (clients_in_process >= ClientsMaxUnder(memory_cap))
    return {ErrorCode::kOverloaded,
            "too many connections for the memory that the process may have"};
  const std::size_t limit = SoftLimit(RLIMIT_NOFILE);
  const std::size_t bound =
      limit - std::min(servers_in_process * kDescriptorsOfAServer, limit / 4 * 3);
  const auto number = static_cast<std::size_t>(fd);
  // A low number says nothing: it may be the only one that is free.
  if (number + kFewDescriptors >= bound) were_descriptors_few = true;
  if (number < bound) return Status::Ok();
  return {ErrorCode::kOverloaded,
          "too many connections: the process keeps its last file descriptors for its log and its "
          "peers, so raise its limit on open files"};
}

}  // namespace

ServersShare::ServersShare() {
  ++servers_in_process;
  memory_cap = ReadMemoryCap();
}

ServersShare::~ServersShare() { --servers_in_process; }

Result<std::shared_ptr<void>> TakeClientsPlace(int fd, bool is_reserved) {
  if (Status room = CheckClient(fd); !room.ok() && !is_reserved) return room;
  ++clients_in_process;
  return std::shared_ptr<void>(&clients_in_process, [](void* /*count*/) { --clients_in_process; });
}

Status CheckRoomForClient() {
  if (!were_descriptors_few && clients_in_process < ClientsMaxUnder(memory_cap))
    return Status::Ok();
  const int next = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (next < 0) return Status::Ok();  // IsUnableToAccept tells of that, once it lasts
  ::close(next);
  return CheckClient(next);
}

std::size_t ReadClientsMax() { return ClientsMaxUnder(ReadMemoryCap()); }

void SetClientsBytesMax(std::size_t bytes) { clients_bytes_of_test = bytes; }

// ---- memory ---------------------------------------------------------------------------------

struct ClientMemory::Ledger {
  // It is never destroyed, since loops may still run at the exit.
  static Ledger& OfProcess() {
    static auto* const ledger = new Ledger;
    return *ledger;
  }

  void Count(ClientMemory& share, std::size_t bytes) PAXOS_REQUIRES(mutex) {
    if (share.id_ == 0) share.id_ = ++last_id;
    used = used - std::exchange(share.counted_, bytes) + bytes;
    if (bytes > 0)
      large.try_emplace(share.id_, &share);
    else
      large.erase(share.id_);
  }

  // An eighth more than needed, so that it sorts seldom.
  void AskTheWorst(std::size_t bytes_max) PAXOS_REQUIRES(mutex) {
    const Instant now = Now();
    std::multimap<std::uint64_t, std::pair<ClientMemory*, Instant>, std::greater<>> by_blame;
    for (const auto& [id, share] : large) {
      const std::size_t waiting = share->waiting_;
      const Instant since = waiting > kOwnBytes ? share->waits_since_.load() : kNever;
      const auto age =
          static_cast<std::uint64_t>((now - std::min(since, now)) / std::chrono::milliseconds{1});
      by_blame.emplace(since == kNever ? UINT64_MAX : waiting * (age + 1), std::pair(share, since));
    }
    for (const auto& [blame, worst] : by_blame) {
      if (used <= asked_for + bytes_max / 8 * 7) return;
      ClientMemory& share = *worst.first;
      if (share.asked_for_ > 0) continue;
      asked_for += share.asked_for_ = share.counted_;
      share.blamed_since_ = worst.second;
      share.bell_->Ring();
    }
  }

  paxos::detail::Mutex mutex;
  std::map<std::uint64_t, ClientMemory*> large PAXOS_GUARDED_BY(mutex);
  std::uint64_t last_id PAXOS_GUARDED_BY(mutex) = 0;
  std::size_t asked_for PAXOS_GUARDED_BY(mutex) = 0;
  std::size_t used PAXOS_GUARDED_BY(mutex) = 0;
  std::atomic<std::uint64_t> closed = 0;
};

ClientsUse ClientMemory::Measure() {
  Ledger& ledger = Ledger::OfProcess();
  const MutexLock lock(ledger.mutex);
  return {ledger.used, ClientsBytesMax(), ledger.closed};
}

ClientMemory::~ClientMemory() {
  if (bell_ == nullptr) return;
  bell_->TurnOff();
  Ledger& ledger = Ledger::OfProcess();
  const MutexLock lock(ledger.mutex);
  ledger.asked_for -= asked_for_;
  ledger.Count(*this, 0);
}

// Those that are asked give back in their next turn. If others grow on meanwhile, they are closed
// at once: the greedy ones from one and a half times the budget on, and all from twice the budget
// on.
void ClientMemory::NoteLarge(std::size_t held, std::size_t waiting) {
  const std::size_t before = waiting_.exchange(waiting, std::memory_order_relaxed);
  if (waiting > kOwnBytes && (waiting < before || before <= kOwnBytes))
    waits_since_.store(Now(), std::memory_order_relaxed);
  const std::size_t bytes = held > kOwnBytes ? held : 0;
  if (bytes == counted_) return;
  if (bell_ == nullptr) bell_ = std::make_shared<Bell>(runtime_, [this] { GiveBack(); });
  const bool has_grown = bytes > counted_;
  const std::size_t bytes_max = ClientsBytesMax();
  Ledger& ledger = Ledger::OfProcess();
  MutexLock lock(ledger.mutex);
  ledger.Count(*this, bytes);
  if (!has_grown) return;
  if (ledger.used > ledger.asked_for + bytes_max) ledger.AskTheWorst(bytes_max);
  const std::size_t used = ledger.used;
  lock.unlock();
  if (used > (waiting > kModestBytes ? bytes_max / 2 * 3 : 2 * bytes_max) && waiting > kOwnBytes)
    Drop();
}

// What was noted last may have left since then.
void ClientMemory::GiveBack() {
  owner_.Shrink();
  Ledger& ledger = Ledger::OfProcess();
  MutexLock lock(ledger.mutex);
  const bool is_stalled = waiting_ > kOwnBytes && waits_since_.load() == blamed_since_;
  ledger.asked_for -= std::exchange(asked_for_, 0);
  lock.unlock();
  if (is_stalled) Drop();
}

void ClientMemory::Drop() {
  const Status why(ErrorCode::kOverloaded,
                   "the memory for all clients is used up, and " + std::to_string(waiting_) +
                       " bytes wait to be read by this one, or for the rest of its request");
  if (owner_.Drop(why)) ++Ledger::OfProcess().closed;
}

}  // namespace paxos::net::detail
