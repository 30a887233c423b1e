// The watches of all connections of a door. They follow the history of this server's keys, so each
// connection hears of changes in the order in which they were made.
//
// leasing/key_follower.h would not do, since it wakes each watcher to read its changes separately.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/zookeeper/wire.h"

namespace lockservice::doors::zookeeper {

// Bits. The first three end with their first notification.
using WatchKinds = unsigned;
inline constexpr WatchKinds kDataWatch = 1;
inline constexpr WatchKinds kAbsenceWatch = 2;  // a data watch of a node that does not exist
inline constexpr WatchKinds kChildWatch = 4;
inline constexpr WatchKinds kPersistentWatch = 8;
inline constexpr WatchKinds kRecursiveWatch = 16;
inline constexpr WatchKinds kAnyWatch = 31;

class Watcher {
 public:
  virtual ~Watcher() = default;
  // It must not call Watches.
  virtual void Notify(EventType type, std::string_view name) = 0;
  // This server has taken a snapshot from a peer, or has applied more changes at once than its
  // history keeps or than it can tell. It may change the connection's own watches.
  virtual void OnChangesMissed(Revision seen) = 0;
};

class Watches {
 public:
  // Paths that are watched, by one connection. Those of all have a budget.
  static constexpr std::size_t kOwnPathsMax = 100'000;
  // After so many notifications at once, a connection's lasting watches get only a few more, and
  // then miss their changes.
  static constexpr std::size_t kNotificationsMax = 200'000;
  static constexpr std::size_t kFewNotifications = 100;

  // Those of one connection. They end with it.
  class Own {
   public:
    Own(Watches& all, Watcher& watcher) : all_(all), watcher_(watcher), id_(++all.last_id_) {}
    Own(const Own&) = delete;
    Own& operator=(const Own&) = delete;
    ~Own() { RemoveAll(); }

    // Before the first Add, and after each login.
    void ChargeTo(const Caller& caller);
    // It sees the changes after this server's present state. Call Watches::Look first.
    Verdict Add(const std::string& name, WatchKinds kinds);
    // These two say whether it has one of those kinds.
    [[nodiscard]] bool Has(std::string_view name, WatchKinds kinds) const;
    bool Remove(std::string_view name, WatchKinds kinds);
    using ByName = std::map<std::string, WatchKinds, std::less<>>;
    ByName RemoveAll();
    [[nodiscard]] Watcher& watcher() const { return watcher_; }

   private:
    friend class Watches;
    Watches& all_;
    Watcher& watcher_;
    const std::uint64_t id_;
    ByName kinds_;
    Budget::Share share_;
  };

  explicit Watches(Gateway& gateway) : gateway_(gateway) {}

  // Notifies of all changes that this server has applied. It does that by itself too, but a reply
  // that shows a change must come after its notification.
  void Look();

 private:
  using Audience = std::map<std::uint64_t, Own*>;

  void Await();
  void Tell(EventType type, std::string_view name);
  void TellOfTranslations(EventType type, const KeyRecord& node);
  void TellOfAliases(const std::string& parent);
  void Gather(std::string_view name, WatchKinds kinds, Audience& audience) const;
  void Unlist(Own& own, std::string_view name);

  Gateway& gateway_;
  std::map<std::string, Audience, std::less<>> by_name_;
  std::size_t told_ = 0;                              // in this Look
  std::map<std::uint64_t, std::size_t> told_beyond_;  // by connection
  std::uint64_t last_id_ = 0;
  Revision seen_{};
  std::optional<Pending> pending_;  // while there are watches
};

}  // namespace lockservice::doors::zookeeper
