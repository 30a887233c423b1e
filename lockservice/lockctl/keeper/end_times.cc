#include "lockservice/lockctl/keeper/end_times.h"

#include <sys/mman.h>

#include <atomic>
#include <cerrno>
#include <new>
#include <system_error>

#include "net/loop/clock.h"

namespace lockservice {

using paxos::Duration;
using paxos::Instant;
using paxos::KernelClocks;
using paxos::net::ReadKernelClocks;

// The times are without KernelClocks::correction, which is all that the clocks of two processes
// differ in. No mutex guards them, since a process may be stopped while it has one.
struct EndTimes::Page {
  static_assert(std::atomic<Instant>::is_always_lock_free);

  std::atomic<Instant> term_at{};
  std::atomic<Instant> kill_at{};
  std::atomic<Duration> in_suspend{};  // what the times count with; written after them
  std::atomic<Instant> ended_at{paxos::kNever};
  std::atomic<bool> has_ending_begun{false};
};

EndTimes::EndTimes() {
  void* memory =
      mmap(nullptr, sizeof(Page), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::system_error(errno, std::generic_category(), "mmap");
  page_ = new (memory) Page;
}

EndTimes::~EndTimes() { munmap(page_, sizeof(Page)); }

void EndTimes::Set(Times times) {
  const KernelClocks clocks = ReadKernelClocks();
  page_->kill_at = times.kill_at - clocks.correction;
  page_->term_at = times.term_at - clocks.correction;
  page_->in_suspend = TimeSuspended(clocks);
}

EndTimes::Times EndTimes::Get() const {
  const KernelClocks clocks = ReadKernelClocks();
  Duration shift = clocks.correction;
  if (HasBeenSuspended(clocks, page_->in_suspend)) shift -= paxos::kResumeErrorMax;
  return {.term_at = page_->term_at.load() + shift, .kill_at = page_->kill_at.load() + shift};
}

bool EndTimes::BeginEnding() { return !page_->has_ending_begun.exchange(true); }

bool EndTimes::HasEndingBegun() const { return page_->has_ending_begun; }

void EndTimes::NoteEnd() {
  const KernelClocks clocks = ReadKernelClocks();
  page_->ended_at = TimeOf(clocks) - clocks.correction;
}

std::optional<Instant> EndTimes::ended_at() const {
  const Instant ended_at = page_->ended_at;
  if (ended_at == paxos::kNever) return std::nullopt;
  return ended_at + ReadKernelClocks().correction;
}

}  // namespace lockservice
