#include "lockservice/doors/redis/locks/subscriptions.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "lockservice/doors/redis/scripts/holding.h"
#include "lockservice/doors/redis/scripts/redisson.h"

namespace lockservice::doors::redis {
namespace {

constexpr std::size_t kChannelBytesMax = 1024;
// A client without rights needs only Sentinel's channels.
constexpr std::size_t kStrangerSubscriptionsMax = 64;
constexpr std::size_t kStrangerChannelBytesMax = 64;
constexpr std::string_view kLockChannel = "redisson_lock__channel:";
constexpr std::string_view kReadWriteChannel = "redisson_rwlock:";
constexpr std::string_view kSemaphoreChannel = "redisson_sc:";
constexpr std::string_view kSwitchChannel = "+switch-master";
constexpr std::string_view kWakeOne = "0";
constexpr std::string_view kWakeAll = "1";

bool IsOfSentinel(std::string_view channel) {
  return channel.starts_with('+') || channel.starts_with('-') || channel.starts_with("failover-") ||
         channel == "fix-slave-config";
}

bool Always(const LeaseView& /*view*/) { return true; }
bool IsFree(const LeaseView& view) { return view.is_free; }
bool MakesRoom(const Event& event) {
  return EndsHold(event.change) || event.change == Change::kCleared;
}

// A fair lock's waiter has a channel of its own, which ends with ":UUID:THREAD". Empty: it is none.
std::string_view WaiterOf(std::string_view channel) {
  constexpr std::size_t kUuidBytes = 36;
  const std::size_t last = channel.rfind(':');
  if (last <= kLockChannel.size() + kUuidBytes || !IntegerOf(channel.substr(last + 1))) return {};
  const std::string_view waiter = channel.substr(last - kUuidBytes);
  const bool has_uuid = channel[last - kUuidBytes - 1] == ':' && waiter.find(':') == kUuidBytes;
  return has_uuid && channel.starts_with(kLockChannel) ? waiter : std::string_view{};
}

// A name that a channel may be about.
struct Topic {
  std::string name{};
  Follower::Interest interest{};
  std::string_view message{};
};

// A waiter subscribes after it has found its lock taken, so this server likely sees which one it
// is. If none seems taken, it may be any of them.
std::vector<Topic> Likelier(const Client& client, std::vector<Topic> topics) {
  const auto is_free = [&client](const Topic& topic) { return !SeemsTaken(client, topic.name); };
  if (topics.size() < 2 || std::ranges::all_of(topics, is_free)) return topics;
  topics.erase(std::remove_if(topics.begin() + 1, topics.end(), is_free), topics.end());
  return topics;
}

// Redisson wakes as many of a semaphore's waiters as the message says.
std::vector<Topic> TopicsOf(const Client& client, std::string_view channel) {
  using redisson::LocksBehind;
  std::vector<Topic> topics;
  const auto may_help = [](const Event& event) {
    return MakesRoom(event) || (event.change == Change::kPut && NumberInValue(event.data) > 0);
  };
  for (const std::string& name : LocksBehind(client, channel, kSemaphoreChannel)) {
    topics.push_back({name, {Always, may_help}, "65536"});
    if (IsName(CounterOf(name))) topics.push_back({CounterOf(name), {Always, may_help}, "65536"});
  }
  if (!topics.empty()) return topics;  // a semaphore's waiter does not ask again by itself
  for (const std::string& name : LocksBehind(client, channel, kReadWriteChannel))
    topics.push_back({name, {Always, MakesRoom}, kWakeAll});
  if (const std::string waiter(WaiterOf(channel)); !waiter.empty()) {
    const Follower::Interest own_grant{
        [waiter](const LeaseView& view) { return !view.holder || view.holder->note == waiter; },
        [waiter](const Event& event) {
          return event.change == Change::kGranted && event.data == waiter;
        }};
    const std::string_view of_lock = channel.substr(0, channel.size() - waiter.size() - 1);
    for (const std::string& name : LocksBehind(client, of_lock, kLockChannel))
      topics.push_back({name, own_grant, kWakeOne});
  }
  // What looks like a waiter may also be the end of a lock's name.
  for (const std::string& name : LocksBehind(client, channel, kLockChannel))
    topics.push_back({name, {IsFree, MakesRoom}, kWakeOne});
  return Likelier(client, std::move(topics));
}

void AwaitFree(Client& client, const std::string& name, std::string_view key, paxos::Instant end) {
  client.steps.ReadOrFail(DescribeLease{name}, [=, &client](const ReadResult& read) {
    const paxos::Duration left =
        std::min<paxos::Duration>(end - client.commons.context.platform.Now(), kWatchWaitMax);
    RespWriter out = client.Out();
    if (std::get<LeaseView>(read.reply).is_free) {
      out.Array(2);
      out.Bulk(key);
      return out.Bulk("1");
    }
    if (left <= paxos::Duration{} || client.has_ended()) return out.NilArray();
    const auto wait = std::chrono::ceil<std::chrono::milliseconds>(left);
    client.steps.ReadOrFail(
        ReadEvents{name, false, EndOf(read.index), wait, 1},
        [=, &client](const ReadResult& /*events*/) { AwaitFree(client, name, key, end); });
  });
}

}  // namespace

// ---- channels -------------------------------------------------------------------------------

paxos::Status Subscriptions::Check(std::string_view channel) const {
  if (IsOfSentinel(channel)) return paxos::Status::Ok();
  if (!channel.starts_with(kLockChannel) && !channel.starts_with(kReadWriteChannel) &&
      !channel.starts_with(kSemaphoreChannel))
    return Wrong(
        "Quorate keeps only locks, and has only the channels of Redisson's locks and of Sentinel");
  if (client_.caller && !TopicsOf(client_, channel).empty()) return paxos::Status::Ok();
  return {paxos::ErrorCode::kNotPermitted, "the channel names no lock that this user may read"};
}

void Subscriptions::Subscribe(Words words) {
  const std::string command = LowerCase(words[0]);
  const bool has_patterns = command.starts_with('p');
  const bool has_rights = client_.HasRights();
  const std::size_t most = has_rights ? kSubscriptionsMax : kStrangerSubscriptionsMax;
  if (channels_.size() + patterns_.size() + words.size() - 1 > most)
    return client_.Refuse(Wrong(fmt::format("this connection has at most {} subscriptions", most)));
  for (const std::string_view channel : words.subspan(1)) {
    paxos::Status fit = ValidateSize("the channel", channel, kChannelBytesMax);
    if (fit.ok() && !has_patterns) fit = Check(channel);
    if (fit.ok() && has_patterns && !IsOfSentinel(channel) && !Matches(channel, kSwitchChannel))
      fit = Wrong("Quorate keeps only locks, and a pattern gets only the messages of Sentinel");
    if (fit.ok() && !has_rights)
      fit = ValidateSize("the channel", channel, kStrangerChannelBytesMax);
    if (!fit.ok()) return client_.Refuse(fit);
  }
  for (const std::string_view channel : words.subspan(1)) {
    const auto [at, is_new] =
        (has_patterns ? patterns_ : channels_).try_emplace(std::string(channel));
    if (has_patterns || IsOfSentinel(channel)) {
      ListenToTopology();
    } else if (is_new) {
      Follow(at->first, at->second);
    }
    Confirm(command, &at->first);
  }
}

void Subscriptions::Follow(const std::string& channel, std::list<Follower>& followers) {
  for (const Topic& topic : TopicsOf(client_, channel)) {
    followers.emplace_back(client_, topic.name, topic.interest,
                           [this, &channel, message = topic.message](Follower::News news) {
                             // A message wakes only one of the waiters that do not block.
                             for (; news.count > 0; --news.count) Publish(channel, message);
                             if (news.has_gap && message == kWakeOne) Publish(channel, kWakeAll);
                           });
  }
}

void Subscriptions::ListenToTopology() {
  client_.commons.topology.Listen(client_.id, [this](const paxos::net::Address& from,
                                                     const paxos::net::Address& to) {
    const std::string message = fmt::format("{} {} {} {} {}", client_.commons.options.master_name,
                                            from.host, from.port, to.host, to.port);
    if (channels_.contains(kSwitchChannel)) Publish(kSwitchChannel, message);
    for (const auto& [pattern, followers] : patterns_) {
      if (!Matches(pattern, kSwitchChannel)) continue;
      client_.Out().Push({"pmessage", pattern, kSwitchChannel, message});
    }
  });
}

void Subscriptions::Publish(std::string_view channel, std::string_view message) {
  client_.Out().Push({"message", channel, message});
  client_.CountUnread();
}

void Subscriptions::Unsubscribe(Words words) {
  const std::string command = LowerCase(words[0]);
  Table& table = command.starts_with('p') ? patterns_ : channels_;
  std::vector<std::string> ended(words.begin() + 1, words.end());
  if (words.size() == 1) {
    for (const auto& [channel, followers] : table) ended.push_back(channel);
  }
  if (ended.empty()) return Confirm(command, nullptr);
  for (const std::string& channel : ended) {
    table.erase(channel);
    Confirm(command, &channel);
  }
}

void Subscriptions::Confirm(const std::string& command, const std::string* channel) {
  RespWriter out = client_.Out();
  out.PushHead(3);
  out.Bulk(command);
  channel != nullptr ? out.Bulk(*channel) : out.Nil();
  out.Integer(static_cast<std::int64_t>(channels_.size() + patterns_.size()));
}

bool Subscriptions::Pong(Words words) {
  const bool is_subscriber = !channels_.empty() || !patterns_.empty();
  if (!is_subscriber || client_.version != Resp::k2 || client_.gateway().is_cut_off()) return false;
  client_.Out().Push({"pong", words.size() > 1 ? words[1] : ""});
  return true;
}

// ---- tracking -------------------------------------------------------------------------------

void Subscriptions::Track(const LockRequest& request, const LockOutcome& outcome) {
  const bool is_look = request.verb == Verb::kLook;
  if (!outcome.failure.ok() || request.frees()) return;
  for (std::size_t place = 0; place < request.names.size(); ++place) {
    const std::string& name = request.names[place];
    if (tracked_.contains(name)) continue;
    if (tracked_.size() == kSubscriptionsMax) Invalidate(tracked_.begin()->first);
    Follower::Interest interest{IsFree, [](const Event& /*event*/) { return true; }};
    if (outcome.is_done) {
      // Its own renewals are no events, so they do not make it renew again.
      interest.in_state = [hash = std::hash<std::string>{}(request.value)](const LeaseView& view) {
        return !view.holder || view.is_broken ||
               std::hash<std::string>{}(view.holder->note) != hash;
      };
    } else if (is_look) {
      interest.in_state = [seen = StandingOf("", outcome.views[place], 0)](const LeaseView& view) {
        return StandingOf("", view, 0) != seen;
      };
    }
    tracked_.try_emplace(name, client_, name, interest, [this, name](Follower::News news) {
      if (news.count > 0) Invalidate(name);
    });
  }
}

void Subscriptions::Invalidate(std::string name) {  // NOLINT(performance-unnecessary-value-param)
  tracked_.erase(name);                             // which `name` may be a part of
  if (!client_.tracks_keys || client_.version != Resp::k3) return;
  RespWriter out = client_.Out();
  out.PushHead(2);
  out.Bulk("invalidate");
  out.Array(1);
  out.Bulk(KeyOfName(name));
}

// BLPOP key seconds; 0 seconds are no limit.
void AwaitSignal(Client& client, Words words) {
  constexpr std::string_view kSignal = "lock-signal:";
  constexpr double kSecondsMax = 1e8;
  if (!words[1].starts_with(kSignal))
    return client.Refuse(Wrong(
        "BLPOP only waits for the locks of python-redis-lock, since Quorate keeps only locks"));
  double seconds = -1;
  const char* const last = words[2].data() + words[2].size();
  if (std::from_chars(words[2].data(), last, seconds).ptr != last || !(seconds >= 0))
    return client.Refuse(Wrong("timeout is not a float or out of range"));
  const std::optional<std::string> name =
      client.NameOf("lock:" + std::string(words[1].substr(kSignal.size())));
  if (!name) return;
  const std::chrono::duration<double> patience{seconds == 0 ? kSecondsMax
                                                            : std::min(seconds, kSecondsMax)};
  AwaitFree(client, *name, words[1],
            client.commons.context.platform.Now() + std::chrono::ceil<paxos::Duration>(patience));
}

}  // namespace lockservice::doors::redis
