#include "service/host/host_link.h"

#include <algorithm>
#include <utility>

#include "net/clients/port_protocol.h"
#include "service/common/protocol.h"
#include "service/common/shortage.h"
#include "service/files/host_directory.h"

namespace paxos::service::detail {

HostLink::HostLink(std::string address, std::shared_ptr<const net::Tls> tls, Duration patience,
                   std::optional<MemberInfo> expected)
    : address_(std::move(address)),
      tls_(std::move(tls)),
      patience_(patience),
      expected_(std::move(expected)) {}

Result<HostInfo> HostLink::Ask(const HostRequest& request) try {
  if (!runtime_) runtime_.emplace();
  if (!connection_) connection_.emplace(*runtime_, static_cast<ServerConnectionEvents&>(*this));
  answer_.reset();
  if (!connection_->is_connected()) {
    if (Status connected = Connect(request.group); !connected.ok()) return connected;
  }
  return Send(request);
} catch (const std::system_error& error) {
  return StatusOfShortage("ask the host", error);
}

Result<std::string> HostLink::Fetch(const HostRequest& request) {
  if (const auto answered = Ask(request); !answered) return answered.error();
  return std::exchange(known_, {});
}

Status HostLink::Connect(const std::string& group) {
  connection_->Open(address_,
                    {GreetingOf({.role = net::Role::kClient, .cluster = net::detail::kHostCluster}),
                     {.connection = ClientConnectionOptions(), .tls = tls_}});
  Await([this] { return answer_ || connection_->is_connected(); });
  if (!expected_) return Status::Ok();
  const Result<HostInfo> found = Send({group});
  answer_.reset();
  if (found && found->self == *expected_) return Status::Ok();
  connection_->Close();
  if (!found) return found.error();
  return {ErrorCode::kUnavailable, "another host, " + found->self.name + ", is at " + address_};
}

Result<HostInfo> HostLink::Send(const HostRequest& request) {
  if (connection_->Send(FrameType::kClientRequest, kReasonsGroup, request))
    Await([this] { return answer_.has_value(); });
  if (answer_) return *std::move(answer_);
  connection_->Close();
  return Status(ErrorCode::kUnavailable, "timed out");
}

void HostLink::Await(const std::function<bool()>& is_done) {
  constexpr Duration kBetweenLooksAtEnd = std::chrono::milliseconds{50};
  if (!is_over_) return static_cast<void>(runtime_->RunUntil(is_done, patience_));
  for (const Instant end = net::Now() + patience_; net::Now() < end && !is_over_();)
    if (runtime_->RunUntil(is_done, kBetweenLooksAtEnd)) return;
}

Result<Register> HostLink::Exchange(const Register& news, ExchangeRegisters request) {
  if (news != Register{}) {
    if (!connection_ || !connection_->is_connected()) {
      const auto greeted = Ask({.body = ExchangeRegisters{.is_from_host = request.is_from_host}});
      if (!greeted) return greeted.error();
    }
    request.news = Encode(news.Within(holder_));
    if (request.news.size() > kRegisterBytesMax)
      return Status(ErrorCode::kConflict, "the register would be larger than 4 MiB");
  }
  const bool wants_register = request.wants_register;
  if (const auto answered = Ask({.body = std::move(request)}); !answered) return answered.error();
  return wants_register ? Register::Parse(std::exchange(known_, {})) : Register{};
}

Result<HostInfo> HostLink::Describe() {
  Result<HostInfo> all = Ask({});
  for (std::size_t last = all ? all->replicas.size() : 0; last == kReplicasPerPage;) {
    Result<HostInfo> page = Ask({.body = DescribeHost{all->replicas.back().group}});
    if (!page) return page;
    last = page->replicas.size();
    std::ranges::move(page->replicas, std::back_inserter(all->replicas));
  }
  return all;
}

Status HostLink::OnConnected(net::Connection& connection, const net::Hello& /*theirs*/) {
  holder_ = connection.certified().value_or(net::Certified{.groups = {"*"}});
  return Status::Ok();
}

void HostLink::OnNotConnected(const Status& why) {
  if (answer_) return;
  if (why.code() == ErrorCode::kForeign || why.reason() == ErrorReason::kNoSuchGroup)
    answer_ = Status(ErrorCode::kForeign, "it cannot list its groups");
  else
    answer_ =
        why.code() == ErrorCode::kNotPermitted
            ? why
            : Status(ErrorCode::kUnavailable,
                     why.message().substr(
                         why.message().starts_with(address_ + ": ") ? address_.size() + 2 : 0));
}

// The names of groups become names of files.
Status HostLink::OnFrame(const Frame& frame) {
  if (frame.group < kReasonsGroup) {  // a host's hello does not show its release
    answer_ = net::detail::ServerIsTooOld();
    return Status::Ok();
  }
  Result<HostResponse> response = paxos::detail::DecodeWithReasons<HostResponse>(frame.payload);
  if (!response) return response.error();
  for (const ReplicaInfo& replica : response->host.replicas)
    if (Status named = CheckGroupName(replica.group); !named.ok())
      return named.Annotate("it lists a group");
  known_ = std::move(response->known);
  if (response->code == ErrorCode::kOk)
    answer_ = std::move(response->host);
  else
    answer_ = Status(response->code, response->message);
  return Status::Ok();
}

}  // namespace paxos::service::detail
