#include "paxos/dispatch/typed_clients.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace paxos::service::detail {
namespace {

using paxos::detail::ClientFit;
using paxos::detail::KindList;
using paxos::detail::ProgramShapes;

constexpr std::size_t kComparedShapesMax = 8;
// More than a client has under way. A question that its client has given up may never be answered.
constexpr std::size_t kOlderRequestsMax = 65'536;

// Decoded shapes take some twenty times their bytes, and each connection may have its own.
std::size_t ClientShapesBytesMax(const paxos::detail::OwnShapes& own) {
  return 4 * own.encoded.size() + (std::size_t{64} << 10);
}

}  // namespace

// ---- shapes ---------------------------------------------------------------------------------

void TypedClients::OnNotice(ConnectionId connection, std::string_view encoded) {
  if (own_ == nullptr) return;
  const Result<ShapesNotice> notice = Decode<ShapesNotice>(encoded);
  TypedConnection& client = connections_[connection];
  client.current = nullptr;
  if (!notice || notice->number == 0 || notice->number > kShapesNumberMax) return;
  if (!notice->shapes.empty()) {
    // Otherwise requests could keep any number of shapes in memory.
    const auto former = std::exchange(client.by_number.at(notice->number), Compare(notice->shapes));
    if (former && std::ranges::count(client.by_number, former) == 0)
      std::erase_if(client.unanswered,
                    [&](const auto& each) { return each.second.client == former; });
  }
  client.current = client.by_number.at(notice->number);
  client.cancelled_kind = notice->cancelled_kind;
  if (client.current && client.current->is_watched && !std::exchange(client.is_watched, true))
    ++watched_;
}

void TypedClients::OnDisconnect(ConnectionId connection) {
  const auto gone = connections_.extract(connection);
  if (gone && gone.mapped().is_watched) --watched_;
}

auto TypedClients::Compare(const std::string& encoded) -> std::shared_ptr<const ComparedShapes> {
  if (encoded.size() > ClientShapesBytesMax(*own_)) {
    const Status why(ErrorCode::kInvalidArgument,
                     "the client has far more types than the servers, so it is of another program. "
                     "Nothing was done");
    return std::make_shared<ComparedShapes>(ComparedShapes{.readable = why, .is_watched = true});
  }
  if (const auto found = compared_.find(encoded); found != compared_.end()) return found->second;
  if (compared_.size() == kComparedShapesMax) compared_.erase(compared_.begin());
  return compared_[encoded] = std::make_shared<ComparedShapes>(CompareAnew(encoded));
}

auto TypedClients::CompareAnew(std::string_view encoded) const -> ComparedShapes {
  Result<ProgramShapes> shapes = paxos::detail::DecodeShapes(encoded);
  // A client of a newer release is served like one that announces nothing.
  if (!shapes && shapes.error().code() == ErrorCode::kForeign) return {{.level = UINT32_MAX}};
  if (!shapes) return {.readable = shapes.error(), .is_watched = true};
  ComparedShapes client{*std::move(shapes)};
  const auto compare = [&](KindList list) {
    Fits fits;
    for (std::size_t kind = 0; kind < (own_->shapes.*list).size(); ++kind)
      fits.push_back(CheckClientKind(own_->shapes, client.shapes, list, kind));
    return fits;
  };
  client.calls = compare(&ProgramShapes::calls);
  client.questions = compare(&ProgramShapes::questions);
  for (const auto& fit : compare(&ProgramShapes::events))
    if (!fit && client.events.ok()) client.events = fit.error();
  const auto fits = [](const auto& fit) { return fit && *fit == ClientFit::kReadsReplies; };
  client.is_watched =
      !std::ranges::all_of(client.calls, fits) || !std::ranges::all_of(client.questions, fits);
  return client;
}

auto TypedClients::WatchedShapesOf(ConnectionId connection) const -> const ComparedShapes* {
  const auto found = connections_.find(connection);
  if (found == connections_.end() || !found->second.current) return nullptr;
  return found->second.current->is_watched ? found->second.current.get() : nullptr;
}

// ---- requests -------------------------------------------------------------------------------

std::optional<Refused> TypedClients::OnRequest(const Asker& asker, const SessionRequestBody& body) {
  if (!Watches(asker.connection)) return std::nullopt;
  if (const auto* call = std::get_if<SessionCall>(&body))
    return Admit(asker, KindOfRequest(call->payload), Awaits::kReply);
  // A cancel is never refused, since the client learns from it what became of a refused call.
  if (std::holds_alternative<CancelCall>(body))
    Admit(asker, std::exchange(connections_.at(asker.connection).cancelled_kind, {}),
          Awaits::kReply);
  return std::nullopt;
}

std::optional<Refused> TypedClients::OnInquiry(const Asker& asker, const Inquiry& inquiry) {
  if (std::holds_alternative<ReadEmitted>(inquiry)) {
    const auto found = connections_.find(asker.connection);
    if (found == connections_.end() || !found->second.current) return std::nullopt;
    const ComparedShapes& client = *found->second.current;
    const Status& fit = client.readable.ok() ? client.events : client.readable;
    if (!fit.ok()) return Refused{fit.message(), ErrorReason::kUnspecified};
    found->second.level_of_events = client.shapes.level;
  }
  if (!Watches(asker.connection)) return std::nullopt;
  if (const auto* question = std::get_if<Question>(&inquiry))
    return Admit(asker, KindOfRequest(question->payload), Awaits::kAnswer);
  if (const auto* local = std::get_if<LocalInquiry>(&inquiry))
    return Admit(asker, KindOfRequest(local->question), Awaits::kLocalAnswer);
  return std::nullopt;
}

std::optional<Refused> TypedClients::Admit(const Asker& asker, std::optional<std::uint64_t> kind,
                                           Awaits awaits) {
  TypedConnection& connection = connections_.at(asker.connection);
  const ComparedShapes& client = *connection.current;
  if (!client.readable.ok()) return Refused{client.readable.message(), ErrorReason::kUnspecified};
  const Fits& fits = awaits == Awaits::kReply ? client.calls : client.questions;
  if (!kind || *kind >= fits.size())
    return std::nullopt;  // the machine says that it cannot read it
  const Result<ClientFit>& fit = fits[*kind];
  if (!fit) return Refused{fit.error().message(), ErrorReason::kUnspecified};
  if (*fit == ClientFit::kReadsReplies) return std::nullopt;
  if (connection.unanswered.size() == kOlderRequestsMax)
    connection.unanswered.erase(connection.unanswered.begin());
  connection.unanswered[asker.request] = {connection.current, *kind, awaits};
  return std::nullopt;
}

// ---- answers --------------------------------------------------------------------------------

auto TypedClients::TakeRequest(const Asker& asker) -> std::optional<OlderRequest> {
  const auto found = connections_.find(asker.connection);
  if (found == connections_.end()) return std::nullopt;
  auto request = found->second.unanswered.extract(asker.request);
  return request ? std::optional(std::move(request.mapped())) : std::nullopt;
}

// After "try again", an earlier sending of the same request may still get its reply.
void TypedClients::AdaptResult(const Asker& asker, ServerAnswer& answer) {
  auto* const encoded = std::get_if<EncodedResult>(&answer);
  if (encoded == nullptr || encoded->result == EncodeResult(SessionError::kSeqTooFar)) return;
  const std::optional<OlderRequest> request = TakeRequest(asker);
  if (!request) return;
  const auto rewrite = [&](std::string& result) {
    if (!BeginsAs<CallAnswered, SessionResult>(result)) return;
    auto reply = std::get<CallAnswered>(*Decode<SessionResult>(result));
    Rewrite(*request, reply.payload);
    result = EncodeResult(reply);
  };
  if (!BeginsAs<CallCancelled, SessionResult>(encoded->result)) return rewrite(encoded->result);
  auto cancelled = std::get<CallCancelled>(*Decode<SessionResult>(encoded->result));
  rewrite(cancelled.target_reply);
  encoded->result = EncodeResult(cancelled);
}

void TypedClients::Adapt(const Asker& asker, SessionAnswer& answer) {
  if (watched_ == 0) return;
  if (std::holds_alternative<Refused>(answer)) TakeRequest(asker);
  auto* const answered = std::get_if<QuestionAnswered>(&answer);
  const std::optional<OlderRequest> request = answered ? TakeRequest(asker) : std::nullopt;
  if (!request) return;
  if (request->awaits != Awaits::kLocalAnswer) return Rewrite(*request, answered->payload);
  Result<LocalReport> local = Decode<LocalReport>(answered->payload);
  if (!local) return;
  Rewrite(*request, local->answer);
  answered->payload = Encode(*local);
}

void TypedClients::Rewrite(const OlderRequest& request, std::string& reply) const {
  const bool is_call = request.awaits == Awaits::kReply;
  paxos::detail::ShapeCursor cursor(*own_, request.client->shapes,
                                    is_call ? &ProgramShapes::calls : &ProgramShapes::questions,
                                    request.kind, &paxos::detail::KindShape::reply);
  reply = (is_call ? own_->rewrite_reply : own_->rewrite_answer).at(request.kind)(reply, cursor);
}

std::uint32_t TypedClients::LevelOfEvents(ConnectionId connection) const {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? UINT32_MAX : found->second.level_of_events;
}

}  // namespace paxos::service::detail
