// The groups that a Host has at present. A name is taken for as long as anybody holds what Take has
// returned. Any thread may call it.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "net/service/host/hosted_group.h"

namespace paxos::service::detail {

class HostGroups : public std::enable_shared_from_this<HostGroups> {
 public:
  // Is asked whether the host can have so many groups.
  using CheckRoom = std::function<Status(std::size_t groups, std::size_t on_trunks)>;

  // Without `check_room` the group will not run, and does not count.
  Result<std::shared_ptr<HostedGroup>> Take(const std::string& name,
                                            std::unique_ptr<HostedGroup> group,
                                            const CheckRoom& check_room);

  // By name.
  [[nodiscard]] std::map<std::string, ServerMetrics> Measure() const;
  // For the groups that know a leader.
  [[nodiscard]] std::map<std::string, MembersStatus> Members() const;
  void HandOver(const std::string& name, NodeId to);
  // As in Host.
  void Stop();
  void Wait();

 private:
  struct Taken {
    HostedGroup* group = nullptr;  // null while it is being destroyed
    bool counts = false;
  };

  void Release(const std::string& name, std::unique_ptr<HostedGroup> group);

  mutable std::mutex mutex_;
  std::condition_variable stopping_;
  std::map<std::string, Taken> taken_;
  bool is_stopping_ = false;
};

}  // namespace paxos::service::detail
