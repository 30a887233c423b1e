// The servers that one request of an operator goes through: first those that were given, and then
// those that servers name. It gathers why each failed. Members, backups and comparisons use it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace paxos::net::detail {

class ServerWalk {
 public:
  // Servers name further servers, and that must end.
  static constexpr std::size_t kLearnedMax = 64;

  explicit ServerWalk(std::vector<std::string> given)
      : endpoints_(std::move(given)), endpoints_max_(endpoints_.size() + kLearnedMax) {}

  // None: this round has had all servers that are known so far.
  std::optional<std::string> Next() {
    return has_next() ? std::optional(endpoints_[next_++]) : std::nullopt;
  }
  [[nodiscard]] bool has_next() const { return next_ < endpoints_.size(); }

  void Learn(const std::string& endpoint) {
    const bool is_new = std::ranges::find(endpoints_, endpoint) == endpoints_.end();
    if (is_new && endpoints_.size() < endpoints_max_ && !endpoint.empty())
      endpoints_.push_back(endpoint);
  }

  void NoteTrouble(const std::string& endpoint, const std::string& why) {
    if (!troubles_.empty()) troubles_ += "; ";
    troubles_ += why.starts_with(endpoint) ? why : endpoint + ": " + why;
  }
  // For example "a:1: it does not lead; b:1: it does not answer".
  [[nodiscard]] const std::string& troubles() const { return troubles_; }

  // Begins again with the first server, and keeps those that were learned.
  void BeginRound() {
    next_ = 0;
    troubles_.clear();
  }

 private:
  std::vector<std::string> endpoints_;
  std::size_t endpoints_max_;
  std::size_t next_ = 0;
  std::string troubles_;
};

}  // namespace paxos::net::detail
