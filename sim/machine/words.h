// Commands, requests and responses of sessions as text, with the payloads in the user's words.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "paxos/session/protocol.h"
#include "sim/machine/machine.h"
#include "sim/replay/transcript.h"

namespace paxos::sim {

// Empty unless the command sets terms of the log [U3].
std::string TextOfTerms(std::string_view command);

class MachineWords {
 public:
  explicit MachineWords(const MachineTest<>& test) : text_of_(test.text_of) {}

  [[nodiscard]] std::string Of(Payload what, std::string_view bytes) const;
  [[nodiscard]] std::string OfCommand(std::string_view command) const;
  [[nodiscard]] std::string OfReplies(const Applied& applied) const;
  [[nodiscard]] std::string OfRequest(const SessionRequest& request) const;
  [[nodiscard]] std::string OfResponse(const SessionResponse& response) const;

  [[nodiscard]] std::unique_ptr<Transcript> NewTranscript(Transcript::Sink sink) const;

 private:
  [[nodiscard]] std::string OfCall(const SessionCall& call) const;
  [[nodiscard]] std::string OfResult(const SessionResult& result) const;
  [[nodiscard]] std::string OfEncodedResult(std::string_view bytes) const;

  decltype(MachineTest<>::text_of) text_of_;
};

}  // namespace paxos::sim
