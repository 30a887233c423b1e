// A connection to one server, for one request about members at a time. It makes one attempt.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "lockservice/client/identity_io.h"
#include "lockservice/protocol.h"
#include "net/clients/two_paths.h"
#include "net/runtime.h"

namespace lockservice {

class MembersLink final : private paxos::net::detail::ServerConnectionEvents {
 public:
  // Connects, and asks `first`. `runtime` must outlive it. `relay` is as in TwoPaths::Open.
  MembersLink(paxos::net::Runtime& runtime, std::string endpoint, ClientIdentity identity,
              RequestBody first = MembersRequest{}, const std::string& relay = {});

  // Only after an answer.
  void Ask(RequestBody request);

  // It has an answer or a failure, which is so within seconds.
  [[nodiscard]] bool is_done() const { return answer_ || !failure_.ok(); }
  // Null: there is none of that type.
  template <class Answer>
  [[nodiscard]] const Answer* answer() const {
    return answer_ ? std::get_if<Answer>(&*answer_) : nullptr;
  }
  // With the codes of members_io.h. A refusal is a failure too.
  [[nodiscard]] const paxos::Status& failure() const { return failure_; }
  [[nodiscard]] const std::string& endpoint() const { return endpoint_; }
  // As its hello says; 0 before that.
  [[nodiscard]] paxos::NodeId node() const { return node_; }

 private:
  [[nodiscard]] paxos::net::detail::ClientAccess MakeAccess();
  paxos::Status OnConnected(paxos::net::Connection& connection,
                            const paxos::net::Hello& theirs) override;
  void OnNotConnected(const paxos::Status& why) override;
  paxos::Status OnFrame(const paxos::Frame& frame) override;
  void OnClosed(const paxos::Status& why) override;

  const std::string endpoint_;
  const ClientIdentity identity_;
  const RequestBody first_;
  paxos::net::Timer silence_;
  const paxos::net::detail::ClientAccess access_ = MakeAccess();
  paxos::net::detail::TwoPaths connection_;
  paxos::NodeId node_{};
  RequestId asked_{};
  std::optional<ResponseBody> answer_;
  paxos::Status failure_{};
};

}  // namespace lockservice
