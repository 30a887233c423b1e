#include "sim/machine/words.h"

#include <fmt/format.h>

#include <utility>

#include "paxos/codec/text_writer.h"
#include "paxos/core/reasons.h"
#include "paxos/dispatch/inquiries.h"
#include "paxos/session/terms.h"
#include "paxos/session/tie.h"
#include "sim/audit/audited_machine.h"
#include "sim/audit/mistakes.h"

namespace paxos::sim {
namespace {

class MachineTranscript final : public Transcript {
 public:
  MachineTranscript(Sink sink, MachineWords words)
      : Transcript(std::move(sink)), words_(std::move(words)) {}

 private:
  // Requests arrive at a node, responses at a client.
  [[nodiscard]] std::string Describe(const Event& event) const override {
    const auto* text = std::get_if<Text>(&event.body);
    if (event.kind != EventKind::kSocket || text == nullptr) return Transcript::Describe(event);
    if (event.node != NodeId{}) return words_.OfRequest(*Decode<SessionRequest>(text->bytes));
    return words_.OfResponse(*paxos::detail::DecodeWithReasons<SessionResponse>(text->bytes));
  }
  [[nodiscard]] std::string Describe(const Applied& applied) const override {
    return words_.OfReplies(applied);
  }

  MachineWords words_;
};

}  // namespace

std::string TextOfTerms(std::string_view command) {
  if (!paxos::detail::AgreementIn(command).empty()) return "the terms of the members";
  return command.starts_with(paxos::detail::kTimeOfDayFollows) ? "the leader's time of day" : "";
}

// An exception must not hide the failure that is being described, or end a run that is drawn.
std::string MachineWords::Of(Payload what, std::string_view bytes) const {
  try {
    const std::string text = text_of_ ? text_of_(what, bytes) : "";
    return text.empty() ? QuotedBytes(bytes) : text;
  } catch (...) {
    return QuotedBytes(bytes) + " (your text_of throws: " + TextOfException() + ")";
  }
}

std::string MachineWords::OfCall(const SessionCall& call) const {
  return fmt::format("call {} (session {}, seq {})", Of(Payload::kCall, call.payload),
                     call.session.value(), call.seq);
}

std::string MachineWords::OfCommand(std::string_view command) const {
  if (std::string terms = TextOfTerms(command); !terms.empty()) return terms;
  const Result<SessionCommand> decoded = Decode<SessionCommand>(command);
  if (!decoded.has_value()) return QuotedBytes(command);
  const auto* call = std::get_if<SessionCall>(&*decoded);
  return call == nullptr ? ToText(*decoded) : OfCall(*call);
}

std::string MachineWords::OfResult(const SessionResult& result) const {
  const auto* answered = std::get_if<CallAnswered>(&result);
  return answered == nullptr ? ToText(result) : Of(Payload::kReply, answered->payload);
}

std::string MachineWords::OfEncodedResult(std::string_view bytes) const {
  const Result<SessionResult> result = Decode<SessionResult>(bytes);
  return result.has_value() ? OfResult(*result) : QuotedBytes(bytes);
}

std::string MachineWords::OfReplies(const Applied& applied) const {
  std::string text = applied.reply ? OfEncodedResult(*applied.reply) : "nothing yet";
  for (const SessionReply& late : applied.session_replies)
    text += fmt::format("; to session {}, seq {}: {}", late.session.value(), late.seq,
                        OfEncodedResult(late.reply));
  return text;
}

std::string MachineWords::OfRequest(const SessionRequest& request) const {
  if (request.id == paxos::detail::kTieRequest)
    return "ties " + ToText(*Decode<paxos::detail::Ties>(std::get<Question>(request.body).payload));
  const std::string id = fmt::format("#{} ", request.id.value());
  if (const auto* call = std::get_if<SessionCall>(&request.body)) return id + OfCall(*call);
  const auto* question = std::get_if<Question>(&request.body);
  if (question == nullptr) return id + ToText(request.body);
  const service::Inquiry inquiry = *Decode<service::Inquiry>(question->payload);
  if (const auto* read = std::get_if<ReadEmitted>(&inquiry)) return id + "events " + ToText(*read);
  if (const auto* local = std::get_if<service::LocalInquiry>(&inquiry))
    return id + "local question " + Of(Payload::kQuestion, local->question) +
           " max_age=" + ToText(local->max_age);
  return id + "question " + Of(Payload::kQuestion, std::get<Question>(inquiry).payload);
}

std::string MachineWords::OfResponse(const SessionResponse& response) const {
  if (response.id == paxos::detail::kTieRequest)
    return "instance " + ToText(paxos::detail::InstanceIn(response.answer));
  const std::string id = fmt::format("#{} ", response.id.value());
  if (const auto* result = std::get_if<CommandResult>(&response.answer))
    return id + "reply " + OfResult(result->result) + " index=" + ToText(result->index);
  if (const auto* answered = std::get_if<QuestionAnswered>(&response.answer))
    return id + "answer " + Of(Payload::kAnswer, answered->payload);
  return id + ToText(response.answer);
}

std::unique_ptr<Transcript> MachineWords::NewTranscript(Transcript::Sink sink) const {
  return std::make_unique<MachineTranscript>(std::move(sink), *this);
}

}  // namespace paxos::sim
