// R2 for the local reads that reach one process.
//
//  - The client gets what the machine has answered to its question.
//  - That state has all that was acknowledged more than the reported age before the request came.
//  - The age is known and below the client's bound, if that has set one, or else it is 0.
//
// An ordinary question is judged as a local read with the age 0 [R1].
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/dispatch/inquiries.h"
#include "sim/machine/judge.h"

namespace paxos::sim::detail {

class LocalReadJudge {
 public:
  // `plain` must outlive it. It may be null if no client reads locally.
  explicit LocalReadJudge(MachineJudge* plain) : plain_(plain) {}

  void OnRequest(const Asker& asker, const service::LocalInquiry& inquiry);
  void OnQuestion(const Asker& asker, const Question& question);
  // The machine, which has applied `state`, has answered a question of any kind.
  void OnAnswered(const Asker& asker, std::string_view question, const std::string& answer,
                  CommandIndex state);
  // True if it answers a local read.
  bool OnResponse(const Asker& to, const SessionAnswer& answer);
  void OnDisconnect(ConnectionId connection);

 private:
  // A client may send a request again, so one read can have several answers.
  struct Read {
    service::LocalInquiry inquiry{};
    Time came{};  // first
    bool is_local = true;
    std::map<std::string, CommandIndex> answers{};  // each with the last state that gave it
  };

  MachineJudge* const plain_;
  std::map<std::pair<ConnectionId, RequestId>, Read> reads_;
};

}  // namespace paxos::sim::detail
