// Finds the hosts and groups of an AdminClient, and says how to reach each. Any thread may call it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/forks.h"
#include "quorate/host.h"
#include "service/fleet/search.h"
#include "service/host/host_link.h"

namespace paxos::service::detail {

// How often a goal is looked at again.
inline constexpr Duration kBetweenLooksAtGoal = std::chrono::milliseconds{100};

// A state that is sent or loaded shows no progress until all of it has come.
inline constexpr int kSnapshotPatiences = 60;

class Surveyor {
 public:
  static Result<std::unique_ptr<Surveyor>> Make(const ClientOptions& options);

  // Takes surveys for as long as nobody answers, or `accept` says kUnavailable, but at most for so
  // many times the patience.
  Result<FleetSurvey> TakeUntil(const std::function<Status(const FleetSurvey&)>& accept,
                                int patiences = 1) const;
  // One survey, as if some host's register had `also`.
  [[nodiscard]] Result<FleetSurvey> Take(const Register& also = {}) const;

  // Makes `news` durable on each host that keeps a register, and joins the hosts as Share does.
  Status Publish(const FleetSurvey& survey, Register news) const;
  // Tells the hosts what the others know, which makes them one fleet for good. So a command first
  // calls CheckIsOneFleet. With twins it does nothing. Whom it misses hears it from the others.
  void Share(const FleetSurvey& survey) const;

  // `servers`: addresses for clients, with commas.
  [[nodiscard]] ClientOptions OptionsOf(const std::string& group, const std::string& servers) const;
  [[nodiscard]] Result<ClientOptions> OptionsOf(const Survey& survey,
                                                const std::string& group) const;
  [[nodiscard]] std::unique_ptr<HostLink> LinkTo(const HostInfo& host) const {
    return std::make_unique<HostLink>(host.address, tls_, 3 * patience(), host.self);
  }
  // For what the host answers at once, and for what takes as long as its state is large.
  [[nodiscard]] std::unique_ptr<HostLink> QuickLinkTo(const HostInfo& host) const {
    return std::make_unique<HostLink>(host.address, tls_, AnswerTime(), host.self);
  }
  [[nodiscard]] std::unique_ptr<HostLink> SlowLinkTo(const HostInfo& host) const {
    return std::make_unique<HostLink>(host.address, tls_, kSnapshotPatiences * patience(),
                                      host.self);
  }
  [[nodiscard]] Result<NodeStatus> StatusAt(const std::string& group,
                                            const std::string& address) const;

  // By the certificate.
  [[nodiscard]] Status CheckIsNamed(const std::string& group) const;
  [[nodiscard]] Duration patience() const { return options_.timeout; }
  // To the log, one line at a time.
  void Say(Severity severity, const std::string& line) const;
  [[nodiscard]] Log log() const { return std::bind_front(&Surveyor::Say, this); }
  [[nodiscard]] bool has_tls() const { return !options_.tls.empty(); }

  [[nodiscard]] bool MustLeak() const { return owner_.MustLeak(); }

 private:
  [[nodiscard]] HostAnswer Ask(const std::string& address, const Search::Wanted& wanted) const;
  [[nodiscard]] Result<std::shared_ptr<const ToldRegister>> RegisterOf(HostLink& link,
                                                                       std::uint64_t digest) const;
  [[nodiscard]] Result<HostInfo> AskEachGroup(const std::string& address,
                                              std::set<std::string> groups) const;
  [[nodiscard]] Duration AnswerTime() const;

  const paxos::detail::OwningProcess owner_;
  ClientOptions options_;
  std::vector<std::string> given_;
  // Both are null if the certificate is for one cluster.
  std::unique_ptr<GroupsClient> groups_;
  std::shared_ptr<const net::Tls> tls_;
  mutable std::mutex log_mutex_;

  // Hosts mostly have equal registers, which are fetched once. By digest and certificate.
  struct Fetched {
    std::mutex mutex{};
    std::shared_ptr<const ToldRegister> told{};
  };
  mutable std::mutex fetched_mutex_;
  mutable std::map<std::pair<std::uint64_t, std::vector<std::string>>, std::shared_ptr<Fetched>>
      fetched_;
};

}  // namespace paxos::service::detail
