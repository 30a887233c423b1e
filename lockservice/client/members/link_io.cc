#include "lockservice/client/members/link_io.h"

#include <utility>

#include "lockservice/client/wire_io.h"
#include "lockservice/reason.h"

namespace lockservice {
namespace {

using paxos::ErrorCode;
using paxos::FrameType;
using paxos::Status;
using paxos::net::Connection;
using paxos::net::Hello;

// Servers answer these requests at once.
constexpr paxos::Duration kLinkSilenceMax = std::chrono::seconds{2};
// Far more than the longest list of members.
constexpr std::uint32_t kListingBytesMax = 256 * 1024;

}  // namespace

MembersLink::MembersLink(paxos::net::Runtime& runtime, std::string endpoint,
                         ClientIdentity identity, RequestBody first, const std::string& relay)
    : endpoint_(std::move(endpoint)),
      identity_(std::move(identity)),
      first_(std::move(first)),
      silence_(runtime),
      connection_(runtime, access_, *this) {
  connection_.Open(endpoint_, relay);
}

paxos::net::detail::ClientAccess MembersLink::MakeAccess() {
  const auto protocol_at = [this](const std::string& /*endpoint*/) {
    auto protocol = detail::ProtocolFor(identity_, identity_.cluster, kListingBytesMax);
    protocol.dial.connection.greeting_time_max = kLinkSilenceMax;
    return protocol;
  };
  const auto log_in = [this](Connection& connection, const Hello& theirs) {
    failure_ = theirs.levels.machine < kClientFloor  // [U1]
                   ? Status(ErrorCode::kForeign, "it is older than release 0.6")
                   : ShowToken(identity_, connection, theirs);
    if (!failure_.ok()) node_ = theirs.node;
    return failure_;
  };
  return {.protocol_at = protocol_at, .log_in = log_in};
}

void MembersLink::Ask(RequestBody request) {
  answer_.reset();
  if (!failure_.ok()) return;
  connection_.Send(FrameType::kClientRequest, kClientLevel, Request{++asked_, std::move(request)});
  silence_.SetAfter(kLinkSilenceMax,
                    [this] { failure_ = Status(ErrorCode::kUnavailable, "it does not answer"); });
}

Status MembersLink::OnConnected(Connection& /*connection*/, const Hello& theirs) {
  node_ = theirs.node;
  Ask(first_);
  return Status::Ok();
}

void MembersLink::OnNotConnected(const Status& why) {
  if (why.code() == ErrorCode::kNotPermitted) failure_ = why;
  OnClosed(why);
}

Status MembersLink::OnFrame(const paxos::Frame& frame) {
  auto response = detail::ResponseIn(frame);
  if (!response.has_value()) return response.error();
  if (response->id != asked_ || is_done()) return Status::Ok();
  silence_.Cancel();
  const auto* refused = std::get_if<Refused>(&response->body);
  if (refused == nullptr) {
    answer_ = std::move(response->body);
  } else {
    failure_ = detail::ReadRefusal(*refused);
  }
  return Status::Ok();
}

void MembersLink::OnClosed(const Status& why) {
  if (failure_.ok()) failure_ = {ErrorCode::kUnavailable, why.message()};
}

}  // namespace lockservice
