// Notices that a command has changed a data member of the class that derives from SqliteState. Such
// a member is in no checkpoint and no snapshot, so a server that restarts would differ. It compares
// the object's own bytes, and so does not see a change behind a pointer.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "storage/sqlite/connection.h"

namespace paxos::storage::detail {

class MemberWatch {
 public:
  // All of `derived` but its `base`.
  template <class Derived, class Base>
  void Watch(const Derived& derived, const Base& base) {
    const std::string_view all(reinterpret_cast<const char*>(std::addressof(derived)),
                               sizeof(Derived));
    const auto at = static_cast<std::size_t>(reinterpret_cast<const char*>(&base) - all.data());
    parts_ = {Part{all.substr(0, at)}, Part{all.substr(at + sizeof(Base))}};
  }

  // Before a command. Only the first call counts, since a migration may come between two.
  void Remember() {
    if (std::exchange(is_remembered_, true)) return;
    for (Part& part : parts_) part.before = part.bytes;
  }

  // After it. A change is a failure of `database`, so that no reply leaves the server [K3].
  void Compare(SqliteConnection& database) {
    if (!std::exchange(is_remembered_, false)) return;
    for (const Part& part : parts_) {
      if (part.bytes == part.before) continue;
      database.FailAsWrong(
          "a data member has changed",
          "the members of a class on SqliteState are lost at a restart, and are in no snapshot. "
          "Keep the state in a table. If no reply depends on the members, give the class `static "
          "constexpr bool kHasScratchMembers = true`");
    }
  }

 private:
  struct Part {
    std::string_view bytes{};
    std::string before{};
  };

  std::array<Part, 2> parts_{};
  bool is_remembered_ = false;
};

}  // namespace paxos::storage::detail
