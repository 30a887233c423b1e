#include "lockservice/doors/http/server/http2_exchange.h"

#include <utility>

#include "lockservice/doors/http/message.h"

namespace lockservice::doors::http {

void Http2Exchange::Reply(HttpResponse response) {
  if (stage() == Stage::kStreaming) {
    Abandon();
    outlet_.BreakOff();
  }
  if (has_ended()) return;
  if (MayRefuseLate(response) && !outlet_.HasRoomFor(response.body.size())) response = NoRoom();
  Fields head = Http2HeadOf(response, context().platform.Date());
  const bool has_body = HasBody(response.status);
  if (has_body) head.push_back({"content-length", std::to_string(response.body.size())});
  outlet_.SetHead(std::move(head));
  End(has_body && wanted_ == Wanted::kAll ? std::move(response.body) : "");
}

void Http2Exchange::BeginStream(HttpResponse head) {
  if (stage() != Stage::kSilent) return;
  outlet_.SetHead(Http2HeadOf(head, context().platform.Date()));
  if (wanted_ == Wanted::kOnlyHead) return End("");
  SetStage(Stage::kStreaming);
  outlet_.Send("", std::nullopt);
  Write(head.body);
}

void Http2Exchange::Write(std::string_view bytes) {
  if (stage() != Stage::kStreaming || bytes.empty()) return;
  if (!outlet_.HasRoomFor(bytes.size())) return Reply(NoRoom());
  outlet_.Send(std::string(bytes), std::nullopt);
}

void Http2Exchange::EndStream() {
  if (stage() == Stage::kStreaming) End("");
}

void Http2Exchange::End(std::string bytes) {
  SetStage(Stage::kEnded);
  outlet_.Send(std::move(bytes), Fields{});
}

}  // namespace lockservice::doors::http
