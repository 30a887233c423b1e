#include "net/loop/shared_reactor.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <thread>
#include <utility>

#include "net/loop/loop.h"
#include "net/loop/reactor.h"
#include "paxos/base/wakeups.h"
#include "paxos/check.h"

namespace paxos::net::detail {
namespace {

using paxos::detail::GatheredWakeups;
using paxos::detail::MutexLock;
using Stopwatch = std::chrono::steady_clock;

// From this length on, two switches of threads hardly add to a piece of work.
constexpr Duration kQuickWork = std::chrono::milliseconds{1};
// In multiples of a quick piece's length.
constexpr int kSlowDebt = 50;
constexpr int kDebtMax = 1000;
// A pinned tenant has only its own client beside it, so nobody else waits. With longer turns than
// this, the client gains more from a thread of its own than the switches cost.
constexpr Duration kQuickTurnBesidePinned = std::chrono::microseconds{200};
// What turns may take of a pass, and errands too. Then the trunks are served again.
constexpr Duration kShareOfPass = std::chrono::milliseconds{5};
constexpr int kHandlersPerPassMax = 1024;
// From a chosen slot to the next one there are five.
constexpr int kSequelsMax = 8;
constexpr int kWaitsInAverage = 64;

struct Registration final : boost::asio::io_context::service {
  explicit Registration(boost::asio::io_context& io) : service(io) {}
  static inline boost::asio::io_context::id id;
  SharedReactor* reactor = nullptr;
};

// `of_all` is null if the tenant is known to be slow.
template <class Work>
void RunTimed(Slowness& slowness, Slowness* of_all, const Work& work) {
  const Stopwatch::time_point begin = Stopwatch::now();
  work();
  const Duration took = Stopwatch::now() - begin;
  slowness.OnWork(took);
  if (of_all != nullptr) of_all->OnWork(std::min(took, kSlowDebt / 2 * kQuickWork));
}

}  // namespace

Slowness::Slowness() : Slowness(kQuickWork) {}

void Slowness::OnWork(Duration took) {
  const Duration debt = debt_.load(std::memory_order_relaxed) + took - quick_;
  debt_.store(std::clamp(debt, Duration{}, kDebtMax * quick_), std::memory_order_relaxed);
}

bool Slowness::is_slow() const {
  return debt_.load(std::memory_order_relaxed) > kSlowDebt * quick_;
}

void Tenant::AfterErrands(std::function<void()> then) {
  MutexLock lock(mutex_);
  if (open_errands_ > 0) return after_errands_.swap(then);
  lock.unlock();
  then();
}

void Tenant::OnErrandAdded() {
  const MutexLock lock(mutex_);
  ++open_errands_;
}

void Tenant::OnErrandOver() {
  MutexLock lock(mutex_);
  if (--open_errands_ > 0 || !after_errands_) return;
  const std::function<void()> then = std::exchange(after_errands_, nullptr);
  lock.unlock();
  then();
}

// The standby may begin a pass while the reactor's own thread is in the middle of one.
class SharedReactor::Passes final : private Reactor::Turns {
 public:
  Passes(Pool turn_pool, Duration patience)
      : turn_pool_(std::move(turn_pool)), reactor_(*this, patience) {
    reactor_.StartStandby();
    thread_ = paxos::detail::StartThread("q-reactor", [this] { Run(); });
  }
  ~Passes() override {
    is_stopped_ = true;
    preferred().Wake();
    thread_.join();
    preferred().Clear();
  }

  [[nodiscard]] boost::asio::io_context& io() { return reactor_.io(); }

  [[nodiscard]] Duration usual_wait() const { return usual_wait_.load(std::memory_order_relaxed); }

  void AddTurn(std::shared_ptr<Tenant> tenant) {
    if (tenant->is_pinned_) has_pinned_ = true;
    if (tenant->is_preferred_)
      return preferred().Post([tenant = std::move(tenant)] { tenant->RunTurn(); });
    Inbox& line = SequelsOr(turns_);
    const auto since =
        &line == &turns_ && !has_pinned_ ? Stopwatch::now() : Stopwatch::time_point{};
    line.Post([this, since, tenant = std::move(tenant)] {
      if (since != Stopwatch::time_point{}) OnWaited(Stopwatch::now() - since);
      if (tenant->is_pinned_ && !reactor_.is_held_up())
        return reactor_.RunWithStandby([&tenant] { tenant->RunTurn(); });
      if (!has_pinned_ || tenant->is_pinned_)
        return Place(tenant->turns_, turn_pool_, [tenant] { tenant->RunTurn(); });
      Place(*beside_pinned_, turn_pool_, [tenant, owned = beside_pinned_] { tenant->RunTurn(); });
    });
    preferred().Wake();
  }

  void AddErrand(std::shared_ptr<Tenant> tenant, std::function<void()> work) {
    PAXOS_CHECK("RUNTIME", tenant->errand_pool_ != nullptr);
    tenant->OnErrandAdded();
    SequelsOr(errands_).Post([this, tenant = std::move(tenant), work = std::move(work)]() mutable {
      Place(tenant->errands_, tenant->errand_pool_, [tenant, work = std::move(work)] {
        work();
        tenant->OnErrandOver();
      });
    });
    preferred().Wake();
  }

  // While these are slow, the tenant's other errands and the other tenants go to the pools.
  void AddPinnedErrand(std::shared_ptr<Tenant> tenant, std::function<void()> work) {
    tenant->OnErrandAdded();
    RunOnOwnThread([this, tenant = std::move(tenant), work = std::move(work)] {
      RunTimed(tenant->errands_, of_all_.get(), work);
      tenant->OnErrandOver();
    });
  }

  void RunOnOwnThread(std::function<void()> work) {
    pinned_.Post([this, work = std::move(work)] { reactor_.RunWithStandby(work); });
    preferred().Wake();
  }

 private:
  // Beside a pinned tenant, an errand may wait for the disk, so all turns go first.
  Inbox& SequelsOr(Inbox& usual) {
    if (own_ != this || has_pinned_ || sequels_left_ == 0) return usual;
    --sequels_left_;
    return sequels_;
  }
  // One stall of the machine must not pass for a crowd.
  void OnWaited(Duration wait) {
    const Duration usual = usual_wait();
    usual_wait_.store(usual + (std::min(wait, 2 * usual + kQuickWork) - usual) / kWaitsInAverage,
                      std::memory_order_relaxed);
  }
  bool HasPinnedWork() { return !reactor_.is_held_up() && !pinned_.IsEmpty(); }
  Inbox& preferred() { return *reactor_.inbox(); }

  void Run() {
    LoopThreadMark() = true;
    GatheredWakeups wakeups;
    wakeups_ = &wakeups;
    own_ = this;
    while (!is_stopped_) reactor_.Step();
  }

  // `work` owns `slowness`.
  template <class Work>
  void Place(Slowness& slowness, const Pool& pool, Work work) {
    const bool is_slow = slowness.is_slow();
    if (!is_slow && !of_all_->is_slow() && !reactor_.is_held_up())
      return reactor_.RunWithStandby([&] { RunTimed(slowness, of_all_.get(), work); });
    pool([&slowness, of_all = is_slow ? nullptr : of_all_, work = std::move(work)] {
      LoopThreadMark() = true;
      RunTimed(slowness, of_all.get(), work);
    });
  }

  bool PrepareToSleep() noexcept override {
    reactor_.is_held_up() ? wakeups_->SendAndPause() : wakeups_->Send();
    preferred().GoToSleep();
    return preferred().IsEmpty() && sequels_.IsEmpty() && turns_.IsEmpty() && errands_.IsEmpty() &&
           !HasPinnedWork() && !is_stopped_;
  }

  void RunTurn() noexcept override {
    for (int i = 0; i < kHandlersPerPassMax && io().poll_one() > 0;) ++i;
    preferred().Run(std::numeric_limits<std::size_t>::max());
    RunShareOf(turns_);
    // What a slice has made leaves before the thread waits for the disk.
    if (HasPinnedWork()) {
      RunShareOf(pinned_);
      RunShareOf(turns_);
    }
    RunShareOf(errands_);
  }

  void RunShareOf(Inbox& queue) {
    const Stopwatch::time_point end = Stopwatch::now() + kShareOfPass;
    for (bool has_time = true; has_time; has_time = Stopwatch::now() < end) {
      const bool is_sequel = !sequels_.IsEmpty();
      if (!is_sequel && queue.IsEmpty()) break;
      if (!is_sequel) sequels_left_ = kSequelsMax;
      (is_sequel ? sequels_ : queue).Run(1);
    }
    sequels_left_ = 0;
  }

  [[nodiscard]] bool is_stopped() const override { return is_stopped_; }

  // The reactor whose own thread this is, and how many more steps that may put ahead of the others.
  static inline thread_local const Passes* own_ = nullptr;
  static inline thread_local int sequels_left_ = 0;

  const Pool turn_pool_;
  // Many tenants may each be a little slow once, as when each writes a line to a slow log.
  const std::shared_ptr<Slowness> of_all_ = std::make_shared<Slowness>();
  const std::shared_ptr<Slowness> beside_pinned_ =
      std::make_shared<Slowness>(kQuickTurnBesidePinned);
  std::atomic<Duration> usual_wait_{};
  std::atomic<bool> has_pinned_ = false;
  std::atomic<bool> is_stopped_ = false;
  Reactor reactor_;
  // Only preferred() wakes the reactor.
  Inbox sequels_{[] {}};
  Inbox turns_{[] {}};
  Inbox errands_{[] {}};
  Inbox pinned_{[] {}};
  GatheredWakeups* wakeups_ = nullptr;
  std::jthread thread_;
};

SharedReactor::SharedReactor(Pool turn_pool, Duration patience)
    : passes_(WithStandardErrors(
          [&] { return std::make_unique<Passes>(std::move(turn_pool), patience); })) {
  boost::asio::use_service<Registration>(io()).reactor = this;
}

SharedReactor::~SharedReactor() = default;

boost::asio::io_context& SharedReactor::io() { return passes_->io(); }

SharedReactor* SharedReactor::Of(boost::asio::io_context& io) {
  if (!boost::asio::has_service<Registration>(io)) return nullptr;
  return boost::asio::use_service<Registration>(io).reactor;
}

Duration SharedReactor::usual_wait() const { return passes_->usual_wait(); }

void SharedReactor::AddTurn(std::shared_ptr<Tenant> tenant) { passes_->AddTurn(std::move(tenant)); }

void SharedReactor::AddErrand(std::shared_ptr<Tenant> tenant, std::function<void()> work) {
  passes_->AddErrand(std::move(tenant), std::move(work));
}

void SharedReactor::AddPinnedErrand(std::shared_ptr<Tenant> tenant, std::function<void()> work) {
  passes_->AddPinnedErrand(std::move(tenant), std::move(work));
}

void SharedReactor::RunOnOwnThread(std::function<void()> work) {
  passes_->RunOnOwnThread(std::move(work));
}

}  // namespace paxos::net::detail
