#include "service/tools/backup_link.h"

#include <algorithm>
#include <utility>

#include "net/clients/port_protocol.h"
#include "service/common/protocol.h"

namespace paxos::service::detail {

using paxos::detail::BackupPart;
using paxos::detail::BackupRequest;
using paxos::detail::ComparisonAnswer;
using paxos::detail::ComparisonRequest;

namespace {

// A server that runs on its program's `io` says nothing while it writes its state down.
constexpr Duration kSilenceOfSavingMax = std::chrono::minutes{1};
constexpr const char* kNoAnswer = "it does not answer";

// `group` is that of its frame: the reason of a refusal, or 0.
Result<BackupPart> PartOrRefusal(BackupPart part, std::uint32_t group) {
  if (part.refusal.empty()) return part;
  if (static_cast<ErrorReason>(group) != ErrorReason::kForbidden)
    return Status(ErrorCode::kUnavailable, part.refusal);
  return Status(ErrorCode::kNotPermitted, part.refusal.erase(0, kBackupForbidden.size()));
}

}  // namespace

BackupLink::BackupLink(const std::string& endpoint, const BackupSource& source) : source_(source) {
  net::Greeting greeting = net::detail::GreetingOfClient(
      source.cluster, {{FrameType::kBackupPart, kFramePayloadBytesMax},
                       {FrameType::kClientResponse, kFramePayloadBytesMax}});
  net::detail::AllowPortFrames(greeting.limits);
  greeting.ours = [cluster = source.cluster] { return net::Hello{.cluster = cluster}; };
  connection_.Open(endpoint, {.greeting = greeting, .dial = source.dial, .trunks = source.trunks});
  Await([this] { return connection_.is_connected(); });
}

Result<BackupPart> BackupLink::Ask(const BackupRequest& request) {
  if (!failure_.ok()) return failure_;
  connection_.Send(FrameType::kBackupRequest, 0, request);
  if (request == BackupRequest{}) AwaitSaving();
  return TakePart();
}

// The kernel notices neither a frozen server, nor a proxy that passes nothing on.
void BackupLink::AwaitSaving() {
  const Duration step = std::clamp<Duration>(source_.patience, std::chrono::milliseconds{100},
                                             std::chrono::seconds{2});
  const Duration silence_max = std::max(source_.patience, kSilenceOfSavingMax);
  const auto is_answered = [this] { return !answers_.empty() || !failure_.ok(); };
  for (Duration waited{}; !runtime_.RunUntil(is_answered, step); waited += step) {
    if (waited == Duration{}) source_.say("waiting: the server writes its state down");
    if (waited >= kSavingMax || silence_ >= silence_max) {
      failure_ = {ErrorCode::kUnavailable, kNoAnswer};
    } else {
      if (silence_ == Duration{})
        connection_.Send(FrameType::kLeaderNews, 0, net::detail::kNoPayload);
      silence_ += step;
    }
  }
}

Result<ComparisonAnswer> BackupLink::Ask(const ComparisonRequest& request) {
  if (!failure_.ok()) return failure_;
  connection_.Send(FrameType::kComparisonRequest, 0, request);
  const Result<BackupPart> part = TakePart();
  return part ? Decode<ComparisonAnswer>(part->bytes) : part.error();
}

void BackupLink::AskForPart(const BackupRequest& request) {
  if (failure_.ok()) connection_.Send(FrameType::kBackupRequest, 0, request);
}

Result<BackupPart> BackupLink::TakePart() {
  Await([this] { return !answers_.empty(); });
  if (!failure_.ok()) return failure_;
  Result<BackupPart> part = std::move(answers_.front());
  answers_.pop_front();
  return part;
}

void BackupLink::Await(const std::function<bool()>& is_there) {
  const auto is_over = [&] { return is_there() || !failure_.ok(); };
  if (!runtime_.RunUntil(is_over, source_.patience))
    failure_ = {ErrorCode::kUnavailable, kNoAnswer};
}

Status BackupLink::OnConnected(net::Connection& connection, const net::Hello& theirs) {
  if (Status release = net::detail::CheckRelease(theirs); !release.ok()) return release;
  return source_.log_in ? source_.log_in(connection, theirs) : Status::Ok();
}

// An ordinary response: the server cannot say what was acknowledged, since nobody leads.
Status BackupLink::OnFrame(const Frame& frame) {
  silence_ = {};
  if (frame.type == FrameType::kLeaderNews) return Status::Ok();
  if (frame.type != FrameType::kBackupPart) {
    if (source_.is_news && source_.is_news(frame.payload)) return Status::Ok();
    failure_ = {ErrorCode::kUnavailable, "it knows no leader now"};
    return Status::Ok();
  }
  Result<BackupPart> part = Decode<BackupPart>(frame.payload);
  if (!part.has_value()) return part.error();
  answers_.push_back(PartOrRefusal(*std::move(part), frame.group));
  return Status::Ok();
}

void BackupLink::OnClosed(const Status& why) {
  failure_ = why.Annotate("it closed the connection");
}

}  // namespace paxos::service::detail
