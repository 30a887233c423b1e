#include "sim/locks/words.h"

#include "lockservice/objects/operation.h"
#include "paxos/codec/text_writer.h"
#include "paxos/core/first_index.h"
#include "paxos/session/command.h"
#include "sim/tools/words.h"

namespace paxos::sim {

std::string TextOfLockCommand(std::string_view command) {
  if (const auto first = paxos::detail::FirstIndexIn(Command(command)))
    return "opening at " + ToText(*first);
  const auto decoded = Decode<SessionCommand>(command);
  if (!decoded.has_value()) return TextAsItIs(command);
  const auto* call = std::get_if<SessionCall>(&*decoded);
  if (call == nullptr) return Shortened(ToText(*decoded));
  const auto operation = Decode<lockservice::Operation>(call->payload);
  return Shortened("call session=" + ToText(call->session) + " seq=" + std::to_string(call->seq) +
                   " " + (operation.has_value() ? ToText(*operation) : "unreadable"));
}

std::string TextOf(const lockservice::Request& request) { return Shortened(ToText(request.body)); }

std::string TextOf(const lockservice::Response& response) {
  const auto* result = std::get_if<lockservice::CommandResult>(&response.body);
  const auto* answered = result == nullptr ? nullptr : std::get_if<CallAnswered>(&result->result);
  if (answered == nullptr) return Shortened(ToText(response.body));
  const auto reply = Decode<lockservice::OperationReply>(answered->payload);
  return Shortened("index=" + ToText(result->index) + " " +
                   (reply.has_value() ? ToText(*reply) : "unreadable"));
}

}  // namespace paxos::sim
