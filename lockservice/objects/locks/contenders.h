// The holds in R whose clients still wait for their turn in a recipe (S34). Such a hold keeps other
// doors out, but its token is not valid, reads show it as a waiter, and watchers hear of its grant
// only when its turn comes. keys/recipes.h says when that is.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "lockservice/token.h"

namespace lockservice::detail {

class WaitingContenders {
 public:
  void Add(const std::string& lock, Token token) {
    if (by_lock_[lock].insert(token).second) ++size_;
    changed_.insert(lock);
  }
  // The hold has ended, whether it waited or not, or its turn has come.
  void Remove(const std::string& lock, Token token) {
    const auto waiting = by_lock_.find(lock);
    if (waiting == by_lock_.end()) return;
    size_ -= waiting->second.erase(token);
    if (waiting->second.empty()) by_lock_.erase(waiting);
  }
  // Somebody's turn may have come at this lock.
  void NoteChange(const std::string& lock) {
    if (by_lock_.contains(lock)) changed_.insert(lock);
  }
  std::set<std::string> TakeChanged() { return std::exchange(changed_, {}); }

  // First in line first.
  [[nodiscard]] const std::set<Token>& Of(const std::string& lock) const {
    static const std::set<Token> kNobody;
    const auto waiting = by_lock_.find(lock);
    return waiting == by_lock_.end() ? kNobody : waiting->second;
  }
  [[nodiscard]] const auto& by_lock() const { return by_lock_; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool has_changed() const { return !changed_.empty(); }

 private:
  std::map<std::string, std::set<Token>> by_lock_;
  std::size_t size_ = 0;
  std::set<std::string> changed_;  // within one command
};

}  // namespace lockservice::detail
