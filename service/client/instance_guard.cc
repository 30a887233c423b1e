#include "service/client/instance_guard.h"

#include <utility>

namespace paxos::service::detail {
namespace {

Status ErrorOfStranger(const std::string& endpoint) {
  return {ErrorCode::kForeign,
          endpoint +
              " belongs to another cluster of the same name, or of a new one. Restore the data "
              "that this client has used, or make a new client"};
}

}  // namespace

Status InstanceGuard::OnEpoch(const std::string& endpoint, std::uint64_t epoch) {
  if (epoch < epoch_) return OnStranger(endpoint);
  if (std::exchange(epoch_, epoch) < epoch && std::exchange(instance_, {}) != InstanceId{})
    has_successor_ = true;
  return Status::Ok();
}

Status InstanceGuard::OnInstance(const std::string& endpoint, InstanceId told) {
  if (instance_ != InstanceId{} && told == InstanceId{})
    return {ErrorCode::kUnavailable, "it lags, or belongs to a new cluster of the same name"};
  if (instance_ != InstanceId{} && told != instance_) return OnStranger(endpoint);
  instance_ = told;
  strangers_.clear();
  dead_end_.clear();
  return Status::Ok();
}

Status InstanceGuard::OnStranger(const std::string& endpoint) {
  if (!strangers_.insert(endpoint).second) dead_end_ = endpoint;
  return ErrorOfStranger(endpoint);
}

Status InstanceGuard::TakeError() {
  strangers_.clear();
  const std::string stranger = std::exchange(dead_end_, {});
  if (!std::exchange(has_successor_, false)) return ErrorOfStranger(stranger);
  return {ErrorCode::kForeign,
          "the group was restored or made again, so what this client has read or written may be "
          "gone. Its next requests go to the new group"};
}

}  // namespace paxos::service::detail
