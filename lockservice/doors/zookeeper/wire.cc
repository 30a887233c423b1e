#include "lockservice/doors/zookeeper/wire.h"

namespace lockservice::doors::zookeeper {

Verdict VerdictOf(const paxos::Status& why) {
  if (why.ok()) return {};
  if (why.code() == paxos::ErrorCode::kNotPermitted) {
    return {Code::kNoAuth,
            "the access rules do not permit it. Their names must begin with a slash, and --audit "
            "logs the user and the path"};
  }
  const bool is_overloaded = why.code() == paxos::ErrorCode::kOverloaded;
  return {is_overloaded ? Code::kTryAgain : Code::kBadArguments, why.message()};
}

std::string_view Reader::Take(std::size_t size) {
  ok_ = ok_ && size <= rest_.size();
  const std::string_view taken = rest_.substr(0, ok_ ? size : 0);
  rest_.remove_prefix(taken.size());
  return taken;
}

std::optional<std::string_view> Reader::Nullable() {
  const std::int32_t size = Int();
  if (size < 0) return std::nullopt;
  return Take(static_cast<std::size_t>(size));
}

std::size_t Reader::Count() {
  const std::int32_t count = Int();
  if (count < 0) return 0;
  ok_ = ok_ && static_cast<std::size_t>(count) <= rest_.size();
  return ok_ ? static_cast<std::size_t>(count) : 0;
}

Verdict CheckAcl(Reader& in) {
  std::size_t count = in.Count();
  if (count == 0) return {Code::kInvalidAcl};
  bool is_open = true;
  for (; count > 0 && in.ok(); --count) {
    const std::int32_t permissions = in.Int();
    const std::string_view scheme = in.Text();
    const std::string_view id = in.Text();
    is_open = is_open && permissions == kAllPermissions && scheme == "world" && id == "anyone";
  }
  if (is_open) return {};
  return {Code::kInvalidAcl,
          "a node can have only the open ACL, world:anyone:cdrwa; give rights with --access"};
}

}  // namespace lockservice::doors::zookeeper
