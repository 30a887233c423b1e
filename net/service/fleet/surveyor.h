// Finds the hosts and groups of an AdminClient, and says how to reach each. Any thread may call it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "net/service/fleet/host_link.h"
#include "net/service/groups_client.h"

namespace paxos::service::detail {

// How often a goal is looked at again.
inline constexpr Duration kBetweenLooksAtGoal = std::chrono::milliseconds{100};

class Surveyor {
 public:
  static Result<std::unique_ptr<Surveyor>> Make(const ClientOptions& options);

  // Takes surveys for as long as nobody answers, or `accept` says kUnavailable, but at most for the
  // patience.
  Result<Survey> TakeUntil(const std::function<Status(const Survey&)>& accept) const;

  // `servers`: addresses for clients, with commas.
  [[nodiscard]] ClientOptions OptionsOf(const std::string& group, const std::string& servers) const;
  [[nodiscard]] Result<ClientOptions> OptionsOf(const Survey& survey,
                                                const std::string& group) const;
  [[nodiscard]] std::unique_ptr<HostLink> LinkTo(const HostInfo& host) const {
    return std::make_unique<HostLink>(host.address, tls_, 3 * patience(), host.self);
  }
  [[nodiscard]] Result<NodeStatus> StatusAt(const std::string& group,
                                            const std::string& address) const;

  [[nodiscard]] Duration patience() const { return options_.timeout; }
  // To the log, one line at a time.
  void Say(Severity severity, const std::string& line) const;

 private:
  struct Wanted {
    MemberInfo member{};
    std::set<std::string> groups{};  // that list it
  };

  [[nodiscard]] Result<Survey> Take() const;
  [[nodiscard]] HostInfo Ask(const std::string& address, const Wanted& wanted) const;
  [[nodiscard]] Result<HostInfo> AskEachGroup(const std::string& address,
                                              std::set<std::string> groups) const;
  [[nodiscard]] Duration AnswerTime() const;

  ClientOptions options_;
  std::vector<std::string> given_;
  // Both are null if the certificate is for one cluster.
  std::unique_ptr<GroupsClient> groups_;
  std::shared_ptr<const net::Tls> tls_;
  mutable std::mutex log_mutex_;
};

}  // namespace paxos::service::detail
