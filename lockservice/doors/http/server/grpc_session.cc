#include "lockservice/doors/http/server/grpc_session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/doors/http/message.h"
#include "lockservice/doors/http/server/http2_exchange.h"
#include "lockservice/doors/http/server/http_server.h"
#include "paxos/check.h"

namespace lockservice::doors::http {
namespace {

constexpr std::size_t kBytesOfACall = 1024;  // about, besides its request and its response
constexpr std::size_t kUnsentBytesMax = 4 * paxos::net::kLongQueueBytes;
constexpr std::int32_t kWindowBytes = 1 << 20;

// gRPC's codes.
constexpr int kGrpcInvalid = 3;
constexpr int kGrpcExhausted = 8;
constexpr int kGrpcUnimplemented = 12;
constexpr int kGrpcInternal = 13;
constexpr int kGrpcUnavailable = 14;

std::string_view TextOfBytes(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 copies what they point to.
std::vector<nghttp2_nv> PairsOf(Fields& fields) {
  std::vector<nghttp2_nv> pairs;
  pairs.reserve(fields.size());
  for (Field& field : fields) {
    pairs.push_back({reinterpret_cast<std::uint8_t*>(field.name.data()),
                     reinterpret_cast<std::uint8_t*>(field.value.data()), field.name.size(),
                     field.value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  return pairs;
}

}  // namespace

// ---- one call -------------------------------------------------------------------------------

class GrpcSession::GrpcCall final : public Http2Exchange::Outlet {
 public:
  GrpcCall(GrpcSession& session, std::int32_t stream_id) : id(stream_id), owner_(session) {
    Count();
  }
  ~GrpcCall() override {
    owner_.bytes_of_calls_ -= counted_;
    owner_.output_of_calls_ -= counted_output_;
  }

  // Tells the session what it has in memory.
  void Count() {
    const std::size_t bytes = kBytesOfACall + request_bytes + input.size() + output_.size();
    owner_.bytes_of_calls_ += bytes - std::exchange(counted_, bytes);
    owner_.output_of_calls_ += output_.size() - std::exchange(counted_output_, output_.size());
  }
  [[nodiscard]] bool has_ended() const { return has_status_; }
  [[nodiscard]] bool is_drained() const { return output_.empty(); }

  void Refuse(int code, std::string_view why) {
    if (code == kGrpcExhausted && !has_status_) owner_.account_.CountRefusal();
    if (exchange) exchange->Abandon();
    Send("", GrpcError(code, why).headers);
  }
  [[nodiscard]] bool IsGrpc() const {
    return exchange || (!plain && http::Find(request.headers, "content-type")
                                      .value_or("")
                                      .starts_with("application/grpc"));
  }
  void Abandon() {
    if (exchange) exchange->Abandon();
    if (plain) plain->Abandon();
  }
  void OnDrained() { exchange ? exchange->OnDrained() : plain->OnDrained(); }

  // ---- Outlet
  // What is small always fits, so that renewals are answered whatever the others do.
  [[nodiscard]] bool HasRoomFor(std::size_t bytes) const override {
    return output_.size() + bytes <= kBytesOfACall || owner_.HasRoomFor(bytes);
  }
  void AskForALook() override {
    owner_.draining_.insert(id);
    owner_.LookSoon();
  }
  void SetHead(Fields head) override { head_ = std::move(head); }
  void BreakOff() override {
    nghttp2_submit_rst_stream(owner_.session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_INTERNAL_ERROR);
    if (!owner_.is_serving_) owner_.Flush();
  }
  void Send(std::string bytes, std::optional<Fields> status) override {
    if (has_status_) return;
    has_status_ = status.has_value();
    status_ = std::move(status).value_or(Fields{});
    output_ = output_.empty() ? std::move(bytes) : std::move(output_) + bytes;
    Count();
    std::exchange(has_head_, true) ? nghttp2_session_resume_data(owner_.session_, id) : SendHead();
    if (!unread_deadline.is_set()) ExpectReading();
    if (!owner_.is_serving_) owner_.Flush();
  }

  const std::int32_t id;
  HttpRequest request;  // until the exchange has it
  std::size_t request_bytes = 0;
  std::string input;
  bool has_all_input = false;
  Schedule::Ticket deadline;  // of a message that has begun
  Schedule::Ticket unread_deadline;
  // At most one of these two is there.
  std::optional<GrpcExchange> exchange;
  std::optional<Http2Exchange> plain;

 private:
  // A client holds a response back by flow control, so the socket's time-out does not see it.
  void ExpectReading() {
    constexpr std::size_t kReadBytesMin = std::size_t{64} << 10;
    if (output_.size() <= kBytesOfACall) return;
    HttpServer& server = owner_.server_;
    const std::size_t due = read_ + std::min(kReadBytesMin, output_.size() - provided_);
    unread_deadline = server.schedule().After(server.limits().unread_time_max, [this, due] {
      if (read_ >= due || !owner_.server_.buffers().AreShort()) return ExpectReading();
      owner_.account_.CountRefusal();
      BreakOff();
    });
  }

  // An error that comes first stands in the head, which is then all of the response.
  int SendHead() {
    Fields head{{":status", "200"}, {"content-type", "application/grpc"}};
    if (plain) head = std::move(head_);
    const bool is_all = has_status_ && output_.empty();
    if (is_all) head.insert(head.end(), status_.begin(), status_.end());
    nghttp2_data_provider body{};
    body.source.ptr = this;
    body.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                            std::uint32_t* flags, nghttp2_data_source* source, void*) {
      return static_cast<GrpcCall*>(source->ptr)
          ->Provide(reinterpret_cast<char*>(to), room, *flags);
    };
    return nghttp2_submit_response(owner_.session_, id, PairsOf(head).data(), head.size(),
                                   is_all ? nullptr : &body);
  }

  ssize_t Provide(char* to, std::size_t room, std::uint32_t& flags) {
    if (output_.empty() && !has_status_) return NGHTTP2_ERR_DEFERRED;
    const std::size_t size = output_.copy(to, room, provided_);
    provided_ += size;
    read_ += size;
    if (2 * provided_ >= output_.size()) output_ = output_.substr(std::exchange(provided_, 0));
    if (output_.empty()) output_.shrink_to_fit();
    Count();
    if (output_.empty() && has_status_) flags |= NGHTTP2_DATA_FLAG_EOF;
    if (output_.empty() && !status_.empty()) {
      flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      nghttp2_submit_trailer(owner_.session_, id, PairsOf(status_).data(), status_.size());
    }
    return static_cast<ssize_t>(size);
  }

  GrpcSession& owner_;
  std::string output_;
  std::size_t provided_ = 0;  // of `output_`
  std::size_t read_ = 0;      // of all that it has sent
  Fields head_;
  Fields status_;
  bool has_head_ = false;
  bool has_status_ = false;
  std::size_t counted_ = 0;
  std::size_t counted_output_ = 0;
};

// ---- what nghttp2 tells ---------------------------------------------------------------------

struct GrpcSession::Callbacks {
  static GrpcSession& Of(void* session) { return *static_cast<GrpcSession*>(session); }

  static int OnBegin(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* user) {
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    const std::int32_t id = frame->hd.stream_id;
    Of(user).calls_[id] = std::make_unique<GrpcCall>(Of(user), id);
    return 0;
  }

  static int OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                      const std::uint8_t* name_bytes, std::size_t name_size,
                      const std::uint8_t* value_bytes, std::size_t value_size,
                      std::uint8_t /*flags*/, void* user) {
    GrpcCall* call = Of(user).Find(frame->hd.stream_id);
    if (call == nullptr || frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    const HttpLimits& limits = Of(user).server_.limits();
    call->request_bytes += name_size + value_size;
    call->Count();
    // A header can be repeated with one byte, so one read can bring much more than its size.
    if (call->request_bytes > kBytesOfACall && !Of(user).HasRoomFor(0))
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    if (call->request_bytes > limits.head_bytes_max ||
        call->request.headers.size() >= limits.headers_max)
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const std::string_view name = TextOfBytes(name_bytes, name_size);
    const std::string_view value = TextOfBytes(value_bytes, value_size);
    if (name == ":method") call->request.method = value;
    if (name == ":path") call->request.path = value;
    if (name == ":authority") call->request.headers.push_back({"host", std::string(value)});
    if (!name.starts_with(':'))
      call->request.headers.push_back({std::string(name), std::string(value)});
    return 0;
  }

  static int OnData(nghttp2_session* /*session*/, std::uint8_t /*flags*/, std::int32_t id,
                    const std::uint8_t* bytes, std::size_t size, void* user) {
    GrpcCall* call = Of(user).Find(id);
    if (call == nullptr || call->has_ended()) return 0;
    call->input += TextOfBytes(bytes, size);
    Of(user).heard_.insert(id);
    return 0;
  }

  static int OnFrame(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* user) {
    GrpcCall* call = Of(user).Find(frame->hd.stream_id);
    if (call == nullptr || frame->hd.type > NGHTTP2_HEADERS || call->has_all_input) return 0;
    call->has_all_input = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    Of(user).heard_.insert(call->id);
    return 0;
  }

  // A client that goes on sending after the status is told to stop.
  static int OnSent(nghttp2_session* session, const nghttp2_frame* frame, void* /*user*/) {
    const std::int32_t id = frame->hd.stream_id;
    if (frame->hd.type <= NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(session, id) == 0)
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
    return 0;
  }

  // With the exchange's calls goes its place in a queue.
  static int OnClose(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t /*error*/,
                     void* user) {
    auto call = Of(user).calls_.extract(id);
    if (!call) return 0;
    call.mapped()->Abandon();
    call.mapped()->deadline = {};
    call.mapped()->unread_deadline = {};
    Of(user).closed_.push_back(std::move(call.mapped()));
    Of(user).LookSoon();
    return 0;
  }
};

// ---- the session ----------------------------------------------------------------------------

GrpcSession::GrpcSession(HttpServer& server, paxos::net::Stream& stream, Buffers::Account& account)
    : server_(server), stream_(stream), account_(account) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* options = nullptr;
  PAXOS_CHECK("HTTP/2",
              nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::OnBegin);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::OnHeader);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::OnData);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::OnFrame);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Callbacks::OnSent);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::OnClose);
  nghttp2_option_set_no_closed_streams(options, 1);
  nghttp2_option_set_no_http_messaging(options, 1);  // etcdctl sends whole URLs as the authority
  PAXOS_CHECK("HTTP/2", nghttp2_session_server_new2(&session_, callbacks, this, options) == 0);
  nghttp2_session_callbacks_del(callbacks);
  nghttp2_option_del(options);

  const std::array<nghttp2_settings_entry, 2> settings{
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, server.limits().calls_max},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytes}}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kWindowBytes);
  LookSoon();
}

GrpcSession::~GrpcSession() {
  nghttp2_session_del(session_);
  calls_.clear();
  closed_.clear();
}

GrpcSession::GrpcCall* GrpcSession::Find(std::int32_t id) const {
  const auto found = calls_.find(id);
  return found != calls_.end() ? found->second.get() : nullptr;
}

void GrpcSession::OnBytes(std::string_view bytes) {
  if (is_closing_) return;
  const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (nghttp2_session_mem_recv(session_, data, bytes.size()) < 0) return Close();
  is_serving_ = true;
  for (const std::int32_t id : std::exchange(heard_, {})) {
    if (GrpcCall* call = Find(id)) Serve(*call);
  }
  is_serving_ = false;
  Flush();
  if (!draining_.empty()) LookSoon();  // the client may have made room
}

void GrpcSession::Serve(GrpcCall& call) {
  if (!call.IsGrpc()) return ServePlain(call);
  std::string_view rest = call.input;
  while (!call.has_ended() && rest.size() >= kGrpcPrefixBytes) {
    std::size_t size = 0;
    for (const char byte : rest.substr(1, 4)) size = size << 8 | static_cast<unsigned char>(byte);
    if (rest.front() != 0) call.Refuse(kGrpcUnimplemented, "messages must not be compressed");
    if (size > server_.limits().body_bytes_max)
      call.Refuse(kGrpcInvalid, "etcdserver: request is too large");
    if (call.has_ended() || rest.size() < kGrpcPrefixBytes + size) break;
    call.deadline = {};
    Deliver(call, rest.substr(kGrpcPrefixBytes, size));
    rest.remove_prefix(kGrpcPrefixBytes + size);
  }
  std::string(call.has_ended() ? "" : rest).swap(call.input);
  call.Count();
  if (!call.exchange && !HasRoomFor(0)) call.Refuse(kGrpcExhausted, "too many calls; try later");
  if (call.input.empty()) {
    if (call.has_all_input && call.exchange) call.exchange->Receive(std::nullopt);
    if (call.has_all_input && !call.exchange) call.Send("", Fields{{"grpc-status", "0"}});
  } else if (call.has_all_input) {
    call.Refuse(kGrpcInternal, "the last message is cut short");
  } else if (!HasRoomFor(0)) {
    call.Refuse(kGrpcExhausted, "too many large requests; try later");
  } else if (!call.deadline.is_set()) {
    call.deadline = server_.schedule().After(server_.limits().request_time_max, [&call] {
      call.Refuse(kGrpcUnavailable, "the rest of the message did not come in time");
    });
  }
}

void GrpcSession::ServePlain(GrpcCall& call) {
  if (call.plain) return;
  call.Count();
  if (call.input.size() > server_.limits().body_bytes_max)
    return BeginPlain(call, BodyIsTooLarge(server_.limits()));
  if (!HasRoomFor(0) && !TakeReserve(call)) {
    account_.CountRefusal();
    return BeginPlain(call, BuffersAreFull());
  }
  if (call.has_all_input)
    return BeginPlain(call, ReadTarget(std::exchange(call.request.path, {}), call.request));
  if (call.deadline.is_set()) return;
  call.deadline = server_.schedule().After(server_.limits().request_time_max, [this, &call] {
    BeginPlain(call, ErrorResponse(408, "request_timeout",
                                   "the rest of the request did not come in time"));
  });
}

// A client's blocking queries share its connection with its renewals, and must not crowd them out.
bool GrpcSession::TakeReserve(const GrpcCall& call) {
  constexpr std::size_t kReservedCallsMax = 4;
  if (call.request.method == "GET" || call.request_bytes + call.input.size() > kBytesOfACall)
    return false;
  std::erase_if(reserved_, [this](std::int32_t id) { return Find(id) == nullptr; });
  if (reserved_.size() < kReservedCallsMax) reserved_.insert(call.id);
  return reserved_.contains(call.id);
}

void GrpcSession::BeginPlain(GrpcCall& call, std::optional<HttpResponse> refusal) {
  using Wanted = Http2Exchange::Wanted;
  const Wanted wanted = call.request.method == "HEAD" ? Wanted::kOnlyHead : Wanted::kAll;
  if (wanted == Wanted::kOnlyHead) call.request.method = "GET";
  std::string body = std::exchange(call.input, {});
  if (!refusal) call.request.body = std::move(body);
  call.request_bytes += call.request.body.size();
  call.deadline = {};
  call.plain.emplace(server_.context(), server_.schedule(), account_, call, std::move(call.request),
                     wanted);
  // A browser fails some of the requests that it has begun on a connection that goes away, and the
  // console must load from this very server to tell of the outage.
  const bool is_browser = http::Find(call.plain->request().headers, "sec-fetch-site").has_value();
  if (server_.context().gateway.is_cut_off() && !is_browser) GoAway();
  refusal ? call.plain->Reply(*std::move(refusal)) : server_.Dispatch(*call.plain, stream_, false);
}

// The first calls of a connection always have room, as a small request of HTTP/1.1 has.
void GrpcSession::Deliver(GrpcCall& call, std::string_view message) {
  if (call.exchange) return call.exchange->Receive(message);
  call.request_bytes += message.size();
  call.Count();
  if (!HasRoomFor(0)) return call.Refuse(kGrpcExhausted, "too many calls; try later");
  call.request.body = message;
  call.exchange.emplace(server_.context(), server_.schedule(), account_, call,
                        std::move(call.request));
  if (server_.context().gateway.is_cut_off()) GoAway();
  server_.Dispatch(*call.exchange, stream_, true);
}

void GrpcSession::SendAway() {
  GoAway();
  is_serving_ = true;
  for (const auto& [id, call] : calls_) {
    if (call->IsGrpc() && (!call->exchange || call->exchange->is_stream()))
      call->Refuse(kGrpcUnavailable, "this server is cut off from the majority, or stops");
  }
  is_serving_ = false;
  Flush();
}

void GrpcSession::GoAway() {
  if (std::exchange(is_going_away_, true)) return;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                        nullptr, 0);
}

// ---- sending --------------------------------------------------------------------------------

// If it stops early the queue is long, and so the stream tells when it is drained.
void GrpcSession::Flush() {
  while (!is_closing_ && stream_.queued_bytes() < kUnsentBytesMax) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
    if (size < 0) return Close();
    if (size == 0) break;
    stream_.Send(TextOfBytes(bytes, static_cast<std::size_t>(size)));
  }
  if (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0)
    Close();
  Book();
}

void GrpcSession::LookSoon() {
  if (!next_look_.is_set()) next_look_ = server_.schedule().After({}, [this] { Look(); });
}

void GrpcSession::Look() {
  Flush();
  closed_.clear();
  for (const std::int32_t id : std::exchange(draining_, {})) {
    GrpcCall* call = Find(id);
    if (call == nullptr) continue;
    call->is_drained() ? call->OnDrained() : static_cast<void>(draining_.insert(id));
  }
  Book();
  if (!calls_.empty() || is_closing_) return;
  idle_ = server_.schedule().After(server_.limits().idle_time_max, [this] {
    if (!calls_.empty()) return;
    GoAway();
    Flush();
    Close();
  });
}

void GrpcSession::Close() {
  if (std::exchange(is_closing_, true)) return;
  for (const auto& [id, call] : calls_) call->Abandon();
  stream_.CloseAfterFlush({paxos::ErrorCode::kUnavailable, "the server closes the connection"});
}

// ---- memory ---------------------------------------------------------------------------------

bool GrpcSession::HasRoomFor(std::size_t bytes) const {
  return account_.HasRoomFor(bytes_of_calls_ + stream_.queued_bytes() + bytes);
}

void GrpcSession::Book() {
  const std::size_t queued = stream_.queued_bytes();
  account_.Book(bytes_of_calls_ + queued, output_of_calls_ + queued);
}

}  // namespace lockservice::doors::http
