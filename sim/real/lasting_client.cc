#include "sim/real/lasting_client.h"

namespace paxos::sim::real {
namespace {

// The program tries again, to see whether the error stays.
constexpr int kForeignRoundsMax = 3;

}  // namespace

service::Client* LastingClient::Get() {
  if (std::exchange(is_foreign_, false)) ++foreign_rounds_;
  const bool is_renamed = std::exchange(has_failed_, false) && IsRenamed();
  if (client_ != nullptr && !is_renamed && foreign_rounds_ < kForeignRoundsMax)
    return client_.get();
  client_.reset();
  foreign_rounds_ = 0;
  judge_.emplace(world_);
  const service::ClientOptions options = options_();
  cluster_ = options.cluster;
  auto made = service::Client::Make(options);
  if (made)
    client_ = *std::move(made);
  else
    world_.Fail("ENDED", "no client can be made: " + made.error().message());
  return client_.get();
}

void LastingClient::OnEnd(const Status& status) {
  if (status.ok()) return judge_->OnServed();
  has_failed_ = true;
  if (status.code() != ErrorCode::kForeign) return;
  is_foreign_ = true;
  judge_->OnToldOfAnother(status);
}

}  // namespace paxos::sim::real
