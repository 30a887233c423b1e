#include "lockservice/doors/http/server/http_connection.h"

#include <algorithm>
#include <utility>

#include "lockservice/doors/http/message.h"
#include "lockservice/doors/http/server/http_server.h"

namespace lockservice::doors::http {
namespace {

constexpr int kRequestsOfATurnMax = 16;
constexpr std::string_view kHttp2Begins = "PRI ";

}  // namespace

HttpConnection::HttpConnection(HttpServer& server, std::unique_ptr<paxos::net::Stream> stream)
    : server_(server), stream_(std::move(stream)), account_(server.buffers(), stream_->remote()) {
  stream_->SetHandler(*this);
  AwaitRequest();
}

void HttpConnection::OnBytes(std::string_view bytes) {
  if (is_closing_) return;
  if (grpc_) return grpc_->OnBytes(bytes);
  input_ += bytes;
  may_be_grpc_ = may_be_grpc_ && kHttp2Begins.starts_with(input_.substr(0, kHttp2Begins.size()));
  if (!may_be_grpc_ || input_.size() < kHttp2Begins.size()) return Proceed();
  reader_.reset();
  deadline_ = {};
  grpc_ = std::make_unique<GrpcSession>(server_, *stream_, account_);
  grpc_->OnBytes(std::exchange(input_, {}));
}

// With the exchange go its calls, so a client that waits for a lock leaves the queue.
void HttpConnection::OnClosed(const paxos::Status& /*why*/) { server_.Remove(*this); }

void HttpConnection::SendAway() {
  if (grpc_) return grpc_->SendAway();
  is_sent_away_ = true;
  if (exchange_) return exchange_->MakeLast();
  // HTTP clients repeat an unanswered request only on a connection that they have used before. So
  // a new one is treated like those that come a moment later.
  const bool is_new = may_be_grpc_;
  if (is_new && server_.context().gateway.is_cut_off()) return;
  if (!reader_ && !is_closing_) Close();
}

void HttpConnection::Send(std::string_view bytes) {
  if (!bytes.empty()) stream_->Send(bytes);
  Book();
  has_sent_ = true;
  LookAgain();
}

// The stream writes at the end of the turn, and tells us only if the socket took less than all. The
// first look may come before that write, and the second one surely comes after it.
void HttpConnection::LookAgain() {
  if (next_look_.is_set()) return;
  next_look_ = server_.schedule().After({}, [this] {
    const bool is_first = std::exchange(has_sent_, false);
    Proceed();
    if (is_first && stream_->queued_bytes() > 0) LookAgain();
  });
}

// ---- from one request to the next -----------------------------------------------------------

void HttpConnection::Proceed() {
  if (is_closing_) return;
  if (exchange_ && stream_->queued_bytes() == 0) exchange_->OnDrained();
  std::string_view input = input_;
  int begun = 0;
  while (RetireExchange() && begun < kRequestsOfATurnMax && BeginExchange(input)) ++begun;
  input_.erase(0, input_.size() - input.size());
  if (input_.capacity() > 2 * input_.size() + 1024) input_.shrink_to_fit();
  if (!is_closing_) Regulate();
}

bool HttpConnection::RetireExchange() {
  if (exchange_ && exchange_->has_ended()) {
    const bool keeps_alive = exchange_->keeps_alive();
    exchange_.reset();
    request_bytes_ = 0;
    keeps_alive ? AwaitRequest() : Close();
  }
  return !exchange_ && !is_closing_ &&
         (reader_ || stream_->queued_bytes() <= server_.limits().own_bytes / 2);
}

bool HttpConnection::BeginExchange(std::string_view& input) {
  if (!reader_) {
    // Some clients end a body with a line break that its length does not count.
    input.remove_prefix(std::min(input.find_first_not_of("\r\n"), input.size()));
    if (input.empty()) return false;
    reader_.emplace(server_.limits());
    deadline_ = server_.schedule().After(server_.limits().request_time_max, [this] {
      Refuse(ErrorResponse(408, "request_timeout", "the rest of the request did not come in time"));
    });
  }
  reader_->Read(input);
  request_bytes_ = reader_->bytes();
  if (reader_->refusal() || !account_.HasRoomFor(request_bytes_)) {
    reader_->refusal() ? Refuse(*reader_->refusal()) : RefuseForLackOfRoom();
    return false;
  }
  if (!reader_->is_done()) {
    if (reader_->TakeExpectation()) Send(kContinue);
    return false;
  }
  deadline_ = {};
  exchange_.emplace(server_.context(), server_.schedule(), account_, *this, reader_->TakeRequest(),
                    reader_->framing());
  reader_.reset();
  if (is_sent_away_ || server_.context().gateway.is_cut_off()) exchange_->MakeLast();
  server_.Dispatch(*exchange_, *stream_, false);
  return true;
}

void HttpConnection::AwaitRequest() {
  deadline_ = server_.schedule().After(server_.limits().idle_time_max, [this] { Close(); });
}

// Nobody can tell where the next request would begin.
void HttpConnection::Refuse(const HttpResponse& response) {
  stream_->Send(WholeResponse(response, {.is_head = reader_ && reader_->framing().is_head},
                              server_.context().platform.Date()));
  Close();
}

void HttpConnection::RefuseForLackOfRoom() {
  account_.CountRefusal();
  reader_ ? Refuse(BuffersAreFull()) : Close();
}

void HttpConnection::Close() {
  is_closing_ = true;
  deadline_ = {};
  stream_->CloseAfterFlush({paxos::ErrorCode::kUnavailable, "the server closes the connection"});
}

// ---- memory ---------------------------------------------------------------------------------

// Requests that wait for their turn stay in the kernel, which holds their sender back. Those that
// were read already and do not fit are dropped with the connection: none of them was begun.
void HttpConnection::Regulate() {
  const bool is_ahead = !reader_ && !input_.empty();
  if (is_ahead != is_paused_) is_ahead ? stream_->PauseReading() : stream_->ResumeReading();
  is_paused_ = is_ahead;
  if (input_.size() > server_.limits().own_bytes && !HasRoomFor(0)) return RefuseForLackOfRoom();
  Book();
}

std::size_t HttpConnection::BytesInMemory() const {
  return input_.size() + request_bytes_ + stream_->queued_bytes();
}

// What is small always fits: no request is begun and no piece is made while much is unsent.
bool HttpConnection::HasRoomFor(std::size_t bytes) const {
  const bool is_small = bytes > 0 && stream_->queued_bytes() + bytes <= server_.limits().own_bytes;
  return is_small || account_.HasRoomFor(BytesInMemory() + bytes);
}

void HttpConnection::Book() { account_.Book(BytesInMemory(), stream_->queued_bytes()); }

}  // namespace lockservice::doors::http
