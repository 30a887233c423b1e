// One connection of the gateway to the leader, with a session for its calls. The session only makes
// calls take effect once [X1]: locks belong to leases. It is opened by the first call, and closed
// when none has come for a while, so an idle server writes nothing to the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/platform.h"
#include "paxos/base/hash_index.h"

namespace lockservice::doors {

class Lane final : private ClientEvents {
 public:
  // Gets the number that was given with a call or a read, at the end of a turn.
  using OnResult = std::function<void(std::uint64_t number, const CallResult& result)>;

  Lane(Platform& platform, const ClientOptions& options, OnResult on_result);

  // `operation` must be fit for Client::CallValid.
  CallId Call(paxos::Instant now, std::uint64_t number, const Operation& operation,
              std::optional<paxos::Duration> timeout);
  CallId Read(paxos::Instant now, std::uint64_t number, Query query, paxos::Duration timeout);
  void SetServers(const std::vector<std::string>& addresses) { link_->SetServers(addresses); }
  [[nodiscard]] Client& client() { return link_->client(); }
  [[nodiscard]] std::size_t pending() const { return numbers_.size(); }
  // Otherwise a call is not sent yet.
  [[nodiscard]] bool is_open() const { return has_session_ && !opening_; }
  // Why the leader was not reached, or the session not opened; "" if nothing went wrong.
  [[nodiscard]] std::string trouble() const;

 private:
  void OnCompletion(const Completion& completion) override;
  void OnStateChange(const StateChange& change) override;
  void CloseIfIdle();

  OnResult on_result_;
  Platform& platform_;
  const std::unique_ptr<ClusterLink> link_;
  const std::unique_ptr<Alarm> idle_;
  paxos::HashIndex<CallId, std::uint64_t> numbers_;
  std::optional<CallId> opening_;
  std::string why_no_session_;
  bool has_session_ = false;  // or opens one
  bool was_used_ = false;     // since `idle_` was set
};

}  // namespace lockservice::doors
