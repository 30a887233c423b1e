// A connection for the frames of paxos/session/backups.h: questions to one server, which answers
// them in order. It waits on the calling thread.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "net/clients/server_connection.h"
#include "net/runtime.h"
#include "paxos/session/backups.h"
#include "service/tools/download.h"

namespace paxos::service::detail {

// A server with much state needs long to write it down.
inline constexpr Duration kSavingMax = std::chrono::minutes{10};

class BackupLink final : private net::detail::ServerConnectionEvents {
 public:
  // `source` must outlive it.
  BackupLink(const std::string& endpoint, const BackupSource& source);

  // A refusal is kNotPermitted or kUnavailable.
  Result<paxos::detail::BackupPart> Ask(const paxos::detail::BackupRequest& request);
  Result<paxos::detail::ComparisonAnswer> Ask(const paxos::detail::ComparisonRequest& request);

  // For several parts at a time: each AskForPart is answered by one TakePart.
  void AskForPart(const paxos::detail::BackupRequest& request);
  Result<paxos::detail::BackupPart> TakePart();

 private:
  void Await(const std::function<bool()>& is_there);
  void AwaitSaving();

  Status OnConnected(net::Connection& connection, const net::Hello& theirs) override;
  void OnNotConnected(const Status& why) override { failure_ = why; }
  Status OnFrame(const Frame& frame) override;
  void OnClosed(const Status& why) override;

  net::Runtime runtime_;
  const BackupSource& source_;
  net::detail::ServerConnection connection_{runtime_, *this};
  std::deque<Result<paxos::detail::BackupPart>> answers_;
  Duration silence_{};  // since a probe was sent
  Status failure_{};
};

}  // namespace paxos::service::detail
