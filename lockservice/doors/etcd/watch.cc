// The stream of watches. Each watcher has a place in this server's history of keys, and reads on
// from there when the client has taken what was sent. So a slow client costs no memory, and is told
// "compacted" if it falls behind the history.
//
// A read of one key shows another door's holder (look.h), so a watch of one key tells of its end.
// That DELETE has no revision of its own, and repeats the one before it.
#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "lockservice/doors/etcd/look.h"

namespace lockservice::doors::etcd {
namespace {

constexpr std::size_t kWatchersMax = 100'000;  // of a stream
constexpr std::size_t kWaitingMax = 1000;      // requests of a stream
constexpr std::int64_t kNoWatcher = -1;
constexpr std::chrono::minutes kProgressEvery{10};
// About the bytes that are sent in one turn. An event that is passed over counts a few.
constexpr std::size_t kWorkOfATurn = 256 * 1024;
constexpr std::size_t kWorkOfALook = 4;

class Watches {
 public:
  explicit Watches(const Call& call) : call_(call) { ReportProgressLater(); }

  // Clients match the answers to their creations by order, so requests wait behind one that has
  // to catch up. One that is too long is cut, and is refused in its turn.
  void Take(WatchRequest request) {
    if (request.cancel && watchers_.contains(request.cancel->watch_id))
      return Cancel({.watch_id = request.cancel->watch_id});
    if (waiting_.size() >= kWaitingMax)
      return call_.Fail({paxos::ErrorCode::kOverloaded, "too many watches are being created"});
    if (request.create) {
      request.create->key = request.create->key.substr(0, 2 * kNameBytesMax);
      request.create->range_end = request.create->range_end.substr(0, 2 * kNameBytesMax);
    }
    waiting_.push_back(std::move(request));
    if (waiting_.size() == 1) TakeWaiting(0);
  }

 private:
  struct Watcher {
    WatchCreation asked{};
    KeySpan span{};
    Revision seen{};                        // it has been told all up to here
    leasing::KeyFollower::Ticket ticket{};  // unless it is due
    // ---- for the holders that have no key
    paxos::CommandIndex told{};  // the last end that it has been told of, or need not know
    bool is_pausing = false;
    Token shown{};  // of the holder that a read would have shown at its last turn
  };

  // This server has caught up since the first `fresh` of them came.
  void TakeWaiting(std::size_t fresh) {
    for (; !waiting_.empty(); waiting_.pop_front(), fresh -= std::min<std::size_t>(fresh, 1)) {
      const WatchRequest& next = waiting_.front();
      if (next.create && fresh == 0 &&
          (next.create->start_revision <= 0 ||
           RevisionOf(next.create->start_revision) > call_.feed().revision))
        return call_.CatchUp([this, count = waiting_.size()] { TakeWaiting(count); });
      if (next.create) Create(*next.create);
      if (next.progress) ReportProgress({kNoWatcher});
      if (next.cancel && watchers_.contains(next.cancel->watch_id))
        Cancel({.watch_id = next.cancel->watch_id});
    }
  }

  void Create(const WatchCreation& asked) {
    const KeySpan span =
        SpanOf(asked.key.empty() ? std::string(1, '\0') : asked.key, asked.range_end);
    if (std::string why = WhyNot(asked, span); !why.empty()) {
      return call_.Stream(WatchResponse{call_.Head(), kNoWatcher, true, true, 0, {std::move(why)}});
    }
    while (asked.watch_id == 0 && watchers_.contains(next_id_)) ++next_id_;
    const std::int64_t id = asked.watch_id != 0 ? asked.watch_id : next_id_++;
    const Revision current = std::max(call_.feed().revision, Revision{1});  // as the header says
    watchers_[id] = {asked, span,
                     asked.start_revision > 0 ? RevisionOf(asked.start_revision - 1) : current};
    // From the very first revision: that is no position in an earlier cluster.
    if (watchers_[id].seen <= Revision{1} && call_.feed().history.forgotten_here() == Revision{})
      watchers_[id].seen = std::max(watchers_[id].seen, call_.feed().first);
    // The cluster begins with this revision, so no change has it. Its first answers show it.
    if (watchers_[id].seen.next() == call_.feed().first) watchers_[id].seen = call_.feed().first;
    watchers_[id].told = call_.feed().applied;
    if (asked.start_revision > 0) LookForMissedEnd(id);
    share_.Resize(watchers_.size());
    call_.Stream(WatchResponse{call_.Head(), id, true});
    MakeDue(id);
  }

  void LookForMissedEnd(std::int64_t id) {
    Watcher& watcher = watchers_.at(id);
    const std::string& name = watcher.span.first;
    if (watcher.span.end) return;
    const leasing::HoldEnds::Last last = call_.gateway().LastEndsOf(name);
    if (last.keyless == paxos::CommandIndex{} || last.revision < watcher.seen) return;
    // A watch that begins with a put of its key may be the new holder's, who would give up at a
    // DELETE. A waiter is woken by the end of that key.
    for (const lockservice::detail::KeyEvent& event :
         call_.feed().history.ForWatchers(watcher.seen)) {
      if (event.revision > watcher.seen.next()) break;
      if (event.after && event.after->tie && event.version >= last.keyless &&
          Concerns(watcher, event))
        return;
    }
    watcher.told = {};
    // Until the next revision is drawn, a client that watches again after such a DELETE looks like
    // one that has missed it. It is told again, but must not spin.
    if (watcher.seen < call_.feed().revision) return;
    constexpr std::chrono::milliseconds kPause{250};
    watcher.is_pausing = true;
    call_.exchange().After(kPause, [this, id] {
      if (watchers_.contains(id) && std::exchange(watchers_.at(id).is_pausing, false)) MakeDue(id);
    });
  }

  [[nodiscard]] std::string WhyNot(const WatchCreation& asked, const KeySpan& span) const {
    if (const paxos::Status valid = Validate(span); !valid.ok()) return valid.message();
    if (!call_.Permit(Right::kRead, span.prefix()).ok())
      return "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    if (span.end && !span.end->empty() && *span.end <= span.first)
      return "mvcc: watcher range is empty";
    if (asked.watch_id != 0 && watchers_.contains(asked.watch_id))
      return "mvcc: duplicate watch ID provided on the WatchStream";
    if (watchers_.size() < kWatchersMax && share_.HasRoomFor(1)) return "";
    share_.CountRefusal();
    return "this server has too many watchers (at most " + std::to_string(kWatchersMax) +
           " on a stream, and twice as many in all)";
  }

  void Cancel(WatchResponse response) {
    watchers_.erase(response.watch_id);
    share_.Resize(watchers_.size());
    due_.erase(response.watch_id);
    response.header = call_.Head();
    response.canceled = true;
    call_.Stream(response);
  }

  // ---- events
  void MakeDue(std::int64_t id) {
    due_.insert(id);
    if (!std::exchange(is_draining_, true)) ServeSoon();
  }

  void ServeSoon() {
    call_.exchange().Yield(Work::kShort, [this] { ServeDue(); });
  }

  // In a circle, so that a watcher with much to read does not keep the others waiting.
  void ServeDue() {
    std::size_t work = 0;
    while (!due_.empty() && work < kWorkOfATurn) {
      const auto next = due_.upper_bound(last_served_);
      last_served_ = due_.extract(next != due_.end() ? next : due_.begin()).value();
      work += Serve(last_served_, watchers_.at(last_served_));
    }
    is_draining_ = work > 0;
    if (is_draining_) call_.exchange().WhenDrained([this] { ServeSoon(); });
  }

  // Returns its work. The events of one revision stay in one message.
  std::size_t Serve(std::int64_t id, Watcher& watcher) {
    const KeyFeed feed = call_.feed();
    if (!call_.MayRead(watcher.span.prefix())) {
      Cancel({.watch_id = id, .cancel_reason = {"etcdserver: permission denied"}});
      return kWorkOfALook;
    }
    if (watcher.seen < feed.oldest && IsUnchanged(watcher)) watcher.seen = feed.revision;
    if (watcher.seen < feed.oldest_for_watchers()) return CancelAsCompacted(id, kWorkOfALook);
    WatchResponse response{.watch_id = id};
    std::size_t work = 0;
    bool has_more = false;
    std::optional<paxos::CommandIndex> end = UntoldEndOf(watcher);
    for (const lockservice::detail::KeyEvent& event : feed.history.ForWatchers(watcher.seen)) {
      has_more = work >= kWorkOfATurn && event.revision != watcher.seen;
      if (has_more) break;
      if (end && event.version >= *end && event.key().space == KeySpace::kFlat &&
          event.key().name == watcher.span.first)
        TellOfEnd(*std::exchange(end, {}), event.before.get(), watcher, response);
      watcher.seen = event.revision;
      work += kWorkOfALook;
      if (!Concerns(watcher, event)) continue;
      if (event.lacks_values && (event.after || watcher.asked.prev_kv))
        return CancelAsCompacted(id, work);
      response.events.push_back(EventOf(event, watcher));
      work += event.key().weight() + (event.before ? event.before->weight() : 0);
    }
    if (!has_more) watcher.seen = std::max(watcher.seen, feed.revision);
    if (watcher.seen > feed.revision) watcher.told = feed.applied;  // it has yet to begin
    if (end && *end > watcher.told && !has_more && !watcher.is_pausing)
      TellOfEnd(*end, feed.store.Find(KeySpace::kFlat, watcher.span.first), watcher, response);
    if (!response.events.empty()) {
      response.header = call_.Head(watcher.seen);
      call_.Stream(response);
    }
    has_more ? static_cast<void>(due_.insert(id)) : Await(id, watcher);
    return work;
  }

  std::optional<paxos::CommandIndex> UntoldEndOf(Watcher& watcher) const {
    if (watcher.span.end || std::ranges::count(watcher.asked.filters, WatchFilter::kNoDelete) > 0)
      return std::nullopt;
    const leasing::HoldEnds::Last last = call_.gateway().LastEndsOf(watcher.span.first);
    const KeyLook look = LookAtKey(call_, watcher.span.first).value_or(KeyLook{});
    const bool is_keyless =
        look.hold && !look.sight.IsOf(Door::kEtcd) && !(look.stored && look.stored->tie);
    const Token shown = std::exchange(watcher.shown, is_keyless ? look.hold->created : Token{});
    if (last.keyless > watcher.told) return last.keyless;
    // This server may have skipped the event, as when it has installed a snapshot.
    const bool has_gone = shown != Token{} && look.sight.holder.value_or(Holder{}).token != shown;
    return has_gone ? std::optional(call_.feed().applied) : std::nullopt;
  }

  // `stored`: the key at that time. If reads have shown that, they have not shown the holder.
  static void TellOfEnd(paxos::CommandIndex end, const KeyRecord* stored, Watcher& watcher,
                        WatchResponse& response) {
    watcher.told = end;
    if (stored != nullptr && !IsLeftOver(*stored)) return;
    response.events.push_back(
        {EventType::kDelete, {watcher.span.first, 0, NumberOf(watcher.seen)}});
    if (watcher.asked.prev_kv) response.events.back().prev_kv = response.events.back().kv;
  }

  // The client reads anew, which it can from `oldest` on. Returns `work`.
  std::size_t CancelAsCompacted(std::int64_t id, std::size_t work) {
    call_.gateway().budgets().key_history.CountRefusal(share_.payer());
    Cancel({.watch_id = id, .compact_revision = NumberOf(call_.feed().oldest.next())});
    return work;
  }

  void Await(std::int64_t id, Watcher& watcher) {
    watcher.ticket = call_.follower().When(call_.gateway(), watcher.span,
                                           [this, id, &watcher](const auto& quiet_until) {
                                             if (!quiet_until.has_value())
                                               return call_.Fail(quiet_until.error());
                                             watcher.seen = std::max(watcher.seen, *quiet_until);
                                             MakeDue(id);
                                           });
  }

  // A waiter that was idle for long comes back with an old revision when its connection breaks.
  [[nodiscard]] bool IsUnchanged(const Watcher& watcher) const {
    if (watcher.span.end || watcher.seen < call_.feed().first) return false;
    const auto key = call_.FindKey(watcher.span.first);
    return key.has_value() && *key && (*key)->modified <= watcher.seen;
  }

  // To a watcher of one key, a Consul lock that leaves its key behind is deleted.
  static bool IsPut(const Watcher& watcher, const lockservice::detail::KeyEvent& event) {
    return event.after &&
           (watcher.span.end || !event.before || !event.before->tie || !IsLeftOver(*event.after));
  }

  static bool Concerns(const Watcher& watcher, const lockservice::detail::KeyEvent& event) {
    const WatchFilter filter = IsPut(watcher, event) ? WatchFilter::kNoPut : WatchFilter::kNoDelete;
    return event.key().space == KeySpace::kFlat && watcher.span.Contains(event.key().name) &&
           std::ranges::count(watcher.asked.filters, filter) == 0;
  }

  [[nodiscard]] WatchEvent EventOf(const lockservice::detail::KeyEvent& event,
                                   const Watcher& watcher) const {
    WatchEvent shown{EventType::kDelete, {event.key().name, 0, NumberOf(event.revision)}};
    if (IsPut(watcher, event)) shown = {EventType::kPut, call_.Show(*event.after)};
    if (event.before && watcher.asked.prev_kv) shown.prev_kv = call_.Show(*event.before);
    return shown;
  }

  // ---- progress. A client resumes from the revision of a report, so no event may be owed, and no
  // watcher may be ahead of this server.
  void ReportProgress(std::set<std::int64_t> ids) {
    const bool is_asked = !reports_.empty();
    reports_.merge(ids);
    if (is_asked) return;
    call_.WhenMayWalk(watchers_.size() * kWorkOfALook, [this] { SendReports(); });
  }

  void SendReports() {
    call_.follower().Look();
    if (!due_.empty()) return call_.exchange().WhenDrained([this] { SendReports(); });
    const bool is_behind = std::ranges::any_of(
        watchers_, [this](const auto& each) { return each.second.seen > call_.feed().revision; });
    for (const std::int64_t id : std::exchange(reports_, {})) {
      if (!is_behind && (id == kNoWatcher || watchers_.contains(id)))
        call_.Stream(WatchResponse{call_.Head(), id});
    }
  }

  void ReportProgressLater() {
    call_.exchange().After(kProgressEvery, [this] {
      std::set<std::int64_t> ids;
      for (const auto& [id, watcher] : watchers_) {
        if (watcher.asked.progress_notify) ids.insert(id);
      }
      ReportProgress(std::move(ids));
      ReportProgressLater();
    });
  }

  const Call call_;
  Budget::Share share_{call_.gateway().budgets().etcd_watchers, PayerOf(call_.exchange().caller())};
  std::map<std::int64_t, Watcher> watchers_;
  std::deque<WatchRequest> waiting_;
  std::set<std::int64_t> due_;
  std::set<std::int64_t> reports_;  // that are owed
  std::int64_t next_id_ = 0;
  std::int64_t last_served_ = 0;
  bool is_draining_ = false;
};

}  // namespace

// As in etcd, the watchers go on when the client has sent its last request.
void Watch(const Call& call, WatchRequest request) {
  Watches& watches = call.exchange().Keep<Watches>(call);
  call.Receive<WatchRequest>([&watches](const WatchRequest& next) { watches.Take(next); }, [] {});
  watches.Take(std::move(request));
}

}  // namespace lockservice::doors::etcd
