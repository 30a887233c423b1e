// Carries etcd's JSON calls as gRPC, so that one dialect serves both. That the fields have the
// right numbers is for the tests with real clients to show.
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <array>
#include <utility>

#include "lockservice/doors/etcd/json_form.h"
#include "lockservice/doors/etcd/proto_form.h"
#include "paxos/check.h"
#include "sim/locks/doors/dialect.h"

namespace paxos::sim {
namespace {

namespace etcd = lockservice::doors::etcd;

template <class Request>
std::string ProtoOfJson(std::string_view json) {
  Request request;
  PAXOS_CHECK("DOOR", etcd::JsonReader().ReadAll(json, request).ok(), json);
  return etcd::ToProto(request);
}

template <class Response>
std::string JsonOfProto(std::string_view bytes) {
  Response response;
  PAXOS_CHECK("DOOR", etcd::ProtoReader().ReadAll(bytes, response).ok(), bytes);
  return etcd::ToJson(response);
}

struct GrpcMethod {
  std::string_view path;
  std::string_view name;
  std::string (*request)(std::string_view);
  std::string (*response)(std::string_view);
};

constexpr std::array kGrpcMethods{
    GrpcMethod{"kv/range", "/etcdserverpb.KV/Range", ProtoOfJson<etcd::RangeRequest>,
               JsonOfProto<etcd::RangeResponse>},
    GrpcMethod{"kv/deleterange", "/etcdserverpb.KV/DeleteRange", ProtoOfJson<etcd::DeleteRequest>,
               JsonOfProto<etcd::DeleteResponse>},
    GrpcMethod{"kv/txn", "/etcdserverpb.KV/Txn", ProtoOfJson<etcd::TxnRequest>,
               JsonOfProto<etcd::TxnResponse>},
    GrpcMethod{"lease/grant", "/etcdserverpb.Lease/LeaseGrant", ProtoOfJson<etcd::GrantRequest>,
               JsonOfProto<etcd::LeaseResponse>},
    GrpcMethod{"lease/keepalive", "/etcdserverpb.Lease/LeaseKeepAlive", ProtoOfJson<etcd::OneLease>,
               [](std::string_view bytes) {
                 return R"({"result":)" + JsonOfProto<etcd::LeaseResponse>(bytes) + "}";
               }},
    GrpcMethod{"lease/revoke", "/etcdserverpb.Lease/LeaseRevoke", ProtoOfJson<etcd::OneLease>,
               JsonOfProto<etcd::BareResponse>},
    GrpcMethod{"lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive",
               ProtoOfJson<etcd::OneLease>, JsonOfProto<etcd::LeaseResponse>},
    GrpcMethod{"lock/lock", "/v3lockpb.Lock/Lock", ProtoOfJson<etcd::LockRequest>,
               JsonOfProto<etcd::LockResponse>},
    GrpcMethod{"lock/unlock", "/v3lockpb.Lock/Unlock", ProtoOfJson<etcd::UnlockRequest>,
               JsonOfProto<etcd::BareResponse>}};

class GrpcCarrier final : public Carrier {
 public:
  GrpcCarrier() {
    nghttp2_session_callbacks* callbacks = nullptr;
    PAXOS_CHECK("DOOR", nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, OnHeader);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, OnData);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, OnClose);
    PAXOS_CHECK("DOOR", nghttp2_session_client_new(&session_, callbacks, this) == 0);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~GrpcCarrier() override { nghttp2_session_del(session_); }

  std::string Wrap(std::string_view request) override {
    method_ = std::ranges::find_if(kGrpcMethods, [request](const GrpcMethod& method) {
      return request.starts_with(fmt::format("POST /v3/{} ", method.path));
    });
    PAXOS_CHECK("DOOR", method_ != kGrpcMethods.end(), request);
    const std::string message = method_->request(request.substr(request.find("\r\n\r\n") + 4));
    unsent_.assign(3, '\0');
    unsent_ += {static_cast<char>(message.size() >> 8), static_cast<char>(message.size())};
    unsent_ += message;
    call_ = {};

    std::array<std::string, 10> texts{":method",      "POST",
                                      ":scheme",      "http",
                                      ":authority",   "localhost",
                                      ":path",        std::string(method_->name),
                                      "content-type", "application/grpc"};
    std::vector<nghttp2_nv> head;
    for (std::size_t i = 0; i < texts.size(); i += 2) {
      head.push_back({reinterpret_cast<std::uint8_t*>(texts[i].data()),
                      reinterpret_cast<std::uint8_t*>(texts[i + 1].data()), texts[i].size(),
                      texts[i + 1].size(), NGHTTP2_NV_FLAG_NONE});
    }
    const nghttp2_data_provider body{{}, Provide};
    nghttp2_submit_request(session_, nullptr, head.data(), head.size(), &body, nullptr);
    std::string bytes;
    const std::uint8_t* frames = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &frames)) > 0;)
      bytes.append(reinterpret_cast<const char*>(frames), static_cast<std::size_t>(size));
    return bytes;
  }

  // A call that the server has not taken gets no answer, and its connection is closed.
  std::string Unwrap(std::string_view bytes) override {
    const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
    PAXOS_CHECK("DOOR", nghttp2_session_mem_recv(session_, data, bytes.size()) >= 0, bytes);
    if (!call_.is_over || call_.code.empty()) return "";
    const Call call = std::exchange(call_, {});
    const bool is_ok = call.code == "0";
    PAXOS_CHECK("DOOR", !is_ok || call.body.size() >= 5, call.body);
    std::string body = is_ok ? method_->response(call.body.substr(5)) : call.error;
    if (call.error == "etcdserver: no leader") body += ", so nothing was done";
    const int status = is_ok ? 200 : call.code == "14" ? 503 : call.code == "8" ? 429 : 400;
    return fmt::format("HTTP/1.1 {} \r\nContent-Length: {}\r\n\r\n{}", status, body.size(), body);
  }

 private:
  struct Call {
    std::string body{};
    std::string code{};
    std::string error{};
    bool is_over = false;
  };

  static GrpcCarrier& Of(void* user) { return *static_cast<GrpcCarrier*>(user); }

  static ssize_t Provide(nghttp2_session* /*session*/, std::int32_t /*id*/, std::uint8_t* to,
                         std::size_t room, std::uint32_t* flags, nghttp2_data_source* /*source*/,
                         void* user) {
    std::string& unsent = Of(user).unsent_;
    const std::size_t size = unsent.copy(reinterpret_cast<char*>(to), room);
    if (unsent.erase(0, size).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }
  static int OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* /*frame*/,
                      const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                      std::size_t value_size, std::uint8_t /*flags*/, void* user) {
    const std::string_view field(reinterpret_cast<const char*>(name), name_size);
    if (field == "grpc-status") Of(user).call_.code.assign(value, value + value_size);
    if (field == "grpc-message") Of(user).call_.error.assign(value, value + value_size);
    return 0;
  }
  static int OnData(nghttp2_session* /*session*/, std::uint8_t /*flags*/, std::int32_t /*id*/,
                    const std::uint8_t* bytes, std::size_t size, void* user) {
    Of(user).call_.body.append(bytes, bytes + size);
    return 0;
  }
  static int OnClose(nghttp2_session* /*session*/, std::int32_t /*id*/, std::uint32_t /*error*/,
                     void* user) {
    Of(user).call_.is_over = true;
    return 0;
  }

  nghttp2_session* session_ = nullptr;
  const GrpcMethod* method_ = nullptr;
  std::string unsent_;
  Call call_;
};

}  // namespace

std::unique_ptr<Carrier> MakeGrpcCarrier() { return std::make_unique<GrpcCarrier>(); }

}  // namespace paxos::sim
