#include "lockservice/doors/http/server/open_exchange.h"

#include <utility>

#include "lockservice/doors/http/message.h"

namespace lockservice::doors::http {

OpenExchange::OpenExchange(const DoorContext& context, Schedule& schedule,
                           Buffers::Account& account, Outlet& outlet, HttpRequest request,
                           Framing framing)
    : ServedExchange(context, schedule, account, std::move(request)),
      outlet_(outlet),
      framing_(framing) {}

void OpenExchange::Reply(HttpResponse response) {
  if (stage() == Stage::kStreaming) {
    framing_.keeps_alive = false;  // the client sees that the stream broke off
    End("");
  }
  if (has_ended()) return;
  if (MayRefuseLate(response) && !outlet_.HasRoomFor(response.body.size())) response = NoRoom();
  const std::time_t date = context().platform.Date();
  if (!has_room_for_long_answer() || framing_.is_head)
    return End(WholeResponse(response, framing_, date));
  Framing without_body = framing_;  // which saves two copies of it
  without_body.is_head = true;
  outlet_.Send(WholeResponse(response, without_body, date));
  End(response.body);
}

void OpenExchange::BeginStream(HttpResponse head) {
  if (stage() != Stage::kSilent) return;
  if (!framing_.knows_chunks) framing_.keeps_alive = false;
  if (framing_.is_head) return End(HeadOfStream(head, framing_, context().platform.Date()));
  SetStage(Stage::kStreaming);
  outlet_.Send(HeadOfStream(head, framing_, context().platform.Date()));
  Write(head.body);
}

void OpenExchange::Write(std::string_view bytes) {
  if (stage() != Stage::kStreaming || bytes.empty()) return;
  if (!outlet_.HasRoomFor(bytes.size())) return Reply(NoRoom());
  outlet_.Send(framing_.knows_chunks ? ChunkOf(bytes) : std::string(bytes));
}

void OpenExchange::EndStream() {
  if (stage() == Stage::kStreaming) End(framing_.knows_chunks ? kLastChunk : "");
}

void OpenExchange::End(std::string_view bytes) {
  SetStage(Stage::kEnded);
  outlet_.Send(bytes);
}

}  // namespace lockservice::doors::http
