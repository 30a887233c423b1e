// ZooKeeper's recipes for locks that clients wait for. Each client adds an ephemeral node with a
// sequence number to the lock's folder, lists the folder, and deletes its node to release:
//
//   exclusive   holds if no node is before its own, else watches the one before; also for elections
//   shared      the same, but only the nodes of writers count
//   semaphore   holds if it is among the first three, else watches the folder
//
// A writer's node ends as those of Curator's mutex do, so at lockd's door it takes a real lock.
#pragma once

#define THREADED
#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "closed_loop.h"

namespace peers {

// Watches may fire after its turn, so it must outlive its connection.
class Contender {
 public:
  Contender(zhandle_t* zk, std::string folder) : zk_(zk), folder_(std::move(folder)) {}

  void TakeExclusive() {
    Queue("write-lock-");
    WaitForWriters();
  }
  void TakeShared() {
    Queue("read-");
    WaitForWriters();
  }
  void TakePermit() {
    constexpr std::size_t kPermits = 3;
    Queue("permit-");
    while (NamesBefore(OnChange).size() >= kPermits) WaitForAChange();
  }
  bool Release() { return zoo_delete(zk_, path_.c_str(), -1) == ZOK; }

 private:
  void Queue(const std::string& kind) {
    char path[128];
    if (zoo_create(zk_, (folder_ + "/" + kind).c_str(), "", 0, &ZOO_OPEN_ACL_UNSAFE,
                   ZOO_EPHEMERAL | ZOO_SEQUENCE, path, sizeof path) != ZOK)
      Die("no place in the queue");
    path_ = path;
  }

  void WaitForWriters() {
    for (;;) {
      std::string last;
      for (const std::string& name : NamesBefore(nullptr))
        if (name.starts_with("write-")) last = std::max(last, name);
      if (last.empty()) return;
      Stat ignored{};
      if (zoo_wexists(zk_, (folder_ + "/" + last).c_str(), OnChange, this, &ignored) == ZOK)
        WaitForAChange();
    }
  }

  std::vector<std::string> NamesBefore(watcher_fn on_change) {
    const auto number = [](const std::string& name) { return name.substr(name.rfind('-')); };
    has_changed_ = false;
    String_vector children{};
    if (zoo_wget_children(zk_, folder_.c_str(), on_change, this, &children) != ZOK)
      Die("list " + folder_);
    std::vector<std::string> names(children.data, children.data + children.count);
    deallocate_String_vector(&children);
    std::erase_if(names, [&](const std::string& name) { return number(name) >= number(path_); });
    return names;
  }

  // On a thread of the client library.
  static void OnChange(zhandle_t* /*zk*/, int /*type*/, int /*state*/, const char* /*path*/,
                       void* context) {
    auto* const self = static_cast<Contender*>(context);
    const std::lock_guard lock(self->mutex_);
    self->has_changed_ = true;
    self->changed_.notify_one();
  }
  void WaitForAChange() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return has_changed_.load(); });
  }

  zhandle_t* const zk_;
  const std::string folder_;
  std::string path_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<bool> has_changed_ = false;
};

}  // namespace peers
