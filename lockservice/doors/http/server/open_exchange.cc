#include "lockservice/doors/http/server/open_exchange.h"

#include <utility>

#include "lockservice/doors/http/server/wire.h"

namespace lockservice::doors::http {

HttpResponse BuffersAreFull() {
  return ErrorResponse(
      503, "overloaded",
      "this server has too many large requests and responses in memory; try later");
}

OpenExchange::OpenExchange(const DoorContext& context, Schedule& schedule, Outlet& outlet,
                           HttpRequest request, Framing framing)
    : context_(context),
      schedule_(schedule),
      outlet_(outlet),
      request_(std::move(request)),
      framing_(framing) {}

void OpenExchange::Admit(Credentials credentials, Caller caller) {
  credentials_ = std::move(credentials);
  caller_ = std::move(caller);
}

// ---- responses ------------------------------------------------------------------------------

// Only a GET can be refused this late, since it has changed nothing.
void OpenExchange::Reply(HttpResponse response) {
  if (stage_ == Stage::kStreaming) {
    framing_.keeps_alive = false;  // the client sees that the stream broke off
    End("");
  }
  if (has_ended()) return;
  if (request_.method == "GET" && !outlet_.HasRoomFor(response.body.size()))
    response = BuffersAreFull();
  End(WholeResponse(response, framing_, context_.platform.Date()));
}

void OpenExchange::BeginStream(HttpResponse head) {
  if (stage_ != Stage::kSilent) return;
  if (!framing_.knows_chunks) framing_.keeps_alive = false;
  if (framing_.is_head) return End(HeadOfStream(head, framing_, context_.platform.Date()));
  stage_ = Stage::kStreaming;
  outlet_.Send(HeadOfStream(head, framing_, context_.platform.Date()));
  Write(head.body);
}

void OpenExchange::Write(std::string_view bytes) {
  if (stage_ != Stage::kStreaming || bytes.empty()) return;
  if (!outlet_.HasRoomFor(bytes.size())) return Reply(BuffersAreFull());
  outlet_.Send(framing_.knows_chunks ? ChunkOf(bytes) : std::string(bytes));
}

void OpenExchange::WhenDrained(Callback then) {
  if (has_ended()) return;
  when_drained_.push_back(std::move(then));
  outlet_.Send("");
}

void OpenExchange::OnDrained() {
  for (const Callback& then : std::exchange(when_drained_, {})) {
    if (!has_ended()) then();
  }
}

void OpenExchange::EndStream() {
  if (stage_ == Stage::kStreaming) End(framing_.knows_chunks ? kLastChunk : "");
}

void OpenExchange::End(std::string_view bytes) {
  stage_ = Stage::kEnded;
  pendings_.clear();
  tickets_.clear();
  outlet_.Send(bytes);
}

// ---- callbacks ------------------------------------------------------------------------------

void OpenExchange::Call(Operation operation, std::optional<paxos::Duration> wait_max,
                        Gateway::OnReply on_reply) {
  if (has_ended()) return;
  const std::uint64_t id = ++last_id_;
  auto once = [this, id, then = std::move(on_reply)](paxos::Result<OperationReply> reply) {
    pendings_.erase(id);
    then(std::move(reply));
  };
  pendings_[id] = context_.gateway.Call(caller_, std::move(operation), wait_max, std::move(once));
}

void OpenExchange::Read(Query query, Gateway::OnRead on_read) {
  if (has_ended()) return;
  const std::uint64_t id = ++last_id_;
  auto once = [this, id, then = std::move(on_read)](paxos::Result<ReadResult> read) {
    pendings_.erase(id);
    then(std::move(read));
  };
  pendings_[id] = context_.gateway.Read(caller_, std::move(query), std::move(once));
}

void OpenExchange::After(paxos::Duration delay, Callback then) {
  if (has_ended()) return;
  const std::uint64_t id = ++last_id_;
  tickets_[id] = schedule_.After(delay, Once(id, std::move(then)));
}

void OpenExchange::Yield(Callback then) {
  if (has_ended()) return;
  const std::uint64_t id = ++last_id_;
  tickets_[id] = schedule_.Slice(Once(id, std::move(then)));
}

Exchange::Callback OpenExchange::Once(std::uint64_t id, Callback then) {
  return [this, id, task = std::move(then)] {
    tickets_.erase(id);
    task();
  };
}

}  // namespace lockservice::doors::http
