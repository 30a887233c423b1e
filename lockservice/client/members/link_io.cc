#include "lockservice/client/members/link_io.h"

#include <utility>

#include "net/address.h"
#include "paxos/codec/archive.h"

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

paxos::net::Greeting GreetingOfLink(paxos::ClusterId cluster) {
  paxos::net::HelloExpectations expected;
  if (cluster != paxos::ClusterId{}) expected.cluster = cluster;
  expected.role = paxos::net::Role::kPeer;
  paxos::FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kClientResponse, kListingBytesMax);
  return {[] { return Hello{}; },
          [expected](const Hello& theirs) { return CheckHello(theirs, expected); }, limits};
}

}  // namespace

MembersLink::MembersLink(paxos::net::Runtime& runtime, std::string endpoint,
                         ClientIdentity identity)
    : endpoint_(std::move(endpoint)), identity_(std::move(identity)), silence_(runtime) {
  const auto address = paxos::net::ParseAddress(endpoint_);
  if (!address.has_value()) {
    failure_ = {ErrorCode::kUnavailable, address.error().message()};
    return;
  }
  paxos::net::DialOptions options;
  options.lookup_time_max = std::chrono::seconds{6};  // outlasts one silent name server
  options.connection.greeting_time_max = kLinkSilenceMax;
  SetTls(identity_, options);
  paxos::net::DialEvents& self = *this;
  dial_.emplace(runtime, *address, options, GreetingOfLink(identity_.cluster), self);
}

void MembersLink::Ask(RequestBody request) {
  answer_.reset();
  if (!failure_.ok()) return;
  connection_->Send(FrameType::kClientRequest, kClientLevel, Request{++asked_, std::move(request)});
  silence_.SetAfter(kLinkSilenceMax,
                    [this] { failure_ = Status(ErrorCode::kUnavailable, "it does not answer"); });
}

// [U1] An older server would close the connection without a word.
void MembersLink::OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) {
  node_ = theirs.node;
  if (theirs.levels.machine < kMembersClientLevel) {
    failure_ = {ErrorCode::kForeign, "it runs an older version, whose members cannot change"};
    return;
  }
  failure_ = ShowToken(identity_, *connection, theirs);
  connection_ = std::move(connection);
  connection_->SetHandler(*this);
  Ask(MembersRequest{});
}

void MembersLink::OnDialFailed(paxos::net::DialFailure /*how*/, const Status& why) {
  const bool is_refused = why.code() == ErrorCode::kNotPermitted;
  failure_ = is_refused ? why : Status(ErrorCode::kUnavailable, why.message());
}

Status MembersLink::OnFrame(Connection& /*connection*/, const paxos::Frame& frame) {
  if (frame.type != FrameType::kClientResponse)
    return {ErrorCode::kDamaged, "a frame that is no response"};
  auto response = paxos::Decode<Response>(frame.payload, VersionFor(frame.group));
  if (!response.has_value()) return response.error().Annotate("response");
  if (response->id != asked_ || is_done()) return Status::Ok();
  silence_.Cancel();
  const auto* refused = std::get_if<Refused>(&response->body);
  if (refused == nullptr) {
    answer_ = std::move(response->body);
  } else if (refused->why.starts_with(kForbidden)) {
    failure_ = {ErrorCode::kNotPermitted, refused->why.substr(kForbidden.size())};
  } else {
    failure_ = {ErrorCode::kInvalidArgument, refused->why};
  }
  return Status::Ok();
}

void MembersLink::OnClosed(Connection& /*connection*/, const Status& why) {
  if (failure_.ok()) failure_ = {ErrorCode::kUnavailable, why.message()};
}

}  // namespace lockservice
