// The groups that a Host has at present. A name is taken for as long as anybody holds what Take has
// returned. Any thread may call it.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "net/service/survey.h"
#include "service/group/hosted_group.h"
#include "service/host/group_metrics.h"

namespace paxos::service::detail {

// Of a group that this host is about to found or to join.
inline ServerVerdict VerdictOfMaking() {
  return paxos::detail::VerdictFor(ServerState::kWaiting, VerdictCause::kJoining,
                                   "its directory is being made");
}

class HostGroups : public std::enable_shared_from_this<HostGroups> {
 public:
  // Is asked whether the host can have so many groups.
  using CheckRoom = std::function<Status(std::size_t groups, std::size_t on_trunks)>;

  // Without `check_room` the group will not run, and does not count.
  Result<std::shared_ptr<HostedGroup>> Take(const std::string& name,
                                            std::unique_ptr<HostedGroup> group,
                                            const CheckRoom& check_room);

  // Each group with a directory has a note, which is shown while the group has no Service.
  void Note(const ReplicaInfo& replica);
  // Notes VerdictOfMaking, unless the group has a note.
  void Expect(const std::string& name);
  void Forget(const std::string& name);

  enum class Shown : std::uint8_t { kServices, kAll };
  // `pattern` is a name, or the beginning of names and a star.
  [[nodiscard]] HostMetrics Measure(Shown shown, const std::string& pattern = "*") const;
  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] bool empty() const { return size() == 0; }
  // Of all notes, sorted.
  [[nodiscard]] std::vector<std::string> Names() const;
  // None: the group has no note.
  [[nodiscard]] std::optional<ReplicaInfo> Describe(const std::string& name) const;
  // The groups that an operator has asked this host to lead.
  [[nodiscard]] std::set<std::string> ChosenLeads() const;
  [[nodiscard]] bool is_stopping() const;
  // For the groups that know a leader.
  [[nodiscard]] std::map<std::string, MembersStatus> Members() const;
  void HandOver(const std::string& name, NodeId to);
  void StopOne(const std::string& name);
  // As in Host.
  void Stop();
  void Wait();

 private:
  struct Taken {
    HostedGroup* group = nullptr;  // null while it is being destroyed
    bool counts = false;
  };

  // Null unless the group is taken and in that phase. The caller holds the mutex.
  static GroupHandle* HandleOf(const Taken& taken, GroupHandle::Phase phase);
  // Of a group whose server does not run yet, or any more. The caller holds the mutex.
  [[nodiscard]] ServerVerdict VerdictOf(const std::string& name, const ReplicaInfo& note) const;
  void Release(const std::string& name, std::unique_ptr<HostedGroup> group);

  mutable std::mutex mutex_;
  std::condition_variable stopping_;
  std::map<std::string, Taken> taken_;
  std::size_t counted_ = 0;    // of `taken_`
  std::size_t on_trunks_ = 0;  // of those that count
  std::map<std::string, ReplicaInfo> notes_;
  ServerMetrics past_ = HostMetrics{}.past;
  std::uint64_t failures_ = 0;
  bool is_stopping_ = false;
};

}  // namespace paxos::service::detail
